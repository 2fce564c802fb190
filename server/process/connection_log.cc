#include "server/process/connection_log.h"

#include "io/loop/loop_handles.h"
#include "server/process/descriptors.h"

namespace anchor::server {
namespace {

// A pause of this length ends a shortage.
constexpr Duration kShortagePause = 10s;

}  // namespace

void ConnectionLog::accept_failed(const Error& error) {
  note_shortage(error.message + "; " + kMoreDescriptors);
  if (!accept_failures_.admits(io::loop_time(loop_))) return;
  log_.warn(error.message + "; " + kMoreDescriptors);
}

void ConnectionLog::full(const std::string& warning) {
  note_shortage(warning);
  if (full_warnings_.admits(io::loop_time(loop_))) log_.warn(warning);
}

void ConnectionLog::note_shortage(const std::string& text) {
  const Instant now = io::loop_time(loop_);
  if (shortage_.empty() || now - shortage_noted_ > kShortagePause) shortage_began_ = now;
  shortage_noted_ = now;
  shortage_ = text;
}

std::optional<std::string> ConnectionLog::lasting_shortage() const {
  const bool lasts = shortage_noted_ - shortage_began_ >= 2s &&
                     io::loop_time(loop_) - shortage_noted_ <= kShortagePause;
  return lasts ? std::optional(shortage_) : std::nullopt;
}

void ConnectionLog::cut_off(const std::string& address, const std::string& reason) {
  if (!cut_offs_.admits(io::loop_time(loop_))) return;
  log_.warn("cut off a connection from " + address + ": " + reason);
}

void ConnectionLog::turn() {
  const std::uint64_t count = cut_offs_.take_left_out(io::loop_time(loop_));
  if (count > 0) log_.warn("cut off more connections", Fields().add("count", count));
}

}  // namespace anchor::server
