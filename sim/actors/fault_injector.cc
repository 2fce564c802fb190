#include "sim/actors/fault_injector.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>

namespace anchor::sim {
namespace {

// Returns a request that removes the node, or adds it if it is no member.
Request change_of(const raft::Configuration& members, const Node& node) {
  const raft::AddServer add{.id = node.id,
                            .address = first_address_of(node.id),
                            .http_address = http_address_of(node.id),
                            .join_token = 1};
  return {.body = members.find(node.id) != nullptr ? raft::AdminRequest(raft::RemoveServer{node.id})
                                                   : raft::AdminRequest(add),
          .caller = Caller::server(),
          .never_starts = members.find(node.id) == nullptr};
}

}  // namespace

void FaultInjector::start() {
  repeat(faults_.partitions, [this] { partition(); });
  repeat(faults_.strandings, [this] { strand_leader({draw(driver_.size())}); });
  repeat(faults_.blockages, [this] {
    // Heartbeats and votes are smaller, and so are some of the entries.
    Cut cut = any_cut(any_node());
    cut.above_bytes = 250 + draw(500);
    cut.lasts = up_to(faults_.blockages.longest);
    driver_.perform(cut);
  });
  repeat(faults_.resets, [this] { driver_.perform(Reset{any_node(), any_node()}); });
  repeat(faults_.intercepts, [this] { intercept(); });
  repeat(faults_.late_repeats, [this] { repeat_late(); });
  repeat(faults_.crashes, [this] { driver_.perform(any_crash(faults_.crashes)); });
  repeat(faults_.untimely_crashes, [this] { crash_untimely(); });
  repeat(faults_.stops,
         [this] { driver_.perform(Stop{any_node(), up_to(faults_.stops.longest), up_to(500ms)}); });
  repeat(faults_.pauses, [this] {
    const Server server = any_node();
    // Otherwise a small cluster would hardly ever run.
    if (driver_.node(driver_.world().number_of(server).value()).paused) {
      driver_.perform(Resume{server});
    } else {
      driver_.perform(Pause{server, up_to(faults_.pauses.longest)});
    }
  });
  repeat(faults_.starvations, [this] {
    driver_.perform(Starve{any_node(), 10ms, 20ms + up_to(mix_.raft.election_timeout),
                           up_to(faults_.starvations.longest)});
  });
  repeat(faults_.slow_links, [this] { slow_link(); });
  repeat(faults_.slow_disks, [this] {
    driver_.perform(
        SlowDisk{any_node(), faults_.slow_disk_most, up_to(faults_.slow_disks.longest)});
  });
  repeat(faults_.disk_shortages, [this] { shortage(); });
  repeat(faults_.purges, [this] { driver_.perform(Purge{any_node()}); });
  repeat(faults_.damages, [this] { damage(); });
  repeat(faults_.rots, [this] { rot(); });
  repeat(faults_.torn_commits, [this] { tear_commits(); });
  repeat(faults_.forced_starts, [this] { force(); });
  repeat(faults_.copies, [this] { copy_disk(); });
  repeat(faults_.clones,
         [this] { driver_.perform(Clone{any_node(), up_to(faults_.clones.longest)}); });
  repeat(faults_.clock_jumps,
         [this] { driver_.perform(JumpClock{any_node(), up_to(faults_.clock_jumps.longest)}); });
  repeat(faults_.wrong_wall_clocks, [this] {
    // Usually the same server, so that a majority stays correct.
    SetWallClock set{draw(8) == 0 ? any_node() : Server{}};
    if (draw(4) != 0)
      (draw(2) == 0 ? set.ahead : set.behind) = up_to(faults_.wrong_wall_clocks.longest);
    driver_.perform(set);
  });
  vary_options();
}

void FaultInjector::repeat(const Episodes& episodes, std::function<void()> begin) {
  if (episodes.every == Duration{}) return;
  kinds_.push_back(std::move(begin));
  later(episodes, kinds_.size() - 1);
}

void FaultInjector::later(const Episodes& episodes, std::size_t kind) {
  const Duration wait = choices_.between(0us, 2 * episodes.every, Stream::kFaultTime);
  driver_.after(wait, [this, &episodes, kind] {
    kinds_[kind]();
    later(episodes, kind);
  });
}

void FaultInjector::act_now() {
  if (!kinds_.empty()) kinds_[draw(kinds_.size())]();
}

Duration FaultInjector::up_to(Duration longest) {
  return std::chrono::floor<std::chrono::milliseconds>(
      choices_.between(0us, longest, Stream::kFaultTime));
}

// Returns a random node, and often a leader, since faults of leaders matter most.
Server FaultInjector::any_node() {
  const std::size_t any = draw(driver_.size());
  if (draw(2) == 0) return {any};
  for (std::size_t offset = 0; offset < driver_.size(); ++offset) {
    const std::size_t node = (any + offset) % driver_.size();
    if (driver_.node(node).leads())
      return {node == driver_.world().leader() ? Server::kLeader : node};
  }
  return {any};
}

// --- The network --------------------------------------------------------------------------------

Cut FaultInjector::any_cut(Server server) {
  const Servers all{(1U << driver_.size()) - 1};
  Cut cut{Servers::of(server.number), Servers::of(Servers::kOthers), draw(3) == 0};
  const std::size_t other = draw(driver_.size());
  switch (draw(6)) {
    case 0:  // two halves
      cut.first.bits = static_cast<std::uint32_t>(1 + draw(all.bits));
      break;
    case 1:  // a pair: a leader that still reaches one server
      cut.first.add(other);
      break;
    case 2:  // a mesh with a hole: two nodes that cannot reach each other directly
      cut.second = Servers::of(other);
      break;
    case 3:  // all but one middle node
      if (driver_.size() > 1) cut.first = cut.second = {all.bits & ~Servers::of(other).bits};
      break;
    default:  // one node from all others
      break;
  }
  return cut;
}

void FaultInjector::partition() {
  const auto heal = [this] {
    if (driver_.world().network().any_cut()) driver_.perform(Heal{});
  };
  const Server server = any_node();
  heal();
  driver_.perform(any_cut(server));
  // A firewall that rejects packets makes a living server look dead.
  if (mix_.refusals && choices_.below(2, Stream::kRefusals) == 0) {
    for (std::size_t other = 0; other < driver_.size(); ++other)
      driver_.perform(Reset{server, {other}});
  }
  driver_.after(up_to(faults_.partitions.longest), heal);
  if (faults_.crowd != 0) send_crowd(server, faults_.crowd);
}

void FaultInjector::send_crowd(Server server, std::uint64_t clients) {
  const kv::Put put{
      key_name(draw(mix_.keys)), Bytes::copy_of("crowd" + std::to_string(++crowds_)), {}};
  driver_.perform(Request{
      .server = server, .body = kv::Command(put), .caller = users_.root(), .clients = clients});
}

void FaultInjector::strand_leader(Server with) {
  const auto leader = driver_.world().leader();
  if (!leader) return;
  const raft::Configuration& members = driver_.node(*leader).replica->raft().configuration();
  if (with.number == *leader) with = {draw(driver_.size())};
  Servers stranded = Servers::of(*leader);
  if (raft::is_quorum(members, [&](const raft::ServerId& id) {
        return number_of(id) != *leader && number_of(id) != with.number;
      }))
    stranded.add(with.number);
  const Duration lasts = 2 * mix_.raft.election_timeout + up_to(2 * mix_.raft.election_timeout);
  if (driver_.world().network().any_cut()) driver_.perform(Heal{});
  driver_.perform(Cut{stranded, Servers::of(Servers::kOthers), false, lasts});
  send_crowd({*leader}, 1 + draw(40));
  for (const auto& [id, lease] : driver_.model().leases() | std::views::take(3))
    driver_.perform(Request{.body = kv::LeaseQuery{id, true}, .caller = users_.root()});
  if (faults_.changes.every != Duration{} && draw(2) == 0)
    driver_.perform(change_of(members, driver_.node(draw(driver_.size()))));
  if (faults_.rots.every == Duration{}) return;
  // The other server gives up its log, and gets the dead end in its place.
  if (with.number != *leader && stranded.has(with.number) && draw(4) != 0 &&
      std::ranges::none_of(driver_.world().nodes(), &Node::needs_repair))
    driver_.perform(Rot{with, {Decay::Part::kDatabase}, false, 1ms});
  driver_.after(lasts, [this] { rot_contested_entry(); });
}

void FaultInjector::cut_off_locker(Server server, Duration lasts) {
  // A crash excuses the locks for which its server was asked, so each request has its own.
  driver_.perform(Request{.server = server,
                          .body = AcquireLock{"n" + std::to_string(++crowds_), 600s, 0s},
                          .caller = users_.root(),
                          .timeout = lasts / 2 + 1ms});
  const Cut cut{Servers::of(server.number), Servers::of(Servers::kOthers), false, lasts};
  driver_.after(mix_.background.delay_most, [this, cut] { driver_.perform(cut); });
}

// Values are small, so only a very low bandwidth holds messages up.
void FaultInjector::slow_link() {
  const Cut sides = any_cut(any_node());
  SetLink link{.first = sides.first, .second = sides.second};
  if (draw(3) != 0) link.round_trip = up_to(2 * mix_.raft.election_timeout);
  if (!link.round_trip || draw(2) == 0) link.bandwidth = {(100 + 100 * draw(20)) * 1000};
  link.lasts = up_to(faults_.slow_links.longest);
  driver_.perform(link);
}

// A message that is late by election timeouts arrives after an election, a transfer or a change of
// the members. Each kind is as likely as the others, so that rare kinds are hit too.
void FaultInjector::intercept() {
  Intercept intercept{.effect = static_cast<Intercept::Effect>(draw(3)),
                      .kind = static_cast<MessageKind>(1 + draw(kMessageKinds.size() - 1))};
  if (draw(2) == 0)
    (draw(2) == 0 ? intercept.from : intercept.to) = Servers::of(draw(driver_.size()));
  if (intercept.effect != Intercept::Effect::kDrop) {
    intercept.late = static_cast<int>(1 + draw(6)) * mix_.raft.election_timeout;
    intercept.late += up_to(mix_.raft.election_timeout);
  }
  intercept.count = draw(4) == 0 ? 2 + draw(8) : 1;
  intercept.lasts = 4 * mix_.raft.election_timeout;
  driver_.perform(intercept);
}

// The leader must recognise the copy of a forwarded write even after thousands of other requests.
void FaultInjector::repeat_late() {
  const Server follower{Server::kFollower};
  if (!driver_.perform(Intercept{.effect = Intercept::Effect::kRepeat,
                                 .kind = MessageKind::kForward,
                                 .from = Servers::of(follower.number),
                                 .late = 500ms}))
    return;
  const kv::Put put{key_name(0), Bytes::copy_of("once" + std::to_string(++crowds_)), {}};
  driver_.perform(Request{.server = follower, .body = kv::Command(put), .caller = users_.root()});
  driver_.perform(Request{.server = follower,
                          .body = kv::LeaseQuery{kv::LeaseId(UINT32_MAX)},
                          .caller = users_.root(),
                          .clients = 5000});
}

// --- Processes ----------------------------------------------------------------------------------

Crash FaultInjector::any_crash(const Episodes& episodes) {
  // Half of the nodes return before the others notice their absence.
  const Duration longest = draw(2) == 0 ? 20ms : std::max<Duration>(episodes.longest, 500ms);
  return {.server = any_node(),
          .power_lost = draw(2) == 0,
          .surviving = static_cast<Surviving>(draw(3)),
          .down = up_to(longest)};
}

void FaultInjector::crash_untimely() {
  Crash crash = any_crash(faults_.untimely_crashes);
  crash.moment = static_cast<CrashMoment>(1 + draw(5));
  crash.skips = draw(crash.moment == CrashMoment::kAfterFileOperation ? 8 : 3);
  if (crash.moment < CrashMoment::kAfterWrite) crash.parts = draw(Crash::kParts + 1);
  driver_.perform(crash);
}

void FaultInjector::shortage() {
  const Server first = any_node();
  const auto room = static_cast<Room>(1 + draw(3));
  const auto begin = [&](Server server) {
    driver_.perform(SetRoom{server, room, up_to(faults_.disk_shortages.longest)});
  };
  if (draw(2) == 0) return begin(first);
  // Servers of the same size that hold the same data are full at the same time.
  for (std::size_t node = 0; node < driver_.size(); ++node) begin({node});
}

// Mostly waits until the servers have confirmed their states. Otherwise the cluster would usually
// have no majority of witnesses, and stop for the rest of the run.
void FaultInjector::damage() {
  const bool is_confirmed = std::ranges::all_of(driver_.world().nodes(), [&](const Node& node) {
    return !node.disk || (node.up() && driver_.checks().verdicts().is_right_witness(node));
  });
  if (is_confirmed || draw(8) == 0) driver_.perform(Damage{any_node(), draw(2) == 0, up_to(500ms)});
}

// Mostly waits for the last repair: a cluster with too much damage stops.
void FaultInjector::rot() {
  const bool waits = std::ranges::any_of(driver_.world().nodes(), &Node::needs_repair);
  if (waits && draw(16) != 0) return;
  if (draw(8) == 0) {
    for (std::size_t node = 0; node < driver_.size(); ++node) {
      const Decay decay{Decay::Part::kRecord, Decay::Harm::kFlipped, 1 + 2 * node + 16 * draw(2)};
      driver_.perform(Rot{{node}, decay, false, up_to(faults_.rots.longest)});
    }
    return;
  }
  if (draw(5) == 0) return vanish();
  Rot rot{any_node(), {static_cast<Decay::Part>(draw(4))}, draw(3) == 0};
  if (draw(2) == 0) rot.decay.harm = static_cast<Decay::Harm>(draw(4));
  rot.decay.place = draw(draw(2) == 0 ? 3 : 50);
  if (!rot.running) rot.down = up_to(faults_.rots.longest);
  driver_.perform(rot);
}

// Damages a committed entry in whose place another server has a dead end.
void FaultInjector::rot_contested_entry() {
  const Node& victim = driver_.node(draw(driver_.size()));
  if (!victim.disk || std::ranges::any_of(driver_.world().nodes(), [](const Node& node) {
        return node.disk && node.disk->damage();
      }))
    return;
  const DiskImage& image = victim.disk->image();
  for (const Node& other : driver_.world().nodes()) {
    if (!other.disk) continue;
    const raft::Index index = std::min(other.disk->image().last_record(), image.commit_index);
    const auto theirs = other.disk->image().term_at(index);
    if (!theirs || theirs == image.term_at(index).value_or(*theirs)) continue;
    const Decay decay{Decay::Part::kRecord, Decay::Harm::kFlipped, image.last_record() - index};
    driver_.perform(Rot{{victim.number}, decay, false, 1ms});
    return;
  }
}

void FaultInjector::tear_commit(Server server) {
  Decay decay{draw(4) == 0 ? Decay::Part::kTornCommit : Decay::Part::kLastCommit};
  const std::uint64_t variant = choices_.below(6, Stream::kStarts);
  if (variant < 2) decay.harm = Decay::Harm::kCut;
  const Rot torn{server, decay, false, up_to(faults_.torn_commits.longest)};
  const Server same = std::get<Rot>(driver_.world().resolved(torn)).server;
  if (!driver_.perform(torn)) return;
  if (variant == 2)
    driver_.after(faults_.torn_commits.longest, [this, same] { give_up_commit(same); });
  if (draw(4) != 0) return;
  const Decay hole{Decay::Part::kRecord, Decay::Harm::kFlipped, draw(6)};
  driver_.perform(Rot{same, hole, false, std::nullopt});
}

// An impatient operator restarts a server that waits for a damaged commit.
void FaultInjector::give_up_commit(Server server) {
  const Node& node = driver_.node(server.number);
  if (!node.repair || !node.disk->awaits_commit()) return;
  Configure options = node.options;
  options.server = server;
  options.gives_up_commit = true;
  driver_.perform(options);
  driver_.perform(Crash{.server = server, .down = 20ms});
}

// Often one server fails earlier, so that only a bare majority has the last entries.
void FaultInjector::tear_commits() {
  if (std::ranges::any_of(driver_.world().nodes(), &Node::needs_repair) && draw(8) != 0) return;
  if (draw(3) == 0) return tear_commit(any_node());
  if (choices_.below(4, Stream::kStarts) == 0) return lose_power_twice();
  if (draw(4) == 0) return tear_without_leader();
  const Duration longest = faults_.torn_commits.longest;
  const Duration lead = up_to(300ms);
  if (draw(2) == 0)
    driver_.perform(Crash{.server = {Server::kFollower}, .down = lead + up_to(longest)});
  driver_.after(lead, [this, longest] {
    for (std::uint64_t left = draw(4) == 0 ? 3 : 1; left > 0; --left) tear_commit(any_node());
    for (const Node& node : driver_.world().nodes()) {
      if (node.up())
        driver_.perform(Crash{.server = {node.number}, .power_lost = true, .down = up_to(longest)});
    }
  });
}

// The leader is down for longer than the grace period. With three servers, no other can be elected
// until the doubt has ended.
void FaultInjector::tear_without_leader() {
  driver_.perform(Rot{{Server::kFollower}, {Decay::Part::kTornCommit}, false, 20ms});
  driver_.perform(Crash{.server = {Server::kLeader}, .down = mix_.torn_commit_grace + 2s});
}

// A server with a damaged commit hears all others but one. After the second failure, that one is
// back, and the others may take longer than the grace period.
void FaultInjector::lose_power_twice() {
  const Server late{draw(driver_.size())};
  const Server damaged{draw(driver_.size())};
  const Duration first = up_to(300ms);
  const Duration second = first + 100ms + up_to(500ms);
  const auto crash_all = [this, damaged](Duration longest) {
    for (const Node& node : driver_.world().nodes()) {
      const Duration down = node.number == damaged.number ? 20ms : longest / 2 + up_to(longest / 2);
      driver_.perform(Crash{.server = {node.number}, .power_lost = true, .down = down});
    }
  };
  driver_.perform(Crash{.server = late, .down = second + 20ms});
  driver_.after(first, [this, damaged, crash_all] {
    driver_.perform(Rot{damaged, {Decay::Part::kLastCommit}, false, 50ms});
    crash_all(40ms);
  });
  driver_.after(second, [this, crash_all] { crash_all(2 * mix_.torn_commit_grace); });
}

// The operator removes a flag that was refused. Elsewhere it may stay, also for a later join.
void FaultInjector::force() {
  const Server server{draw(driver_.size())};
  const auto set_flag = [this, server](bool forces) {
    Configure options = driver_.node(server.number).options;
    options.server = server;
    options.forces = forces;
    driver_.perform(options);
  };
  set_flag(true);
  const Duration lasts = 6 * mix_.raft.election_timeout;
  if (draw(8) == 0)
    driver_.perform(Cut{Servers::of(server.number), Servers::of(Servers::kOthers), false, lasts});
  if (draw(4) == 0)
    driver_.perform(
        Rot{server, {Decay::Part::kRecord, Decay::Harm::kFlipped, draw(8)}, false, 30ms});
  driver_.perform(Crash{.server = server, .down = 30ms});
  if (draw(2) == 0 && driver_.node(server.number).disk) {
    for (const Node& node : driver_.world().nodes())
      driver_.perform(Crash{.server = {node.number}, .down = draw(2) == 0 ? lasts : 10ms});
  }
  driver_.after(lasts, [this, server, set_flag] {
    const Node& node = driver_.node(server.number);
    if (node.up() || !node.disk) return;
    set_flag(false);
    driver_.perform(Restart{server});
  });
}

void FaultInjector::copy_disk() {
  const Server server{draw(driver_.size())};
  driver_.perform(CopyDisk{server});
  // The copy's start then has the same boot number as this one.
  if (draw(3) == 0) driver_.perform(Crash{.server = server, .down = 1ms});
  driver_.after(up_to(faults_.copies.longest), [this] {
    driver_.perform(StartCopy{draw(2) == 0, up_to(faults_.copies.longest)});
  });
}

void FaultInjector::vanish() {
  Vanish vanish{any_node(), static_cast<Vanishing>(draw(3))};
  if (draw(2) == 0) vanish.lasts = up_to(2s);
  driver_.perform(vanish);
  if (draw(4) != 0) return;
  // The same cleanup job runs on every machine.
  for (std::size_t node = 0; node < driver_.size(); ++node) {
    vanish.server = {node};
    driver_.perform(vanish);
  }
}

// Each limit differs from the setup's on a third of the servers.
OwnLimits FaultInjector::any_limits() {
  const auto sometimes = [this]<typename T>(T least, T most) {
    return draw(3) == 0 ? std::optional(choices_.scaled(least, most, Stream::kFault))
                        : std::nullopt;
  };
  const Duration heartbeat = mix_.raft.heartbeat_interval;
  return {
      .heartbeat_interval = sometimes(heartbeat / 2, heartbeat),
      .digest_interval = sometimes(mix_.digest_interval / 4, mix_.digest_interval * 4),
      .append_bytes = sometimes(1UL, 1UL << 20),
      .window_messages = sometimes(1UL, 256UL),
      .snapshot_bytes = sometimes(std::max(mix_.snapshot_bytes / 8, 100UL), mix_.snapshot_bytes),
      .apply_bytes = sometimes(1UL, 1UL << 20),
      .work_per_step = sometimes(1UL, 64UL << 10)};
}

void FaultInjector::configure(std::size_t node) {
  // The check of the recovery lasts for dozens of the longest timeouts.
  const Duration longest = std::max<Duration>(2 * mix_.raft.election_timeout, 1200ms);
  const Configure& before = driver_.node(node).options;
  Configure options{{node}};
  if (mix_.options_differ && draw(3) != 0) {
    if (draw(2) == 0) {
      const Duration shortest = 3 * mix_.raft.heartbeat_interval + 2ms;
      options.election_timeout = std::chrono::floor<std::chrono::milliseconds>(
          choices_.scaled(shortest, longest, Stream::kFault));
    }
    if (draw(8) == 0) options.leader_priority = 1 + draw(2);
    options.limits = any_limits();
  }
  if (driver_.now() < Instant(mix_.old_versions_until) && draw(3) == 0)
    options.feature_level = kv::kOldestPeerLevel;
  if (options.has_options_of(before)) return;
  driver_.perform(options);
  if (driver_.now() == Instant()) driver_.perform(Crash{.server = {node}, .down = 0s});
}

// Gives the servers other options at first, and from time to time for their next start.
void FaultInjector::vary_options() {
  if (!mix_.options_differ && driver_.now() > Instant(mix_.old_versions_until)) return;
  for (std::size_t node = 0; node < driver_.size(); ++node) configure(node);
  driver_.after(2s, [this] { vary_options(); });
}

}  // namespace anchor::sim
