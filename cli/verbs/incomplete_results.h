#pragma once

#include <expected>
#include <string>

#include "cli/command/allowance.h"
#include "cli/command/output.h"
#include "cli/http/client.h"

// For verbs that print what servers report, which may lack parts or be old.
namespace anchor::cli {

// Returns the exit code for a result that was printed. `lack` says what is missing; empty if
// nothing is.
inline VerbResult exit_code_for(const std::string& lack, const Allowance& partial,
                                const Context& context) {
  if (lack.empty()) return ExitCode::kOk;
  TRY(partial.accept({ExitCode::kFailed, lack}, context));
  return ExitCode::kOk;
}

// Waits until the server that gets the next request has all committed changes. For routes that
// answer from the server's own state, with or without a quorum.
inline std::expected<void, Failure> await_current_state(Client& client) {
  TRY(client.send({.target = revision_target().text()}));
  return {};
}

inline constexpr const char* kOwnStateHelp =
    "show what the server has, which may be old; needs no quorum";

// Does not wait if the user accepts an old state.
inline std::expected<void, Failure> await_current_state(const Allowance& stale,
                                                        const Context& context) {
  if (stale.is_given) return {};
  auto current = await_current_state(context.client);
  if (current || current.error().code != ExitCode::kNoLeader) return current;
  current.error().cause += "; the server's own state may be old";
  return stale.accept(current.error(), context);
}

}  // namespace anchor::cli
