#pragma once

#include <string>

#include "cli/exit_code.h"

namespace anchor::cli {

// Why a command failed, and what the user can do about it.
struct Failure {
  ExitCode code = ExitCode::kFailed;
  std::string cause{};
  std::string hint{};         // empty if there is nothing to suggest
  bool overload = false;      // a server was temporarily overloaded
  std::string server_code{};  // the `code` with which a server refused the request, if one did

  // Returns whether the user is known, but lacks a right.
  bool forbidden() const { return server_code == "forbidden"; }
  // Returns whether access was denied, and waiting will not change that.
  bool denied_permanently() const { return forbidden() || server_code == "unauthenticated"; }
};

}  // namespace anchor::cli
