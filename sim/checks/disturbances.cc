#include "sim/checks/disturbances.h"

#include <variant>

#include "core/raft/snapshot.h"

namespace anchor::sim {
namespace {

// A hard state takes this many syncs at most.
constexpr int kSyncsOfWrite = 4;

bool is_upsetting(const raft::Event& event) {
  return !std::holds_alternative<raft::SnapshotTaken>(event) &&
         !std::holds_alternative<raft::LogCompacted>(event);
}

}  // namespace

Disturbances::Disturbances(const World& world, const ClusterChecker& checker)
    : world_(world),
      checker_(checker),
      background_(world.setup().background),
      write_most_(background_.disk_most * (background_.counts_syncs ? kSyncsOfWrite : 1)),
      servers_(world.nodes().size()),
      // A late message is known only when it arrives.
      links_(servers_.size() * servers_.size(),
             background_.straggler_ppm != 0 || background_.bandwidth.limited() ? Instant::max()
                                                                               : Instant()) {}

// --- Questions ----------------------------------------------------------------------------------

std::optional<Instant> Disturbances::quiet_since(const Node& node) const {
  const auto leads = world_.leader();
  if (!leads || !node.up()) return std::nullopt;
  const raft::Raft& leader = world_.nodes()[*leads].replica->raft();
  if (node.replica->raft().term() != leader.term()) return std::nullopt;
  const auto end_for = [&](std::size_t number) {
    if (number >= servers_.size()) return Instant::max();
    const Instant own = servers_[number].since;
    return number == *leads ? own : std::max(own, links_[slot_of(number, *leads)]);
  };
  const Duration of_quorum = -raft::quorum_value(leader.configuration(), [&](const auto& id) {
    const std::size_t number = number_of(id);
    const bool is_member = number < servers_.size() && world_.nodes()[number].up() &&
                           leader.configuration().has(world_.nodes()[number].start->peer);
    return -(is_member ? end_for(number) : Instant::max()).time_since_epoch();
  });
  const Instant end = std::max({end_for(node.number), end_for(*leads), Instant(of_quorum)});
  const Duration settling = at_most(std::max(leader.state().options.election_timeout,
                                             node.replica_options.raft.election_timeout));
  if (end > world_.now() - settling || !leader.configuration().has(node.start->peer))
    return std::nullopt;
  return end + settling;
}

Duration Disturbances::patience(std::size_t more) const {
  // For the entries that a server which has caught up may lack, and for a request's own messages.
  constexpr std::size_t kRounds = 12;
  std::size_t rounds = kRounds + more;
  for (const Node& node : world_.nodes()) rounds += node.requests.size();
  const Duration round =
      2 * (background_.delay_most + write_most_ + background_.slice_most) + 200us;
  // Lost requests for read indexes are repeated after two heartbeats.
  return static_cast<int>(rounds) * round + at_most(3 * world_.setup().raft.heartbeat_interval);
}

Duration Disturbances::at_most(Duration own) const {
  return own * 1'000'000 / (1'000'000 - background_.drift_ppm) + 1ms;
}

// --- Events -------------------------------------------------------------------------------------

void Disturbances::performing(const Action& given, RequestId /*first*/) {
  // What a slow link has taken on may need this long to arrive.
  constexpr Duration kBacklog = 30s;
  const auto* request = std::get_if<Request>(&given);
  const bool is_crowd = request != nullptr && request->clients > 1;
  if (!is_crowd && is_of_client(given)) return;
  const Action action = world_.resolved(given);
  if (const auto* slow = std::get_if<SetLink>(&action))
    return disturb_links(slow->first, slow->second, slow->lasts, kBacklog);
  if (const auto* rule = std::get_if<Intercept>(&action)) {
    if (rule->effect == Intercept::Effect::kDelay)
      disturb_links(rule->from, rule->to, rule->lasts, rule->late);
    return;
  }
  // The messages that these lose are noted.
  if (std::holds_alternative<Cut>(action) || std::holds_alternative<Heal>(action)) return;
  if (const auto* calm = std::get_if<Calm>(&action)) {
    is_calm_ = true;
    for (std::size_t one = 0; one < servers_.size(); ++one) {
      for (std::size_t other = 0; other < one; ++other) {
        if (calm->servers.has(one) && calm->servers.has(other)) link(one, other) = world_.now();
      }
    }
  }
  if (std::holds_alternative<StartCopy>(action) || std::holds_alternative<Clone>(action))
    disturb_links(Servers::all(), Servers::all(), length_of(action), {});
  const auto concerned = [](const auto& kind) {
    if constexpr (requires { kind.server; }) return Servers::of(kind.server.number);
    return Servers::all();
  };
  const Servers servers = is_crowd ? Servers::all() : std::visit(concerned, action);
  for (std::size_t number = 0; number < servers_.size(); ++number) {
    if (servers.has(number)) servers_[number].since = Instant::max();
  }
}

void Disturbances::disturb_links(Servers first, Servers second, Lasting lasts,
                                 Duration afterwards) {
  const Instant end = lasts ? world_.now() + *lasts + afterwards : Instant::max();
  for (std::size_t one = 0; one < servers_.size(); ++one) {
    for (std::size_t other = 0; other < servers_.size(); ++other) {
      if (first.has(one) && second.has(other)) link(one, other) = std::max(link(one, other), end);
    }
  }
}

void Disturbances::passed(const Passage& passage) {
  if (passage.fate == Fate::kDelivered) return;
  Instant& end = link(passage.from.number, passage.to.number);
  end = std::max(end, world_.now());
}

void Disturbances::stepped(const Node& node, const std::vector<Input>& /*inputs*/,
                           const Output& output) {
  // A disturbance without an action or an event matters only if it lasts longer.
  constexpr Duration kBetweenPolls = 10ms;
  if (node.is_copy) return;
  Record& record = servers_[node.number];
  if (std::ranges::any_of(output.events, is_upsetting)) record.since = Instant::max();
  if (world_.now() < record.polled + kBetweenPolls) return;
  record.polled = world_.now();
  if (node.replica->raft().is_leader()) note_transfers(node.replica->raft());
  if (!is_sound(node)) {
    record.since = Instant::max();
  } else if (record.since == Instant::max() && has_caught_up(node)) {
    record.since = world_.now();
  }
}

// A damaged record in the leader's log makes even a follower that lacks one entry need a snapshot.
void Disturbances::note_transfers(const raft::Raft& leader) {
  for (const auto& [id, progress] : leader.leading()->followers) {
    const bool needs_snapshot = std::holds_alternative<raft::SendSnapshot>(progress.state) ||
                                progress.match < leader.state().mending.unreadable();
    if (needs_snapshot && number_of(id) < servers_.size())
      servers_[number_of(id)].since = Instant::max();
  }
}

bool Disturbances::is_sound(const Node& node) const {
  const Replica& replica = *node.replica;
  const raft::Raft& raft = replica.raft();
  const raft::State& state = raft.state();
  const bool has_fault = node.starved || node.stopping || node.slow_disk != Duration() ||
                         node.sync || world_.now() < node.slowed_until ||
                         node.room != Room::kAmple || node.damaged ||
                         node.memory.room() != MemoryRoom::kAmple || node.needs_repair() ||
                         state.writes.busy_since(state.now - 4 * write_most_ - 1ms);
  // One command may take any number of slices. After a Calm, they take no time.
  const bool crawls = !is_calm_ && background_.slice_most != Duration() &&
                      node.replica_options.work_per_step < Setup().work_per_step;
  const bool holds_writes = raft.paused() || raft::room_of_log(state) != raft::LogRoom::kAmple ||
                            replica.store().settings().feature_level < kv::kLowestLevel;
  return !has_fault && !crawls && !holds_writes && replica.serves() && raft.leader() &&
         state.writes.hard_state_durable() && !state.has_blocked_voter();
}

bool Disturbances::has_caught_up(const Node& node) const {
  constexpr std::uint64_t kFewEntries = 4;
  const raft::Index applied = node.replica->applied_index();
  const raft::Index last = node.replica->raft().log().last().index;
  return std::max(last, checker_.commit_index()) <= applied + kFewEntries;
}

}  // namespace anchor::sim
