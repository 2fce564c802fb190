#include "server/node/node_log.h"

#include <utility>
#include <variant>

#include "server/process/system.h"

namespace anchor::server {
namespace {

// Returns the value of the field; empty if the line has no such field.
std::string_view log_event_of(const raft::Event& event) {
  if (const auto* log = std::get_if<raft::LogRoomChanged>(&event)) {
    if (log->room == raft::LogRoom::kScarce) return log_event::kWritesDelayed;
    if (log->room == raft::LogRoom::kNone) return log_event::kWritesRefused;
  }
  if (const auto* disk = std::get_if<raft::DiskRoomChanged>(&event)) {
    if (!disk->enough) return log_event::kQuorumShortOfDisk;
  }
  if (const auto* memory = std::get_if<raft::MemoryRoomChanged>(&event)) {
    if (!memory->enough) return log_event::kQuorumShortOfMemory;
  }
  if (std::holds_alternative<raft::LogDamaged>(event)) return log_event::kLogDamaged;
  if (std::holds_alternative<raft::StateDistrusted>(event)) return log_event::kStateDiffers;
  if (std::holds_alternative<raft::HistoriesContradict>(event)) {
    return log_event::kHistoryContradicts;
  }
  if (std::holds_alternative<raft::LostLeadership>(event)) return log_event::kLeadershipLost;
  if (std::holds_alternative<raft::Removed>(event)) return log_event::kRemoved;
  return {};
}

bool worth_a_warning(const raft::Event& event) {
  if (const auto* log = std::get_if<raft::LogRoomChanged>(&event)) {
    return log->room != raft::LogRoom::kAmple;
  }
  if (const auto* disk = std::get_if<raft::DiskRoomChanged>(&event)) return !disk->enough;
  if (const auto* memory = std::get_if<raft::MemoryRoomChanged>(&event)) return !memory->enough;
  return std::holds_alternative<raft::LostLeadership>(event) ||
         std::holds_alternative<raft::LogDamaged>(event) ||
         std::holds_alternative<raft::TransferFailed>(event) ||
         std::holds_alternative<raft::Removed>(event) ||
         std::holds_alternative<raft::SnapshotDistrusted>(event);
}

}  // namespace

void add_log_event(Fields& fields, const raft::Event& event) {
  if (const auto value = log_event_of(event); !value.empty()) fields.add("event", value);
}

void add_log_event(Fields& fields, const io::DiskRoomFound& found) {
  if (found.short_of_disk) fields.add("event", log_event::kDiskNearlyFull);
}

// Allows the lines of an election that succeeds at the second attempt.
LogLimit NodeLog::campaign_limit() {
  constexpr std::uint64_t kLines = 4;
  constexpr Duration kPeriod = 60s;
  return {kLines, kPeriod};
}

void NodeLog::report(const raft::Event& event, const raft::Raft& raft,
                     const Standstills& standstills) {
  Fields fields;
  if (const auto* campaign = std::get_if<raft::CampaignStarted>(&event)) {
    // Without a quorum this server starts a pre-vote twice a second. report_no_leader() says why.
    if (campaign->pre_vote && !campaign_reason_.empty()) return;
    // Keep the reason of the first campaign, from which the others follow.
    if (campaign_reason_.empty()) campaign_reason_ = campaign->reason;
    const Instant now = boottime_now();
    if (!campaigns_.admits(now)) return;
    if (const auto count = campaigns_.take_left_out(now); count > 0) fields.add("left_out", count);
  } else {
    // Any other event ends the series of campaigns.
    campaigns_ = campaign_limit();
  }
  fields.add("term", raft::term_of(event).value());
  fields.add("index", raft.log().last().index.value());
  const bool elected = std::holds_alternative<raft::BecameLeader>(event);
  if (elected) fields.add("reason", campaign_reason_);
  if (elected || std::holds_alternative<raft::FollowsLeader>(event)) campaign_reason_.clear();
  // A leader that hands over loses its leadership as planned.
  const bool handed_over =
      std::holds_alternative<raft::LostLeadership>(event) && std::exchange(hands_over_, false);
  if (std::holds_alternative<raft::TransferStarted>(event)) hands_over_ = true;
  if (std::holds_alternative<raft::TransferFailed>(event)) hands_over_ = false;
  if (!handed_over) add_log_event(fields, event);
  std::string text = raft::describe(event);
  if (std::holds_alternative<raft::LostLeadership>(event) && !handed_over) {
    const Instant now = boottime_now();
    const Duration timeout = raft.state().options.election_timeout;
    if (const Duration stood = standstills.longest(now - 1s - 2 * timeout, now);
        stood >= timeout / 2) {
      fields.add("standstill_ms", static_cast<std::uint64_t>(stood / 1ms));
      text +=
          "; this server itself stood still for " + std::to_string(stood / 1ms) + " ms just before";
    }
  }
  if (std::holds_alternative<raft::StateDistrusted>(event) ||
      std::holds_alternative<raft::HistoriesContradict>(event)) {
    return log_.error(text, fields);
  }
  if (worth_a_warning(event) && !handed_over) return log_.warn(text, fields);
  log_.info(text, fields);
}

void NodeLog::report_no_leader(const std::optional<raft::NoLeader>& why, const raft::Raft& raft) {
  const Instant now = boottime_now();
  if (raft.leader()) no_leader_ = {};
  if (!why) return;
  if (now >= no_leader_.due) {
    // A new cluster's log has only its first configuration.
    const bool is_new = raft.log().last().index <= raft::Index(1);
    no_leader_ = {.due = now + 60s, .is_ordinary = is_new && no_leader_.due == Instant()};
  }
  // The first reason may still count a voter that has just failed.
  constexpr int kMostLines = 3;
  if (why->reason == no_leader_.reason || no_leader_.lines == kMostLines) return;
  no_leader_.reason = why->reason;
  ++no_leader_.lines;
  Fields fields;
  fields.add("term", raft.term().value());
  fields.add("index", raft.log().last().index.value());
  const std::string text = "no leader: " + why->reason;
  no_leader_.is_ordinary ? log_.info(text, fields) : log_.warn(text, fields);
}

void NodeLog::report(const io::DiskRoomFound& found, const std::string& directory) {
  Fields fields;
  fields.add("free_bytes", found.free_bytes);
  if (!found.problem.empty()) fields.add("problem", found.problem);
  add_log_event(fields, found);
  if (found.short_of_disk) {
    log_.warn(
        "the disk of " + directory + " is nearly full: free some space, or reduce --disk-reserve",
        fields);
  } else {
    log_.info(found.problem.empty() ? "the disk has enough free space"
                                    : "the disk has enough free space, but none can be reserved",
              fields);
  }
}

void NodeLog::report_damage(const std::string& what) {
  log_.warn(what + "; writing it anew from memory; check the disk",
            Fields().add("event", log_event::kDiskDamaged));
}

void NodeLog::report(MemoryRoom room, std::uint64_t used_bytes, std::uint64_t limit_bytes) {
  Fields fields;
  fields.add("used_bytes", used_bytes);
  fields.add("limit_bytes", limit_bytes);
  if (room != MemoryRoom::kShort) return log_.info("there is enough free memory", fields);
  fields.add("event", log_event::kMemoryNearlyFull);
  log_.warn("the memory is nearly full: delete keys, or give this server more memory", fields);
}

}  // namespace anchor::server
