#pragma once

#include <expected>

#include "cli/command/context.h"
#include "cli/command/output.h"
#include "cli/process/failure.h"
#include "cli/top/terminal.h"
#include "cli/top/top_model.h"

namespace anchor::cli::top {

// Shows the cluster on the terminal and handles keys until the user quits, or access is denied.
std::expected<ExitCode, Failure> run_screen(const GlobalOptions& options, Model& model,
                                            Terminal& terminal);

}  // namespace anchor::cli::top
