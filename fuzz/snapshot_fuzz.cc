// Reads snapshot files as a disk or another server could return them. No fuzzer guesses a checksum,
// so those of the frames are corrected. A frame that was decoded must be the same when it is
// encoded and decoded again. The result must not depend on how the file is split. A file that can
// be read must contain a sound store, which is the same when it is written and read again.

#include "core/storage/snapshot_codec.h"

#include <algorithm>
#include <optional>
#include <string>

#include "core/raft/types/configuration.h"
#include "fuzz/round_trip.h"

namespace anchor::fuzz {
namespace {

Result<storage::Snapshot> read(const Bytes& file, std::size_t piece_bytes) {
  storage::SnapshotReader reader;
  for (std::size_t offset = 0; offset < file.size(); offset += piece_bytes) {
    const std::size_t size = std::min(piece_bytes, file.size() - offset);
    if (const auto taken = reader.take(file.view().subspan(offset, size)); !taken) {
      return std::unexpected(taken.error());
    }
  }
  return reader.finish();
}

Bytes written(const storage::Snapshot& snapshot) {
  std::string file;
  storage::SnapshotWriter writer(snapshot.meta, snapshot.store);
  while (const std::optional<Bytes> frame = writer.next()) file += frame->text();
  return Bytes::copy_of(file);
}

bool same(const storage::Snapshot& a, const storage::Snapshot& b) {
  return a.meta.cluster_id == b.meta.cluster_id && a.meta.position == b.meta.position &&
         a.meta.configuration_index == b.meta.configuration_index &&
         *a.meta.configuration == *b.meta.configuration && a.store.digest() == b.store.digest();
}

void check(const Bytes& file) {
  constexpr std::size_t kOddBytes = 13;
  const auto whole = read(file, std::max<std::size_t>(file.size(), 1));
  const auto in_pieces = read(file, kOddBytes);
  ANCHOR_ASSERT(whole.has_value() == in_pieces.has_value());
  if (!whole) {
    ANCHOR_ASSERT(whole.error() == in_pieces.error());
    return;
  }
  ANCHOR_ASSERT(whole->file == in_pieces->file && same(*whole, *in_pieces));
  ANCHOR_ASSERT(whole->file.size_bytes == file.size());
  whole->store.tree().check_invariants();
  ANCHOR_ASSERT(whole->store.digest() == whole->store.recomputed_digest());
  storage::Snapshot raised = *whole;
  raised.store.raise_to_lowest_level();
  const auto again = read(written(raised), file.size());
  ANCHOR_ASSERT(again.has_value(), again.error().message);
  ANCHOR_ASSERT(same(raised, *again));
}

bool is_only_read(const storage::SnapshotFrame& frame) {
  const auto* block = std::get_if<storage::SnapshotBlock>(&frame.part);
  const auto is_older = []<typename Content>(const Content&) {
    return storage::OlderSnapshotContent<Content>;
  };
  return block != nullptr && std::visit(is_older, block->content);
}

void check_frame(const Bytes& frame) {
  const auto decoded = storage::decode_snapshot_frame(frame);
  if (decoded && is_only_read(*decoded)) return;
  const auto same_bytes = [](const storage::SnapshotFrame& a, const storage::SnapshotFrame& b) {
    return storage::encode_snapshot_frame(a) == storage::encode_snapshot_frame(b);
  };
  check_round_trip(frame, storage::decode_snapshot_frame, storage::encode_snapshot_frame,
                   same_bytes);
}

// Corrects the checksum of each frame, and checks each frame by itself. A frame that states more
// bytes than there are gets the rest of the input and a corrected length.
Bytes mend_frames(ByteView input) {
  std::string file;
  while (input.size() >= codec::kFrameHeaderBytes) {
    const std::uint64_t stated = codec::stated_frame_bytes(input);
    const std::size_t size = std::min<std::uint64_t>(stated, input.size());
    const Bytes frame = mend_frame(input.first(size));
    check_frame(frame);
    file += frame.text();
    input = input.subspan(size);
  }
  return Bytes::copy_of(file + std::string(as_text(input)));
}

}  // namespace
}  // namespace anchor::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto input = anchor::fuzz::as_view(data, size);
  anchor::fuzz::check(anchor::Bytes::copy_of(input));
  anchor::fuzz::check(anchor::fuzz::mend_frames(input));
  return 0;
}
