#include "sim/world/world.h"

#include <algorithm>
#include <string>

#include "core/base/text.h"
#include "sim/world/first_disks.h"
#include "sim/world/obstacles.h"
#include "sim/world/takeover_run.h"

namespace anchor::sim {

void World::start() {
  const auto plan = setup().taken_over ? std::optional(run_takeover(state_)) : std::nullopt;
  if (setup().restored_keys != 0 && !plan) state_.count(FaultCounts::kRestores);
  for (std::size_t number = 0; number < setup().nodes; ++number)
    state_.nodes[number].disk.emplace(plan ? disk_after_takeover(setup(), *plan, number)
                                           : founder_disk(setup(), number));
  for (Node& node : state_.nodes) processes_.start(node);
}

Result<void> World::perform(const Action& action) {
  Action resolved = action;
  TRY(resolve(resolved));
  std::string obstacle = Obstacles(state_, transport_, desk_, copies_).to(resolved);
  if (const auto* call = std::get_if<EtcdCall>(&resolved)) obstacle = etcd_.obstacle_to(*call);
  if (!obstacle.empty()) return failure(std::move(obstacle));
  state_.tell(&Witness::performing, action, desk_.next_id());
  state_.timeline.count_event();
  state_.timeline.note(action.index());
  if (copies_.clone_runs() && !is_of_client(action)) copies_.end();
  std::visit([this](const auto& kind) { carry_out(kind); }, resolved);
  return {};
}

// --- Roles --------------------------------------------------------------------------------------

Result<std::size_t> World::number_of(Server server) const {
  if (server.number < nodes().size()) return server.number;
  if (server.number == Server::kLeader) {
    if (const auto found = leader()) return *found;
    return failure("no server leads");
  }
  if (server.number != Server::kFollower)
    return failure(id_of(server.number).name() + " does not exist");
  const auto follower = std::ranges::find_if(nodes(), [](const Node& node) {
    return node.up() && !node.leads() && node.replica->raft().leader();
  });
  if (follower == nodes().end()) return failure("no server follows a leader");
  return follower->number;
}

Action World::resolved(Action action) const {
  const Result<void> found = resolve(action);
  ANCHOR_ASSERT(found.has_value(), found.error().message);
  return action;
}

Result<void> World::resolve(Server& server) const {
  server.number = TRY(number_of(server));
  return {};
}

Result<void> World::resolve(Servers& first, Servers& second) const {
  for (Servers* set : {&first, &second}) {
    for (Server role : {Server{Server::kLeader}, Server{Server::kFollower}}) {
      if (!set->has(role.number)) continue;
      TRY(resolve(role));
      set->add(role.number);
    }
  }
  if (second.has(Servers::kOthers)) second.bits |= ~first.bits;
  return {};
}

Result<void> World::resolve(Action& action) const {
  if (auto* cut = std::get_if<Cut>(&action)) return resolve(cut->first, cut->second);
  if (auto* link = std::get_if<SetLink>(&action)) return resolve(link->first, link->second);
  if (auto* syncs = std::get_if<SetSyncs>(&action)) return resolve(syncs->servers, syncs->servers);
  if (auto* intercept = std::get_if<Intercept>(&action))
    return resolve(intercept->from, intercept->to);
  if (auto* calm = std::get_if<Calm>(&action)) return resolve(calm->servers, calm->servers);
  if (auto* reset = std::get_if<Reset>(&action)) {
    TRY(resolve(reset->from));
    TRY(resolve(reset->to));
    if (reset->from.number == reset->to.number)
      return failure("a server has no connection to itself");
  }
  return std::visit(
      [this](auto& kind) -> Result<void> {
        if constexpr (requires { kind.server; }) return resolve(kind.server);
        return {};
      },
      action);
}

// --- Actions ------------------------------------------------------------------------------------

void World::carry_out(const Stop& stop) {
  Node& node = at(stop.server);
  state_.count(FaultCounts::kStops);
  node.stopping = true;
  state_.note(node, "begins to stop");
  state_.give(node, Stopping{});
  state_.in_process(node, stop.drain, [this, &node, down = stop.down] {
    processes_.stop(node);
    state_.start_after(down, node);
  });
}

void World::carry_out(const Pause& pause) {
  Node& node = at(pause.server);
  state_.count(FaultCounts::kPauses);
  node.paused = true;
  state_.note(node, "pauses");
  state_.undo_unless_replaced(node.pauses, pause.lasts, [this, &node] { processes_.resume(node); });
}

void World::carry_out(const Starve& starve) {
  Node& node = at(starve.server);
  state_.count(FaultCounts::kStarvations);
  node.starved = starve;
  state_.note(node,
              "runs for only " + duration_text(starve.runs) + " in " + duration_text(starve.every));
  state_.undo_unless_replaced(node.starvations, starve.lasts,
                              [this, &node] { end_starvation(node); });
}

void World::end_starvation(Node& node) {
  if (std::exchange(node.starved, std::nullopt)) state_.note(node, "has its processor again");
}

void World::carry_out(const Purge& purge) {
  Node& node = at(purge.server);
  state_.note(node, "purges its files");
  state_.give(node, TrimAsked{});
  state_.give(node, PurgeAsked{});
  state_.give(node, ShrinkAsked{});
}

void World::carry_out(const JumpClock& jump) {
  Node& node = at(jump.server);
  state_.count(FaultCounts::kClockJumps);
  node.clock.jump(now(), jump.forward);
  state_.note(node, "has its clock jump by " + duration_text(jump.forward));
  // Timers run on another clock and are late at worst: the node notices the jump at its next turn.
  if (node.up())
    state_.wake(node, now() + state_.choices.between(0us, 10ms, Stream::kTurn, node.number));
}

void World::carry_out(const SetWallClock& set) {
  Node& node = at(set.server);
  const Duration error = set.ahead - set.behind;
  node.wall_clock_error = error;
  state_.note(node, error == Duration()
                        ? "has its wall clock corrected"
                        : "has a wall clock that is " + duration_text(std::chrono::abs(error)) +
                              (error > Duration() ? " ahead" : " behind"));
  if (node.up()) state_.give(node, WallClock{});
}

void World::carry_out(const Move& move) {
  Node& node = at(move.server);
  state_.count(FaultCounts::kMoves);
  processes_.stop(node);
  node.address = node.id.name() + ":" + std::to_string(++state_.last_port);
  state_.note(node, "moves to " + node.address);
  processes_.start(node);
}

void World::carry_out(const SlowDisk& slow) {
  Node& node = at(slow.server);
  state_.count(FaultCounts::kSlowDisks);
  node.slow_disk = slow.most;
  state_.note(node, "has a slow disk");
  state_.undo_unless_replaced(node.slow_disks, slow.lasts, [this, &node] { speed_up_disk(node); });
}

void World::speed_up_disk(Node& node) {
  if (std::exchange(node.slow_disk, {}) != Duration()) state_.note(node, "has a fast disk again");
}

void World::carry_out(const SetSyncs& syncs) {
  state_.count(FaultCounts::kSlowDisks);
  for (Node& node : state_.nodes) {
    if (!syncs.servers.has(node.number)) continue;
    node.sync = syncs.average;
    state_.note(node, "needs " + duration_text(syncs.average) + " for a sync");
    state_.undo_unless_replaced(node.slow_syncs, syncs.lasts,
                                [this, &node] { speed_up_syncs(node); });
  }
}

void World::speed_up_syncs(Node& node) {
  if (std::exchange(node.sync, std::nullopt)) state_.note(node, "has its usual syncs again");
}

void World::carry_out(const SetRoom& room) {
  Node& node = at(room.server);
  if (room.room != Room::kAmple)
    state_.count(room.room == Room::kShortOfDisk ? FaultCounts::kDiskShortages
                                                 : FaultCounts::kMemoryShortages);
  processes_.set_room(node, room.room);
  state_.undo_unless_replaced(node.shortages, room.lasts,
                              [this, &node] { processes_.set_room(node, Room::kAmple); });
}

void World::carry_out(const Wipe& wipe) {
  Node& node = at(wipe.server);
  const auto leads = leader();
  if (leads && nodes()[*leads].replica->raft().configuration().has(node.disk->image().stable.self))
    state_.count(FaultCounts::kLostDisks);
  last_wipe_ = now();
  processes_.stop(node);
  state_.tell(&Witness::wiping, node);
  node.disk.reset();
  state_.note(node, "is wiped");
}

void World::carry_out(const Damage& damage) {
  Node& node = at(damage.server);
  state_.count(FaultCounts::kDamages);
  processes_.stop(node);
  node.starts_damaged = damage;
  state_.start_after(damage.down, node);
}

void World::carry_out(const Calm& calm) {
  ++state_.calms;
  copies_.end();
  transport_.calm(calm.servers);
  desk_.forget_joiners();
  for (Node& node : state_.nodes) {
    if (node.stopping) processes_.stop(node);
    if (node.forcing) node.end_forcing();
    node.options.forces = false;
    node.successor.reset();
    node.has_yielded = false;
    node.doom.reset();
    node.restart_is_planned = false;
    speed_up_disk(node);
    speed_up_syncs(node);
    end_starvation(node);
  }
}

}  // namespace anchor::sim
