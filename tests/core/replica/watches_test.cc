#include "core/replica/reads/watches.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/random.h"

namespace anchor::watches_test {
namespace {

constexpr std::size_t kMuch = 1 << 20;

kv::Revision put(kv::Store& store, std::string key, std::string_view value = "v") {
  store.apply(kv::Command(kv::Put{std::move(key), Bytes::copy_of(value), kv::Always{}}));
  return store.revision();
}

// Writes all keys in one revision, and returns it.
kv::Revision put_all(kv::Store& store, const std::vector<std::string>& keys) {
  kv::Transaction transaction;
  for (const std::string& key : keys) {
    transaction.success.push_back(kv::PutOperation{key, Bytes::copy_of("v"), false});
  }
  store.apply(kv::Command(std::move(transaction)));
  return store.revision();
}

// Returns each event as "a@2", or as "a@2." if it is the last of its revision.
std::vector<std::string> shown(
    const std::variant<Watches::Events, Watches::Resync, kv::Denied>& read) {
  std::vector<std::string> lines;
  for (const auto& [change, last] : std::get<Watches::Events>(read).events) {
    lines.push_back(std::string(change.key()) + "@" + std::to_string(change.revision.value()) +
                    (last ? "." : ""));
  }
  return lines;
}

using Lines = std::vector<std::string>;
using Ids = std::vector<WatchId>;

TEST(Watches, ShowChangesFromGivenRevision) {
  kv::Store store;
  put(store, "a");
  const kv::Revision from = put(store, "a");
  put(store, "b");
  put(store, "a");
  Watches watches;
  const WatchId id = watches.open({"a"}, from);
  watches.notice(store);
  EXPECT_EQ(shown(watches.read(id, store, kMuch)), (Lines{"a@3.", "a@5."}));
  EXPECT_EQ(shown(watches.read(id, store, kMuch)), Lines{});
}

TEST(Watches, ReadWholeRevisionsOnRequest) {
  kv::Store store;
  put_all(store, {"a", "b", "c"});
  put_all(store, {"a", "b"});
  put(store, "c");
  Watches watches(2);
  const WatchId id = watches.open({"", true}, kv::Revision(1));
  watches.notice(store);
  EXPECT_EQ(shown(watches.read(id, store, 1)), (Lines{"a@2"}));
  EXPECT_EQ(shown(watches.read(id, store, 1, true)), (Lines{"b@2", "c@2."}));
  EXPECT_EQ(shown(watches.read(id, store, kMuch, true)), (Lines{"a@3", "b@3."}));
  const auto last = watches.read(id, store, 1, true);
  EXPECT_EQ(shown(last), (Lines{"c@4."}));
  EXPECT_FALSE(std::get<Watches::Events>(last).more);
}

TEST(Watches, ShowKeysWithPrefix) {
  kv::Store store;
  for (const char* key : {"a/1", "a", "b", "a/2", "a/"}) put(store, key);
  Watches watches;
  const WatchId id = watches.open({"a/", true}, kv::Revision(1));
  watches.notice(store);
  EXPECT_EQ(shown(watches.read(id, store, kMuch)), (Lines{"a/1@2.", "a/2@5.", "a/@6."}));
}

TEST(Watches, ShowKeysOfAnyRange) {
  const std::vector<std::pair<kv::KeyRange, Lines>> cases{
      {kv::KeyRange::of_key("ab"), {"ab@3."}},
      {kv::KeyRange::of_prefix("ab"), {"ab@3.", "abc@4."}},
      {{"a", "abc"}, {"a@2.", "ab@3."}},
      {{"abc", "c"}, {"abc@4.", "b@5."}},
      {{"b"}, {"b@5.", "c@6."}}};
  for (const auto& [range, lines] : cases) {
    kv::Store store;
    Watches watches;
    const WatchId id = watches.open(WatchedKeys::of_range(range), kv::Revision(2));
    watches.notice(store);
    watches.read(id, store, kMuch);
    for (const char* key : {"a", "ab", "abc", "b", "c"}) put(store, key);
    EXPECT_EQ(watches.notice(store), Ids{id});
    EXPECT_EQ(shown(watches.read(id, store, kMuch)), lines);
    EXPECT_EQ(WatchedKeys::of_range(range).range(), range) << "rights are checked for it";
  }
}

TEST(Watches, FilteredChangesAreNotShownAndWakeNoWatch) {
  kv::Store store;
  put(store, "a");
  Watches watches;
  const WatchId puts = watches.open({.key = "", .prefix = true, .shows_deletes = false}, {});
  const WatchId deletes = watches.open({.key = "", .prefix = true, .shows_puts = false}, {});
  store.apply(kv::Transaction{
      {}, {kv::PutOperation{"b", {}}, kv::DeleteOperation{kv::KeyRange::of_key("a")}}, {}});
  watches.notice(store);
  EXPECT_EQ(shown(watches.read(puts, store, kMuch)), (Lines{"a@2.", "b@3."}));
  EXPECT_EQ(shown(watches.read(deletes, store, kMuch)), Lines{"a@3."});
  put(store, "c");
  EXPECT_EQ(watches.notice(store), Ids{puts});
}

TEST(Watches, WithEmptyPrefixShowAllKeys) {
  kv::Store store;
  Watches watches;
  const WatchId id = watches.open({"", true}, kv::Revision(2));
  watches.notice(store);
  EXPECT_EQ(shown(watches.read(id, store, kMuch)), Lines{});
  put(store, "a");
  EXPECT_EQ(watches.notice(store), (Ids{id}));
  EXPECT_EQ(shown(watches.read(id, store, kMuch)), (Lines{"a@2."}));
}

TEST(Watches, AreReportedOnlyIfTheirKeysChanged) {
  kv::Store store;
  Watches watches;
  const WatchId key = watches.open({"a/1"}, kv::Revision(1));
  const WatchId prefix = watches.open({"a/", true}, kv::Revision(1));
  watches.notice(store);
  watches.read(key, store, kMuch);
  watches.read(prefix, store, kMuch);
  put(store, "b");
  EXPECT_EQ(watches.notice(store), Ids{});
  put(store, "a/2");
  EXPECT_EQ(watches.notice(store), (Ids{prefix}));
  put(store, "a/1");
  EXPECT_EQ(watches.notice(store), (Ids{key})) << "the watch of the prefix was reported before";
  EXPECT_EQ(shown(watches.read(prefix, store, kMuch)), (Lines{"a/2@3.", "a/1@4."}));
  EXPECT_EQ(shown(watches.read(key, store, kMuch)), (Lines{"a/1@4."}));
}

TEST(Watches, ShowValuesBeforeAndAfterChange) {
  kv::Store store;
  put(store, "a", "1");
  put(store, "a", "2");
  store.apply(kv::Command(kv::Delete{"a", kv::Always{}}));
  Watches watches;
  const WatchId id = watches.open({"a"}, kv::Revision(3));
  watches.notice(store);
  const auto read = std::get<Watches::Events>(watches.read(id, store, kMuch));
  ASSERT_EQ(read.events.size(), 2u);
  EXPECT_EQ(read.events[0].change.before->copy_of_value(), "1");
  EXPECT_EQ(read.events[0].change.after->copy_of_value(), "2");
  EXPECT_EQ(read.events[1].change.before->copy_of_value(), "2");
  EXPECT_FALSE(read.events[1].change.after);
}

TEST(Watches, MarkLastEventOfRevision) {
  kv::Store store;
  put_all(store, {"a/1", "b", "a/2", "c"});
  Watches watches;
  const WatchId id = watches.open({"a/", true}, kv::Revision(2));
  watches.notice(store);
  EXPECT_EQ(shown(watches.read(id, store, kMuch)), (Lines{"a/1@2", "a/2@2."}));
}

// A read that ends within a revision is continued there, and the last event of the revision is
// still marked.
TEST(Watches, AreReadInParts) {
  kv::Store store;
  put_all(store, {"a", "b", "c"});
  put(store, "d");
  Watches watches;
  const WatchId all = watches.open({"", true}, kv::Revision(2));
  watches.notice(store);
  for (const char* line : {"a@2", "b@2", "c@2.", "d@3."}) {
    const auto read = watches.read(all, store, 1);
    EXPECT_EQ(shown(read), (Lines{line}));
    EXPECT_EQ(std::get<Watches::Events>(read).more, line != std::string("d@3."));
  }
}

// This watch looks at one change at a time, and the revision has five.
TEST(Watches, OfOneKeyDoNotSearchRestOfRevision) {
  kv::Store store;
  for (const char* key : {"a", "b", "c", "d", "e"}) put(store, key);
  Watches watches(1);
  const WatchId id = watches.open({"c"}, store.revision().next());
  watches.notice(store);
  watches.read(id, store, kMuch);
  store.apply(kv::Command(kv::DeleteRange{}));
  watches.notice(store);
  const auto read = watches.read(id, store, kMuch);
  EXPECT_EQ(shown(read), (Lines{"c@7."}));
  EXPECT_FALSE(std::get<Watches::Events>(read).more);
}

// An event is held back until it is known whether it is the last of its revision. Each read looks
// at only a few changes for that.
TEST(Watches, SearchForLastEventOfRevisionInParts) {
  kv::Store store;
  put_all(store, {"b", "a/1", "c", "d", "e", "a/2", "f", "g", "h"});
  Watches watches(3);
  const WatchId id = watches.open({"a/", true}, kv::Revision(2));
  watches.notice(store);
  for (const Lines& lines : {Lines{}, Lines{"a/1@2"}, Lines{"a/2@2."}}) {
    EXPECT_EQ(shown(watches.read(id, store, kMuch)), lines);
  }
}

TEST(Watches, ShowNewChangesAfterPartlyReadRevision) {
  kv::Store store;
  put_all(store, {"a", "b"});
  Watches watches;
  const WatchId id = watches.open({"", true}, kv::Revision(2));
  watches.notice(store);
  watches.read(id, store, 1);
  put(store, "c");
  EXPECT_EQ(watches.notice(store), Ids{}) << "the watch already has unread events";
  EXPECT_EQ(shown(watches.read(id, store, kMuch)), (Lines{"b@2.", "c@3."}));
}

TEST(Watches, FromFutureRevisionWaitForIt) {
  kv::Store store;
  Watches watches;
  const WatchId id = watches.open({"a"}, kv::Revision(4));
  for (int i = 0; i < 2; ++i) {
    watches.notice(store);
    EXPECT_EQ(shown(watches.read(id, store, kMuch)), Lines{});
    put(store, "a");
  }
  put(store, "a");
  EXPECT_EQ(watches.notice(store), (Ids{id}));
  EXPECT_EQ(shown(watches.read(id, store, kMuch)), (Lines{"a@4."}));
}

void keep(kv::Store& store, std::uint64_t revisions) {
  store.apply(kv::Command(kv::ChangeSettings{{{"history_revisions", revisions}}}));
}

TEST(Watches, EndWithResyncIfTheirChangesWereCompacted) {
  kv::Store store;
  for (int i = 0; i < 4; ++i) put(store, "a");
  keep(store, 2);  // 4 and 5
  Watches watches;
  const WatchId lacks = watches.open({"a"}, kv::Revision(3));
  const WatchId lacks_none = watches.open({"a"}, kv::Revision(4));
  watches.notice(store);
  const auto read = watches.read(lacks, store, kMuch);
  const auto& resync = std::get<Watches::Resync>(read);
  EXPECT_EQ(resync.compacted, kv::Revision(3));
  EXPECT_EQ(resync.revision, kv::Revision(5));
  EXPECT_EQ(watches.size(), 1u);
  EXPECT_EQ(shown(watches.read(lacks_none, store, kMuch)), (Lines{"a@4.", "a@5."}));
}

// None of the compacted changes belongs to the watched key.
TEST(Watches, CaughtUpWatchSurvivesCompaction) {
  kv::Store store;
  put(store, "a");
  Watches watches;
  const WatchId id = watches.open({"a"}, kv::Revision(2));
  watches.notice(store);
  watches.read(id, store, kMuch);
  for (int i = 0; i < 4; ++i) {
    put(store, "b");
    EXPECT_EQ(watches.notice(store), Ids{});
  }
  keep(store, 0);
  EXPECT_EQ(watches.notice(store), Ids{});
  put(store, "a");
  EXPECT_EQ(watches.notice(store), (Ids{id}));
  EXPECT_EQ(std::get<Watches::Resync>(watches.read(id, store, kMuch)).compacted, kv::Revision(7));
}

// The server has installed a snapshot, and lacks the changes before it.
TEST(Watches, EndWithResyncAfterSnapshotWasInstalled) {
  kv::Store store;
  Watches watches;
  const WatchId id = watches.open({"a"}, kv::Revision(2));
  const WatchId later = watches.open({"a"}, kv::Revision(9));
  watches.notice(store);
  watches.read(id, store, kMuch);
  watches.read(later, store, kMuch);
  kv::Store installed;
  for (int i = 0; i < 4; ++i) put(installed, "b");
  keep(installed, 2);
  EXPECT_EQ(watches.notice(installed), (Ids{id}));
  EXPECT_TRUE(std::holds_alternative<Watches::Resync>(watches.read(id, installed, kMuch)));
  EXPECT_EQ(watches.read(later, installed, kMuch).index(), 0u);
}

// The store was wrong, and is replaced by the correct one, which has a lower revision.
TEST(Watches, ContinueIfStoreReturnsToLowerRevision) {
  kv::Store wrong;
  for (int i = 0; i < 5; ++i) put(wrong, "a");
  Watches watches;
  watches.notice(wrong);
  kv::Store right;
  put(right, "a");
  const WatchId id = watches.open({"a"}, kv::Revision(2));
  watches.notice(right);
  EXPECT_EQ(shown(watches.read(id, right, kMuch)), (Lines{"a@2."}));
  put(right, "a");
  EXPECT_EQ(watches.notice(right), (Ids{id}));
  EXPECT_EQ(shown(watches.read(id, right, kMuch)), (Lines{"a@3."}));
}

TEST(Watches, StayWithinHistoryThatReplacesWrongOne) {
  kv::Store wrong;
  Watches watches;
  const WatchId id = watches.open({"a", true}, kv::Revision(1));
  watches.notice(wrong);
  put_all(wrong, {"a1", "a2", "a3", "a4", "a5", "a6"});
  watches.notice(wrong);
  EXPECT_EQ(shown(watches.read(id, wrong, 1)), (Lines{"a1@2"}));
  kv::Store right;
  put_all(right, {"b1", "b2", "b3"});
  watches.notice(right);
  EXPECT_EQ(shown(watches.read(id, right, kMuch)), Lines{});
  put(right, "a7");
  watches.notice(right);
  EXPECT_EQ(shown(watches.read(id, right, kMuch)), (Lines{"a7@3."}));
}

TEST(Watches, ThatAreClosedAreNotReported) {
  kv::Store store;
  Watches watches;
  const WatchId a = watches.open({"a"}, kv::Revision(1));
  const WatchId all = watches.open({"", true}, kv::Revision(1));
  watches.notice(store);
  for (const WatchId id : {a, all}) watches.read(id, store, kMuch);
  watches.close(a);
  watches.close(all);
  put(store, "a");
  EXPECT_EQ(watches.notice(store), Ids{});
  EXPECT_EQ(watches.size(), 0u);
}

// Compares the events with the history: each watch must show all requested changes, once and in
// order.
RC_GTEST_PROP(WatchesProperty, ShowAllChangesOnceInOrder, ()) {
  kv::Store store;
  Watches watches(*rc::gen::element<std::size_t>(1, 2, 5, 1000));
  struct Reader {
    WatchId id;
    WatchedKeys keys;
    kv::Revision from;
    Lines shown{};
  };
  std::vector<Reader> readers;
  const auto key = [] {
    return *rc::gen::element<std::string>("a", "a/b", "a/c", "b", "b/c", "c");
  };
  const int steps = *rc::gen::inRange(1, 60);
  for (int step = 0; step < steps; ++step) {
    const int kind = *rc::gen::inRange(0, 5);
    if (kind == 0) {
      std::vector<std::string> keys;
      for (const char* each : {"a", "a/b", "a/c", "b", "b/c", "c"}) {
        if (*rc::gen::arbitrary<bool>()) keys.emplace_back(each);
      }
      if (!keys.empty()) put_all(store, keys);
    } else if (kind == 1) {
      put(store, key());
    } else if (kind == 2) {
      const WatchedKeys keys{*rc::gen::element<std::string>("", "a", "a/", "b"),
                             *rc::gen::arbitrary<bool>()};
      const kv::Revision from(*rc::gen::inRange<std::uint64_t>(1, store.revision().value() + 5));
      readers.push_back({watches.open(keys, from), keys, from});
    } else if (!readers.empty()) {
      Reader& reader = readers[*rc::gen::inRange<std::size_t>(0, readers.size())];
      const auto bytes = *rc::gen::inRange<std::size_t>(1, 100);
      watches.notice(store);
      for (auto& line : shown(watches.read(reader.id, store, bytes))) {
        reader.shown.push_back(std::move(line));
      }
    }
  }
  watches.notice(store);
  for (Reader& reader : readers) {
    for (bool more = true; more;) {
      const auto read = watches.read(reader.id, store, kMuch);
      for (auto& line : shown(read)) reader.shown.push_back(std::move(line));
      more = std::get<Watches::Events>(read).more;
    }
    Lines wanted;
    kv::Revision of;
    for (std::size_t at = 0; at < store.history().size(); ++at) {
      const kv::Change& change = store.history()[at];
      if (change.revision < reader.from || !reader.keys.contains(change.key())) continue;
      if (change.revision == of) wanted.back().pop_back();
      of = change.revision;
      wanted.push_back(std::string(change.key()) + "@" + std::to_string(of.value()) + ".");
    }
    RC_ASSERT(reader.shown == wanted);
  }
}

// Reads until the watch has no more. Returns each event as "a@2".
Lines drain(Watches& watches, WatchId id, const kv::Store& store, bool whole_revisions) {
  Lines lines;
  const auto add = [&](const kv::Change& change) {
    lines.push_back(std::string(change.key()) + "@" + std::to_string(change.revision.value()));
  };
  for (bool more = true; more;) {
    auto read = std::get<Watches::Events>(watches.read(id, store, 100, whole_revisions));
    for (const Watches::Event& event : read.events) add(event.change);
    for (; !read.rest.empty(); read.rest.pop_front()) add(read.rest.front());
    more = read.more;
  }
  return lines;
}

RC_GTEST_PROP(Watches, FindTheirKeysInLargeRevisions, ()) {
  const auto below = [](int bound) { return *rc::gen::resize(100, rc::gen::inRange(0, bound)); };
  const auto key = [&] { return std::to_string(below(600)); };
  kv::Store store;
  store.apply(
      kv::ChangeSettings{{{"feature_level", kv::level_of(kv::Capability::kExtendedCommands)}}});
  for (int i = 0; i < 600; ++i) put(store, std::to_string(i));
  const kv::Revision from = store.revision().next();
  Watches watches(1 + below(5));
  std::vector<std::pair<WatchId, WatchedKeys>> open;
  const auto watch = [&] {
    WatchedKeys keys{key(), below(2) == 0};
    if (below(3) == 0) keys = WatchedKeys::of_range({key(), "7"});
    if (keys.bounds && keys.bounds->empty()) keys = {"", true};
    keys.shows_deletes = below(8) != 0;
    open.emplace_back(watches.open(keys, from), keys);
  };
  watches.notice(store);
  for (int i = 0; i < 4; ++i) {
    watch();
    RC_ASSERT(drain(watches, open.back().first, store, false).empty());
  }
  for (int i = 0; i < 3; ++i) {
    store.apply(kv::Transaction{{},
                                {kv::DeleteOperation{{key(), key()}}, kv::PutOperation{"!", {}},
                                 kv::DeleteOperation{{key(), key()}}},
                                {}});
  }
  watches.notice(store);
  for (int i = 0; i < 4; ++i) watch();
  for (const auto& [id, keys] : open) {
    Lines wanted;
    const kv::History& history = store.history();
    for (std::size_t at = history.first_after(from.previous()); at < history.size(); ++at) {
      if (!keys.shows(history[at])) continue;
      wanted.push_back(std::string(history[at].key()) + "@" +
                       std::to_string(history[at].revision.value()));
    }
    RC_ASSERT(drain(watches, id, store, below(2) == 0) == wanted);
  }
}

// Opens watches from "jobs/5000", "jobs/5001", ... to "jobs/z", which have nothing to read.
void open_overlapping(Watches& watches, const kv::Store& store, int count) {
  for (int i = 0; i < count; ++i) {
    const kv::KeyRange range{"jobs/" + std::to_string(5000 + i), "jobs/z"};
    const WatchId id = watches.open(WatchedKeys::of_range(range), store.revision().next());
    watches.read(id, store, kMuch);
  }
}

TEST(Watches, OfOtherRangesCostChangeNoVisits) {
  kv::Store store;
  Watches watches(1000, /*visits=*/4);
  watches.notice(store);
  const Ids wide{watches.open(WatchedKeys::of_range({"jobs/0", "jobs/z"}), {}),
                 watches.open({"jobs/", true}, {})};
  open_overlapping(watches, store, 100);
  for (const WatchId id : wide) watches.read(id, store, kMuch);
  put(store, "jobs/1");
  EXPECT_EQ(watches.notice(store), wide);
  EXPECT_TRUE(watches.is_swept());
}

TEST(Watches, SweepOfRangesEndsWhileOneOfThemKeepsChanging) {
  kv::Store store;
  Watches watches(1000, /*visits=*/4);
  watches.notice(store);
  const WatchId busy = watches.open(WatchedKeys::of_range({"jobs/0", "jobs/2"}), {});
  watches.read(busy, store, kMuch);
  open_overlapping(watches, store, 100);
  put(store, "jobs/9");
  EXPECT_EQ(watches.notice(store), Ids{});
  for (int step = 0; step < 26; ++step) {
    EXPECT_FALSE(watches.is_swept());
    const std::string revision = std::to_string(put(store, "jobs/0").value());
    EXPECT_EQ(watches.notice(store), Ids{busy});
    EXPECT_EQ(shown(watches.read(busy, store, kMuch)), Lines{"jobs/0@" + revision + "."});
    watches.sweep(store);
  }
  EXPECT_TRUE(watches.is_swept());
}

// Watches of all kinds with few visits. Each is read only when it was reported.
class ReportedWatches {
 public:
  explicit ReportedWatches(std::uint64_t seed) : random_(seed) { watches_.notice(store_); }

  void step() {
    if (random_.one_in(3)) open();
    if (random_.one_in(12) && !open_.empty()) {
      watches_.close(open_.begin()->first);
      open_.erase(open_.begin());
    }
    for (std::uint64_t left = random_.below(4); left > 0; --left) put(store_, any_key());
    if (random_.one_in(10)) store_.apply(kv::DeleteRange{{any_key(), any_key()}});
    note(watches_.notice(store_));
    if (random_.one_in(2)) note(watches_.sweep(store_));
    if (random_.one_in(2)) read_reported();
  }

  void expect_all_changes() {
    while (!watches_.is_swept()) note(watches_.sweep(store_));
    read_reported();
    const kv::History& history = store_.history();
    for (const auto& [id, watch] : open_) {
      Lines wanted;
      for (std::size_t at = history.first_after(watch.after); at < history.size(); ++at) {
        if (!watch.keys.shows(history[at])) continue;
        wanted.push_back(std::string(history[at].key()) + "@" +
                         std::to_string(history[at].revision.value()));
      }
      EXPECT_EQ(watch.lines, wanted) << "watch " << id.value();
    }
  }

 private:
  struct Open {
    WatchedKeys keys;
    kv::Revision after;
    Lines lines{};
  };

  std::string any_key() { return "k" + std::to_string(random_.below(40)); }
  void open() {
    const kv::KeyRange range{any_key(), any_key()};
    const WatchedKeys keys =
        range.empty() ? WatchedKeys{range.start, random_.one_in(2)} : WatchedKeys::of_range(range);
    const WatchId id = watches_.open(keys, store_.revision().next());
    open_.emplace(id, Open{keys, store_.revision()});
    reported_.insert(id);
  }
  void note(const Ids& ids) { reported_.insert(ids.begin(), ids.end()); }
  void read_reported() {
    for (const WatchId id : std::exchange(reported_, {})) {
      if (!open_.contains(id)) continue;
      for (auto& line : drain(watches_, id, store_, false))
        open_.at(id).lines.push_back(std::move(line));
    }
  }

  Random random_;
  kv::Store store_;
  Watches watches_{1000, 1 + random_.below(12)};
  std::map<WatchId, Open> open_;
  std::set<WatchId> reported_;
};

TEST(Watches, WithFewVisitsAreReportedForAllTheirChanges) {
  for (std::uint64_t seed = 1; seed <= 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    ReportedWatches run(seed);
    for (std::uint64_t step = 0; step < seed; ++step) run.step();
    run.expect_all_changes();
  }
}

TEST(Watches, RestOfLargeRevisionOutlivesCompaction) {
  kv::Store store;
  for (int i = 1000; i < 2000; ++i) put(store, std::to_string(i));
  store.apply(kv::DeleteRange{});
  Watches watches(10);
  const WatchId id = watches.open({"", true}, store.revision());
  watches.notice(store);
  auto read = std::get<Watches::Events>(watches.read(id, store, kMuch, true));
  EXPECT_EQ(read.events.size(), 10U);
  store.apply(kv::ChangeSettings{{{"history_revisions", 1}}});
  put(store, "a");
  store.release_memory(kMuch);
  int next = 1010;
  for (; !read.rest.empty(); read.rest.pop_front()) {
    ASSERT_EQ(read.rest.front().key(), std::to_string(next++));
  }
  EXPECT_EQ(next, 2000);
  watches.notice(store);
  EXPECT_EQ(shown(watches.read(id, store, kMuch, true)), Lines{"a@1003."});
}

// Reads until the watch has nothing more, and adds the work to `examined`.
Lines read_to_end(Watches& watches, WatchId id, const kv::Store& store, bool whole_revisions,
                  std::size_t& examined) {
  Lines lines;
  for (bool more = true; more;) {
    const auto read = watches.read(id, store, 500, whole_revisions);
    for (const std::string& line : shown(read)) lines.push_back(line);
    EXPECT_TRUE(!whole_revisions || lines.empty() || lines.back().ends_with('.'));
    examined += std::get<Watches::Events>(read).examined;
    more = std::get<Watches::Events>(read).more;
  }
  return lines;
}

TEST(Watches, ThatResumeFarBehindExamineFewChangesOfOtherKeys) {
  constexpr std::size_t kChanges = 20'000;
  constexpr std::size_t kWatches = 200;
  const auto folder = [](std::size_t i) { return "/registry/pods/" + std::to_string(i) + "/"; };
  kv::Store store;
  for (std::size_t i = 0; i < kChanges; ++i) put(store, folder(i * 7919 % 10'000) + "a");
  Watches watches;
  watches.notice(store);
  std::size_t examined = 0;
  for (std::size_t i = 0; i < kWatches; ++i) {
    const WatchId id = watches.open({folder(i), true}, kv::Revision(1));
    EXPECT_EQ(read_to_end(watches, id, store, i % 2 == 0, examined).size(), 2U);
  }
  EXPECT_LT(examined, kWatches * kChanges / 15);
}

TEST(Watches, ThatSkipOtherKeysMissNoEventOfCompactedHistory) {
  const auto key = [](std::uint64_t seed) { return std::to_string(mix64(seed) % 1000); };
  kv::Store store;
  store.apply(kv::ChangeSettings{{{"history_revisions", 100}, {"history_bytes", 1 << 20}}});
  for (std::uint64_t round = 1; round <= 400; ++round) {
    std::set<std::string> keys;
    for (std::uint64_t i = 0; i <= mix64(round) % 60; ++i) keys.insert(key(100 * round + i));
    put_all(store, {keys.rbegin(), keys.rend()});
    if (round % 5 == 0)
      store.apply(kv::DeleteRange{kv::KeyRange::of_prefix(key(round).substr(0, 2))});

    const WatchedKeys watched{
        .key = key(~round).substr(0, 2 + round % 2), .prefix = true, .shows_puts = round % 7 != 0};
    const kv::History& history = store.history();
    Watches::Events expected;
    for (std::size_t at = 0; at < history.size(); ++at) {
      if (!watched.shows(history[at])) continue;
      if (!expected.events.empty() &&
          expected.events.back().change.revision == history[at].revision)
        expected.events.back().last_of_revision = false;
      expected.events.push_back({history[at], true});
    }
    Watches watches(64 + round);
    watches.notice(store);
    const WatchId id = watches.open(watched, history.compacted().next());
    std::size_t examined = 0;
    ASSERT_EQ(read_to_end(watches, id, store, round % 3 == 0, examined), shown(expected)) << round;
  }
  EXPECT_GT(store.history().compacted(), kv::Revision(100));
}

TEST(Watches, SkipLargeRevisionInOneRead) {
  kv::Store store;
  for (int i = 1000; i < 2000; ++i) put(store, std::to_string(i));
  store.apply(kv::DeleteRange{});
  Watches watches(10);
  const WatchId id = watches.open({"1500"}, store.revision());
  watches.notice(store);
  EXPECT_EQ(shown(watches.read(id, store, kMuch)), Lines{"1500@1002."});
}

}  // namespace
}  // namespace anchor::watches_test
