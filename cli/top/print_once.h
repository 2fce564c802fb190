#pragma once

#include <nlohmann/json.hpp>

#include "cli/command/context.h"
#include "cli/process/failure.h"
#include "cli/top/top_model.h"

namespace anchor::cli::top {

// Output for scripts and log files.

// Prints the current state once: as rendered for a terminal or, with -o json, as one object.
ExitCode print_once(Model& model, Caps caps, const Context& context);
// Prints one line per interval until the output is closed.
ExitCode print_lines(Model& model, const Context& context);

// Returns the known state of the cluster. The structure of the object is stable.
nlohmann::ordered_json to_json(const Model& model);

}  // namespace anchor::cli::top
