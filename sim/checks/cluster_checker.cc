#include "sim/checks/cluster_checker.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "core/base/hash.h"
#include "core/base/random.h"
#include "core/raft/types/configuration.h"
#include "core/replica/locks/locks.h"
#include "sim/world/simulated_node.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

// Returns a function that describes the place.
auto at(std::size_t node, raft::Index index) {
  return [=] { return id_of(node).name() + ", index " + std::to_string(index.value()); };
}

// The same as a sentence, such as "n2 commits index 3 ...".
auto does(std::size_t node, const char* what, raft::Index index, const char* how) {
  return [=] {
    return id_of(node).name() + " " + what + " index " + std::to_string(index.value()) + how;
  };
}

auto leads_without(std::size_t node, raft::Term term, raft::Index index) {
  return [=] {
    return id_of(node).name() + " leads in term " + std::to_string(term.value()) +
           " without the committed entry at index " + std::to_string(index.value());
  };
}

std::uint64_t payload_hash(const raft::Entry& entry) {
  if (const auto* command = std::get_if<raft::Command>(&entry.payload)) {
    return hash_bytes(command->payload.view(), 1);
  }
  return entry.payload.index();
}

std::uint64_t extend(std::uint64_t chain, const raft::Entry& entry) {
  return mix64(mix64(chain ^ entry.term.value()) ^ payload_hash(entry));
}

// Returns whether replicas propose this command themselves, perhaps repeatedly: a leader does, or a
// replica that takes a lock.
bool of_a_replica(const kv::CommandBody& body) {
  if (const auto* put = std::get_if<kv::Put>(&body)) return Locks::name_of(put->key).has_value();
  const auto* erase = std::get_if<kv::Delete>(&body);
  if (erase != nullptr) return Locks::name_of(erase->key).has_value();
  return kv::only_leaders_propose(body);
}

// Clients change these settings, and so do leaders: to make room, and for a purge.
bool changes_history_limit(const kv::CommandBody& body) {
  const auto* change = std::get_if<kv::ChangeSettings>(&body);
  return change != nullptr && change->values.size() == 1 &&
         change->values.front().name.starts_with("history_");
}

bool sets_level_as_server(const kv::Command& command) {
  const auto* change = std::get_if<kv::ChangeSettings>(&command.body);
  return change != nullptr && command.caller.is_server() &&
         std::ranges::count(change->values, "feature_level", &kv::SettingValue::name) > 0;
}

// Checks that a member without a name never votes, and that a server which joins from its address
// takes its place.
void check_unnamed(const raft::Configuration& from, const raft::Configuration& to,
                   const std::string& who) {
  for (const raft::Member& member : to.members) {
    bool right = !member.is_unnamed() || to.is_learner(member.id);
    for (const raft::Member& old : from.members) {
      if (old.id == member.id) right &= old.number == member.number;
      if (old.address != member.address || from.find(member.id) != nullptr) continue;
      right &= !member.is_unnamed();
      if (!old.is_unnamed()) continue;
      right &= to.find(old.id) == nullptr && member.number == old.number &&
               member.urls == old.urls && member.awaits_promotion == old.awaits_promotion &&
               member.incarnation > old.incarnation;
    }
    check(right, "unnamed-member-holds-place", [&] { return who + ", " + member.id.name(); });
  }
}

}  // namespace

std::uint64_t command_hash(const Bytes& command) {
  auto decoded = kv::decode_command(command);
  if (!decoded) return hash_bytes(command.view(), 1);
  // Servers add the origin and the time to what the client has issued, and compress its values.
  decoded->origin = {};
  kv::for_each_put(decoded->body, [](auto& put) {
    const ByteView value = put.value.view();
    const std::uint64_t hash = std::exchange(put.compressed, false)
                                   ? kv::CompressedValue(value).plain_hash()
                                   : kv::hash_value(put.key, value);
    put.value = Bytes::copy_of(std::to_string(hash));
  });
  return hash_bytes(kv::encode_command(*decoded).view(), 1);
}

ClusterChecker::ClusterChecker(const std::vector<const DiskImage*>& disks,
                               std::optional<std::uint32_t> max_drift_ppm)
    : disks_(disks),
      nodes_(disks.size()),
      sessions_(max_drift_ppm),
      leases_(max_drift_ppm),
      locks_(max_drift_ppm) {}

void ClusterChecker::restore(raft::LogPosition position, const raft::SharedConfiguration& members,
                             Model model) {
  for (std::uint64_t index = 1; index <= position.index.value(); ++index) {
    committed_.push_back({.term = position.term, .commit_term = position.term, .chain = index});
    known_.push_back({{position.term, index}});
  }
  configurations_[{position.index, position.term}] = members;
  restored_ = position.index;
  model_ = std::move(model);
  for (const auto& [id, lease] : model_.leases()) leases_.granted(id, lease.ttl, now_);
}

// A leader of a later term than the node's may have committed an entry without the node.
void ClusterChecker::gives_up_log(std::size_t node) {
  const DiskImage& disk = *disks_[node];
  raft::Index& given_up = nodes_[node].given_up;
  for (raft::Index index = given_up.next(); index <= commit_index(); ++index) {
    const CommittedEntry& entry = committed_at(index);
    if (entry.commit_term > nodes_[node].said_term || !disk.holds({index, entry.term})) break;
    given_up = index;
  }
}

// Checks that a node that takes part in an election has the entries that it once had.
void ClusterChecker::check_voter(std::size_t node) const {
  const raft::Index index = nodes_[node].given_up;
  check(index == raft::Index() || disks_[node]->holds({index, committed_at(index).term}),
        "votes-without-its-log", does(node, "votes, but has lost the committed", index, ""));
}

// Checks a node that has given up its log, at the moment from which it may vote again. An election
// that needs its vote before its log is right would be too rare to show an error.
void ClusterChecker::check_repaired_voter(std::size_t node, raft::Index end) const {
  check_voter(node);
  check(end == raft::Index() ||
            (end <= commit_index() && disks_[node]->holds({end, committed_at(end).term})),
        "votes-without-its-log", does(node, "may vote again without the committed", end, ""));
}

void ClusterChecker::booted(std::size_t node, const Replica& replica) {
  NodeView& view = nodes_[node];
  const raft::Term term = replica.raft().term();
  check(term >= view.said_term, "monotonic-term", "n" + std::to_string(node + 1));
  view = {.term = term, .said_term = term, .given_up = view.given_up};
  follow_log(node, replica.raft());
}

void ClusterChecker::stepped(std::size_t node, const Replica& replica, const raft::Output& output,
                             bool damaged) {
  NodeView& view = nodes_[node];
  const raft::Raft& raft = replica.raft();
  check(raft.term() >= view.term, "monotonic-term", [node] { return id_of(node).name(); });
  view.term = raft.term();

  if (output.persist && output.persist->truncate_from) {
    const raft::Index from = *output.persist->truncate_from;
    check(view.leads != raft.term() || view.leads == raft::Term(), "leader-append-only",
          at(node, from));
    check(from > view.commit_index, "truncates-committed",
          does(node, "cuts its log from", from, ", which is committed"));
    view.chain.resize(std::min<std::size_t>(view.chain.size(), from.value() - 1));
  }
  follow_log(node, raft);
  check_durable(node, raft.log());
  check_leadership(node, raft);
  check_acknowledged(node, raft);
  check_commits(node, raft);
  check_applied(node, replica);
  check_digest(node, replica, damaged);
  for (const raft::Event& event : output.events) {
    if (const auto* known = std::get_if<raft::LogEndKnown>(&event))
      check_repaired_voter(node, known->index);
  }
}

// Checks that entries that are known to be committed are applied without a leader: in this step, or
// in the next one, which must then be due immediately.
void ClusterChecker::check_applied(std::size_t node, const Replica& replica) {
  const raft::State& state = replica.raft().state();
  if (replica.applied_index() == state.commit_index || state.needs_snapshot()) return;
  const std::optional<Instant> due = replica.deadline();
  check(due && *due <= state.now, "applies-what-is-committed", at(node, replica.applied_index()));
}

// Takes over the entries that a snapshot has replaced in the log. The snapshot stands for what was
// committed, whatever the log had there.
void ClusterChecker::follow_base(std::size_t node, const raft::Log& log) {
  NodeView& view = nodes_[node];
  const raft::Index base = log.base().index;
  check(base <= commit_index(), "snapshot-of-committed", at(node, base));
  if (base > raft::Index()) {
    check(log.base().term == committed_at(base).term, "snapshot-of-committed", at(node, base));
  }
  view.chain.resize(std::max<std::size_t>(view.chain.size(), base.value()));
  for (raft::Index index = view.base.next(); index <= base; ++index) {
    view.chain[index.value() - 1] = committed_at(index).chain;
  }
  view.base = base;
}

// Checks log matching (dissertation figure 3.2): entries with the same index and term have the same
// predecessors.
void ClusterChecker::follow_log(std::size_t node, const raft::Raft& raft) {
  const raft::Log& log = raft.log();
  std::vector<std::uint64_t>& chain = nodes_[node].chain;
  follow_base(node, log);
  check(chain.size() <= log.last().index.value(), "log-shrinks-unwritten",
        at(node, log.last().index));
  // Entries that were seen before are unchanged, unless the disk was told to truncate them.
  if (!chain.empty()) {
    const raft::Index end(chain.size());
    const auto seen = std::ranges::find(known_[chain.size() - 1], chain.back(), &TermChain::chain);
    check(seen->term == log.term_at(end), "log-changes-unwritten", at(node, end));
  }
  for (raft::Index index(chain.size() + 1); index <= log.last().index; ++index) {
    // A start leaves old entries on the disk.
    const std::optional<raft::Entry> found =
        index > log.released_index() ? log.at(index) : disks_[node]->entry_at(index);
    check(found && log.contains({index, found->term}), "releases-what-is-stored", at(node, index));
    const raft::Entry& entry = *found;
    check_change(node, raft, entry);
    if (const auto* shared = std::get_if<raft::SharedConfiguration>(&entry.payload)) {
      configurations_.try_emplace({entry.index, entry.term}, *shared);
    }
    chain.push_back(extend(chain.empty() ? 0 : chain.back(), entry));
    if (known_.size() < index.value()) known_.resize(index.value());
    std::vector<TermChain>& known = known_[index.value() - 1];
    const auto same_term = std::ranges::find(known, entry.term, &TermChain::term);
    if (same_term == known.end()) {
      known.push_back({entry.term, chain.back()});
    } else {
      check(same_term->chain == chain.back(), "log-matching",
            does(node, "has the same term at", index,
                 " as another log, but other entries up to there"));
    }
  }
  check_members(node, log);
}

// Checks that the node uses the newest configuration of its log, as its leader has appended it. The
// node may have it from a message, a record or a snapshot.
void ClusterChecker::check_members(std::size_t node, const raft::Log& log) {
  for (const auto& [position, original] : configurations_ | std::views::reverse) {
    const auto [index, term] = position;
    if (index < log.base().index ? committed_at(index).term != term : !log.contains({index, term}))
      continue;
    // No leader has appended the first configuration, to which a takeover adds what etcd knew.
    const bool is_known =
        std::exchange(nodes_[node].members, log.configuration()) == log.configuration() ||
        index == std::max(restored_, raft::Index(1));
    return check(
        log.configuration_index() == index && (is_known || *log.configuration() == *original),
        "members-match-log", does(node, "does not use the members of", index, ""));
  }
}

// Checks that the entries that the log considers durable are on the disk.
void ClusterChecker::check_durable(std::size_t node, const raft::Log& log) const {
  const raft::Index durable = log.durable_index();
  if (durable == raft::Index()) return;
  const DiskImage& disk = *disks_[node];
  // A received snapshot ends a dead end on the disk before the node is told that it is stored.
  const bool is_being_replaced = disk.snapshot.index > log.base().index &&
                                 !log.contains(disk.snapshot) &&
                                 disk.term_at(durable) == log.term_at(durable);
  check(is_being_replaced || disk.holds({durable, *log.term_at(durable)}), "durable-index",
        does(node, "takes", durable, " for durable, but its disk lacks it"));
}

void ClusterChecker::check_leadership(std::size_t node, const raft::Raft& raft) {
  NodeView& view = nodes_[node];
  if (!raft.is_leader()) {
    view.leads = {};
    return;
  }
  const raft::Term term = raft.term();
  const auto [found, elected] = leaderships_.try_emplace(term);
  Leadership& leadership = found->second;
  if (elected) {
    leadership.node = node;
    for (raft::Index index(1); index <= commit_index(); ++index) {
      const CommittedEntry& entry = committed_at(index);
      if (entry.commit_term >= term) continue;
      check(view.chain.size() >= index.value() && view.chain[index.value() - 1] == entry.chain,
            "leader-completeness", leads_without(node, term, index));
    }
  }
  check(leadership.node == node, "election-safety", [&] {
    return id_of(leadership.node).name() + " and " + id_of(node).name() + " lead in term " +
           std::to_string(term.value());
  });
  check_right_to_lead(node, raft);
  view.leads = term;
  leadership.chain.insert(leadership.chain.end(),
                          view.chain.begin() + static_cast<std::ptrdiff_t>(leadership.chain.size()),
                          view.chain.end());
}

// Checks that no learner leads (dissertation 4.2.1), and that a leader changes the members only
// after it has committed an entry of its own term (Ongaro, raft-dev, 2015-07-10).
void ClusterChecker::check_right_to_lead(std::size_t node, const raft::Raft& raft) const {
  const raft::ServerId& id = raft.state().self.id;
  const auto who = at(node, raft.log().configuration_index());
  check(!raft.state().is_member() || !raft.configuration().is_learner(id), "learner-leads", who);
  const bool changed = raft.log().term_at(raft.log().configuration_index()) == raft.term();
  check(!changed || raft.log().term_at(raft.commit_index()) == raft.term(), "change-too-early",
        who);
}

void ClusterChecker::check_commits(std::size_t node, const raft::Raft& raft) {
  NodeView& view = nodes_[node];
  check(raft.commit_index() >= view.commit_index, "monotonic-commit",
        at(node, raft.commit_index()));
  for (raft::Index index = view.commit_index.next(); index <= raft.commit_index(); ++index) {
    if (index > commit_index()) {
      add_commit(node, raft, index);
    } else {
      check(view.chain[index.value() - 1] == committed_at(index).chain &&
                (index < raft.log().base().index ||
                 raft.log().term_at(index) == committed_at(index).term),
            "state-machine-safety",
            does(node, "commits", index, ", where another entry is committed already"));
    }
  }
  view.commit_index = raft.commit_index();
}

void ClusterChecker::add_commit(std::size_t node, const raft::Raft& raft, raft::Index index) {
  const raft::Entry& entry = raft.log().at(index);
  // Entries that this step appended may have changed the members after the leader had counted.
  const raft::Configuration& in_force =
      *raft.log().configuration_at(raft.commit_index()).configuration;
  check(durable_on_quorum(raft.configuration(), entry) || durable_on_quorum(in_force, entry),
        "committed-not-durable", does(node, "commits", index, " before a quorum has it on disk"));

  // The leaders of later terms must have the entry already.
  const std::uint64_t chain = nodes_[node].chain[index.value() - 1];
  for (auto later = leaderships_.upper_bound(raft.term()); later != leaderships_.end(); ++later) {
    const auto& log = later->second.chain;
    check(log.size() >= index.value() && log[index.value() - 1] == chain, "leader-completeness",
          leads_without(later->second.node, later->first, index));
  }

  if (!committed_.empty() && committed_.back().term != entry.term) leases_.leader_changed(now_);
  CommittedEntry committed{
      .term = entry.term, .commit_term = raft.term(), .chain = chain, .at = now_};
  const auto* command = std::get_if<raft::Command>(&entry.payload);
  committed.expected = model_.apply(command == nullptr ? nullptr : &command->payload, entry.term);
  if (command != nullptr) {
    const auto decoded = kv::decode_command(command->payload);
    if (decoded && !std::holds_alternative<kv::Denied>(committed.expected)) {
      sessions_.committed(*decoded, committed.expected, now_);
      leases_.committed(*decoded, committed.expected, model_, index, now_);
    }
    if (std::holds_alternative<kv::DictionaryDropped>(committed.expected)) {
      ++commands_[command_hash(command->payload)].resent;
    } else if (!decoded || !of_a_replica(decoded->body)) {
      if (model_.revision(index) != model_.revision(index.previous()))
        locks_.client_changed(model_.changed_at(model_.revision(index)));
      committed.command = command_hash(command->payload);
      if (decoded && (changes_history_limit(decoded->body) || sets_level_as_server(*decoded)))
        issued(committed.command);
      commands_[committed.command].at.push_back(index);
      check_once(committed.command);
    }
  }
  committed_.push_back(std::move(committed));
}

raft::Index ClusterChecker::committed_by(Instant then) const {
  const auto later = std::ranges::upper_bound(committed_, then, {}, &CommittedEntry::at);
  return raft::Index(static_cast<std::uint64_t>(later - committed_.begin()));
}

std::vector<const raft::Configuration*> ClusterChecker::configurations() const {
  std::vector<const raft::Configuration*> current;
  for (const auto& [position, configuration] : configurations_) {
    const auto [index, term] = position;
    if (index > commit_index()) {
      current.push_back(configuration.get());
    } else if (committed_at(index).term == term) {
      current.assign(1, configuration.get());
    }
  }
  return current;
}

raft::Index ClusterChecker::configuration_index() const {
  raft::Index newest;
  for (const auto& [position, configuration] : configurations_) {
    const auto [index, term] = position;
    if (index <= commit_index() && committed_at(index).term == term) newest = index;
  }
  return newest;
}

const raft::Configuration* ClusterChecker::configuration_before(raft::Index index) const {
  for (const auto& [position, configuration] : configurations_ | std::views::reverse) {
    if (position.first < index && position.first <= commit_index() &&
        committed_at(position.first).term == position.second)
      return configuration.get();
  }
  return nullptr;
}

bool ClusterChecker::durable_on_quorum(const raft::Configuration& configuration,
                                       const raft::Entry& entry) const {
  return raft::is_quorum(configuration, [&](const raft::ServerId& id) {
    return any_disk_of(configuration.find(id)->peer(), [&](const DiskImage& disk) {
      return disk.holds({entry.index, entry.term});
    });
  });
}

// Returns the disk with the log that the peer had in this boot; null if it has never had a disk.
const DiskImage* ClusterChecker::disk_of(const raft::Peer& peer, raft::Boot boot) const {
  const DiskImage* found = nullptr;
  for (const DiskImage* each : disks_) {
    if (each == nullptr || each->stable.self != peer || each->stable.boot < boot) continue;
    if (found == nullptr || each->stable.boot <= found->stable.boot) found = each;
  }
  return found;
}

// Checks that what a leader considers durable on a follower is so, unless a later leader cut it.
void ClusterChecker::check_acknowledged(std::size_t node, const raft::Raft& raft) const {
  const auto* leader = std::get_if<raft::Leader>(&raft.role());
  if (leader == nullptr) return;
  for (const auto& [id, progress] : leader->followers) {
    const DiskImage* disk = disk_of(progress.peer, progress.boot);
    check(
        disk != nullptr || progress.match == raft::Index() || disk_of(progress.peer, {}) != nullptr,
        "match-is-durable", [&] { return id.name() + " has never started"; });
    if (disk == nullptr || disk->stable.hard_state.term > raft.term()) continue;
    const std::optional<raft::Term> term = raft.log().term_at(progress.match);
    check(progress.match <= disk->last() && (!term || disk->holds({progress.match, *term})),
          "match-is-durable", [&] {
            return does(node, "believes that", progress.match, " is on the disk of ")() + id.name();
          });
  }
}

// Checks that the quorums of successive configurations intersect (dissertation 4.3), and that at
// most one configuration is not committed.
void ClusterChecker::check_change(std::size_t node, const raft::Raft& raft,
                                  const raft::Entry& entry) const {
  const raft::Log& log = raft.log();
  const auto* shared = std::get_if<raft::SharedConfiguration>(&entry.payload);
  // Committed entries were checked before, and the configuration before them may be compacted.
  if (shared == nullptr || entry.index == raft::Index(1) || entry.index <= commit_index()) return;
  const raft::Log::Configured& before = log.configuration_at(entry.index.previous());
  if (before.configuration == nullptr || before.index == raft::Index()) return;
  check(before.index <= std::max(commit_index(), raft.commit_index()), "one-change-at-a-time",
        at(node, entry.index));
  const raft::Configuration& from = *before.configuration;
  const raft::Configuration& to = **shared;
  const bool follows = from.joint() ? !to.joint() && to.voters == from.voters
                       : to.joint() ? to.outgoing_voters == from.voters
                                    : to.voters == from.voters;
  check(follows, "quorums-intersect", at(node, entry.index));
  const std::string who = at(node, entry.index)();
  check_promotions(from, to, who);
  check_unnamed(from, to, who);
}

// Checks that a learner that becomes a voter has started and holds what was committed before it was
// admitted (dissertation 4.2.1). Otherwise a quorum may depend on a server that never starts.
void ClusterChecker::check_promotions(const raft::Configuration& from,
                                      const raft::Configuration& to, const std::string& who) const {
  for (const raft::ServerId& id : to.voters) {
    if (from.is_voter(id)) continue;
    const raft::Peer promoted = to.find(id)->peer();
    const auto caught_up = [&](const DiskImage& disk) {
      return disk.last().value() >= promoted.incarnation.value();
    };
    check(any_disk_of(promoted, caught_up), "promotes-who-holds", who + ", " + id.name());
  }
}

void ClusterChecker::check_digest(std::size_t node, const Replica& replica, bool damaged) {
  NodeView& view = nodes_[node];
  const raft::Index index = replica.applied_index();
  check(index >= view.applied_index && index <= view.commit_index, "monotonic-applied",
        at(node, index));
  if (index == view.applied_index) return;
  view.applied_index = index;
  if (damaged || replica.raft().state().state_is_dropped()) return;
  if (digests_.size() <= index.value()) digests_.resize(index.value() + 1);
  std::uint64_t& digest = digests_[index.value()];
  if (digest == 0) digest = replica.store().digest();
  check(digest == replica.store().digest(), "digest",
        does(node, "has another state after", index, " than a server before it"));
}

void ClusterChecker::sending(std::size_t node, const raft::Message& message) {
  nodes_[node].said_term = std::max(nodes_[node].said_term, message.term);
  if (const auto* forward = std::get_if<raft::ForwardRequest>(&message.body)) {
    check_forward(node, *forward);
  }
  const DiskImage& image = *disks_[node];
  const raft::HardState& durable = image.stable.hard_state;
  const auto who = [&] {
    return id_of(node).name() + ", term " + std::to_string(message.term.value());
  };
  check(durable.term >= message.term, "ack-honesty-term", who);
  const auto voted = [&](raft::Term term, const raft::ServerId& candidate) {
    return durable.term > term ||
           (durable.term == term && durable.vote && durable.vote->id == candidate);
  };
  if (const auto* reply = std::get_if<raft::VoteReply>(&message.body)) {
    check(!reply->granted || reply->pre_vote || voted(reply->campaign_term, message.to.id),
          "ack-honesty-vote", who);
    if (reply->granted) check_voter(node);
  } else if (const auto* request = std::get_if<raft::RequestVote>(&message.body)) {
    check(request->pre_vote || voted(request->campaign_term, message.from.id), "ack-honesty-vote",
          who);
    check_voter(node);
  } else if (const auto* rejected = std::get_if<raft::AppendRejected>(&message.body)) {
    check(durable.longest_promise >= rejected->promise, "ack-honesty-promise", who);
  } else if (const auto* accepted = std::get_if<raft::AppendAccepted>(&message.body)) {
    check(durable.longest_promise >= accepted->promise, "ack-honesty-promise", who);
    if (durable.term > message.term) return;
    const raft::Index match = accepted->match_index;
    check(match <= image.last(), "ack-honesty-append", who);
    const auto leadership = leaderships_.find(message.term);
    if (leadership == leaderships_.end() || match == raft::Index() || image.covers(match)) return;
    const std::vector<TermChain>& known = known_[match.value() - 1];
    const auto same_term = std::ranges::find(known, *image.term_at(match), &TermChain::term);
    const auto& leader = leadership->second.chain;
    check(same_term != known.end() && leader.size() >= match.value() &&
              leader[match.value() - 1] == same_term->chain,
          "ack-honesty-append", [&] { return who() + ", index " + std::to_string(match.value()); });
  }
}

void ClusterChecker::writing(std::size_t node, const raft::PersistBatch& batch) const {
  if (batch.commit_index) {
    check(*batch.commit_index <= commit_index(), "stores-what-is-committed",
          at(node, *batch.commit_index));
  }
  // A later leader may cut any other entry, and the member would then look like an older copy.
  for (const raft::MemberRecord& record :
       batch.member_records.value_or(std::vector<raft::MemberRecord>()))
    check(record.index <= commit_index(), "stores-what-is-committed", at(node, record.index));
  if (!batch.truncate_from || *batch.truncate_from > commit_index()) return;
  const raft::Index from = *batch.truncate_from;
  // An earlier leader may still order this if the node has sent nothing to the leader that
  // committed the entry.
  if (disks_[node]->stable.hard_state.term < committed_at(from).commit_term) return;
  check(disks_[node]->covers(from) || disks_[node]->term_at(from) != committed_at(from).term,
        "truncates-committed", does(node, "cuts its log from", from, ", which is committed"));
}

}  // namespace anchor::sim
