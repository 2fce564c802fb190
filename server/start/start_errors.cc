#include "server/start/start_errors.h"

#include <string_view>

namespace anchor::server {
namespace {

constexpr std::string_view kExitPrefix = "anchor: ";

}  // namespace

std::string with_advice(const Error& error) {
  if (error.kind == Error::Kind::kUnreadable) return error.message + kUnreadableAdvice;
  if (error.kind == Error::Kind::kLimit) return error.message + kLimitAdvice;
  const bool of_system = error.kind == Error::Kind::kSystem || error.kind == Error::Kind::kMissing;
  return error.message + (of_system ? kRestartAdvice : "");
}

Exit refused_start(int code, const std::string& message) {
  return {code, std::string(kExitPrefix) + message + "\n"};
}

Exit exit_for(const start::Refuse& refusal) {
  using enum start::Refuse::Fault;
  const int code = refusal.fault == kOptions    ? kExitUsage
                   : refusal.fault == kIdentity ? kExitIdentity
                                                : kExitStorage;
  return refused_start(code, with_advice(refusal.why));
}

Exit exit_for(const io::DataDirectoryFailure& failure) {
  if (const auto* in_use = std::get_if<io::DirectoryInUse>(&failure))
    return refused_start(kExitFailed, in_use->message);
  if (const auto* unusable = std::get_if<io::UnusablePath>(&failure))
    return refused_start(kExitUsage, "--dir: " + unusable->message);
  return refused_start(kExitStorage, with_advice(std::get<Error>(failure)));
}

std::string_view message_of(const Exit& exit) {
  std::string_view text = exit.text;
  if (text.starts_with(kExitPrefix)) text.remove_prefix(kExitPrefix.size());
  if (text.ends_with('\n')) text.remove_suffix(1);
  return text;
}

void exit_with(Log& log, const Exit& exit) {
  exit_with(log, exit.code, message_of(exit));
}

void exit_unless_stored(Log& log, const Result<void>& stored) {
  if (!stored) exit_with(log, kExitStorage, with_advice(stored.error()));
}

}  // namespace anchor::server
