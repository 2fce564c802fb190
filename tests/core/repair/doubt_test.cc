#include "core/repair/doubt.h"

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/repair/repair.h"
#include "sim/world/virtual_files.h"
#include "tests/core/storage/snapshots.h"

namespace anchor::repair::doubt_test {
namespace {

using raft::Index;
using raft::Term;
using Terms = std::vector<std::uint64_t>;

constexpr raft::ClusterId kCluster{7};

raft::Peer peer(const std::string& id) {
  return {raft::ServerId(id), {}};
}

raft::SharedConfiguration three_members() {
  std::vector<raft::Member> members;
  for (const char* id : {"n1", "n2", "n3"})
    members.push_back({.id = raft::ServerId(id), .incarnation = {}, .address = id});
  return std::make_shared<const raft::Configuration>(raft::founding_configuration(members));
}

struct Other {
  Terms log{};
  std::uint64_t term = 3;
  bool leads = false;
  std::uint64_t acknowledged = 0;
  std::uint64_t committed = 0;
  std::optional<raft::SnapshotFile> snapshot{};  // replaces the entries that it covers
};

// n1 is in term 3, and has two intact entries of term 1.
class IncompleteCommit : public testing::Test {
 protected:
  static Damage damage() {
    Damage damage{
        .state = {.cluster_id = kCluster, .self = peer("n1"), .boot = {}, .hard_state = {}},
        .doubted_end = raft::LogPosition{Index(2), Term(1)},
        .holdings = {.cluster_id = kCluster, .members = three_members()}};
    damage.state.hard_state.term = Term(3);
    damage.state.notes.features.level = damage.feature_level = 5;
    return damage;
  }

  Result<Answer> ask(const Repair::Call& call) {
    before_question_(call.address);
    if (!others_.contains(call.address)) return failure("down");
    const Other& other = others_.at(call.address);
    Holdings holdings{.cluster_id = kCluster,
                      .self = peer(call.address),
                      .term = Term(other.term),
                      .members = three_members(),
                      .leads = other.leads,
                      .acknowledged = {{peer("n1"), {}, 0, {}, Index(other.acknowledged)}},
                      .commit_index = Index(other.committed),
                      .snapshot = other.snapshot};
    if (other.snapshot) holdings.base = other.snapshot->position;
    Index index;
    for (const std::uint64_t term : other.log) {
      if (++index <= holdings.base.index) continue;
      holdings.in_memory.push_back({index, Term(term), raft::NoOp()});
      if (holdings.runs.empty() || holdings.runs.back().term != Term(term))
        holdings.runs.push_back({index, index, Term(term)});
      holdings.runs.back().last = index;
    }
    return answer(holdings, decode_question(encode_question(call.question)).value(), nullptr,
                  files_of_others_);
  }
  raft::SnapshotFile snapshot_at(std::uint64_t index, std::uint64_t term) {
    return storage::save(files_of_others_, storage::meta_at(index, term, kCluster), kv::Store());
  }
  void stop_others_after_snapshot() {
    before_question_ = [this](const std::string&) {
      if (repair_->damage().snapshot_index != Index()) others_.clear();
    };
  }

  // Returns whether the repair is over by then.
  bool run_until(Duration end) {
    for (; now_ < Instant(end) && !repair_->outcome(); now_ += 10ms) {
      if (const auto call = repair_->step(now_)) repair_->answered(now_, ask(*call));
    }
    return repair_->outcome().has_value();
  }
  const Mended& mended() const { return std::get<Mended>(repair_->outcome().value()); }
  Terms fetched() const {
    Terms terms;
    for (const auto& [index, record] : mended().mends.records)
      terms.push_back(codec::decode_log_record(kCluster, index, record).value().term.value());
    return terms;
  }

  std::map<std::string, Other> others_;
  std::function<void(const std::string&)> before_question_ = [](const std::string&) {};
  sim::VirtualFiles files_of_others_;
  sim::VirtualFiles files_;
  std::optional<Repair> repair_{std::in_place, damage(), files_};
  Instant now_{};
};

// The commit was written whole, and had the entries 3 and 4.
class DamagedCommit : public IncompleteCommit {
 protected:
  void begin(raft::LogPosition end = {Index(4), Term(3)}, bool given_up = false) {
    Damage found = damage();
    found.damaged_commit = end;
    found.gives_up_commit = given_up;
    repair_.emplace(found, files_);
  }
};

TEST_F(DamagedCommit, IsAwaitedUntilOneMemberHasSuppliedAllOfIt) {
  begin();
  others_["n2"].log = {1, 1, 3};
  EXPECT_FALSE(run_until(100s));
  EXPECT_TRUE(repair_->progress().contains("--give-up-commit n1-0-")) << repair_->progress();
  others_["n2"].log = {1, 1, 3, 3};
  ASSERT_TRUE(run_until(101s));
  EXPECT_EQ(fetched(), (Terms{3, 3}));
  EXPECT_FALSE(mended().doubt->timed_out);
}

TEST_F(DamagedCommit, IsNotSuppliedByLongerLogOfEarlierTerm) {
  begin();
  others_["n2"].log = {1, 1, 2, 2, 2};
  EXPECT_FALSE(run_until(100s));
}

TEST_F(DamagedCommit, WithUnknownEndIsAwaitedUntilLeaderAnswers) {
  begin(storage::kUnknownCommitEnd);
  others_["n2"].log = {1, 1, 3, 3};
  EXPECT_FALSE(run_until(100s));
  others_["n2"].leads = true;
  ASSERT_TRUE(run_until(101s));
  EXPECT_EQ(fetched(), (Terms{3, 3}));
}

TEST_F(DamagedCommit, IsDroppedWhenAllMembersHaveAnswered) {
  begin();
  others_ = {{"n2", {{1, 1}}}, {"n3", {{1, 1}}}};
  ASSERT_TRUE(run_until(1s));
  EXPECT_TRUE(mended().doubt->lacks_damaged);
}

TEST_F(DamagedCommit, HasGracePeriodIfItIsGivenUp) {
  begin({Index(4), Term(3)}, true);
  ASSERT_TRUE(run_until(31s));
  EXPECT_TRUE(mended().doubt->timed_out);
}

TEST_F(DamagedCommit, WithoutEntriesNeedsNoOperator) {
  begin({});
  EXPECT_TRUE(run_until(31s));
}

TEST_F(IncompleteCommit, IsReplacedByMostUpToDateLogUpToOwnTerm) {
  others_ = {{"n2", {{1, 1, 2, 2, 2, 2}}}, {"n3", {{1, 1, 1, 3, 4}, 4}}};
  ASSERT_TRUE(run_until(1s));
  EXPECT_EQ(fetched(), (Terms{1, 3}));
  EXPECT_FALSE(mended().doubt->timed_out || mended().doubt->was_acknowledged);
}

TEST_F(IncompleteCommit, BetterAnswerReplacesStoredDeadEnd) {
  for (const Terms& log : {Terms{1, 1, 2, 2}, Terms{1, 1, 3}}) {
    others_["n2"].log = log;
    EXPECT_FALSE(run_until(now_ - Instant() + 1s));
    sim::VirtualFiles durable = files_.durable_copy();
    Damage again = damage();
    again.fetched = load_fetched(durable, again.state).value();
    EXPECT_EQ(Doubt(again, 1s).end(), (raft::LogPosition{Index(log.size()), Term(log.back())}));
  }
}

TEST_F(IncompleteCommit, KnownAcknowledgementSurvivesRestart) {
  others_["n2"] = {.log = {1, 1}, .acknowledged = 3};
  EXPECT_FALSE(run_until(1s));
  Damage again = damage();
  again.fetched = load_fetched(files_, again.state).value();
  EXPECT_TRUE(Doubt(again, 1s).lacks_acknowledged());
}

TEST_F(IncompleteCommit, StoredAnswerIsIgnoredInLaterBootOrIfDamaged) {
  others_["n2"].log = {1, 1, 3};
  EXPECT_FALSE(run_until(1s));
  codec::StableState later = damage().state;
  ++later.boot;
  EXPECT_FALSE(load_fetched(files_, later).value());
  files_.flip_bit(kFetchedFile, 200);
  EXPECT_FALSE(load_fetched(files_, damage().state).value());
}

TEST_F(IncompleteCommit, AnswerThatCannotBeStoredEndsTheStart) {
  others_["n2"].log = {1, 1, 3};
  files_.fail_after(2);
  ASSERT_TRUE(run_until(1s));
  EXPECT_EQ(std::get<Refused>(*repair_->outcome()).way_out, Refused::WayOut::kRestart);
}

TEST_F(IncompleteCommit, TakesNothingFromContradictingLog) {
  others_ = {{"n2", {{1, 3, 3}}}, {"n3", {{1}}}};
  ASSERT_TRUE(run_until(1s));
  EXPECT_EQ(fetched(), Terms());
}

TEST_F(IncompleteCommit, KeepsEntriesOfMemberThatAnswersOnlyForMoment) {
  EXPECT_FALSE(run_until(28s));
  others_["n2"].log = {1, 1, 3};
  EXPECT_FALSE(run_until(29s));
  others_.clear();
  ASSERT_TRUE(run_until(31s));
  EXPECT_EQ(fetched(), Terms{3});
  EXPECT_TRUE(describe(*mended().doubt).contains("without a full answer from n3;"));
}

TEST_F(IncompleteCommit, NeedlessSnapshotDoesNotHideLongerLogBehindOlderOne) {
  others_["n2"].log = {1, 1, 2, 2};
  EXPECT_FALSE(run_until(1s));
  others_["n2"].snapshot = snapshot_at(4, 2);
  others_["n3"] = {.log = {1, 1, 2, 2, 3}, .snapshot = snapshot_at(3, 2)};
  ASSERT_TRUE(run_until(60s));
  EXPECT_EQ(fetched(), Terms{3});
  EXPECT_FALSE(mended().doubt->timed_out);
}

TEST_F(IncompleteCommit, DownloadOfSnapshotContinuesAfterLostAnswer) {
  others_["n2"] = {.log = {1, 1, 3}, .snapshot = snapshot_at(3, 3)};
  std::vector<std::uint64_t> offsets;
  for (; now_ < Instant(5s) && repair_->damage().snapshot_index == Index(); now_ += 10ms) {
    const auto call = repair_->step(now_);
    if (!call) continue;
    Result<Answer> given = ask(*call);
    if (call->question.snapshot) {
      offsets.push_back(call->question.offset);
      if (offsets.size() == 1) given->chunk = Bytes::copy_of(given->chunk.text().substr(0, 10));
      if (offsets.size() == 2) given = failure("connection reset");
    }
    repair_->answered(now_, given);
  }
  EXPECT_EQ(offsets, (std::vector<std::uint64_t>{0, 10, 10}));
  EXPECT_EQ(repair_->damage().snapshot_index, Index(3));
}

TEST_F(IncompleteCommit, KeepsFetchedEntriesThatFollowFetchedSnapshot) {
  others_["n2"] = {.log = {1, 1, 3, 3, 3}, .snapshot = snapshot_at(3, 3)};
  others_["n3"].log = {1, 1, 3, 3};
  stop_others_after_snapshot();
  ASSERT_TRUE(run_until(60s));
  EXPECT_EQ(fetched(), Terms{3});
  EXPECT_TRUE(mended().mends.records.contains(Index(4)));
}

TEST_F(IncompleteCommit, DropsFetchedEntriesThatFetchedSnapshotContradicts) {
  others_["n2"] = {.log = {1, 1, 1, 3, 3}, .snapshot = snapshot_at(3, 1)};
  others_["n3"].log = {1, 1, 2, 2};
  stop_others_after_snapshot();
  ASSERT_TRUE(run_until(60s));
  EXPECT_EQ(repair_->damage().snapshot_index, Index(3));
  EXPECT_EQ(fetched(), Terms());
}

TEST_F(IncompleteCommit, OnlyLeaderOfOwnTermOrLaterSpeaksForAll) {
  others_["n2"] = {.log = {1, 1, 2}, .term = 2, .leads = true, .acknowledged = 3};
  EXPECT_FALSE(run_until(5s));
  others_["n2"] = {.log = {1, 1, 3, 4}, .term = 4, .leads = true};
  ASSERT_TRUE(run_until(6s));
  EXPECT_EQ(fetched(), Terms{3});
  EXPECT_FALSE(mended().doubt->was_acknowledged);
}

TEST_F(IncompleteCommit, FindsEntryThatReachesMemberAfterItsFirstAnswer) {
  others_ = {{"n2", {{1, 1}}}, {"n3", {{1, 1}}}};
  before_question_ = [&](const std::string& id) {
    if (id == "n3") others_["n2"].log = {1, 1, 3};
  };
  ASSERT_TRUE(run_until(1s));
  EXPECT_EQ(fetched(), Terms{3});
}

TEST_F(IncompleteCommit, KnownLossOutlastsGracePeriod) {
  others_["n2"] = {.log = {1, 1, 2}, .acknowledged = 3};
  EXPECT_FALSE(run_until(60s));
  EXPECT_FALSE(repair_->only_doubts());
  others_["n3"].log = {1, 1, 3};
  ASSERT_TRUE(run_until(61s));
  EXPECT_TRUE(mended().doubt->was_acknowledged);
}

}  // namespace
}  // namespace anchor::repair::doubt_test
