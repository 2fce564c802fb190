#include "core/storage/snapshot_codec.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/codec/frame.h"
#include "core/kv/types/item_codec.h"
#include "core/storage/snapshot_directory.h"
#include "core/storage/snapshot_receive.h"
#include "proto/snapshot.capnp.h"
#include "sim/world/virtual_files.h"
#include "tests/core/codec/damaged_bytes.h"
#include "tests/core/codec/golden.h"
#include "tests/core/kv/commands.h"
#include "tests/core/replica/generators.h"
#include "tests/core/storage/snapshots.h"

namespace anchor::storage::snapshot_codec_test {
namespace {

// Returns a store whose items have different values in all fields.
kv::Store small_store(kv::Store store = raised()) {
  store.apply(put_of("a key", "first"));
  store.apply(put_of("another", ""));
  store.apply(put_of("a key", "a value"));
  store.apply(put_of("gone", "x"));
  store.apply(kv::Delete{"gone", kv::Always{}});
  return store;
}

// Returns why the file is refused, or "" if it is valid.
std::string refusal_of(const Bytes& file) {
  const auto read = read_file(file);
  return read ? "" : read.error().message;
}

void expect_same(const kv::Store& a, const kv::Store& b) {
  EXPECT_EQ(a.digest(), b.digest());
  EXPECT_EQ(a.revision(), b.revision());
  ASSERT_EQ(a.tree().size(), b.tree().size());
  for (auto i = a.tree().begin(), j = b.tree().begin(); i.valid(); i.next(), j.next()) {
    EXPECT_TRUE(equal(i.item(), j.item()));
  }
}

// --- Round trips --------------------------------------------------------------------------------

RC_GTEST_PROP(Snapshot, RoundTripsHistorySessionsAndSettings, ()) {
  kv::Store store;
  for (const kv::Command& command : kv::draw_commands()) store.apply(command);
  store.raise_to_lowest_level();
  const auto read = read_file(file_of(meta_at(9, 2), store));
  RC_ASSERT(read.has_value());
  RC_ASSERT(read->store.digest() == store.digest());
  RC_ASSERT(read->store.recomputed_digest() == store.digest());
  RC_ASSERT(read->store.settings() == store.settings());
  RC_ASSERT(file_of(meta_at(9, 2), read->store) == file_of(meta_at(9, 2), store));
}

RC_GTEST_PROP(Snapshot, RoundTripsMetadataAndStore,
              (const std::vector<kv::Command>& commands, const raft::ClusterId& cluster_id,
               const raft::LogPosition& position, const raft::SharedConfiguration& configuration)) {
  kv::Store store;
  for (const kv::Command& command : commands) store.apply(command);
  store.raise_to_lowest_level();
  const SnapshotMeta meta{.cluster_id = cluster_id,
                          .position = position,
                          .configuration_index = position.index,
                          .configuration = configuration};
  const auto read = read_file(file_of(meta, store));
  RC_ASSERT(read.has_value());
  RC_ASSERT(read->meta.cluster_id == cluster_id);
  RC_ASSERT(read->meta.position == position);
  RC_ASSERT(read->meta.configuration_index == position.index);
  RC_ASSERT(*read->meta.configuration == *configuration);
  RC_ASSERT(read->store.digest() == store.digest());
  RC_ASSERT(read->store.recomputed_digest() == store.digest());
  RC_ASSERT(read->store.tree().size() == store.tree().size());
}

TEST(Snapshot, RoundTripsAllFieldsOfItems) {
  const kv::Store store = small_store();
  const auto read = read_file(file_of(meta_at(9, 2), store));
  ASSERT_TRUE(read) << read.error().message;
  expect_same(read->store, store);
}

TEST(Snapshot, RoundTripsEmptyStore) {
  const auto read = read_file(file_of(meta_at(1, 1), raised()));
  ASSERT_TRUE(read) << read.error().message;
  expect_same(read->store, raised());
}

TEST(Snapshot, RestoredStoreBehavesLikeOriginal) {
  kv::Store store = small_store();
  auto read = read_file(file_of(meta_at(9, 2), store));
  ASSERT_TRUE(read) << read.error().message;
  for (const kv::Command& command :
       {kv::Command(put_of("a key", "third")), kv::Command(put_of("new", "y")),
        kv::Command(kv::Delete{"another", kv::IfPresent{}})}) {
    EXPECT_EQ(read->store.apply(command), store.apply(command));
  }
  expect_same(read->store, store);
}

TEST(Snapshot, ExcludesWritesDuringSave) {
  kv::Store store = store_of(3, kBlockValueBytes);
  const Bytes before = file_of(meta_at(9, 2), store);
  SnapshotWriter writer(meta_at(9, 2), store);
  std::vector<Bytes> frames;
  while (auto frame = writer.next()) {
    frames.push_back(*std::move(frame));
    store.apply(put_of("b", "changed meanwhile"));
  }
  EXPECT_EQ(joined(frames), before);
}

TEST(Snapshot, FrameSizeIsLimited) {
  kv::Store store = raised();
  for (std::size_t i = 0; i < 3000; ++i) store.apply(put_of("key" + std::to_string(i), "value"));
  store.apply(put_of(std::string(kv::kKeyBytes, 'x'), std::string(kv::kValueBytes, 'y')));
  const std::vector<Bytes> frames = frames_of(meta_at(9, 2), store);
  EXPECT_GT(frames.size(), 4U);
  for (const Bytes& frame : frames) EXPECT_LE(frame.size(), kSnapshotFrameBytes);
  EXPECT_EQ(frames.back().size(), kSnapshotFooterBytes);
  const auto read = read_file(joined(frames));
  ASSERT_TRUE(read) << read.error().message;
  expect_same(read->store, store);
}

RC_GTEST_PROP(Snapshot, CanBeReadInPiecesOfAnySize, ()) {
  const Bytes file = file_of(meta_at(9, 2), store_of(3, 30'000));
  SnapshotReader reader;
  for (std::size_t offset = 0; offset < file.size();) {
    const auto wanted = *rc::gen::oneOf(rc::gen::inRange<std::size_t>(1, 20),
                                        rc::gen::inRange<std::size_t>(1, 100'000));
    const std::size_t size = std::min(wanted, file.size() - offset);
    RC_ASSERT(reader.take(file.view().subspan(offset, size)).has_value());
    offset += size;
  }
  RC_ASSERT(reader.finish().has_value());
}

// --- The format ---------------------------------------------------------------------------------

Bytes golden_file(const std::string& name) {
  return Bytes::copy_of(file_text(codec::golden_path("snapshot", name)));
}

TEST(Snapshot, FirstFormatIsRead) {
  expect_same(read_file(golden_file("empty")).value().store, {});
  expect_same(read_file(golden_file("few_keys")).value().store, small_store({}));
}

// The two stores reach the same state through different writes, so their trees differ in shape.
// Their histories are compacted.
TEST(Snapshot, EqualStatesGiveEqualBytes) {
  const auto store_after = [](const std::string& prefix_of_what_goes) {
    kv::Store store = raised();
    const auto number = [](std::size_t i) { return std::to_string(1000 + i); };
    for (std::size_t i = 0; i < 200; ++i) store.apply(put_of("k" + number(i), "v"));
    for (std::size_t i = 0; i < 300; ++i) {
      store.apply(put_of(prefix_of_what_goes + number(i), "v"));
    }
    for (std::size_t i = 0; i < 300; ++i) {
      store.apply(kv::Delete{prefix_of_what_goes + number(i), kv::Always{}});
    }
    store.apply(kv::ChangeSettings{{{"history_revisions", 0}}});
    return store;
  };
  EXPECT_EQ(file_of(meta_at(9, 2), store_after("a")), file_of(meta_at(9, 2), store_after("z")));
}

TEST(SnapshotFile, WriterReaderAndFooterAgree) {
  const kv::Store store = store_of(3, kBlockValueBytes);
  SnapshotWriter writer(meta_at(9, 2), store);
  while (writer.next()) {
  }
  const Bytes bytes = file_of(meta_at(9, 2), store);
  EXPECT_EQ(writer.file().position, meta_at(9, 2).position);
  EXPECT_EQ(writer.file().size_bytes, bytes.size());
  const auto read = read_file(bytes);
  ASSERT_TRUE(read) << read.error().message;
  EXPECT_EQ(read->file, writer.file());
  const Bytes footer = bytes.slice(bytes.size() - kSnapshotFooterBytes, kSnapshotFooterBytes);
  EXPECT_EQ(read_snapshot_footer(kClusterId, meta_at(9, 2).position, bytes.size(), footer),
            writer.file());
}

TEST(SnapshotFile, ChecksumDependsOnWholeSnapshot) {
  const auto checksum_of = [](const SnapshotMeta& meta, const kv::Store& store) {
    const auto read = read_file(file_of(meta, store));
    return read ? read->file.checksum : 0;
  };
  SnapshotMeta other_configuration = meta_at(9, 2);
  other_configuration.configuration_index = raft::Index(2);
  const std::vector<std::uint64_t> checksums = {
      checksum_of(meta_at(9, 2), small_store()),
      checksum_of(meta_at(9, 3), small_store()),
      checksum_of(meta_at(8, 2), small_store()),
      checksum_of(meta_at(9, 2, raft::ClusterId(8)), small_store()),
      checksum_of(other_configuration, small_store()),
      checksum_of(meta_at(9, 2), store_of(2)),
  };
  for (std::size_t i = 0; i < checksums.size(); ++i) {
    EXPECT_NE(checksums[i], 0U);
    EXPECT_EQ(std::ranges::count(checksums, checksums[i]), 1) << i;
  }
}

TEST(SnapshotFile, RefusesFooterOfAnotherSnapshot) {
  const Bytes footer = frames_of(meta_at(9, 2), small_store()).back();
  const raft::LogPosition position = meta_at(9, 2).position;
  EXPECT_TRUE(read_snapshot_footer(kClusterId, position, 500, footer));
  EXPECT_FALSE(read_snapshot_footer(raft::ClusterId(8), position, 500, footer));
  EXPECT_FALSE(read_snapshot_footer(kClusterId, meta_at(9, 3).position, 500, footer));
  EXPECT_TRUE(codec::refuses_all_damage(footer, [&](const Bytes& damaged) {
    return read_snapshot_footer(kClusterId, position, 500, damaged);
  }));
}

TEST(SnapshotFile, OlderFormatsAreScannedAndReceivedAsTheyAre) {
  for (const char* name : {"level_1", "level_3", "level_4", "level_5"}) {
    const Bytes bytes = golden_file(name);
    const SnapshotFile file = read_file(bytes).value().file;
    SnapshotScan scan;
    ASSERT_TRUE(scan.take(bytes.view())) << name;
    EXPECT_EQ(scan.finish().value().file, file);

    sim::VirtualFiles files;
    SnapshotReceive receive(files, kClusterId, file);
    ASSERT_EQ(receive.write(0, bytes.view()), true);
    while (!receive.step().value()) {
    }
    EXPECT_EQ(read_snapshot(files, file.position, 0, bytes.size()).value(), bytes) << name;
  }
}

// --- Damage -------------------------------------------------------------------------------------

TEST(Snapshot, IsRefusedWhenTruncatedOrDamaged) {
  EXPECT_TRUE(codec::refuses_all_damage(file_of(meta_at(9, 2), small_store()), read_file));
  EXPECT_TRUE(codec::refuses_all_damage(golden_file("few_keys"), read_file));
}

TEST(Snapshot, IsRefusedWithTrailingBytes) {
  const Bytes file = file_of(meta_at(9, 2), small_store());
  EXPECT_EQ(refusal_of(joined({file, Bytes::copy_of("x")})), "unexpected data after its end");
  EXPECT_EQ(refusal_of(joined({file, file})), "unexpected data after its end");
}

TEST(Snapshot, IsRefusedWithMissingOrRepeatedFrame) {
  const std::vector<Bytes> frames = frames_of(meta_at(9, 2), store_of(3, kBlockValueBytes));
  ASSERT_EQ(frames.size(), 7U);  // with blocks for the rules, for each item and for the changes
  for (std::size_t i = 0; i < frames.size(); ++i) {
    std::vector<Bytes> without = frames;
    without.erase(without.begin() + static_cast<std::ptrdiff_t>(i));
    EXPECT_NE(refusal_of(joined(without)), "") << i;
    std::vector<Bytes> twice = frames;
    twice.insert(twice.begin() + static_cast<std::ptrdiff_t>(i), frames[i]);
    EXPECT_NE(refusal_of(joined(twice)), "") << i;
  }
}

TEST(Snapshot, IsRefusedWithReorderedFrames) {
  std::vector<std::size_t> order = {0, 1, 2, 3, 4};
  const std::vector<Bytes> frames = frames_of(meta_at(9, 2), store_of(3, kBlockValueBytes));
  while (std::ranges::next_permutation(order).found) {
    std::vector<Bytes> reordered;
    for (const std::size_t i : order) reordered.push_back(frames[i]);
    EXPECT_NE(refusal_of(joined(reordered)), "");
  }
  EXPECT_EQ(refusal_of(joined({frames[0], frames[2], frames[1], frames[3], frames[4]})),
            "block 1 found where block 0 was expected");
}

// Each frame is valid and in the right place, but one is from another snapshot.
TEST(Snapshot, IsRefusedWithFrameOfAnotherSnapshot) {
  const std::vector<Bytes> frames = frames_of(meta_at(9, 2), store_of(3, kBlockValueBytes));
  const std::vector<std::vector<Bytes>> others = {
      frames_of(meta_at(9, 2, raft::ClusterId(8)), store_of(3, kBlockValueBytes)),
      frames_of(meta_at(8, 2), store_of(3, kBlockValueBytes)),
      frames_of(meta_at(9, 3), store_of(3, kBlockValueBytes)),
      // The same cluster and position, but another state: two replicas have diverged.
      frames_of(meta_at(9, 2), store_of(3, kBlockValueBytes + 1)),
  };
  for (const std::vector<Bytes>& other : others) {
    ASSERT_EQ(other.size(), frames.size());
    for (std::size_t i = 0; i < frames.size(); ++i) {
      if (other[i] == frames[i]) continue;
      std::vector<Bytes> spliced = frames;
      spliced[i] = other[i];
      const std::string refusal = refusal_of(joined(spliced));
      EXPECT_NE(refusal, "") << i;
      // The reader refuses the frame itself, before it has read the whole file.
      if (&other != &others.back()) {
        EXPECT_EQ(refusal, "a frame belongs to another snapshot") << i;
      }
    }
  }
}

TEST(Snapshot, ReaderKeepsFirstError) {
  SnapshotReader reader;
  const Bytes file = file_of(meta_at(9, 2), small_store());
  const Bytes damaged = codec::with_flipped_bit(file, 100);
  const auto first = reader.take(damaged.view());
  ASSERT_FALSE(first);
  EXPECT_EQ(reader.take(file.view()), first);
  const auto finished = reader.finish();
  ASSERT_FALSE(finished);
  EXPECT_EQ(finished.error(), first.error());
}

// The reader must not allocate memory for a size that only a damaged header states.
TEST(Snapshot, TooLargeFrameIsRefusedAtItsHeader) {
  Buffer header = Buffer::zeroed(codec::kFrameHeaderBytes);
  for (std::size_t i = 4; i < 8; ++i) header.data()[i] = std::byte{0xff};
  SnapshotReader reader;
  EXPECT_FALSE(reader.take(header.span()));
}

// --- Invalid contents with correct checksums ----------------------------------------------------

SnapshotFrame frame_of(SnapshotPart part) {
  return {.cluster_id = kClusterId, .position = meta_at(9, 2).position, .part = std::move(part)};
}

SnapshotHeader header_of(std::uint64_t configuration_index, std::uint64_t revision) {
  return {.configuration_index = raft::Index(configuration_index),
          .configuration = meta_at(9, 2).configuration,
          .state = {.revision = kv::Revision(revision),
                    .compacted = kv::Revision(revision),
                    .next_lease = kv::LeaseId(1),
                    .next_session = kv::SessionId(1),
                    .settings = {}},
          .item_count = 1};
}

kv::ItemRef item_of(std::string_view key, std::uint64_t create, std::uint64_t mod,
                    std::uint64_t version, std::size_t value_bytes = 1) {
  return kv::Item::create(key, as_bytes(std::string(value_bytes, 'v')),
                          {.create_revision = kv::Revision(create),
                           .mod_revision = kv::Revision(mod),
                           .version = version});
}

Result<void> take(SnapshotReader& reader, SnapshotPart part) {
  return reader.take(encode_snapshot_frame(frame_of(std::move(part))).view());
}

TEST(Snapshot, InconsistentHeaderIsRefused) {
  EXPECT_TRUE(SnapshotReader().take(encode_snapshot_frame(frame_of(header_of(9, 1))).view()));
  EXPECT_FALSE(SnapshotReader().take(encode_snapshot_frame(frame_of(header_of(10, 1))).view()));
  EXPECT_FALSE(SnapshotReader().take(encode_snapshot_frame(frame_of(header_of(9, 0))).view()));
}

TEST(Snapshot, InvalidItemIsRefused) {
  // Returns whether a block of the formats 3 to 5 is taken with these items.
  const auto taken = [](const std::vector<kv::ItemRef>& items) {
    SnapshotReader reader;
    EXPECT_TRUE(take(reader, header_of(1, 5)));
    std::size_t bytes = codec::kSmallBodyBytes;
    for (const kv::ItemRef& item : items) bytes += kv::written_bytes(*item);
    const Bytes block = codec::encode_frame<proto::SnapshotFrame>(bytes, [&](auto frame) {
      frame.setClusterId(kClusterId.value());
      frame.setIndex(9);
      frame.setTerm(2);
      kv::write_items(frame.initBlock().initItems(static_cast<unsigned>(items.size())), items);
    });
    return reader.take(block.view()).has_value();
  };
  EXPECT_TRUE(taken({item_of("a", 2, 5, 2), item_of("b", 3, 3, 1)}));
  EXPECT_FALSE(taken({item_of("b", 2, 5, 2), item_of("a", 3, 3, 1)}));
  EXPECT_FALSE(taken({item_of("a", 2, 5, 2), item_of("a", 3, 3, 1)}));
  EXPECT_FALSE(taken({item_of("", 2, 2, 1)}));
  EXPECT_FALSE(taken({item_of(std::string(kv::kKeyBytes + 1, 'k'), 2, 2, 1)}));
  EXPECT_FALSE(taken({item_of("a", 2, 2, 1, kv::kLargeValueBytes + 1)}));
  EXPECT_FALSE(taken({item_of("a", 3, 2, 1)}));
  EXPECT_FALSE(taken({item_of("a", 2, 6, 1)}));
  EXPECT_FALSE(taken({item_of("a", 2, 2, 0)}));
}

TEST(Snapshot, FooterWithWrongCountsIsRefused) {
  const std::vector<Bytes> frames = frames_of(meta_at(9, 2), store_of(1));
  const auto good = decode_snapshot_frame(frames.back());
  ASSERT_TRUE(good) << good.error().message;
  const auto refused_with = [&](auto&& alter) {
    SnapshotFooter footer = std::get<SnapshotFooter>(good->part);
    alter(footer);
    std::vector<Bytes> altered = frames;
    altered.back() = encode_snapshot_frame(frame_of(footer));
    return refusal_of(joined(altered));
  };
  EXPECT_EQ(refused_with([](SnapshotFooter&) {}), "");
  EXPECT_NE(refused_with([](SnapshotFooter& footer) { ++footer.block_count; }), "");
  EXPECT_NE(refused_with([](SnapshotFooter& footer) { ++footer.item_count; }), "");
  EXPECT_NE(refused_with([](SnapshotFooter& footer) { ++footer.digest; }), "");
  EXPECT_NE(refused_with([](SnapshotFooter& footer) { ++footer.checksum; }), "");
}

}  // namespace
}  // namespace anchor::storage::snapshot_codec_test
