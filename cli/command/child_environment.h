#pragma once

#include <string>
#include <utility>
#include <vector>

#include "cli/command/context.h"
#include "cli/process/child_process.h"

// Which of anchorctl's connection options a command finds in its environment.
namespace anchor::cli {

using Variables = std::vector<std::pair<std::string, std::string>>;

// Returns `others`, and the variables with which anchorctl in a child process asks the same servers
// as the same user.
Variables child_variables(const GlobalOptions& options, Variables others = {});

// Each of these two functions returns the options for a command that gets `variables` and, with
// `passes_credentials`, child_variables(). They differ in what the command gets without that.

// For `lock` and `watch`, whose commands often call anchorctl: the command inherits the whole
// environment, and gets the endpoints and the CA.
ChildOptions script_options(std::vector<std::string> command, Variables variables,
                            bool passes_credentials, const GlobalOptions& options);
// For `run` and `mirror`: the command does not even inherit credentials.
ChildOptions child_options(std::vector<std::string> command, Variables variables,
                           bool passes_credentials, const GlobalOptions& options);

inline constexpr const char* kPassCredentialsHelp =
    "give the command the endpoints and credentials of anchorctl, in ANCHOR_TOKEN and others";

}  // namespace anchor::cli
