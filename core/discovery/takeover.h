#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "core/base/random.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/discovery/standing.h"

namespace anchor {

// Makes one cluster from the directories of etcd's members, exactly once, or changes nothing
// (docs/internals/decisions/0041-a-takeover-is-a-two-phase-commit.md).
//
// Each server asks all voters for their standing, again and again. The voter with the newest
// database is the source. When all voters have answered, and no log has a write that its database
// lacks, the source opens a plan. Each other voter that sees the plan marks its directory, after
// which no etcd starts there. When the source has seen all marks, it stores the new cluster: from
// that moment the cluster exists. A source that answers without the plan has given it up.
class Takeover {
 public:
  struct Options {
    Founder self;
    EtcdHoldings holdings{};
    // The cluster of anchor that has written the restored snapshot, if any.
    std::optional<raft::ClusterId> predecessor{};
    bool has_access_control = false;
    std::uint64_t seed = 0;
    std::optional<DataRoom> room{};  // as in EtcdStanding
    Duration interval = 250ms;
  };

  // This server is the source. It must mark its directory, and then store the cluster.
  struct Create {
    TakeoverPlan plan;
  };
  // The cluster exists. This server must store that it is a voter without data.
  struct Follow {
    TakeoverPlan plan;
  };
  // The cluster exists, and holds a learner's place for this server.
  struct Join {};
  // Nothing was changed. The text has the cause and the next step.
  struct Refuse {
    std::string why;
  };
  using Outcome = std::variant<Create, Follow, Join, Refuse>;

  struct Output {
    // The mark must be durable before standing() is sent again. An inner nullopt removes it.
    std::optional<std::optional<TakeoverPlan>> mark{};
    // The addresses to ask. Each needs one call of replied().
    std::vector<std::string> calls{};
    // Set once. Afterwards only standing() may be called.
    std::optional<Outcome> outcome{};
  };

  // `marked` is the plan for which an earlier start has marked the directory, if any.
  Takeover(Options options, std::optional<TakeoverPlan> marked);

  // Requires: `now` does not go back.
  Output step(Instant now);
  Instant deadline() const { return due_; }
  Output replied(const std::string& address, const Result<Standing>& reply);

  EtcdStanding standing() const { return {options_.self, options_.holdings, plan_, options_.room}; }
  // Returns what this server waits for, and what the operator can do.
  std::string progress() const;
  bool lacks_answers() const;

 private:
  const EtcdHoldings& newest() const;
  std::optional<EtcdStanding> standing_of(const EtcdMember& member) const;
  std::string trouble_with(const EtcdMember& voter) const;
  bool is_source() const { return plan_ && plan_->source == options_.holdings.member; }

  void decide(Output& output);
  std::optional<Outcome> outcome_among_members() const;
  std::optional<Refuse> refusal_of_restore() const;
  std::optional<Refuse> refusal_of_members() const;
  void lead(const std::vector<EtcdStanding>& voters, Output& output);
  TakeoverPlan plan_for(const std::vector<EtcdStanding>& voters);

  Options options_;
  Random random_;
  Instant due_{};
  std::optional<TakeoverPlan> plan_;
  bool has_outdated_mark_ = false;
  // By address. An answer is dropped when a later call fails.
  std::map<std::string, Result<Standing>> answers_;
  // At most one call for each address is open, so that its answers are in order.
  std::set<std::string> asked_;
};

// Returns the members that a voter other than the source stores. Until that voter has the source's
// snapshot, it takes itself for a learner: it votes when it is asked, but it never campaigns.
raft::Configuration members_before_snapshot(const TakeoverPlan& plan);

}  // namespace anchor
