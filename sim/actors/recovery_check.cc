#include "sim/actors/recovery_check.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/raft/inspect/peer_checks.h"
#include "core/raft/snapshot.h"
#include "core/raft/types/configuration.h"
#include "sim/actors/operator.h"
#include "sim/actors/users.h"
#include "sim/actors/watchers.h"
#include "sim/actors/workload.h"
#include "sim/checks/compression_checks.h"
#include "sim/checks/lease_checks.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

void check_live(bool holds, const char* invariant, const std::string& detail) {
  if (!holds) violated(ExitCode::kLiveness, invariant, detail);
}

// Returns whether the helper takes the node for a member, now and after a restart. Without a
// leader, that does not change.
bool would_help(const Node& helper, const Node& node, const Setup& setup) {
  const raft::Peer& peer = node.disk->image().stable.self;
  const raft::SharedConfiguration& stored = helper.disk->image().stable.notes.members;
  return setup.spares == 0 || (stored && stored->has(peer) &&
                               (!helper.up() || helper.replica->raft().configuration().has(peer)));
}

class RecoveryCheck {
 public:
  RecoveryCheck(Driver& driver, const Load& load)
      : driver_(driver), setup_(driver.world().setup()), mix_{setup_, load} {
    if (setup_.damaged_states) mix_.watchers = 0;
  }

  bool run();

 private:
  void await_changes();
  void drop_priorities();
  bool choose_core();
  bool decides() const;
  bool can_vote_soon(const Node& node) const;
  bool can_end_doubt(const Node& node) const;
  bool may_be_refused(const Node& node) const;
  void check_repaired() const;
  // Returns the nodes of the core that the leader lists as members.
  Servers core_members() const;
  void break_the_rest();
  void heal();
  void keep_one_away();
  void check_serves();
  template <typename Done>
  void wait_until(const Done& done, Duration longest);
  Duration sending_time() const;
  bool settled() const;
  bool is_wrong(const Node& node) const;
  bool check_states_heal();
  bool keeps_log_for_outsider() const;
  bool takes_writes() const;
  const Replica* find_leader() const;
  const raft::Raft& core_leader() const;
  std::uint64_t snapshots_installed() const;
  void check_caught_up() const;
  void check_takes_write();
  void check_locks_are_free();
  void check_what_is_idle_ends();
  void check_compression_settles();

  Driver& driver_;
  const Setup& setup_;
  Excuses& excuses_ = driver_.checks().excuses();
  Mix mix_;
  Choices choices_{~setup_.seed};
  Users users_{mix_, driver_, choices_};
  Workload workload_{mix_, driver_, users_, choices_};
  Watchers watchers_{mix_, driver_, users_, choices_};
  Operator operator_{mix_, driver_, users_, choices_};
  Servers core_;
  Duration timeout_ = setup_.raft.election_timeout;  // the longest of any server
};

bool RecoveryCheck::run() {
  await_changes();
  drop_priorities();
  if (excuses_.note(Excuses::kNoQuorumWithData, !choose_core())) return false;
  for (const Node& node : driver_.world().nodes()) {
    timeout_ = std::max(timeout_, node.options.election_timeout.value_or(timeout_));
    if (node.up())
      timeout_ = std::max(timeout_, node.replica->raft().state().options.election_timeout);
    // A restarted server keeps its longest promise.
    if (node.disk)
      timeout_ = std::max(timeout_, node.disk->image().stable.hard_state.longest_promise);
  }
  break_the_rest();
  heal();
  workload_.start();
  watchers_.start();
  // A write that a slow disk has begun takes its time.
  const Instant written = driver_.world().disks_busy_until();
  if (written > driver_.now() + 2s && written > driver_.now() + setup_.background.disk_most)
    driver_.run_until(written);
  if (choices_.below(2, Stream::kHeal) == 0) keep_one_away();
  // Leaders that were deposed find out, and a late TimeoutNow may still start a campaign. After
  // that there is time for pending requests, for elections and for catching up. Mostly it takes
  // much less.
  driver_.run_until(driver_.now() + 4 * timeout_ + setup_.background.straggler_most);
  const Duration pending =
      std::max(Duration(), driver_.world().desk().last_deadline() - driver_.now());
  const bool doubts = std::ranges::any_of(driver_.world().nodes(), [](const Node& node) {
    return node.disk && (node.disk->doubted_end() || node.disk->dropped() > raft::Index());
  });
  const Duration grace = doubts ? setup_.torn_commit_grace : Duration();
  wait_until([&] { return settled(); }, 40 * timeout_ + 10s + pending + grace + sending_time());
  if (setup_.damaged_states && !check_states_heal()) return false;
  // A new leader sends a snapshot to a server that is gone, and keeps its log for that server as
  // long as it may still answer.
  driver_.run_until(driver_.now() + 2 * timeout_);
  check_repaired();
  check_serves();
  check_caught_up();
  wait_until([&] { return watchers_.all_shown(); }, 10s);
  check_live(watchers_.all_shown(), "watchers-shown-all", "a watcher has not received all events");
  check_live(
      takes_writes(), "healthy-core-takes-writes",
      "the leader still delays writes because of its log, although all servers have caught up");
  if (workload_.slowed() > 0) check_takes_write();
  check_locks_are_free();
  check_what_is_idle_ends();
  check_compression_settles();
  return true;
}

// A request to change the members that is still in transit or unanswered could make a node
// indispensable that is about to fail permanently.
void RecoveryCheck::await_changes() {
  constexpr Duration kInTransit = 6s;
  const World& world = driver_.world();
  const auto is_over = [&] {
    return !world.desk().awaits_change() && driver_.now() >= *world.last_change() + kInTransit;
  };
  if (!world.last_change() || is_over()) return;
  for (const Node& node : world.nodes()) {
    if (node.paused) driver_.perform(Resume{{node.number}});
  }
  wait_until(is_over, 60s);
}

// A leader may hand over to a preferred server at any time, and would not look stable.
void RecoveryCheck::drop_priorities() {
  for (const Node& node : driver_.world().nodes()) {
    Configure options = node.options;
    options.server = {node.number};
    if (std::exchange(options.leader_priority, 0) != 0) driver_.perform(options);
    if (node.up() && node.replica_options.raft.leader_priority != 0)
      driver_.perform(Crash{.server = {node.number}, .down = 0s});
  }
}

void RecoveryCheck::check_repaired() const {
  const auto& leader = std::get<raft::Leader>(core_leader().role());
  const Servers members = core_members();
  for (const Node& node : driver_.world().nodes()) {
    check_live(!members.has(node.number) || (node.up() && !node.needs_repair()),
               "damage-is-repaired", node.id.name() + " still has a damaged disk");
    const raft::Progress* progress = members.has(node.number) ? leader.follower(node.id) : nullptr;
    check_live(progress == nullptr || !progress->health.being_repaired, "damage-is-repaired",
               "the leader still takes " + node.id.name() + " for damaged");
  }
}

void RecoveryCheck::check_serves() {
  const raft::Raft& leader = core_leader();
  const raft::Term term = leader.term();
  const raft::ServerId id = leader.state().self.id;
  const std::uint64_t snapshots = snapshots_installed();
  workload_.demand(core_members());
  watchers_.demand(core_members());
  driver_.run_until(driver_.now() + 10 * timeout_ + 1s);
  const raft::Raft& still = core_leader();
  check_live(still.term() == term && still.state().self.id == id, "stable-leader",
             id.name() + " led in term " + std::to_string(term.value()) +
                 ", then without a new fault " + still.state().self.id.name() + " in term " +
                 std::to_string(still.term().value()));
  workload_.stop();
  const auto is_calm = [&] { return workload_.idle() && settled() && takes_writes(); };
  wait_until(is_calm, 10s);
  check_live(workload_.idle(), "every-request-answered", "a request was not answered");
  if (keeps_log_for_outsider() && !takes_writes()) wait_until(is_calm, 120s);
  excuses_.add(Excuses::kDelayedWrite, {workload_.slowed(), workload_.demanded()});
  check_live(workload_.demanded() > workload_.slowed() && workload_.unserved() == 0,
             "healthy-core-serves",
             std::to_string(workload_.unserved()) + " of " + std::to_string(workload_.demanded()) +
                 " requests were not served, and " + std::to_string(workload_.slowed()) +
                 " more while the leader delayed writes");
  const bool room = setup_.raft.log_bytes == raft::Options{}.log_bytes;
  check_live(!room || snapshots_installed() == snapshots, "healthy-core-keeps-up",
             "a server needed a snapshot after all faults had ended");
}

// Returns the time to send two snapshots to every node, within the limits for the rate and for the
// data in flight. Chunks that are lost are sent again after a silence.
Duration RecoveryCheck::sending_time() const {
  const raft::Options& options = setup_.raft;
  std::uint64_t largest = 0;
  for (const Node& node : driver_.world().nodes()) {
    if (!core_.has(node.number) || !node.up()) continue;
    for (const raft::SnapshotFile& file : node.replica->raft().state().snapshots.all())
      largest = std::max(largest, file.size_bytes);
  }
  const std::uint64_t at_once =
      std::max(options.snapshot_chunk_bytes, options.snapshot_window_bytes);
  const auto rounds = static_cast<Duration::rep>(2 * largest / at_once);
  const Duration round = 2 * setup_.background.delay_most + 2 * options.heartbeat_interval;
  return options.time_to_send(2 * driver_.size() * largest) + rounds * round;
}

std::uint64_t RecoveryCheck::snapshots_installed() const {
  std::uint64_t sum = 0;
  for (std::size_t node = 0; node < driver_.size(); ++node) {
    if (core_.has(node)) sum += driver_.node(node).snapshots_installed;
  }
  return sum;
}

template <typename Done>
void RecoveryCheck::wait_until(const Done& done, Duration longest) {
  const Instant end = driver_.now() + longest;
  // With a round step, every look could fall on a periodic entry that is just being replicated.
  const Duration step = setup_.raft.election_timeout * 97 / 101;
  while (driver_.now() < end && !done()) driver_.run_until(std::min(end, driver_.now() + step));
}

// Returns whether all members in the core follow one leader in its term and have applied its whole
// log, and no change of the members is in progress.
bool RecoveryCheck::settled() const {
  const Replica* leader = find_leader();
  if (leader == nullptr || leader->raft().configuration().joint()) return false;
  // The leader cannot know yet that a path which has just dropped its messages is repaired.
  if (leader->raft().state().has_blocked_voter(raft::BlockedPaths::kFresh) ||
      std::get<raft::Leader>(leader->raft().role()).blocked_since)
    return false;
  const Servers members = core_members();
  for (std::size_t node = 0; node < driver_.size(); ++node) {
    if (!members.has(node)) continue;
    const Node& member = driver_.node(node);
    if (leader->raft().configuration().find(member.id)->awaits_promotion) return false;
    if (!member.up() || member.needs_repair()) return false;
    const Replica& replica = *member.replica;
    if (is_wrong(member)) return false;
    if (replica.raft().term() != leader->raft().term() ||
        replica.applied_index() != leader->raft().log().last().index ||
        replica.waiting_requests() != 0) {
      return false;
    }
  }
  return true;
}

bool RecoveryCheck::is_wrong(const Node& node) const {
  return !node.replica->serves() ||
         (node.damaged && !driver_.checks().verdicts().has_right_state(node));
}

// Returns false if wrong states remain that only an operator can tell from the right one. A server
// is no witness if it has dropped its state, needs a snapshot, or may have a copy of another's
// state.
bool RecoveryCheck::check_states_heal() {
  const std::vector<Node>& nodes = driver_.world().nodes();
  const Replica* leader = find_leader();
  const auto witnesses = std::ranges::count_if(nodes, [&](const Node& node) {
    return node.up() && driver_.checks().verdicts().is_right_witness(node) &&
           !node.replica->raft().state().needs_snapshot() &&
           (leader == nullptr ||
            node.replica->applied_index() >= leader->raft().log().base().index);
  });
  const auto unhealed =
      std::ranges::find_if(nodes, [&](const Node& node) { return node.up() && is_wrong(node); });
  const bool has_majority = 2 * static_cast<std::size_t>(witnesses) > setup_.nodes;
  if (excuses_.note(Excuses::kNoRightMajority, unhealed != nodes.end() && !has_majority))
    return false;
  if (unhealed == nodes.end()) return true;
  violated(
      ExitCode::kLiveness, "wrong-state-is-replaced",
      unhealed->id.name() + " has a wrong state or does not serve, although a majority is right");
}

// A server outside the core may catch up slowly after a snapshot, and the leader waits for it.
bool RecoveryCheck::keeps_log_for_outsider() const {
  return std::ranges::any_of(core_leader().leading()->followers, [&](const auto& follower) {
    const auto& kept = follower.second.backlog.kept_log;
    return kept && kept->sent_snapshot && !core_.has(number_of(follower.first));
  });
}

// Returns whether the leader's log is so short that writes are not delayed.
bool RecoveryCheck::takes_writes() const {
  const Replica* leader = find_leader();
  return leader != nullptr && raft::room_of_log(leader->raft().state()) == raft::LogRoom::kAmple;
}

Servers RecoveryCheck::core_members() const {
  const Replica* leader = find_leader();
  Servers members;
  for (std::size_t node = 0; node < driver_.size(); ++node) {
    if (!core_.has(node) || leader == nullptr) continue;
    if (leader->raft().configuration().has(driver_.node(node).disk->image().stable.self))
      members.add(node);
  }
  return members;
}

// Returns whether the core has the committed entries of the node's incomplete commit. Otherwise a
// member may know that they were acknowledged, and the node then waits for them. It waits for all
// entries of a damaged commit.
bool RecoveryCheck::can_end_doubt(const Node& node) const {
  const DiskImage& image = node.disk->image();
  const raft::Index needed = node.disk->awaits_commit()
                                 ? image.last_record()
                                 : std::min(image.last_record(), driver_.checker().commit_index());
  if (needed <= *node.disk->doubted_end()) return true;
  return std::ranges::any_of(driver_.world().nodes(), [&](const Node& other) {
    return core_.has(other.number) && !other.needs_repair() && would_help(other, node, setup_) &&
           other.disk->image().holds({needed, *image.term_at(needed)});
  });
}

// Returns whether a member may know that the node had acknowledged a commit that it has dropped.
// The node may have to give up its log then.
bool RecoveryCheck::may_be_refused(const Node& node) const {
  if (node.disk->dropped() == raft::Index()) return false;
  return std::ranges::any_of(driver_.world().nodes(), [&](const Node& other) {
    if (!other.disk || other.number == node.number) return false;
    const auto knows_more = [&](const raft::MemberRecord& record) {
      return record.peer == node.start->peer &&
             (record.boot < node.start->boot || node.disk->image().last() < record.index) &&
             record.index > node.start->last_index;
    };
    return std::ranges::any_of(other.disk->image().member_records, knows_more) ||
           (other.up() && raft::refuse_start(other.replica->raft(), *node.start));
  });
}

// Returns whether the node needs no leader to take part in an election. That holds with a damaged
// record if another node of the core has that entry, and the next one unless the term is evident.
bool RecoveryCheck::can_vote_soon(const Node& node) const {
  const auto at_most_a_hole = [](const Node& each) {
    const auto damage = each.disk->damage();
    return !each.disk->image().stable.hard_state.log_end_unknown &&
           (!damage ||
            (damage->part == raft::DiskDamage::Part::kRecord && !each.disk->loses_end()));
  };
  if (may_be_refused(node)) return false;
  if (!node.needs_repair()) return true;
  if (node.disk->image().stable.hard_state.log_end_unknown) return false;
  const raft::Index hole = node.disk->hole();
  const std::optional<raft::Index> doubted_end = node.disk->doubted_end();
  if (doubted_end && !can_end_doubt(node)) return false;
  if (doubted_end && hole == raft::Index()) return true;
  if (!doubted_end && node.disk->damage()->part == raft::DiskDamage::Part::kSmallFiles) return true;
  if (doubted_end ? hole == *doubted_end : !at_most_a_hole(node)) return false;
  const DiskImage& image = node.disk->image();
  const bool knows_term = hole.previous() > image.discarded && !image.covers(hole.previous()) &&
                          image.term_at(hole.previous()) == image.stable.hard_state.term;
  const raft::Index proof = knows_term ? hole : hole.next();
  return std::ranges::any_of(driver_.world().nodes(), [&](const Node& other) {
    if (!core_.has(other.number) || !at_most_a_hole(other) || !would_help(other, node, setup_))
      return false;
    const std::vector<raft::Entry> read = other.disk->read_entries(hole, proof);
    return hole > other.disk->image().snapshot.index && !read.empty() &&
           read.back().index == proof && read.back().term == image.term_at(proof);
  });
}

// Returns whether the core has a quorum that can vote, in the newest committed configuration and in
// each that may follow it, and has every learner: one may be promoted at the moment in which it
// fails.
bool RecoveryCheck::decides() const {
  const std::vector<Node>& nodes = driver_.world().nodes();
  // After a takeover, only a voter that has the source's snapshot campaigns.
  const auto has_data = [&](const Node& node) {
    return core_.has(node.number) && !node.needs_repair() &&
           node.disk->image().last() > raft::Index();
  };
  if (setup_.taken_over && std::ranges::none_of(nodes, has_data)) return false;
  // A damaged commit may have had the only copy of the configuration. Nodes then use an older one.
  const raft::Index configured = driver_.checker().configuration_index();
  const auto knows_members = [&](const Node& node) {
    return core_.has(node.number) && node.disk->image().last() >= configured;
  };
  if (std::ranges::none_of(nodes, knows_members)) return false;
  return std::ranges::all_of(
      driver_.checker().configurations(), [&](const raft::Configuration* configuration) {
        const auto node_of = [&](const raft::ServerId& id) {
          return std::ranges::find_if(nodes, [&](const Node& node) {
            return node.disk && node.disk->image().stable.self == configuration->find(id)->peer();
          });
        };
        const auto votes = [&](const raft::ServerId& id) {
          const auto node = node_of(id);
          return node != nodes.end() && core_.has(node->number) && can_vote_soon(*node);
        };
        const auto is_left_out = [&](const raft::ServerId& id) {
          const auto node = node_of(id);
          return node != nodes.end() && !core_.has(node->number);
        };
        return raft::is_quorum(*configuration, votes) &&
               std::ranges::none_of(configuration->learners, is_left_out);
      });
}

// Chooses a quorum of each configuration that may be in force, and often more nodes.
bool RecoveryCheck::choose_core() {
  Servers considered;
  std::uint64_t more = choices_.below(driver_.size(), Stream::kHeal);
  for (std::size_t left = driver_.size(); left > 0;) {
    // If states may be damaged, the core is the whole cluster. Half of a smaller one might be
    // wrong, and there would be no majority to tell which half.
    if (!setup_.damaged_states && decides() && more-- == 0) break;
    const std::size_t node = choices_.below(driver_.size(), Stream::kHeal);
    if (considered.has(node)) continue;
    considered.add(node);
    const Node& chosen = driver_.node(node);
    if (chosen.disk &&
        ((!chosen.needs_repair() && !may_be_refused(chosen)) || can_be_repaired(chosen)))
      core_.add(node);
    --left;
  }
  return decides();
}

// Stops the nodes outside the core, or cuts their links with the core in one or both directions,
// permanently. They cannot lead then, but may still disturb. (If one of them could lead part of the
// core, the rest would rightly have no leader.)
void RecoveryCheck::break_the_rest() {
  driver_.perform(Heal{});
  for (std::size_t node = 0; node < driver_.size(); ++node) {
    if (core_.has(node) || !driver_.node(node).disk) continue;
    const std::uint64_t kind = choices_.below(4, Stream::kHeal);
    if (kind == 0) driver_.perform(Crash{{node}});
    if (kind == 1) driver_.perform(Cut{core_, Servers::of(node), true});
    if (kind >= 2) driver_.perform(Cut{Servers::of(node), core_, kind == 2});
  }
}

// The nodes outside the core are not repaired, but they have no further faults either.
void RecoveryCheck::heal() {
  driver_.perform(Calm{core_});
  for (const Node& node : driver_.world().nodes()) {
    if (!core_.has(node.number)) continue;
    if (node.paused) driver_.perform(Resume{{node.number}});
    driver_.perform(Restart{{node.number}});
    if (node.room != Room::kAmple) driver_.perform(SetRoom{{node.number}});
  }
}

// Keeps a node down for longer than a leader keeps its log for a silent follower. When the node
// returns, the others have mostly compacted what it lacks, and continue to write. Sometimes the
// leader is a server that is new to the node.
void RecoveryCheck::keep_one_away() {
  std::size_t node = 0;
  do {
    node = choices_.below(driver_.size(), Stream::kHeal);
  } while (!core_.has(node));
  driver_.perform(Crash{.server = {node}, .power_lost = choices_.below(2, Stream::kHeal) == 0});
  const Instant until = driver_.now() + 12 * timeout_;
  const bool grows = setup_.spares > 0 && choices_.below(2, Stream::kHeal) == 0;
  const std::size_t none = driver_.size();
  const std::size_t newcomer = grows ? operator_.let_newcomer_lead(until).value_or(none) : none;
  driver_.run_until(until);
  driver_.perform(Restart{{node}});
  if (newcomer == none) return;
  if (driver_.node(newcomer).disk) core_.add(newcomer);
  driver_.perform(Calm{core_});
}

// Returns null if there is no leader.
const Replica* RecoveryCheck::find_leader() const {
  const auto leads = driver_.world().leader(core_);
  return leads ? &*driver_.node(*leads).replica : nullptr;
}

const raft::Raft& RecoveryCheck::core_leader() const {
  const Replica* leader = find_leader();
  check_live(leader != nullptr, "leader-elected", "a healthy quorum has no leader");
  return leader->raft();
}

void RecoveryCheck::check_caught_up() const {
  const raft::Raft& leader = core_leader();
  const raft::Index last = leader.log().last().index;
  const Servers members = core_members();
  for (std::size_t node = 0; node < driver_.size(); ++node) {
    if (!members.has(node)) continue;
    const Replica& replica = *driver_.node(node).replica;
    check_live(replica.applied_index() == last, "core-catches-up",
               driver_.node(node).id.name() + " applied " +
                   std::to_string(replica.applied_index().value()) + " of " +
                   std::to_string(last.value()));
    check_live(replica.waiting_requests() == 0, "every-request-answered",
               driver_.node(node).id.name() + " has unanswered requests");
    const auto age = replica.data_age();
    check_live(age && *age <= 2 * timeout_, "data-stays-fresh",
               driver_.node(node).id.name() + " has data of unknown or excessive age");
  }
}

// Checks that the leader serves a write, now that nothing makes it delay writes.
void RecoveryCheck::check_takes_write() {
  const std::uint64_t slowed = workload_.slowed();
  workload_.demand_write(*driver_.world().leader(core_));
  wait_until([&] { return workload_.idle(); }, 10s);
  check_live(workload_.idle() && workload_.unserved() == 0 && workload_.slowed() == slowed,
             "healthy-core-takes-writes",
             "the leader delayed writes before, and still does not serve one without delay");
}

// Checks that no lock is blocked, now that no client waits for one. The last holders may keep
// theirs.
void RecoveryCheck::check_locks_are_free() {
  if (setup_.damaged_states) return;
  const Servers members = core_members();
  const auto blocked = [&] {
    core_leader();
    return driver_.checks().blocked_lock(find_leader()->store(), members);
  };
  wait_until([&] { return blocked().empty(); }, 10s);
  const std::string name = blocked();
  check_live(name.empty(), "lock-stays-blocked", name);
  excuses_.note(Excuses::kForsakenLock,
                !driver_.checker().locks().blocked(find_leader()->store(), {}).empty());
}

// Checks that idle sessions and leases end, now that no client writes. Those with a long TTL may
// stay.
void RecoveryCheck::check_what_is_idle_ends() {
  constexpr Duration kShort = 4s;
  const auto any_short = [&] { return any_as_short(find_leader()->store(), kShort); };
  core_leader();
  if (!any_short()) return;
  // Time for the slowest clock, and the same again for expiries that could not be proposed.
  driver_.run_until(driver_.now() + 4 * kShort);
  core_leader();
  check_live(!any_short(), "what-is-idle-ends", "an idle session or lease has not expired");
}

void RecoveryCheck::check_compression_settles() {
  const auto unfinished = [&] {
    core_leader();
    return unfinished_compression(find_leader()->store());
  };
  wait_until([&] { return unfinished().empty(); }, 120s + 2 * setup_.dictionary_grace);
  check_live(unfinished().empty(), "compression-settles", unfinished());
}

}  // namespace

bool check_recovery(Driver& driver, const Load& load) {
  if (driver.before_recovery) driver.before_recovery(load);
  driver.dismiss_actors();
  const bool checked = RecoveryCheck(driver, load).run();
  driver.dismiss_actors();
  return checked;
}

}  // namespace anchor::sim
