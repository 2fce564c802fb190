#include "core/raft/types/step.h"

#include <ranges>

namespace anchor::raft {
namespace {

struct Describe {
  std::string operator()(const CampaignStarted& event) const {
    return (event.pre_vote ? "starts a pre-vote: " : "starts an election: ") + event.reason;
  }
  std::string operator()(const BecameLeader& event) const {
    return "elected leader (votes " + names_of(event.votes) + ")";
  }
  std::string operator()(const LostLeadership& event) const {
    return "no longer the leader: " + event.reason;
  }
  std::string operator()(const FollowsLeader& event) const {
    return "follows leader " + event.leader.name();
  }
  std::string operator()(const LeaderLost& event) const {
    return "lost its leader: " + event.reason;
  }
  std::string operator()(const ConfigurationAppended& event) const {
    return "changes the members: " + event.change;
  }
  std::string operator()(const TransferStarted& event) const {
    return "hands leadership over to " + event.target.name() + ": " + event.reason;
  }
  std::string operator()(const TransferFailed& event) const {
    return "still the leader: " + event.target.name() + " did not take over in time";
  }
  std::string operator()(const SnapshotSent& event) const {
    return (event.installed ? "has sent the snapshot at index " : "sends the snapshot at index ") +
           std::to_string(event.position.index.value()) + " to " + event.follower.name();
  }
  std::string operator()(const SnapshotDistrusted& event) const {
    return "the snapshot at index " + std::to_string(event.position.index.value()) +
           " arrived damaged, probably because its file is damaged; taking a new one; check the "
           "disk";
  }
  std::string operator()(const SnapshotInstalled& event) const {
    return "installed the snapshot at index " + std::to_string(event.position.index.value());
  }
  std::string operator()(const SnapshotTaken& event) const {
    return "has taken a snapshot at index " + std::to_string(event.file.position.index.value()) +
           " of " + std::to_string(event.file.size_bytes) + " bytes";
  }
  std::string operator()(const LogCompacted& event) const {
    return "the log begins after index " + std::to_string(event.base.value());
  }
  std::string operator()(const LogRoomChanged& event) const {
    if (event.room == LogRoom::kAmple) return "no longer delaying writes: the log is short enough";
    const std::string kept = names_of(event.kept_for);
    return std::string(event.room == LogRoom::kNone ? "refusing writes" : "delaying writes") +
           ": the log holds " + std::to_string(event.bytes) + " bytes, " +
           (kept.empty() ? "and the next snapshot is not finished"
                         : "kept until " + kept + (event.kept_for.size() == 1 ? " has" : " have") +
                               " caught up");
  }
  std::string operator()(const DiskRoomChanged& event) const {
    if (event.enough) return "accepting all writes: a quorum has free disk space again";
    return "refusing writes that need space: no quorum of reachable servers has free disk space; "
           "free some on " +
           names_of(event.short_of_disk);
  }
  std::string operator()(const MemoryRoomChanged& event) const {
    if (event.enough) return "accepting all writes: a quorum has free memory again";
    return "refusing writes that need space: no quorum of reachable servers has free memory; "
           "delete keys, or give more memory to " +
           names_of(event.short_of_memory);
  }
  std::string operator()(const LogDamaged& event) const {
    return "entry " + std::to_string(event.index.value()) +
           " of the log is damaged on the disk; replacing it by a snapshot; check the disk";
  }
  std::string operator()(const LogEndKnown& event) const {
    return "repaired: the log has the leader's entries up to " +
           std::to_string(event.index.value()) + ", so this server votes and serves again";
  }
  std::string operator()(const StateDropped& /*event*/) const {
    return "not serving until the leader's snapshot is installed: the memory cannot hold it "
           "beside this server's older data";
  }
  std::string operator()(const StateDistrusted& event) const {
    return "not serving: at index " + std::to_string(event.index.value()) + ", " + event.reason;
  }
  std::string operator()(const StateTrusted& event) const {
    return "serving again: the data at index " + std::to_string(event.index.value()) +
           " matches the majority's";
  }
  std::string operator()(const LevelRaised& event) const {
    return "raising the feature level from " + std::to_string(event.from) + " to " +
           std::to_string(event.to) +
           ", the lowest that this version supports. Compression stays off, so that no dictionary "
           "is trained on secrets; exclude those with 'anchorctl compression --exclude', and then "
           "run 'anchorctl settings compression=1'";
  }
  std::string operator()(const HistoriesContradict& event) const {
    return "not serving: this server has committed entry " +
           std::to_string(event.own.index.value()) + " of term " +
           std::to_string(event.own.term.value()) + ", but the log of leader " +
           event.leader.name() + " has an entry of term " +
           std::to_string(event.other_term.value()) +
           " there, so acknowledged writes are missing in one of the two histories. This happens "
           "if a server was started with an older copy of its data directory. " +
           std::string(kContradictionAdvice);
  }
  std::string operator()(const Removed& event) const {
    return "removed from the cluster by the configuration at index " +
           std::to_string(event.configuration_index.value());
  }
};

}  // namespace

SharedConfiguration Recovered::configuration() const {
  for (const Entry& entry : std::views::reverse(entries)) {
    if (const auto* newest = std::get_if<SharedConfiguration>(&entry.payload)) return *newest;
  }
  return released ? released->configuration() : base_configuration;
}

std::string describe(const Event& event) {
  return std::visit(Describe{}, event);
}

Term term_of(const Event& event) {
  return std::visit([](const auto& kind) { return kind.term; }, event);
}

}  // namespace anchor::raft
