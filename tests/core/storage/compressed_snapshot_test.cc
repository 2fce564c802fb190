#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/storage/item_records.h"
#include "tests/core/codec/golden.h"
#include "tests/core/kv/compressed_values.h"
#include "tests/core/kv/sample_users.h"
#include "tests/core/storage/snapshots.h"

namespace anchor::storage::compressed_snapshot_test {
namespace {

Bytes saved(const kv::Store& store) {
  return file_of(meta_at(9, 2), store);
}

kv::Store after_restart(const kv::Store& store) {
  Result<Snapshot> snapshot = read_file(saved(store));
  ANCHOR_ASSERT(snapshot.has_value(), snapshot.error().message);
  return std::move(snapshot->store);
}

// The change that wrote the item has its old form on one server, and its new form on the other.
TEST(CompressedSnapshot, RestartAfterRecompressionLeadsToSameStateAsNoRestart) {
  kv::Store running = kv::compressing_store();
  running.apply(kv::compressed_for(running, kv::json_put("a")));
  running.apply(kv::ChangeCompression{.retires_dictionaries = true});
  running.apply(kv::next_dictionary(running));
  running.apply(kv::recompression_of(running));
  kv::Store restarted = after_restart(running);
  ASSERT_NE(running.history()[0].after->dictionary()->number(),
            restarted.history()[0].after->dictionary()->number());
  for (const kv::Command& command : std::vector<kv::Command>{
           kv::DropDictionary{1}, kv::compressed_for(running, kv::json_put("a", 2))}) {
    EXPECT_EQ(restarted.apply(command), running.apply(command));
    EXPECT_EQ(restarted.digest(), running.recomputed_digest());
    EXPECT_EQ(restarted.recomputed_digest(), running.digest());
    EXPECT_EQ(restarted.snapshot_bytes(), running.snapshot_bytes());
    EXPECT_TRUE(saved(restarted) == saved(running));
  }
  EXPECT_EQ(running.compression().held().size(), 1U);
  EXPECT_EQ(running.find("a", kv::Revision(2)).value()->copy_of_value(), json_value(1000));
}

TEST(CompressedSnapshot, IsSmall) {
  kv::Store store = kv::compressing_store();
  kv::Store plain = raised();
  for (std::uint64_t i = 0; i < 400; ++i) {
    const kv::Put put = kv::json_put("key/" + std::to_string(i % 150), i, 3000);
    store.apply(kv::compressed_for(store, put));
    plain.apply(put);
  }
  EXPECT_LT(saved(store).size(), saved(plain).size() / 5);
  EXPECT_LE(saved(store).size(), store.snapshot_bytes());
  EXPECT_GE(saved(store).size(), store.snapshot_bytes() / 2);
}

// The dictionary 1, and the records of a compressed and a plain item.
class ItemRecords : public testing::Test {
 protected:
  ItemRecords() {
    const kv::Item::Fields fields{kv::Revision(2), kv::Revision(300), 2, kv::LeaseId(UINT64_MAX)};
    items_ = {kv::Item::create("key/a", as_bytes("plain"), fields),
              kv::Item::create_stored("key/b", {value_.view(), compression_.current()}, fields)};
    ItemRecordWriter writer;
    for (const kv::ItemRef& item : items_) writer.add(*item);
    records_ = writer.finish().text();
  }

  // Returns the error; empty if the items are read as they were written.
  std::string fault_in(std::string_view records) const {
    const auto items = read_item_records(as_bytes(records), compression_);
    if (!items) return items.error().message;
    const auto same = [](const kv::ItemRef& a, const kv::ItemRef& b) {
      return equal(a, b) && a->hash() == b->hash() && a->saved_bytes() == b->saved_bytes();
    };
    return std::ranges::equal(*items, items_, same) ? "" : "other items";
  }

  kv::Compression compression_ = kv::compressing_store().compression();
  const Bytes value_ = kv::compressed_run("key/b", 'v', 1);
  std::vector<kv::ItemRef> items_;
  std::string records_;
};

TEST_F(ItemRecords, AreReadAsWrittenAndHaveRecordedBytes) {
  EXPECT_EQ(fault_in(records_), "");
  EXPECT_EQ(items_[1]->copy_of_value(), std::string(200, 'v'));
  codec::expect_golden("stored_value", "item_records", Bytes::copy_of(records_));
  codec::expect_golden("stored_value", "compressed_value", value_);
}

TEST_F(ItemRecords, AreRefusedIfCutShort) {
  ItemRecordWriter first;
  first.add(*items_[0]);
  for (std::size_t size = 1; size < records_.size(); ++size)
    EXPECT_EQ(fault_in(records_.substr(0, size)).contains("cut short"), size != first.size());
}

TEST_F(ItemRecords, AreRefusedIfCompressedValueIsDamagedOrLacksDictionary) {
  for (std::size_t at = records_.size() - value_.size(); at < records_.size(); ++at) {
    std::string damaged = records_;
    damaged[at] ^= 1;
    EXPECT_EQ(fault_in(damaged), "a compressed value is damaged") << at;
  }
  compression_.drop_all();
  EXPECT_EQ(fault_in(records_), "the dictionary of a compressed value is missing");
}

// --- Random histories ---------------------------------------------------------------------------

std::string contents_at(const kv::Store& store, kv::Revision revision) {
  const kv::RangeView view = store.view({}, revision).value();
  std::string text;
  for (kv::RangeView::Reader reader(view); const kv::ItemRef item = reader.next();) {
    text += std::string(item->key()) + "@" + std::to_string(item->mod_revision().value()) + "=" +
            item->copy_of_value() + "\n";
  }
  return text;
}

// Three stores get the same writes. One never restarts and renews its history slowly, one restarts
// now and then, and one has only plain values.
class RandomHistory {
 public:
  explicit RandomHistory(std::uint64_t seed) : random_(seed) {
    write(kv::ChangeSettings{{{"history_bytes", 200'000 + random_.below(800'000)}}});
  }

  void step() {
    write(any_write());
    if (random_.one_in(20)) upkeep(any_upkeep());
    if (random_.one_in(30)) running_.release_memory(1);
    if (random_.one_in(300)) restarting_ = after_restart(restarting_);
    steps_in_renewal += running_.history().is_renewing() ? 1 : 0;
  }

  void check() {
    ASSERT_EQ(running_.recomputed_digest(), restarting_.digest());
    ASSERT_EQ(running_.history().recomputed_digest(), plain_.history().digest());
    ASSERT_TRUE(saved(running_) == saved(restarting_));
    const kv::Revision oldest = plain_.oldest_readable();
    for (int read = 0; read < 10; ++read) {
      const kv::Revision at = oldest + random_.below(plain_.revision() - oldest + 1);
      ASSERT_EQ(contents_at(running_, at), contents_at(plain_, at)) << at.value();
      ASSERT_EQ(contents_at(restarting_, at), contents_at(plain_, at)) << at.value();
    }
  }

  int steps_in_renewal = 0;

 private:
  kv::Command any_write() {
    const std::string key = std::to_string(random_.below(40));
    const kv::Put put = kv::json_put(key, random_.next(), 400);
    if (random_.one_in(400)) return kv::Compact{plain_.revision()};
    if (random_.one_in(15)) return kv::DeleteRange{kv::KeyRange::of_prefix(key)};
    if (!random_.one_in(5)) return put;
    const kv::PutOperation keeps{.key = key, .value = {}, .keeps_value = true};
    return kv::Transaction{{}, {kv::PutOperation{key + "/more", put.value}, keeps}, {}};
  }

  kv::Command any_upkeep() {
    const std::vector<kv::Compression::Held>& held = running_.compression().held();
    const std::uint64_t kind = random_.below(10);
    if (kind == 0) return kv::ChangeCompression{.retires_dictionaries = true};
    if (kind < 3 || held.empty()) return kv::next_dictionary(running_);
    if (kind < 5) return kv::DropDictionary{held[random_.below(held.size())].dictionary->number()};
    if (kind < 8) return kv::recompression_of(running_);
    return kv::CheckDigest{random_.next()};
  }

  void write(const kv::Command& command) {
    plain_.apply(command);
    upkeep(random_.one_in(4) ? command : kv::compressed_for(running_, command));
  }
  void upkeep(const kv::Command& command) {
    EXPECT_EQ(running_.apply(command), restarting_.apply(command));
  }

  Random random_;
  kv::Store running_ = kv::compressing_store();
  kv::Store restarting_ = running_;
  kv::Store plain_ = kv::at_level(5, {});
};

TEST(CompressedHistory, RestartsAndRenewalsChangeNoResultSnapshotOrPastRead) {
  int steps_in_renewal = 0;
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    RandomHistory history(seed);
    for (int step = 1; step <= 2000; ++step) {
      history.step();
      if (step % 100 != 0) continue;
      ASSERT_NO_FATAL_FAILURE(history.check());
    }
    steps_in_renewal += history.steps_in_renewal;
  }
  EXPECT_GT(steps_in_renewal, 1000);
}

}  // namespace
}  // namespace anchor::storage::compressed_snapshot_test
