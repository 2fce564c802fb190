#pragma once

#include <uv.h>

#include "io/http/http_message.h"

namespace anchor::io {

// Returns the same parts. Unless the body turns out to be short, they are destroyed on one of
// libuv's threads: a long answer may be the last holder of a million deleted keys, and freeing
// these would stall the loop. Requires: the result is destroyed on the loop's thread while the loop
// runs.
HttpParts released_on_worker(uv_loop_t* loop, HttpParts parts);

}  // namespace anchor::io
