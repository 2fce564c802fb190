#include "core/discovery/founding.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "core/raft/types/successor.h"

namespace anchor {
namespace {

// Number of intervals after which a silent server counts as absent.
constexpr int kForgetAfter = 10;

std::vector<raft::ServerId> ids_of(const FoundingProposal& proposal) {
  std::vector<raft::ServerId> ids;
  for (const Founder& founder : proposal.founders) ids.push_back(founder.id);
  return ids;
}

std::string join(const std::vector<raft::ServerId>& ids) {
  std::string text;
  for (const raft::ServerId& id : ids) text += (text.empty() ? "" : ", ") + id.name();
  return text;
}

}  // namespace

bool valid(const FoundingProposal& proposal) {
  const auto not_ascending = [](const Founder& a, const Founder& b) { return a.id >= b.id; };
  return proposal.cluster_id != raft::ClusterId() && !proposal.founders.empty() &&
         proposal.feature_level > 0 &&
         std::ranges::adjacent_find(proposal.founders, not_ascending) == proposal.founders.end();
}

std::string low_level_refusal(const raft::ServerId& id, std::uint64_t level) {
  return "no cluster is created below feature level " + std::to_string(kv::kLowestLevel) +
         ", but " + id.name() + " asks for level " + std::to_string(level) +
         ": start it without --feature-level, and with version 0.5.0 or later";
}

Founding::Founding(Options options, std::optional<FoundingProposal> accepted)
    : options_(std::move(options)),
      random_(options_.seed),
      nonce_(random_.next()),
      accepted_(std::move(accepted)) {
  ANCHOR_ASSERT(options_.expect > 0);
}

Founding::Output Founding::step(Instant now) {
  ANCHOR_ASSERT(now >= now_);
  now_ = now;
  Output output;
  if (now < due_) return output;
  due_ = now + options_.interval;
  std::erase_if(seen_, [&](const auto& entry) {
    return entry.second.heard + kForgetAfter * options_.interval < now;
  });
  for (const std::string& address : options_.peers) output.calls.push_back({address, hello()});
  if (accepted_) {
    for (const Founder& founder : accepted_->founders) {
      if (founder.id == options_.self.id) continue;
      output.calls.push_back({address_of(founder), OutcomeQuery{accepted_->cluster_id}});
    }
  }
  if (coordination_) {
    for (const Founder& founder : coordination_->proposal.founders) {
      if (founder.id == options_.self.id || coordination_->accepted[founder.id]) continue;
      output.calls.push_back({founder.address, coordination_->proposal});
    }
  }
  propose_if_complete(output);
  return output;
}

// Returns where to ask a founder for the outcome. A server with the founder's id at another address
// counts as that founder only while the proposal's address is silent: the id may be a duplicate.
const std::string& Founding::address_of(const Founder& founder) const {
  const auto seen = seen_.find(founder.id);
  const bool moved =
      seen != seen_.end() && seen->second.there_since + kForgetAfter * options_.interval < now_;
  return moved ? seen->second.hello.founder.address : founder.address;
}

bool Founding::is_misplaced(const Founder& founder) const {
  const auto expected = options_.addresses.find(founder.id);
  return expected != options_.addresses.end() && expected->second != founder.address;
}

FoundingHello Founding::hello() const {
  return {.founder = options_.self,
          .nonce = nonce_,
          .expect = options_.expect,
          .seen = seen_ids(),
          .prepared = accepted_.has_value(),
          .feature_level = options_.feature_level};
}

std::vector<raft::ServerId> Founding::seen_ids() const {
  std::vector<raft::ServerId> ids{options_.self.id};
  for (const auto& [id, seen] : seen_) ids.push_back(id);
  std::ranges::sort(ids);
  return ids;
}

// --- Requests -----------------------------------------------------------------------------------

FoundingReply Founding::answer(const FoundingRequest& request, Output& output) {
  if (const auto* from = std::get_if<FoundingHello>(&request)) {
    take_hello(*from, output);
    if (from->feature_level >= kv::kLowestLevel) return hello();
    return FoundingRefused{low_level_refusal(from->founder.id, from->feature_level)};
  }
  if (const auto* proposal = std::get_if<FoundingProposal>(&request)) {
    return consider(*proposal, output);
  }
  const raft::ClusterId asked = std::get<OutcomeQuery>(request).cluster_id;
  const bool open = (coordination_ && coordination_->proposal.cluster_id == asked) ||
                    (accepted_ && accepted_->cluster_id == asked);
  // This server is not a member, so it has not committed the proposal. Only the coordinator knows
  // whether the cluster exists; the receiver checks who answers.
  return OutcomeAnswer{asked, options_.self.id,
                       open ? ProposalOutcome::kUndecided : ProposalOutcome::kAborted};
}

FoundingReply Founding::consider(const FoundingProposal& proposal, Output& output) {
  if (!valid(proposal)) return FoundingRefused{"the proposal is invalid"};
  if (accepted_) {
    if (*accepted_ == proposal) return ProposalAccepted{proposal.cluster_id, options_.self.id};
    return FoundingRefused{options_.self.id.name() + " has accepted another proposal"};
  }
  if (held_) return FoundingRefused{options_.self.id.name() + " is still checking its --peers"};
  if (proposal.founders.size() != options_.expect) {
    return FoundingRefused{options_.self.id.name() + " expects " + std::to_string(options_.expect) +
                           " servers"};
  }
  if (proposal.feature_level < kv::kLowestLevel)
    return FoundingRefused{low_level_refusal(proposal.coordinator(), proposal.feature_level)};
  if (proposal.feature_level > options_.feature_level) {
    return FoundingRefused{options_.self.id.name() + " accepts feature levels up to " +
                           std::to_string(options_.feature_level)};
  }
  if (proposal.accepts_hosts != options_.accepts_hosts) {
    return FoundingRefused{options_.self.id.name() + " has another --peer-identity"};
  }
  if (std::ranges::any_of(proposal.founders, [&](auto& each) { return is_misplaced(each); })) {
    return FoundingRefused{options_.self.id.name() + " expects a server at another address"};
  }
  const bool listed = std::ranges::contains(proposal.founders, options_.self);
  if (!listed || proposal.coordinator() == options_.self.id || ids_of(proposal) != seen_ids()) {
    return FoundingRefused{options_.self.id.name() + " sees " + join(seen_ids())};
  }
  // If this server has made a proposal itself, that one will never be committed.
  coordination_.reset();
  accepted_ = proposal;
  output.store = accepted_;
  note(Subject::kProposal,
       "accepted the bootstrap of cluster " + hex16(proposal.cluster_id.value()) + " with " +
           join(ids_of(proposal)),
       output);
  return ProposalAccepted{proposal.cluster_id, options_.self.id};
}

// --- Replies ------------------------------------------------------------------------------------

Founding::Output Founding::replied(const std::string& address, const FoundingReply& reply) {
  Output output;
  if (const auto* from = std::get_if<FoundingHello>(&reply)) {
    take_hello(*from, output);
  } else if (const auto* member = std::get_if<AlreadyMember>(&reply)) {
    take_member(*member, address, output);
  } else if (const auto* refused = std::get_if<FoundingRefused>(&reply)) {
    // The servers see different groups, or one has accepted another proposal. Propose again later.
    coordination_.reset();
    note(Subject::kRefusal, "the bootstrap proposal was refused: " + refused->reason, output);
  } else if (const auto* acceptance = std::get_if<ProposalAccepted>(&reply)) {
    take_acceptance(*acceptance, output);
  } else {
    take_outcome(std::get<OutcomeAnswer>(reply), output);
  }
  return output;
}

void Founding::take_acceptance(const ProposalAccepted& acceptance, Output& output) {
  if (!coordination_ || coordination_->proposal.cluster_id != acceptance.cluster_id) return;
  const auto founder = coordination_->accepted.find(acceptance.from);
  if (founder == coordination_->accepted.end()) return;
  founder->second = true;
  const auto yes = [](const auto& entry) { return entry.second; };
  if (std::ranges::all_of(coordination_->accepted, yes)) output.founded = coordination_->proposal;
}

void Founding::take_outcome(const OutcomeAnswer& answer, Output& output) {
  if (!accepted_ || accepted_->cluster_id != answer.cluster_id) return;
  if (answer.outcome == ProposalOutcome::kCommitted) {
    output.founded = accepted_;
  } else if (answer.outcome == ProposalOutcome::kAborted &&
             answer.from == accepted_->coordinator()) {
    note(Subject::kProposal,
         "the bootstrap of cluster " + hex16(answer.cluster_id.value()) + " was aborted", output);
    accepted_.reset();
    output.store = std::optional<FoundingProposal>();
  }
}

void Founding::take_hello(const FoundingHello& from, Output& output) {
  const raft::ServerId& id = from.founder.id;
  if (id == options_.self.id) {
    if (from.nonce != nonce_) {
      note(Subject::kSameId,
           "another server at " + from.founder.address + " also has the id " + id.name() +
               ": give each server its own --id",
           output);
    }
    return;
  }
  if (!options_.founders.empty() && std::ranges::count(options_.founders, id) == 0) return;
  if (is_misplaced(from.founder)) {
    return note(Subject::kAddress,
                id.name() + " advertises " + from.founder.address + ", but is expected at " +
                    options_.addresses.at(id),
                output);
  }
  const auto before = seen_.find(id);
  const bool stayed = before != seen_.end() && before->second.hello.founder == from.founder;
  seen_[id] = {from, now_, stayed ? before->second.there_since : now_};
  // A founder that has moved cannot accept the proposal, which has its old address. Neither can one
  // that has restarted with a lower level.
  if (coordination_ && coordination_->accepted.contains(id) &&
      (std::ranges::count(coordination_->proposal.founders, from.founder) == 0 ||
       from.feature_level < coordination_->proposal.feature_level)) {
    coordination_.reset();
  }
  propose_if_complete(output);
}

void Founding::take_member(const AlreadyMember& member, const std::string& address,
                           Output& output) {
  if (accepted_ && accepted_->cluster_id == member.cluster_id) {
    output.founded = accepted_;
    return;
  }
  const bool lists_me = std::ranges::contains(member.members, options_.self.id);
  const std::string there = member.id.name() + " at " + address + " belongs to cluster " +
                            hex16(member.cluster_id.value());
  if (lists_me) {
    output.rejected = there + ", which lists " + options_.self.id.name() +
                      " as a member, but this directory does not hold that member's data. The "
                      "member may have voted: remove it from the cluster, then let it join again";
  } else {
    output.rejected = there +
                      " already; to join it, start with --peers and without --bootstrap-expect, or "
                      "first run 'anchorctl member add " +
                      options_.self.id.name() + " " + options_.self.address + "' there";
  }
}

// --- The coordinator ----------------------------------------------------------------------------

// Returns whether the expected number of servers is here, and all of them see and expect the same.
bool Founding::views_agree(Output& output) {
  const std::vector<raft::ServerId> ids = seen_ids();
  const std::string expected = std::to_string(options_.expect);
  if (ids.size() > options_.expect) {
    note(Subject::kView,
         "sees " + join(ids) + ", but expects " + expected +
             " servers: stop the servers that do not belong to this cluster",
         output);
    return false;
  }
  for (const auto& [id, seen] : seen_) {
    if (seen.hello.expect == options_.expect) continue;
    note(Subject::kView,
         id.name() + " expects " + std::to_string(seen.hello.expect) +
             " servers, but this server expects " + expected +
             (options_.founders.empty() ? ": --bootstrap-expect" : ": --founders") +
             " must be the same on all servers",
         output);
    return false;
  }
  if (ids.size() < options_.expect) {
    const std::string awaited =
        options_.founders.empty() ? expected + " servers" : join(options_.founders);
    note(Subject::kView, "waiting for " + awaited + "; sees " + join(ids), output);
    return false;
  }
  return std::ranges::all_of(seen_, [&](const auto& entry) {
    return !entry.second.hello.prepared && entry.second.hello.seen == ids;
  });
}

// A server with too low a level may still join, so it gives up only when all founders prove to be
// empty.
bool Founding::levels_suffice(Output& output) {
  if (options_.feature_level < kv::kLowestLevel) {
    output.lacks_level = !held_ && seen_.size() + 1 >= options_.expect;
    note(Subject::kView, low_level_refusal(options_.self.id, options_.feature_level), output);
    return false;
  }
  for (const auto& [id, seen] : seen_) {
    if (seen.hello.feature_level >= kv::kLowestLevel) continue;
    note(Subject::kView, low_level_refusal(id, seen.hello.feature_level), output);
    return false;
  }
  return true;
}

void Founding::propose_if_complete(Output& output) {
  if (accepted_ || coordination_ || !levels_suffice(output) || !views_agree(output) || held_)
    return;
  if (!seen_.empty() && seen_.begin()->first < options_.self.id) return;
  FoundingProposal proposal{.cluster_id = raft::ClusterId(random_.next() | 1),
                            .founders = {options_.self},
                            .feature_level = options_.feature_level,
                            .accepts_hosts = options_.accepts_hosts};
  coordination_.emplace();
  for (const auto& [id, seen] : seen_) {
    proposal.founders.push_back(seen.hello.founder);
    proposal.feature_level = std::min(proposal.feature_level, seen.hello.feature_level);
    coordination_->accepted[id] = false;
  }
  for (const auto& [id, seen] : seen_) {
    output.calls.push_back({seen.hello.founder.address, proposal});
  }
  note(Subject::kProposal,
       "proposes cluster " + hex16(proposal.cluster_id.value()) + " with " + join(ids_of(proposal)),
       output);
  // A single server needs no acceptance from others.
  if (seen_.empty()) output.founded = proposal;
  coordination_->proposal = std::move(proposal);
}

void Founding::note(Subject subject, std::string text, Output& output) {
  std::string& last = last_notes_[subject];
  if (text == last) return;
  last = text;
  output.notes.push_back(std::move(text));
}

// --- Members ------------------------------------------------------------------------------------

FoundingReply answer_as_member(raft::ClusterId cluster_id, const raft::ServerId& self,
                               const raft::Configuration& configuration,
                               const FoundingRequest& request) {
  const auto* query = std::get_if<OutcomeQuery>(&request);
  // A member of the cluster that this one replaces is told the new id (PeerSearch).
  if (query != nullptr && !is_successor(cluster_id, query->cluster_id)) {
    const bool same = query->cluster_id == cluster_id;
    return OutcomeAnswer{query->cluster_id, self,
                         same ? ProposalOutcome::kCommitted : ProposalOutcome::kAborted};
  }
  AlreadyMember member{.cluster_id = cluster_id, .id = self};
  for (const raft::Member& each : configuration.members) member.members.push_back(each.id);
  return member;
}

raft::Configuration founding_configuration(const FoundingProposal& proposal) {
  std::vector<raft::Member> members;
  for (const Founder& founder : proposal.founders) {
    members.push_back({.id = founder.id,
                       .incarnation = {},
                       .address = founder.address,
                       .http_address = founder.http_address});
  }
  raft::Configuration configuration = raft::founding_configuration(std::move(members));
  configuration.accepts_hosts = proposal.accepts_hosts;
  return configuration;
}

raft::Entry founding_entry(const FoundingProposal& proposal) {
  raft::Entry entry{.index = raft::Index(1), .term = raft::Term(1), .payload = {}};
  entry.payload = std::make_shared<const raft::Configuration>(founding_configuration(proposal));
  return entry;
}

}  // namespace anchor
