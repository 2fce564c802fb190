#include "core/raft/inspect/no_leader.h"

#include <algorithm>
#include <string_view>

#include "core/base/assert.h"
#include "core/raft/election.h"
#include "core/raft/types/configuration.h"

namespace anchor::raft {
namespace {

// "n2 (db2:9001), n3 (db3:9001)"
std::string places_of(const Configuration& configuration, const std::vector<ServerId>& ids) {
  std::string places;
  for (const ServerId& id : ids) {
    const Member* member = configuration.find(id);
    places += (places.empty() ? "" : ", ") + id.name();
    if (member != nullptr && !member->address.empty()) places += " (" + member->address + ")";
  }
  return places;
}

// How some voters have answered this server's latest requests for votes.
struct MissingVotes {
  std::size_t granted = 0;
  std::vector<ServerId> refusing;
  std::vector<ServerId> silent;

  // Returns how many more votes are needed; zero if there are enough.
  std::size_t needed() const {
    const std::size_t voters = granted + refusing.size() + silent.size();
    return majority(voters) - std::min(majority(voters), granted);
  }
};

MissingVotes missing_votes(const State& state, const std::vector<ServerId>& voters) {
  // A server that campaigns asks every voter again within two election timeouts. Voting for another
  // candidate in between can add two more.
  const Duration recent = 4 * state.timeout;
  MissingVotes votes;
  for (const ServerId& id : voters) {
    const std::optional<bool> granted = state.vote_answers.granted_since(id, state.now - recent);
    if (id == state.self.id || granted.value_or(false)) {
      ++votes.granted;
    } else {
      (granted.has_value() ? votes.refusing : votes.silent).push_back(id);
    }
  }
  return votes;
}

std::string describe(const Configuration& configuration, const MissingVotes& votes,
                     std::string_view voters) {
  const std::size_t answering = votes.granted + votes.refusing.size();
  std::string text = std::to_string(answering) + " of " +
                     std::to_string(answering + votes.silent.size()) + " " + std::string(voters) +
                     (answering == 1 ? " answers" : " answer");
  if (!votes.silent.empty()) text += "; no answer from " + places_of(configuration, votes.silent);
  if (!votes.refusing.empty()) {
    text += "; no vote from " + places_of(configuration, votes.refusing) +
            ", whose log is newer or who still hears a leader";
  }
  const std::size_t needed = votes.needed();
  return text + "; " + std::to_string(needed) + (needed == 1 ? " more is" : " more are") +
         " needed";
}

// Returns those of the servers that have recently said that they are damaged.
std::vector<ServerId> damaged_among(const State& state, std::vector<ServerId> ids) {
  const Duration recent = std::max<Duration>(4 * state.options.election_timeout, 10s);
  std::erase_if(ids, [&](const ServerId& id) {
    return !state.vote_answers.damaged_since(id, state.now - recent);
  });
  return ids;
}

// Requires: this server may campaign.
NoLeader explain_missing_votes(const State& state) {
  ANCHOR_ASSERT(state.may_campaign());
  const Configuration& configuration = state.configuration();
  const MissingVotes votes = missing_votes(state, configuration.voters);
  NoLeader why;
  const auto add = [&](const MissingVotes& half, std::string_view voters) {
    if (half.needed() == 0) return;
    why.reason += (why.reason.empty() ? "" : "; ") + describe(configuration, half, voters);
    for (const auto* ids : {&half.refusing, &half.silent}) {
      why.missing.insert(why.missing.end(), ids->begin(), ids->end());
    }
  };
  if (configuration.joint()) {
    add(votes, "new voters");
    add(missing_votes(state, configuration.outgoing_voters), "old voters");
    if (!why.reason.empty()) {
      why.reason =
          "while members change, a majority of the new and one of the old voters are needed: " +
          why.reason;
    }
  } else {
    add(votes, "voters");
  }
  std::ranges::sort(why.missing);
  const auto repeated = std::ranges::unique(why.missing);
  why.missing.erase(repeated.begin(), repeated.end());
  if (why.reason.empty()) why.reason = "enough voters answer; an election is under way";
  why.damaged = damaged_among(state, why.missing);
  if (why.damaged.empty()) return why;
  why.reason += ". The data of " + names_of(why.damaged) + " is damaged. " +
                std::string(kMajorityDamagedAdvice);
  return why;
}

// Returns whether a stalled disk delays this server's vote for itself, or its campaign.
bool waits_for_disk(const State& state, const Role& role) {
  if (const auto* candidate = std::get_if<Candidate>(&role)) return !candidate->election_deadline;
  const auto* follower = std::get_if<Follower>(&role);
  return follower != nullptr && disk_delays_campaign(state, *follower);
}

}  // namespace

NoLeader explain_no_leader(const Raft& raft) {
  ANCHOR_ASSERT(!raft.leader());
  const State& state = raft.state();
  if (state.removed) return {"this server was removed from the cluster", {}};
  if (state.trust.replaced()) return {"a restored or recovered cluster has replaced this one", {}};
  if (state.trust.contradicted()) {
    return {"this server does not vote, because a leader's log contradicted its committed writes",
            {}};
  }
  if (state.hard_state.log_end_unknown) {
    return {"this server has lost the end of its log, and votes only after a leader has sent it. " +
                std::string(kMajorityDamagedAdvice),
            {}};
  }
  if (!state.may_campaign()) {
    return {"this server is not a voter and hears no leader; the voters are " +
                places_of(state.configuration(), state.configuration().voters),
            {}};
  }
  if (waits_for_disk(state, raft.role())) {
    return {"this server cannot vote until its disk has finished a write", {}};
  }
  return explain_missing_votes(state);
}

}  // namespace anchor::raft
