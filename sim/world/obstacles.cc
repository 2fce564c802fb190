#include "sim/world/obstacles.h"

#include <algorithm>

#include "core/replica/locks/locks.h"

namespace anchor::sim {

std::string Obstacles::to(const Action& action) const {
  return std::visit([this](const auto& kind) { return to_kind(kind); }, action);
}

std::string Obstacles::unless_stored(Server server) const {
  const Node& node = state_.nodes[server.number];
  return node.disk ? "" : node.id.name() + " has no data; add it first";
}

std::string Obstacles::unless_up(Server server) const {
  const Node& node = state_.nodes[server.number];
  return node.disk && !node.up() ? node.id.name() + " is down" : unless_stored(server);
}

std::string Obstacles::to_kind(const Restart& restart) const {
  const Node& node = state_.nodes[restart.server.number];
  return node.has_process() ? node.id.name() + " is running" : unless_stored(restart.server);
}

std::string Obstacles::to_kind(const Configure& configure) const {
  if (configure.forces && (state_.setup.damaged_states || state_.copy.up()))
    return "a damaged state or a running copy needs all other servers";
  const Setup& usual = state_.setup;
  const Setup own = with_limits(usual, configure.limits);
  if (const auto valid = check_setup(own); !valid) return valid.error().message;
  if (own.raft.heartbeat_interval > usual.raft.heartbeat_interval)
    return "the heartbeat interval must not be above that of the setup";
  const Duration timeout = configure.election_timeout.value_or(usual.raft.election_timeout);
  if (3 * usual.raft.heartbeat_interval < timeout) return {};
  return "the election timeout must be above three of the setup's heartbeat intervals";
}

std::string Obstacles::to_kind(const JumpClock& /*jump*/) const {
  return state_.setup.clock_jumps ? "" : "the setup promises that clocks do not jump";
}

std::string Obstacles::to_kind(const Move& move) const {
  const Node& node = state_.nodes[move.server.number];
  return node.paused ? node.id.name() + " is paused" : unless_up(move.server);
}

// A majority must stay right. A server that still needs a right state counts as wrong.
std::string Obstacles::to_kind(const Damage& damage) const {
  const Setup& setup = state_.setup;
  if (!setup.damaged_states || setup.nodes < 3)
    return "damage is repaired only among three or more servers";
  const auto is_wrong = [](const Node& node) {
    if (node.damaged || node.starts_damaged || (node.up() && !node.replica->serves())) return true;
    return node.disk &&
           node.disk->image().stable.hard_state.distrusted > node.disk->image().snapshot.index;
  };
  const auto wrong = static_cast<std::size_t>(std::ranges::count_if(state_.nodes, is_wrong));
  if (is_wrong(state_.nodes[damage.server.number]) || 2 * (wrong + 1) >= setup.nodes)
    return "another state is still damaged";
  return unless_up(damage.server);
}

bool Obstacles::any_needs_repair() const {
  return std::ranges::any_of(state_.nodes, &Node::needs_repair);
}

// Any number of servers may be damaged, but each keeps one copy of its hard state.
std::string Obstacles::to_kind(const Rot& rot) const {
  const Node& node = state_.nodes[rot.server.number];
  if (state_.setup.damaged_states) return "a damaged state needs all other servers for its repair";
  if (state_.copy.up()) return "a copy is refused only by members that keep their records";
  const auto has_disk = [](const Node& each) { return each.disk.has_value(); };
  if (std::ranges::count_if(state_.nodes, has_disk) < 2) return "no other server has data";
  if (auto missing = rot.running ? unless_up(rot.server) : unless_stored(rot.server);
      !missing.empty())
    return missing;
  if (!node.disk->can_rot(rot.decay)) return "the disk lacks that part, or is still damaged";
  if (rot.decay.is_of_commit() &&
      (rot.running || rot.decay.harm != Decay::Harm::kFlipped || rot.decay.place != 0))
    return "damage to a commit takes no option but 'for'";
  const bool is_read = rot.decay.part <= Decay::Part::kSnapshot;
  if (rot.running && is_read && rot.decay.harm != Decay::Harm::kFlipped)
    return "a running server's records and snapshots can only have flipped bits";
  return {};
}

// A crash turns vanished files into rot.
std::string Obstacles::to_kind(const Vanish& vanish) const {
  const bool of_log = vanish.what == Vanishing::kLog;
  const Decay decay{of_log ? Decay::Part::kDatabase : Decay::Part::kSnapshot};
  std::string obstacle = to_kind(Rot{vanish.server, decay, true});
  if (!obstacle.empty() || of_log) return obstacle;
  const Node& node = state_.nodes[vanish.server.number];
  const raft::Index known = node.replica->raft().state().snapshot_index();
  return known == node.disk->image().snapshot.index ? "" : "its newest snapshot is not in use yet";
}

std::string Obstacles::to_kind(const Wipe& wipe) const {
  if (state_.setup.damaged_states) return "a damaged state needs all other servers for its repair";
  return unless_stored(wipe.server);
}

std::string Obstacles::to_kind(const CopyDisk& copy) const {
  if (any_needs_repair()) return "a disk is damaged";
  return state_.copy.up() ? "a copy is running" : unless_stored(copy.server);
}

std::string Obstacles::to_kind(const StartCopy& /*start*/) const {
  if (state_.setup.damaged_states) return "a copy may have a damaged state";
  if (any_needs_repair()) return "a disk is damaged";
  return copies_.known_outdated() ? ""
                                  : "there is no copy that all other members know to be outdated";
}

// Returns whether neither is about to give up on the other because of a fault that has just ended.
bool Obstacles::is_in_touch(const Node& node, const Node& leads) const {
  const auto recent = [&](const Node& each) {
    return each.clock.at(state_.now()) - each.replica->raft().state().options.election_timeout / 2;
  };
  const auto* follower = std::get_if<raft::Follower>(&node.replica->raft().role());
  const raft::Progress* progress =
      std::get<raft::Leader>(leads.replica->raft().role()).follower(node.id);
  if (!node.accepted.contains(leads.start->peer) || !leads.accepted.contains(node.start->peer))
    return false;
  return follower != nullptr && follower->heard > recent(node) && progress != nullptr &&
         progress->last_heard > recent(leads);
}

bool Obstacles::all_is_well() const {
  const auto leader = state_.leader();
  if (!leader || transport_.disturbed() || desk_.last_change() || desk_.may_transfer() ||
      state_.setup.background != Background() ||
      state_.disks_busy_until > state_.now() + Background().disk_most)
    return false;
  const raft::Configuration& members = state_.nodes[*leader].replica->raft().configuration();
  return std::ranges::all_of(state_.nodes, [&](const Node& node) {
    if (!node.up()) return members.find(node.id) == nullptr;
    const auto known = node.replica->raft().leader();
    if (node.number != *leader && !is_in_touch(node, state_.nodes[*leader])) return false;
    return known && known->peer.id == state_.nodes[*leader].id && !node.paused && !node.doom &&
           !node.stopping && node.slow_disk == Duration() && !node.sync && !node.starved &&
           node.room == Room::kAmple && !node.replica->raft().paused();
  });
}

std::string Obstacles::to_kind(const Clone& clone) const {
  if (!all_is_well() || state_.setup.damaged_states || state_.setup.nodes < 3)
    return "a clone is harmless only while three or more servers follow one leader, without faults";
  return to_kind(CopyDisk{clone.server});
}

std::string Obstacles::to_kind(const Request& request) const {
  const auto* read = std::get_if<Read>(&request.body);
  if (read != nullptr && read->consistency == Consistency::kLease &&
      !allows_lease_reads(state_.setup))
    return "lease reads need clocks that keep to the maximum drift";
  if (const auto* command = std::get_if<kv::Command>(&request.body)) {
    const auto* put = std::get_if<kv::Put>(&command->body);
    const auto* erase = std::get_if<kv::Delete>(&command->body);
    if ((put != nullptr && Locks::name_of(put->key)) ||
        (erase != nullptr && Locks::name_of(erase->key)))
      return "the checks take this key for one of a lock";
  }
  const auto* admin = std::get_if<raft::AdminRequest>(&request.body);
  if (state_.setup.damaged_states && admin != nullptr &&
      !std::holds_alternative<raft::TransferLeadership>(*admin))
    return "a damaged state needs all other servers for its repair";
  return unless_up(request.server);
}

std::string Obstacles::to_kind(const Abandon& abandon) const {
  const bool open = std::ranges::any_of(
      state_.nodes, [&](const Node& node) { return node.requests.contains(abandon.request); });
  return open ? "" : "the request was answered";
}

std::string Obstacles::to_kind(const Watch& watch) const {
  const Node& node = state_.nodes[watch.server.number];
  if (watch.range.empty()) return "the range is empty";
  if (node.up() && (!node.replica->serves() || !node.replica->rights_known()))
    return node.id.name() + " serves no watches now";
  return unless_up(watch.server);
}

}  // namespace anchor::sim
