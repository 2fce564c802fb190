#pragma once

#include <uv.h>

#include <functional>
#include <optional>
#include <utility>

#include "io/loop/work_lane.h"
#include "io/storage/log_store.h"
#include "server/process/server_log.h"
#include "server/start/start_up.h"

namespace anchor::server {

// Writes and opens a member's files on another thread, since that may take minutes, and keeps the
// result until the server takes it.
class MemberOpener {
 public:
  // `log` must outlive this object.
  MemberOpener(uv_loop_t* loop, Log& log) : log_(log), lane_(loop) {}

  // Ends the process if `work` fails. Otherwise calls `opened` on the loop's thread.
  void open(std::function<Result<io::OpenedLogStore>()> work,
            std::function<void(io::OpenedLogStore&)> opened);
  // For other work that must not overlap with open().
  io::WorkLane& lane() { return lane_; }

  // Returns the member once it is open. This object may be destroyed then.
  std::optional<Beginning> take() {
    if (!opened_) return std::nullopt;
    return ResumeMember{*std::exchange(opened_, std::nullopt)};
  }

 private:
  Log& log_;
  std::optional<io::OpenedLogStore> opened_;
  io::WorkLane lane_;
};

}  // namespace anchor::server
