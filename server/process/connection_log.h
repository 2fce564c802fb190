#pragma once

#include <uv.h>

#include <optional>
#include <string>

#include "core/base/result.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Logs trouble with incoming connections of both ports. Others can cause any amount of it, so each
// kind of line is limited.
class ConnectionLog {
 public:
  // Both must outlive this object.
  ConnectionLog(const uv_loop_t* loop, Log& log) : loop_(loop), log_(log) {}

  void accept_failed(const Error& error);
  // Clients use all connections that they may. `warning` is the result of describe_full().
  void full(const std::string& warning);
  void cut_off(const std::string& address, const std::string& reason);
  // Returns the last line about missing connections or descriptors, if there was one for some
  // seconds, and lately.
  std::optional<std::string> lasting_shortage() const;
  // Logs how many lines were left out. Call in each turn of the loop.
  void turn();

 private:
  void note_shortage(const std::string& text);

  const uv_loop_t* loop_;
  Log& log_;
  LogLimit accept_failures_{1, 60s};
  LogLimit full_warnings_{1, 60s};
  LogLimit cut_offs_{20, 10s};
  std::string shortage_;
  Instant shortage_began_{};
  Instant shortage_noted_{};
};

}  // namespace anchor::server
