#pragma once

#include <expected>
#include <string>
#include <utility>

#include "cli/command/arguments.h"
#include "cli/command/output.h"

namespace anchor::cli {

// A flag with which the user accepts less than the command was asked for.
struct Allowance {
  // For a result that may be older than asked.
  static Allowance stale() { return {"--allow-stale"}; }
  // For a result that lacks parts.
  static Allowance partial() { return {"--allow-partial"}; }

  const char* flag;
  bool is_given = false;

  void declare(Arguments& arguments, const char* help) { arguments.flag(flag, help, is_given); }

  // Takes what the result lacks. With the flag, prints that as a warning. Otherwise returns it as a
  // failure that names the flag, even with --quiet.
  std::expected<void, Failure> accept(Failure lack, const Context& context) const {
    if (is_given) {
      print_warning(lack.cause, context);
      return {};
    }
    lack.cause += std::string("; ") + flag + " accepts that";
    return std::unexpected(std::move(lack));
  }
};

}  // namespace anchor::cli
