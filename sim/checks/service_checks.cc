#include "sim/checks/service_checks.h"

#include <algorithm>
#include <string>
#include <variant>

#include "core/raft/waits.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

constexpr Duration kBetweenChecks = 40ms;

// Returns a function that describes what the node has failed to do.
auto although_undisturbed(const Node& node, const char* what) {
  return [&node, what] {
    return node.id.name() + " " + what + ", although it, its leader and a quorum are undisturbed";
  };
}

// Returns an upper bound for the room that the request takes in a queue or in the log.
std::uint64_t bytes_of(const ClientRequest& request) {
  constexpr std::uint64_t kOverhead = 256;
  const auto* command = std::get_if<kv::Command>(&request.body);
  return kOverhead + (command != nullptr ? kv::encode_command(*command).size() : 0);
}

}  // namespace

// --- Requests -----------------------------------------------------------------------------------

void ServiceChecks::performing(const Action& action, RequestId /*first*/) {
  const auto* abandon = std::get_if<Abandon>(&action);
  if (abandon == nullptr) return;
  for (Duties& duties : servers_) {
    for (auto* open : {&duties.requests, &duties.locks}) {
      if (open->contains(abandon->request)) open->at(abandon->request).due.reset();
    }
  }
}

bool ServiceChecks::may_meet_limit(const Node& node) const {
  const Setup& setup = world_.setup();
  return setup.unapplied_work < Setup().unapplied_work ||
         4 * node.requests.size() > setup.waiting_requests;
}

void ServiceChecks::note_crowding(const Node& node) {
  const Setup& setup = world_.setup();
  const raft::Leader* leader = node.replica->raft().leading();
  const std::uint64_t bytes = open_bytes_ + (leader != nullptr ? leader->uncommitted_bytes : 0);
  if (2 * bytes > std::min<std::uint64_t>(setup.waiting_bytes, setup.raft.uncommitted_bytes))
    crowded_ = world_.now();
}

void ServiceChecks::requested(const Node& node, const ClientRequest& request) {
  if (node.is_copy || std::holds_alternative<raft::AdminRequest>(request.body)) return;
  Duties& duties = servers_[node.number];
  const Instant now = world_.now();
  const auto* lock = std::get_if<AcquireLock>(&request.body);
  Open open{.asked = now,
            .behind = duties.requests.empty() ? now : duties.requests.begin()->second.asked};
  open_bytes_ += open.bytes = bytes_of(request);
  note_crowding(node);
  const Duration wait = lock != nullptr ? lock->wait : 0s;
  const Duration patience = disturbances_.patience();
  // A clock may be fast, and a queued write gives up early.
  if (crowded_ < now && !may_meet_limit(node) &&
      2 * patience <= request.deadline - node.clock.at(now) - wait)
    open.due = now + disturbances_.at_most(wait) + (lock != nullptr ? 2 : 1) * patience;
  excuses_.note(Excuses::kNoTimeForAnswer, !open.due);
  auto& all = lock != nullptr ? duties.locks : duties.requests;
  all.emplace_hint(all.end(), request.id, open);
}

void ServiceChecks::answered(const Node& node, RequestId id, const Outcome* outcome) {
  if (node.is_copy) return;
  Duties& duties = servers_[node.number];
  auto entry = duties.requests.extract(id);
  if (!entry) entry = duties.locks.extract(id);
  if (!entry) return;
  const Open& open = entry.mapped();
  open_bytes_ -= open.bytes;
  if (outcome == nullptr) return;
  const bool failed = excuses_.note(Excuses::kFailedWhenDisturbed, has_no_result(*outcome));
  if (!failed || !open.due || crowded_ >= open.behind) return;
  check_timely(disturbances_.quiet_since(node).value_or(Instant::max()) > open.behind,
               "undisturbed-is-served", although_undisturbed(node, "lets a request fail"));
}

void ServiceChecks::check_requests(const Node& node, Instant quiet) {
  Duties& duties = servers_[node.number];
  for (const auto* all : {&duties.requests, &duties.locks}) {
    for (const auto& [id, open] : *all) {
      check_timely(
          !open.due || quiet > open.behind || crowded_ >= open.behind || world_.now() <= *open.due,
          "undisturbed-is-served", although_undisturbed(node, "lets a request wait"));
    }
  }
}

// --- The periodic checks ------------------------------------------------------------------------

void ServiceChecks::stepped(const Node& node, const std::vector<Input>& inputs,
                            const Output& output) {
  if (node.is_copy) return;
  note_crowding(node);
  Duties& duties = servers_[node.number];
  const auto asks_for_purge = [](const Input& input) {
    return std::holds_alternative<PurgeAsked>(input);
  };
  // A start takes the first record for the log's base. The server's new database leaves it out.
  const bool was_cut = node.replica->raft().log().base().index >= duties.applied &&
                       !has_event<raft::LogCompacted>(output);
  if (std::ranges::any_of(inputs, asks_for_purge) && duties.served && node.replica->serves() &&
      !was_cut)
    duties.purged = {world_.now(), duties.applied};
  duties.applied = node.replica->applied_index();
  duties.served = node.replica->serves();
  if (node.leads()) note_slowness(node);
  if (world_.now() < duties.checked + kBetweenChecks) return;
  duties.checked = world_.now();
  const auto quiet = disturbances_.quiet_since(node);
  if (excuses_.note(Excuses::kDisturbed, !quiet)) return;
  patience_ = disturbances_.patience();
  check_requests(node, *quiet);
  check_keeps_up(node, *quiet);
  check_timeout(node, *quiet);
  check_members(node, *quiet);
  if (node.leads()) check_digests(node, *quiet);
  if (duties.purged) check_purge(node, *quiet);
}

void ServiceChecks::check_keeps_up(const Node& node, Instant quiet) const {
  const Instant recently = world_.now() - patience_;
  if (quiet > recently) return;
  const Replica& replica = *node.replica;
  check_timely(replica.applied_index() >= checker_.committed_by(recently), "undisturbed-keeps-up",
               although_undisturbed(node, "lacks committed writes"));
  // Freshness takes two rounds of heartbeats, and the node's clock may be fast.
  check_timely(replica.data_age().value_or(Duration::max()) <= 3 * patience_,
               "undisturbed-keeps-up", although_undisturbed(node, "reports old data"));
  // The commit index is stored after a second without other writes.
  const Instant earlier = recently - patience_ - disturbances_.at_most(1s);
  check_timely(quiet > earlier || node.disk->image().commit_index >= checker_.committed_by(earlier),
               "undisturbed-keeps-up", although_undisturbed(node, "stores no commit index"));
}

void ServiceChecks::check_timeout(const Node& node, Instant quiet) const {
  if (quiet > world_.now() - disturbances_.at_most(10s) - 2 * patience_) return;
  const raft::Options& leaders = world_.nodes()[*world_.leader()].replica_options.raft;
  const Background& background = world_.setup().background;
  // The leader's clock may be fast.
  const Duration round_trip = 3 * (background.delay_most + 1ms);
  const Duration most = std::max(node.replica_options.raft.election_timeout,
                                 4 * round_trip + 2 * leaders.heartbeat_interval);
  check_timely(node.replica->raft().state().timeout <= most, "timeouts-shrink",
               although_undisturbed(node, "has kept a long timeout for ten seconds"));
}

void ServiceChecks::check_members(const Node& node, Instant quiet) const {
  if (quiet > world_.now() - 4 * patience_) return;
  const raft::Configuration& members = node.replica->raft().configuration();
  check_timely(!members.joint(), "change-completes",
               although_undisturbed(node, "stays in a joint configuration"));
  check_timely(!members.find(node.id)->awaits_promotion, "change-completes",
               although_undisturbed(node, "has caught up and is not promoted"));
}

// If reports differ, the wait for a missing one stays as long as it was at that time.
void ServiceChecks::note_slowness(const Node& node) {
  Duties& duties = servers_[node.number];
  const raft::Raft& raft = node.replica->raft();
  const std::uint64_t checkpoint = node.replica->store().digest_check().number;
  if (std::exchange(duties.checkpoint, checkpoint) != checkpoint || !world_.setup().damaged_states)
    duties.for_slowest = {};
  duties.for_slowest =
      std::max(duties.for_slowest, raft::wait_for_slowest(raft.state(), *raft.leading()));
}

void ServiceChecks::check_digests(const Node& node, Instant quiet) const {
  const raft::Raft& raft = node.replica->raft();
  const Model& model = checker_.model();
  const raft::Index checkpoint(node.replica->store().digest_check().number);
  const kv::Revision compared = model.revision(checkpoint);
  if (raft.configuration().members.size() == 1 ||
      compared == model.revision(checker_.commit_index()))
    return;
  const Instant changed = checker_.committed_at(model.index_of(compared.next())).at;
  // A checkpoint without a verdict delays the next one by ten timeouts, and more for slow voters.
  const Replica::Options& options = node.replica_options;
  const Duration for_verdict =
      10 * options.raft.election_timeout + servers_[node.number].for_slowest;
  const Duration longest = options.digest_interval + 2 * for_verdict;
  check_timely(
      world_.now() <= std::max(changed, quiet) + disturbances_.at_most(longest) + 2 * patience_,
      "digests-are-compared", although_undisturbed(node, "does not have a change compared"));
}

// A leader may keep its log for a follower that is disturbed.
void ServiceChecks::check_purge(const Node& node, Instant quiet) {
  constexpr std::size_t kOperationsOfSaves = 200;
  std::optional<Purged>& purged = servers_[node.number].purged;
  const DiskImage& image = node.disk->image();
  if (image.discarded >= purged->applied) return purged.reset();
  if (node.leads() || world_.setup().background.failed_save_ppm != 0) return;
  check_timely(
      world_.now() <= std::max(purged->asked, quiet) + disturbances_.patience(kOperationsOfSaves),
      "purge-takes-effect", although_undisturbed(node, "keeps entries that were purged"));
}

}  // namespace anchor::sim
