#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "tests/core/kv/compressed_values.h"
#include "tests/core/replica/replicas.h"

namespace anchor::compression_upkeep_test {
namespace {

// Three replicas at the level of compression. The test carries out their jobs.
class CompressingReplicas : public testing::Test {
 protected:
  static Replica::Options options() {
    Replica::Options options;
    options.training_bytes = 10'000;
    options.dictionary_grace = 5s;
    return options;
  }

  Server& leader() { return servers_[leader_]; }
  const kv::Compression& compression() { return leader().store().compression(); }

  void apply(const kv::Command& command) {
    leader().ask(command, 10s);
    servers_.settle();
  }
  // Writes plain values of 1000 bytes to the keys "0", "1" and so on.
  void write(std::uint64_t count) {
    for (std::uint64_t i = 0; i < count; ++i) apply(kv::json_put(std::to_string(i), i));
  }
  // Lets the time pass on the leader, and carries out its jobs.
  void run_for(Duration duration) {
    for (const Instant end = leader().now() + duration; leader().now() < end;) {
      if (const auto job = leader().take_compression_job()) leader().step({result_of(*job)});
      servers_.heartbeat(leader_);
    }
  }
  CompressionJobDone result_of(const CompressionJob& job) {
    if (!job.recompress_from) {
      ++trainings_;
      return training_gains_ ? CompressionJobDone{kv::next_dictionary(job.store)}
                             : CompressionJobDone{};
    }
    const kv::RecompressionStep step =
        kv::recompress_from(job.store, *job.recompress_from, 4000,
                            kv::compressor_for(job.store.compression().current()), job.expansion);
    if (step.command.values.empty()) return {.next = step.next};
    return {step.command, step.next};
  }
  void compress_ten_values() {
    write(10);
    run_for(2s);
    ASSERT_EQ(compression().items(), 10U);
  }

  // Sends a command whose values were compressed with `dictionary`, and returns its outcome.
  const Outcome& send(int number, kv::Command command, const kv::SharedDictionary& dictionary) {
    kv::compress_values(command.body, compression(), kv::compressor_for(dictionary));
    Server& server = servers_[number];
    const RequestId id = server.next_request();
    server.step({ClientRequest{id, server.now() + 10s, std::move(command), {}, dictionary}});
    servers_.settle();
    servers_.heartbeat(leader_);
    return server.outcome(id);
  }

  Servers servers_ = with_leader(options());
  int leader_ = 1;
  int trainings_ = 0;
  bool training_gains_ = true;
};

TEST_F(CompressingReplicas, LeaderTrainsWhenThereIsEnoughDataAndCompressesOldValues) {
  write(9);
  run_for(1s);
  EXPECT_EQ(trainings_, 0);
  write(10);
  const kv::Revision revision = leader().store().revision();
  run_for(2s);
  EXPECT_EQ(trainings_, 1);
  for (const int number : {1, 2, 3}) {
    EXPECT_EQ(servers_[number].store().compression().items(), 10U);
    EXPECT_EQ(servers_[number].store().revision(), revision);
    EXPECT_FALSE(servers_[number].take_compression_job());
  }
}

TEST_F(CompressingReplicas, TrainingWithoutGainIsRepeatedEverMoreRarely) {
  training_gains_ = false;
  // Each round adds about 20,000 bytes to the history. The intervals are 40,000, 160,000, 640,000.
  std::string counts;
  for (int round = 0; round < 14; ++round) {
    write(10);
    run_for(300ms);
    counts += std::to_string(trainings_);
  }
  EXPECT_EQ(counts, "11222222223333");
  EXPECT_TRUE(compression().held().empty());
}

TEST_F(CompressingReplicas, RetiredDictionaryIsReplacedAndDroppedAfterGracePeriod) {
  compress_ten_values();
  apply(kv::ChangeCompression{.retires_dictionaries = true});
  run_for(4s);
  EXPECT_EQ(kv::dictionary_of(leader().store(), "9"), 3U);
  EXPECT_TRUE(compression().find(1));
  run_for(3s);
  EXPECT_FALSE(compression().find(1));
  EXPECT_EQ(compression().items(), 10U);
}

TEST_F(CompressingReplicas, DictionaryThatWasRetiredDuringItsTrainingStaysOutOfLog) {
  write(10);
  const CompressionJob job = leader().take_compression_job().value();
  apply(kv::ChangeCompression{.retires_dictionaries = true});
  const raft::Index last = leader().replica().raft().log().last().index;
  leader().step({result_of(job)});
  EXPECT_EQ(leader().replica().raft().log().last().index, last);
  run_for(2s);
  EXPECT_EQ(compression().items(), 10U);
}

TEST_F(CompressingReplicas, SwitchingOffExpandsAllValuesAlsoOfLateWrites) {
  compress_ten_values();
  const kv::SharedDictionary first = compression().current();
  apply(kv::ChangeSettings{{{"compression", 0}}});
  run_for(2s);
  EXPECT_EQ(compression().items(), 0U);
  send(2, kv::json_put("late"), first);
  EXPECT_EQ(compression().items(), 1U);
  run_for(5s);
  EXPECT_TRUE(compression().held().empty());
  EXPECT_EQ(trainings_, 1);
}

TEST_F(CompressingReplicas, ExcludedValuesAreExpandedOnlyWhileMemoryIsAmple) {
  compress_ten_values();
  leader().step({MemoryRoom::kTight});
  apply(kv::ChangeCompression{.excluded = std::vector<std::string>{"1"}});
  run_for(2s);
  ASSERT_TRUE(compression().current());
  EXPECT_EQ(kv::dictionary_of(leader().store(), "1"), 1U);
  leader().step({MemoryRoom::kAmple});
  run_for(2s);
  EXPECT_EQ(kv::dictionary_of(leader().store(), "1"), 0U);
}

TEST_F(CompressingReplicas, AdmissionExpectsComparisonsToExpandUnappliedValue) {
  compress_ten_values();
  const raft::Index before = leader().replica().raft().log().last().index;
  leader().ask(kv::compressed_for(leader().store(), kv::json_put("large", 1, 100'000)), 10s);
  const kv::Compare ordered{"large", kv::CompareTarget::kValue, kv::CompareOperator::kGreater,
                            Bytes()};
  const kv::Transaction compares{{ordered, ordered}, {kv::PutOperation{"a", {}}}, {}};
  for (int i = 0; i < 5; ++i) leader().ask(kv::Command(compares), 10s);
  EXPECT_EQ(leader().replica().raft().log().last().index - before, 2U);
  servers_.settle();
  EXPECT_EQ(version_of(leader(), "a"), 5U);
}

TEST_F(CompressingReplicas, NextLeaderFinishesPassAndFormerLeadersJobIsIgnored) {
  write(10);
  leader().step({result_of(leader().take_compression_job().value())});
  servers_.settle();
  servers_.heartbeat(1);
  const CompressionJob unfinished = leader().take_compression_job().value();
  leader().administer(raft::TransferLeadership{id_of(2)});
  servers_.settle();
  ASSERT_TRUE(servers_[leader_ = 2].leads());
  servers_[1].step({result_of(unfinished)});
  servers_.settle();
  EXPECT_EQ(compression().items(), 0U);
  run_for(2s);
  EXPECT_EQ(compression().items(), 10U);
  EXPECT_EQ(trainings_, 1);
}

TEST_F(CompressingReplicas, WriteWithDroppedDictionaryIsSentAgainPlainAndAppliedOnce) {
  const auto dropped = std::make_shared<const kv::Dictionary>(9, as_bytes(json_value(600, 9)));
  apply(kv::OpenSession{});
  for (const int number : {1, 2}) {
    const kv::Put put = kv::json_put("put" + std::to_string(number));
    const std::string key = "guarded" + std::to_string(number);
    const kv::Transaction guarded{{{key, kv::CompareTarget::kModRevision}},
                                  {kv::PutOperation{key, put.value}},
                                  {kv::ViewOperation{kv::KeyRange::of_key(key)}}};
    const kv::SessionWrite write{kv::SessionId(1), static_cast<std::uint64_t>(number)};
    const auto first = std::get<WriteApplied>(send(number, {put, write}, dropped));
    EXPECT_TRUE(std::holds_alternative<kv::PutDone>(first.result));
    const auto second = std::get<WriteApplied>(send(number, guarded, dropped));
    EXPECT_TRUE(std::get<kv::TransactionDone>(second.result).succeeded);
    for (const std::string& written : {put.key, key}) {
      EXPECT_EQ(version_of(servers_[3], written), 1U);
      EXPECT_EQ(as_text(servers_[3].store().find(written)->stored_value()), put.value.text());
    }
  }
}

TEST_F(CompressingReplicas, LeaderRefusesValueThatWasDamagedOnItsWay) {
  compress_ten_values();
  const kv::Command intact = kv::compressed_for(leader().store(), kv::json_put("a"));
  kv::Command command = intact;
  std::get<kv::Put>(command.body).key = "b";
  for (const int number : {1, 2}) {
    const RequestId id = servers_[number].ask(command, 10s);
    const RequestId control = servers_[number].ask(intact, 10s);
    servers_.settle();
    // The reason lets clients send the write again. A real overload would refuse both writes.
    EXPECT_TRUE(servers_[number].refused(id, Refusal::kOverloaded)) << number;
    EXPECT_TRUE(servers_[number].answer<WriteApplied>(control)) << number;
  }
  EXPECT_EQ(version_of(leader(), "b"), 0U);
}

TEST_F(CompressingReplicas, OneFollowerThatIsShortOfMemoryStopsExpansion) {
  compress_ten_values();
  servers_[3].step({MemoryRoom::kShort});
  run_for(1s);
  apply(kv::ChangeSettings{{{"compression", 0}}});
  run_for(2s);
  EXPECT_EQ(compression().items(), 10U);
  servers_[3].step({MemoryRoom::kAmple});
  run_for(2s);
  EXPECT_EQ(compression().items(), 0U);
}

TEST_F(CompressingReplicas, ExpansionStopsAtWhatSmallestMemoryHolds) {
  compress_ten_values();
  leader().step({SmallestMemory{leader().store().stored_bytes() + 1}});
  apply(kv::ChangeSettings{{{"compression", 0}}});
  run_for(2s);
  EXPECT_EQ(compression().items(), 6U);
  leader().step({SmallestMemory{leader().store().size_bytes()}});
  run_for(2s);
  EXPECT_EQ(compression().items(), 0U);
}

TEST_F(CompressingReplicas, ValuesShrinkUnderShortageAlthoughOthersMustWait) {
  compress_ten_values();
  apply(kv::json_put("plain"));
  leader().step({MemoryRoom::kShort});
  apply(kv::ChangeCompression{.excluded = std::vector<std::string>{"1"}});
  run_for(2s);
  EXPECT_EQ(kv::dictionary_of(leader().store(), "1"), 1U);
  EXPECT_GT(kv::dictionary_of(leader().store(), "plain"), 1U);
}

TEST_F(CompressingReplicas, FullTableOfDictionariesExpandsOnlyExcludedValues) {
  compress_ten_values();
  // The history keeps each dictionary.
  for (std::uint64_t round = 1; compression().has_room(); ++round) {
    ASSERT_LT(round, 20U);
    apply(kv::json_put("0", round));
    apply(kv::ChangeCompression{.retires_dictionaries = true});
    run_for(1s);
  }
  apply(kv::ChangeCompression{.excluded = std::vector<std::string>{"1"}});
  run_for(2s);
  ASSERT_FALSE(compression().current());
  EXPECT_EQ(compression().items(), 9U);
  apply(kv::Compact{leader().store().revision()});
  run_for(10s);
  ASSERT_TRUE(compression().current());
  EXPECT_EQ(compression().held().back().items, 9U);
}

TEST_F(CompressingReplicas, ValueThatWasDeletedDuringJobStaysOutOfLog) {
  write(10);
  leader().step({result_of(leader().take_compression_job().value())});
  servers_.settle();
  servers_.heartbeat(leader_);
  const CompressionJobDone done = result_of(leader().take_compression_job().value());
  apply(kv::DeleteRange{kv::KeyRange::of_key("0")});
  leader().step({done});
  const raft::Log& log = leader().replica().raft().log();
  const auto command =
      kv::decode_command(std::get<raft::Command>(log.at(log.last().index).payload).payload);
  EXPECT_EQ(std::get<kv::Recompress>(command.value().body).values.at(0).key, "1");
}

}  // namespace
}  // namespace anchor::compression_upkeep_test
