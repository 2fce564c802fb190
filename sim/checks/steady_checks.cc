#include "sim/checks/steady_checks.h"

#include <algorithm>
#include <string>
#include <variant>

#include "core/base/text.h"
#include "core/raft/types/overtaking.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

bool keeps_steady(const Action& action) {
  if (const auto* crash = std::get_if<Crash>(&action)) return crash->moment == CrashMoment::kNow;
  if (const auto* link = std::get_if<SetLink>(&action)) {
    return link->round_trip.value_or(0s) <= SteadyLimits::kRoundTrip &&
           SteadyLimits::allow(link->bandwidth.value_or(Bandwidth()));
  }
  if (const auto* syncs = std::get_if<SetSyncs>(&action))
    return syncs->average <= SteadyLimits::kSync;
  if (const auto* starve = std::get_if<Starve>(&action)) return starve->every <= Starve().every;
  if (const auto* configure = std::get_if<Configure>(&action))
    return !configure->election_timeout && configure->limits == OwnLimits() &&
           configure->feature_level == kv::kFeatureLevel;
  return std::holds_alternative<Restart>(action) || std::holds_alternative<Pause>(action) ||
         std::holds_alternative<Resume>(action);
}

void fail(const char* invariant, std::string detail) {
  violated(ExitCode::kLiveness, invariant, std::move(detail));
}

}  // namespace

void SteadyChecks::performing(const Action& action, RequestId /*first*/) {
  if (!active_ || is_of_client(action)) return;
  active_ = keeps_steady(action);
  // No server is better than another if all disks become slow together.
  const auto* syncs = std::get_if<SetSyncs>(&action);
  if (syncs != nullptr && syncs->servers == Servers::all() && !syncs->lasts && !changed_) return;
  changed_ = std::max(changed_, std::optional(world_.now() + length_of(action).value_or(0s)));
  if (world_.now() > Instant()) ++changes_;
  term_.reset();
}

Duration SteadyChecks::distance_of(const Node& node) const {
  std::vector<Duration> round_trips;
  for (std::size_t other = 0; other < world_.setup().nodes; ++other) {
    const Duration delay = world_.network().speed(node.number, other).delay;
    round_trips.push_back(other == node.number ? Duration() : 2 * delay);
  }
  std::ranges::sort(round_trips);
  return round_trips[round_trips.size() / 2];
}

std::string SteadyChecks::objection_to(const Node& leader) const {
  const std::vector<Node>& nodes = world_.nodes();
  const auto is_sound = [&](const Node& node) {
    return node.up() && !node.paused && !node.sync && (!node.starved || &node == &leader);
  };
  if (changes_ > 1 || !std::ranges::all_of(nodes, is_sound) || nodes.size() < 3) return {};
  if (leader.starved) {
    const bool clearly = leader.starved->every - leader.starved->runs >= 80ms;
    return clearly ? "is starved" : "";
  }
  const auto priority = [](const Node& node) {
    return node.replica->raft().state().options.leader_priority;
  };
  for (const Node& other : nodes) {
    if (priority(other) > priority(leader)) return "has a lower priority than " + other.id.name();
    if (priority(other) == priority(leader) && distance_of(leader) > 3 * distance_of(other) + 50ms)
      return "is much further from a quorum than " + other.id.name();
  }
  return {};
}

bool SteadyChecks::quorum_runs() const {
  const auto running = std::ranges::count_if(
      world_.nodes(), [](const Node& node) { return node.up() && !node.paused; });
  return 2 * static_cast<std::size_t>(running) > world_.setup().nodes;
}

std::optional<raft::Term> SteadyChecks::working_term() const {
  const auto leader = world_.leader();
  if (!leader) return std::nullopt;
  const raft::Raft& raft = world_.nodes()[*leader].replica->raft();
  if (raft.log().term_at(raft.commit_index()) != raft.term()) return std::nullopt;
  return raft.term();
}

void SteadyChecks::stepped(const Node& node, const std::vector<Input>& /*inputs*/,
                           const Output& /*output*/) {
  if (!active_ || !quorum_runs()) return;
  // The first rest of a server that has handed over may have ended.
  if (changed_ && world_.now() > Instant(std::chrono::minutes(10))) return;
  const bool settled = world_.now() >= changed_.value_or(Instant()) + kSettling;
  if (changed_ && !settled) return;
  const std::optional<raft::Term> term = working_term();
  if (term_ && term != term_) {
    fail("leader-stays", "the leader of term " + std::to_string(term_->value()) +
                             " is lost under steady conditions, in a step of " + node.id.name());
  }
  if (!term && settled)
    fail("elections-end", "there is no leader after " + duration_text(kSettling));
  if (!term || std::exchange(term_, term) || !changed_) return;
  const Node& leader = world_.nodes()[*world_.leader()];
  if (const std::string objection = objection_to(leader); !objection.empty())
    fail("better-server-leads", leader.id.name() + " still leads, but " + objection);
}

void SteadyChecks::sending(const Node& node, const raft::Message& message) {
  // A search for the end of a follower's log may repeat a message or two.
  constexpr std::uint64_t kSlackBytes = 3 << 20;
  if (!active_ || raft::is_heartbeat_or_ping(message.body)) return;
  const Node& receiver = *std::ranges::find(world_.nodes(), message.to.id, &Node::id);
  if (!receiver.up()) return;
  Sent& sent = sent_[{node.number, receiver.number}];
  if (sent.term != message.term || sent.process_number != receiver.process_number)
    sent = {message.term, receiver.process_number};
  if (const auto* append = std::get_if<raft::AppendEntries>(&message.body)) {
    for (const raft::Entry& entry : append->entries) {
      const bool first = sent.entries.insert(entry.index).second;
      (first ? sent.new_bytes : sent.repeated_bytes) += raft::entry_bytes(entry);
    }
  } else if (const auto* part = std::get_if<raft::InstallSnapshot>(&message.body)) {
    std::uint64_t& reached = sent.snapshot_bytes[part->file.position.index];
    (part->offset >= reached ? sent.new_bytes : sent.repeated_bytes) += part->chunk.size();
    reached = std::max(reached, part->offset + part->chunk.size());
  }
  if (sent.repeated_bytes <= sent.new_bytes / 5 + kSlackBytes) return;
  fail("sends-what-is-needed", node.id.name() + " has sent " + grouped(sent.new_bytes) +
                                   " bytes to " + receiver.id.name() + ", and " +
                                   grouped(sent.repeated_bytes) + " again");
}

}  // namespace anchor::sim
