#include "server/process/connection_log.h"

#include "io/loop/loop_handles.h"
#include "server/process/descriptors.h"

namespace anchor::server {

void ConnectionLog::accept_failed(const Error& error) {
  if (!accept_failures_.admits(io::loop_time(loop_))) return;
  log_.warn(error.message + "; " + kMoreDescriptors);
}

void ConnectionLog::full(const std::string& warning) {
  if (full_warnings_.admits(io::loop_time(loop_))) log_.warn(warning);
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
