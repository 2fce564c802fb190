#pragma once

#include <chrono>

#include "core/base/time.h"

namespace anchor::server {

// Kubernetes kills a pod after 30 s by default. The manifests allow 45 s, of which their preStop
// hook may take some, and systemd allows 90 s.
inline constexpr std::chrono::seconds kLongestStop = 28s;
// The drain takes up to 10 s after the handover, and the rest is for closing the files.
inline constexpr Duration kLongestHandOver = 12s;

// Ends the process kLongestStop after the first call. Like a crash, that loses no acknowledged
// write.
void limit_stop();
// Returns whether limit_stop() was called, perhaps by a signal that the loop has not seen.
bool is_stop_limited();
// Lets the signal call limit_stop(), even if a stalled disk blocks the loop. Requires: the loop has
// begun to watch the signal, and this was not called for it since.
void limit_stop_from(int signal);

}  // namespace anchor::server
