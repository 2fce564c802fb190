#pragma once

#include <cstdint>
#include <optional>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/discovery/standing.h"

namespace anchor {

// Says that anchor uses a directory in which etcd's folder "member" is.
struct TakeoverMark {
  // That of etcd's database, which no etcd changes afterwards.
  std::uint64_t consistent_index = 0;
  // Set until the directory is that of a member of anchor.
  std::optional<TakeoverPlan> plan{};

  friend bool operator==(const TakeoverMark&, const TakeoverMark&) = default;
};

namespace codec {

// Frames (frame.h) with messages of proto/standing.capnp. Decoding accepts untrusted input.
Bytes encode_standing(const Standing& standing);
Result<Standing> decode_standing(const Bytes& frame);
Bytes encode_takeover_mark(const TakeoverMark& mark);
Result<TakeoverMark> decode_takeover_mark(const Bytes& frame);

}  // namespace codec
}  // namespace anchor
