#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/kv/store/store_jobs.h"
#include "tests/core/kv/compressed_values.h"
#include "tests/core/kv/sample_users.h"

namespace anchor::kv::compression_test {
namespace {

const CommandResult kInvalid = InvalidCommand{};

CommandResult changed(std::uint64_t values = 0) {
  return CompressionChanged{values};
}

Bytes json_bytes(std::uint64_t seed = 1, std::size_t size = 1000) {
  return Bytes::copy_of(json_value(size, seed));
}

Compare value_is(CompareOperator how, Bytes with, std::optional<KeyRange> range = {}) {
  return {"a", CompareTarget::kValue, how, std::move(with), std::move(range)};
}

// Returns hashes of the keys, the history, the leases and the sessions, and the revisions.
std::vector<std::uint64_t> contents_of(const Store& store) {
  std::vector<std::uint64_t> parts{
      store.revision().value(),        store.history().compacted().value(),
      store.compaction().value(),      store.history().digest(),
      store.leases().table().digest(), store.sessions().table().digest()};
  for (auto at = store.tree().begin(); at.valid(); at.next()) parts.push_back(at.item()->hash());
  return parts;
}

// Clients must not be able to tell a store that compresses from one that does not.
class CompressedValues : public testing::Test {
 protected:
  void TearDown() override {
    EXPECT_EQ(store_.digest(), store_.recomputed_digest());
    EXPECT_EQ(contents_of(store_), contents_of(plain_));
    EXPECT_EQ(store_.size_bytes(), plain_.size_bytes());
    EXPECT_EQ(store_.plain_snapshot_bytes(), plain_.snapshot_bytes());
  }

  // Applies the command to both stores, and expects the same result.
  CommandResult apply(const Command& command) {
    CommandResult result = store_.apply(encode_command(compressed_for(store_, command)));
    EXPECT_EQ(result, plain_.apply(command));
    return result;
  }
  void set(const char* name, std::uint64_t value) {
    for (Store* store : {&store_, &plain_}) store->apply(ChangeSettings{{{name, value}}});
  }
  void add_dictionary() { EXPECT_EQ(store_.apply(next_dictionary(store_)), changed()); }
  void retire() { store_.apply(ChangeCompression{.retires_dictionaries = true}); }
  CommandResult recompress() { return store_.apply(encode_command(recompression_of(store_))); }

  Store store_ = compressing_store();
  Store plain_ = at_level(5, {});
};

TEST_F(CompressedValues, TakeLessSpaceAndReadAsWritten) {
  apply(json_put("a"));
  const ItemRef item = store_.find("a");
  EXPECT_EQ(item->copy_of_value(), json_value(1000));
  EXPECT_EQ(item->hash(), plain_.find("a")->hash());
  EXPECT_TRUE(item->value_is_sound());
  EXPECT_GT(item->saved_bytes(), 700U);
  EXPECT_EQ(store_.stored_bytes(), store_.size_bytes() - item->saved_bytes() + 600);
  apply(Delete{"a", Always{}, true});
  EXPECT_EQ(store_.compression().saved_bytes(), 0U);
  EXPECT_EQ(store_.history().saved_bytes(), item->saved_bytes());
}

TEST_F(CompressedValues, LimitsOnValuesAndResultsCountPlainBytes) {
  const auto puts = [](std::size_t size) {
    return Transaction{{}, {PutOperation{"b", json_bytes(1, size)}}, {}};
  };
  EXPECT_NE(apply(json_put("a", 1, kValueBytes)), kInvalid);
  EXPECT_EQ(apply(json_put("a", 1, kValueBytes + 1)), kInvalid);
  EXPECT_NE(apply(puts(kLargeValueBytes)), kInvalid);
  EXPECT_EQ(apply(puts(kLargeValueBytes + 1)), kInvalid);
  EXPECT_EQ(store_.compression().items(), 2U);
  const CommandResult got = apply(Transaction{{}, {GetOperation{}}, {}});
  EXPECT_TRUE(std::get<GetResult>(std::get<TransactionDone>(got).results.at(0)).more);
  EXPECT_EQ(apply(Transaction{{}, {DeleteOperation{{}, true}}, {}}),
            CommandResult(ResultTooLarge{}));
}

TEST_F(CompressedValues, QuotaCountsPlainBytes) {
  set("quota_bytes", 4096);
  for (const char* key : {"a", "b", "c", "d"}) apply(json_put(key));
  apply(Transaction{{}, {PutOperation{"e", json_bytes()}}, {}});
  apply(json_put("a", 2));
  EXPECT_EQ(store_.tree().size(), 3U);
  EXPECT_EQ(store_.find("a")->version(), 2U);
}

TEST_F(CompressedValues, HistoryLimitCountsPlainBytes) {
  set("history_bytes", 10'000);
  for (std::uint64_t seed = 0; seed < 20; ++seed) apply(json_put("a", seed));
  EXPECT_EQ(store_.history().size(), 4U);
}

TEST_F(CompressedValues, ComparisonsSeePlainValues) {
  apply(json_put("a"));
  apply(json_put("ab", 2));
  const auto holds = [&](const Compare& compare) {
    return std::get<TransactionDone>(apply(Transaction{{compare}, {}, {}})).succeeded;
  };
  const Bytes stored = Bytes::copy_of(store_.find("a")->stored_value());
  EXPECT_TRUE(holds(value_is(CompareOperator::kEqual, json_bytes())));
  EXPECT_FALSE(holds(value_is(CompareOperator::kEqual, stored)));
  for (const auto how : {CompareOperator::kEqual, CompareOperator::kNotEqual,
                         CompareOperator::kLess, CompareOperator::kGreater}) {
    for (const Bytes& with : {json_bytes(), json_bytes(2), json_bytes(1, 999), Bytes(), stored}) {
      holds(value_is(how, with));
      holds(value_is(how, with, KeyRange()));
    }
  }
}

TEST_F(CompressedValues, ExpansionForComparisonsRunsInSlices) {
  constexpr std::size_t kSize = 16'000;
  for (char key = 'a'; key < 'k'; ++key) apply(json_put({key}, 1, kSize));
  std::vector of_keys(10, value_is(CompareOperator::kGreater, Bytes()));
  for (char key = 'a'; Compare& compare : of_keys) compare.key = key++;
  const Compare of_range = value_is(CompareOperator::kGreater, Bytes(), KeyRange());
  for (const std::vector<Compare>& compares : {of_keys, std::vector(1, of_range)}) {
    const Transaction transaction{compares, {GetOperation{KeyRange::of_key("b")}}, {}};
    EXPECT_GE(store_.work_of(transaction), 10 * kSize / Work::kExpandedBytes);
    ApplyJob job(store_, transaction);
    std::optional<CommandResult> result;
    int slices = 0;
    for (; !result && slices < 100; ++slices) {
      Work work(kSize / Work::kExpandedBytes);
      result = job.advance(work);
    }
    EXPECT_GE(slices, 10);
    EXPECT_EQ(result, apply(transaction));
  }
}

TEST_F(CompressedValues, KeptValueKeepsItsFrame) {
  apply(json_put("a"));
  add_dictionary();
  apply(Transaction{{}, {PutOperation{.key = "a", .value = {}, .keeps_value = true}}, {}});
  EXPECT_EQ(store_.find("a")->version(), 2U);
  EXPECT_EQ(dictionary_of(store_, "a"), 1U);
  EXPECT_EQ(store_.find("a")->copy_of_value(), json_value(1000));
}

TEST_F(CompressedValues, SessionRepeatsAnswerAfterItsDictionaryIsDropped) {
  set("history_revisions", 0);
  apply(OpenSession{});
  apply(json_put("a"));
  const Command swap(Put{"a", Bytes(), Always{}, true}, SessionWrite{SessionId(1), 1});
  apply(swap);
  apply(json_put("b", 1, 1));
  retire();
  ASSERT_EQ(store_.apply(DropDictionary{1}), changed());
  EXPECT_EQ(std::get<PutDone>(apply(swap)).previous->copy_of_value(), json_value(1000));
}

TEST_F(CompressedValues, WriteWithDroppedDictionaryChangesNothingAndMayBeRepeated) {
  apply(OpenSession{});
  const Command put(json_put("a"), SessionWrite{SessionId(1), 1});
  const Transaction unused{{}, {}, {Transaction{{}, {PutOperation{"b", json_bytes()}}, {}}}};
  const std::vector late{compressed_for(store_, put), compressed_for(store_, unused)};
  add_dictionary();
  ASSERT_EQ(store_.apply(DropDictionary{1}), changed());
  const std::uint64_t digest = store_.digest();
  for (const Command& command : late)
    EXPECT_EQ(store_.apply(command), CommandResult(DictionaryDropped{}));
  EXPECT_EQ(store_.digest(), digest);
  EXPECT_TRUE(std::holds_alternative<PutDone>(apply(put)));
}

TEST_F(CompressedValues, RecompressionChangesNoRevisionAndSkipsNewerWrites) {
  for (const char* key : {"a", "b", "c"}) apply(json_put(key));
  retire();
  add_dictionary();
  Recompress pass = recompression_of(store_);
  apply(Put{"b", Bytes::copy_of("newer"), Always{}});
  apply(Delete{"c", Always{}});
  EXPECT_EQ(store_.apply(encode_command(pass)), changed(1));
  EXPECT_EQ(dictionary_of(store_, "a"), 3U);
  EXPECT_TRUE(recompression_of(store_).values.empty());
}

TEST_F(CompressedValues, RecompressionCannotChangeAValue) {
  apply(json_put("a"));
  const Revision written = store_.revision();
  const Bytes other = std::get<Put>(compressed_for(store_, json_put("a", 2)).body).value;
  EXPECT_EQ(store_.apply(Recompress{{{"a", written, json_bytes(2)}, {"a", written, other, true}}}),
            changed(0));
}

TEST_F(CompressedValues, NewExclusionMakesValuesPlainAndRefusesLateRecompression) {
  for (Store* store : {&store_, &plain_}) store->apply(json_put("keys/old"));
  apply(json_put("keys/new"));
  apply(json_put("/registry/secrets/a"));
  EXPECT_EQ(dictionary_of(store_, "/registry/secrets/a"), 0U);
  const Recompress late = recompression_of(store_);
  ASSERT_EQ(late.values.size(), 1U);
  store_.apply(ChangeCompression{{{"keys/", "/registry/"}}});
  EXPECT_EQ(store_.apply(late), changed(0));
  add_dictionary();
  EXPECT_EQ(recompress(), changed(1));
  EXPECT_EQ(store_.compression().items(), 0U);
}

TEST_F(CompressedValues, DictionaryThatWasTrainedUnderOlderRulesIsRefused) {
  const ChangeSettings off{{{"compression", 0}}};
  const std::vector<std::vector<Command>> changes{{ChangeCompression{.retires_dictionaries = true}},
                                                  {ChangeCompression{{{"new/"}}}},
                                                  {next_dictionary(store_)},
                                                  {off, ChangeSettings{{{"compression", 1}}}}};
  for (const std::vector<Command>& commands : changes) {
    Store store = store_;
    for (const Command& command : commands) store.apply(command);
    EXPECT_EQ(store.apply(next_dictionary(store_)), kInvalid);
    EXPECT_EQ(store.apply(next_dictionary(store)), changed());
  }
  store_.apply(off);
  EXPECT_EQ(store_.apply(next_dictionary(store_)), kInvalid);
}

TEST_F(CompressedValues, DictionariesAreLimitedInSizeAndNumber) {
  const Bytes large = json_bytes(1, Compression::kDictionaryBytes + 1);
  EXPECT_EQ(store_.apply(AddDictionary{2, large}), kInvalid);
  for (std::size_t held = 1; held < Compression::kHeldMost; ++held) add_dictionary();
  EXPECT_EQ(store_.apply(next_dictionary(store_)), kInvalid);
  EXPECT_TRUE(store_.compression().is_retired(12));
  EXPECT_FALSE(store_.compression().is_retired(13));
}

TEST_F(CompressedValues, DictionaryIsDroppedOnlyAfterItsUndoRecordsAreCompacted) {
  EXPECT_EQ(store_.apply(DropDictionary{1}), kInvalid);
  apply(json_put("a"));
  add_dictionary();
  EXPECT_EQ(store_.apply(DropDictionary{1}), kInvalid);
  apply(json_put("a", 2));
  EXPECT_EQ(store_.apply(DropDictionary{1}), kInvalid);
  apply(json_put("b"));
  apply(Compact{store_.revision()});
  EXPECT_EQ(store_.apply(DropDictionary{1}), changed());
  EXPECT_EQ(store_.apply(DropDictionary{1}), kInvalid);
}

TEST(Compression, RenewalOfHistoryFreesDroppedDictionary) {
  Store store = compressing_store();
  store.apply(ChangeSettings{{{"history_bytes", 1 << 20}}});
  for (std::uint64_t i = 0; i < 600; ++i)
    store.apply(compressed_for(store, json_put(std::to_string(i), i)));
  const std::weak_ptr<const Dictionary> first = store.compression().current();
  store.apply(ChangeCompression{.retires_dictionaries = true});
  store.apply(recompression_of(store));
  ASSERT_EQ(store.apply(DropDictionary{1}), changed());
  EXPECT_EQ(store.find("7", Revision(100)).value()->copy_of_value(), json_value(1000, 7));
  EXPECT_FALSE(first.expired());
  store.apply(CheckDigest{1});
  while (store.has_unused_memory()) store.release_memory(64);
  EXPECT_TRUE(first.expired());
  EXPECT_EQ(store.find("7", Revision(100)).value()->copy_of_value(), json_value(1000, 7));
}

TEST(Compression, IsRefusedBelowItsLevel) {
  Store store = at_level(5, {});
  store.apply(json_put("a"));
  const std::uint64_t digest = store.digest();
  const Transaction put{{}, {PutOperation{"a", json_bytes()}}, {}};
  for (const Command& command :
       std::vector<Command>{compressed_for(compressing_store(), json_put("a")),
                            compressed_for(compressing_store(), put), ChangeCompression{{}, true},
                            dictionary_numbered(1), DropDictionary{1}, Recompress{},
                            ChangeSettings{{{"compression", 0}}}}) {
    EXPECT_EQ(store.apply(encode_command(command)), kInvalid) << command.body.index();
    EXPECT_EQ(store.digest(), digest);
  }
  EXPECT_NE(store.apply(ChangeSettings{{{"compression", 0}, {"feature_level", 6}}}), kInvalid);
}

TEST(Compression, OnlyOperatorsChangeRulesAndOnlyServersDictionaries) {
  Store store = at_level(6, with_users());
  EXPECT_TRUE(std::holds_alternative<Denied>(store.apply(by(kAnna, ChangeCompression{}))));
  EXPECT_EQ(store.apply(by(kAdmin, ChangeCompression{})), changed());
  for (const Command& command :
       std::vector<Command>{dictionary_numbered(1), DropDictionary{1}, Recompress{}}) {
    EXPECT_TRUE(std::holds_alternative<Denied>(store.apply(by(kAdmin, command))));
    EXPECT_TRUE(only_leaders_propose(encode_command(command)));
  }
}

TEST(Compression, SamplesOmitExcludedKeysAndValuesThatWereGoneAtRetirement) {
  Store store = compressing_store();
  for (const char* key : {"gone", "stays", "/registry/secrets/a"}) store.apply(json_put(key));
  store.apply(Delete{"gone", Always{}});
  store.apply(ChangeCompression{.retires_dictionaries = true});
  store.apply(json_put("later"));
  store.apply(Delete{"later", Always{}});
  std::set<std::string> keys;
  for (const ItemRef& item : training_samples(store, 100)) keys.emplace(item->key());
  EXPECT_EQ(keys, (std::set<std::string>{"later", "stays"}));
}

// --- Encoding -----------------------------------------------------------------------------------

// Returns the transaction with which Kubernetes updates an object.
Transaction update_of(const std::string& key) {
  return {{{key, CompareTarget::kModRevision, CompareOperator::kEqual, std::uint64_t{7}}},
          {PutOperation{.key = key,
                        .value = compressed_run(key, 'v', 1),
                        .lease = LeaseId(3),
                        .compressed = true}},
          {ViewOperation{KeyRange::of_key(key)}}};
}

TEST(GuardedPut, HasItsKeyOnceAndDecodesToTheSameTransaction) {
  const std::string key(1000, 'k');
  Command update = by(kAnna, update_of(key));
  update.origin = {5, 6};
  Transaction create = update_of(key);
  create.failure.clear();
  for (const Command& command : {update, Command(create, SessionWrite{SessionId(1), 2})}) {
    const Bytes bytes = encode_command(command);
    EXPECT_LT(bytes.size(), 1300U);
    EXPECT_TRUE(decode_command(with_time(bytes, 9)) == command);
  }
}

TEST(GuardedPut, IsNotUsedForSimilarTransactions) {
  std::vector similar(11, update_of("a"));
  similar[0].compare[0].key = "b";
  similar[1].compare[0].target = CompareTarget::kVersion;
  similar[2].compare[0].compare = CompareOperator::kLess;
  similar[3].compare[0].range = KeyRange::of_key("a");
  std::get<PutOperation>(similar[4].success[0]).want_previous = true;
  std::get<PutOperation>(similar[5].success[0]).keeps_lease = true;
  std::get<PutOperation>(similar[6].success[0]).compressed = false;
  similar[7].failure = {ViewOperation{KeyRange::of_prefix("a")}};
  similar[8].failure = {ViewOperation{KeyRange::of_key("a"), Revision(2)}};
  similar[9].failure = {ViewOperation{KeyRange::of_key("b")}};
  similar[10].failure = {GetOperation{KeyRange::of_key("a")}};
  for (std::size_t i = 0; i < similar.size(); ++i)
    EXPECT_TRUE(decode_command(encode_command(similar[i])) == Command(similar[i])) << i;
}

TEST(CompressedCommand, WithMalformedValueIsNotDecoded) {
  const auto claims = [](std::size_t size) {
    return CompressedValue::encode("a", as_bytes(std::string(size, 'v')), 1, as_bytes("frame"));
  };
  for (const Bytes& value : {Bytes::copy_of("short"), claims(10), claims(kLargeValueBytes + 1)}) {
    EXPECT_FALSE(decode_command(encode_command(Recompress{{{"a", Revision(2), value, true}}})));
    EXPECT_FALSE(
        decode_command(encode_command(Put{"a", value, Always{}, false, {}, Duration(), true})));
  }
}

// --- Damage -------------------------------------------------------------------------------------

void flip_bit(ByteView bytes, std::size_t at) {
  const_cast<std::byte&>(bytes[at]) ^= std::byte{1};
}

TEST(CompressedCommand, WithDamagedValueIsNotIntact) {
  const Transaction flat{{}, {}, update_of("a").success};
  const Put put{"a", compressed_run("a", 'v', 1), Always{}, false, {}, Duration(), true};
  for (const Command& command :
       std::vector<Command>{put, update_of("a"), flat, Transaction{{}, {flat}, {}}}) {
    const Bytes bytes = encode_command(command);
    EXPECT_TRUE(values_are_intact(bytes));
    flip_bit(bytes.view(), bytes.text().find(put.value.text()) + put.value.size() - 1);
    EXPECT_FALSE(values_are_intact(bytes));
  }
}

TEST(CompressionDamage, InAnyByteOfCurrentOrPastValueChangesRecomputedDigest) {
  Store store = compressing_store();
  store.apply(compressed_for(store, json_put("a")));
  const ItemRef past = store.find("a");
  store.apply(compressed_for(store, json_put("a", 2)));
  for (const ItemRef& item : {past, store.find("a")}) {
    for (std::size_t at = 0; at < item->stored_value().size(); ++at) {
      flip_bit(item->stored_value(), at);
      EXPECT_NE(store.recomputed_digest(), store.digest()) << at;
      flip_bit(item->stored_value(), at);
    }
  }
}

TEST(CompressionDamage, InDictionaryChangesRecomputedDigest) {
  const Store store = compressing_store();
  flip_bit(store.compression().current()->bytes().view(), 300);
  EXPECT_NE(store.recomputed_digest(), store.digest());
}

TEST(CompressionDeathTest, ValueWithDamagedFrameOrDictionaryIsNeverServed) {
  Store store = compressing_store();
  store.apply(compressed_for(store, json_put("a")));
  const ItemRef item = store.find("a");
  const auto other = std::make_shared<const Dictionary>(1, as_bytes(std::string(600, 'x')));
  const ItemRef misread = Item::create_stored("a", {item->stored_value(), other}, item->fields());
  flip_bit(item->stored_value(), item->stored_value().size() - 10);
  for (const ItemRef& damaged : {item, misread}) {
    EXPECT_FALSE(damaged->value_is_sound());
    EXPECT_DEATH(damaged->copy_of_value(), "compressed value in memory is damaged");
  }
}

}  // namespace
}  // namespace anchor::kv::compression_test
