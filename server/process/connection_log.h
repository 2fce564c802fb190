#pragma once

#include <uv.h>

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
  // Logs how many lines were left out. Call in each turn of the loop.
  void turn();

 private:
  const uv_loop_t* loop_;
  Log& log_;
  LogLimit accept_failures_{1, 60s};
  LogLimit full_warnings_{1, 60s};
  LogLimit cut_offs_{20, 10s};
};

}  // namespace anchor::server
