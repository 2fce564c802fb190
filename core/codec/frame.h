#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/wire/flat_message.h"

namespace anchor::codec {

// Anchor stores and sends data in frames: 4 bytes CRC32C of all that follows, 4 bytes length of the
// message in words (both little-endian), and the message.
inline constexpr std::size_t kFrameHeaderBytes = 8;

// A size estimate for messages with a few fields.
inline constexpr std::size_t kSmallBodyBytes = 512;

// Returns a frame with a message of type Root that `fill` writes. `body_bytes` is an estimate of
// the message's size.
template <typename Root, typename Fill>
Bytes encode_frame(std::size_t body_bytes, const Fill& fill);

// Returns the size of the whole frame according to its header, which may be untrusted. Requires:
// `header` has at least kFrameHeaderBytes.
std::uint64_t stated_frame_bytes(ByteView header);

// Verifies the frame's length and checksum. Returns the message, a slice of the frame.
Result<Bytes> open_frame(const Bytes& frame);

// Fills in the header of a frame whose message is complete, and returns the frame.
Bytes seal_frame(wire::FlatBuilder& builder);

template <typename Root, typename Fill>
Bytes encode_frame(std::size_t body_bytes, const Fill& fill) {
  wire::FlatBuilder builder(kFrameHeaderBytes, body_bytes);
  fill(builder.init_root<Root>());
  return seal_frame(builder);
}

// Verifies a frame and returns the result of `read` for its message of type Root.
template <typename Root, typename Read>
auto decode_frame(const Bytes& frame, const Read& read)
    -> decltype(read(std::declval<typename Root::Reader>())) {
  auto message = TRY(open_frame(frame));
  return wire::read_flat<Root>(
      std::move(message), [&](typename Root::Reader reader, const Bytes&) { return read(reader); });
}

// Assembles the frames of a file from pieces of any size. The pieces may be untrusted.
class FrameGatherer {
 public:
  explicit FrameGatherer(std::uint64_t most_bytes) : most_bytes_(most_bytes) {}

  // Takes bytes for the next frame from the front of `bytes`. Returns nullopt if the frame is still
  // incomplete. The caller must verify the frame's checksum. An error is final.
  Result<std::optional<Bytes>> take(ByteView& bytes);

 private:
  Result<void> grow();

  std::uint64_t most_bytes_;  // maximum size of a frame
  // The frame that is being assembled; only its header until that is complete.
  Buffer frame_{kFrameHeaderBytes};
  std::size_t gathered_bytes_ = 0;
};

}  // namespace anchor::codec
