#include "core/replica/policy/write_admission.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/assert.h"

namespace anchor {
namespace {

// A leader is backed up if no quorum has stored this much data for this long. A new entry would
// wait behind it, and its client would get no answer in time. Less data crosses even a slow link
// quickly once the followers answer again.
constexpr std::uint64_t kBacklogBytes = 256 << 10;
constexpr Duration kBacklogAge = 3s;

// While the log's room is scarce, writes are paced so that the remaining room would last this long.
// So the rate falls smoothly, and a snapshot or a follower gets time to finish.
constexpr Duration kLogRoomLasts = 10s;
// The longest pause after one write, so that a large one does not time the next ones out.
constexpr Duration kLongestWritePause = 1s;
// Unused time is saved up to this much, to make up for steps that run late.
constexpr Duration kWriteBurst = 10ms;
static_assert(kWriteBurst < kLongestWritePause && kLongestWritePause < kLogRoomLasts);

bool is_backed_up(const raft::State& state, const raft::Leader& leader) {
  if (leader.uncommitted_bytes <= kBacklogBytes) return false;
  const Instant oldest = quorum_value(state.configuration(), [&](const raft::ServerId& id) {
    const raft::Progress* progress = leader.follower(id);
    if (progress == nullptr || std::holds_alternative<raft::Probe>(progress->state))
      return progress == nullptr || progress->answers(state.now) ? state.now : Instant();
    if (!progress->replicating()) return Instant();
    const auto& in_flight = std::get<raft::Replicate>(progress->state).in_flight;
    return in_flight.empty() ? state.now : in_flight.front().sent;
  });
  return state.now - oldest > kBacklogAge;
}

// The members' reports on one resource.
struct RoomReports {
  const raft::State& state;
  const raft::Leader& leader;
  bool own;
  bool raft::Health::* reported;

  bool has_room(const raft::ServerId& id) const {
    const raft::Progress* progress = leader.follower(id);
    return !(progress == nullptr ? own : progress->health.*reported);
  }

  bool acknowledges(const raft::ServerId& id) const {
    const raft::Progress* progress = leader.follower(id);
    return progress == nullptr || (progress->heard_within(state.timeout, state.now) &&
                                   !std::holds_alternative<raft::SendSnapshot>(progress->state));
  }

  // A follower that is unreachable or is receiving a snapshot acknowledges no entries. If the
  // others can commit without it, only the room of the others counts.
  bool affects_quorum() const {
    const auto is_quorum_of = [&](auto has) { return is_quorum(state.configuration(), has); };
    const auto room = [&](const raft::ServerId& id) { return has_room(id); };
    const auto active = [&](const raft::ServerId& id) { return acknowledges(id); };
    const auto both = [&](const raft::ServerId& id) { return has_room(id) && acknowledges(id); };
    return !is_quorum_of(both) && (!is_quorum_of(room) || is_quorum_of(active));
  }

  // Returns the voters that have reported the shortage.
  std::vector<raft::ServerId> voters() const {
    std::vector<raft::ServerId> ids;
    for (const raft::Member& member : state.configuration().members) {
      const raft::Progress* progress = leader.follower(member.id);
      const bool told = progress == nullptr || progress->boot != raft::Boot();
      if (told && state.configuration().is_voter(member.id) && !has_room(member.id)) {
        ids.push_back(member.id);
      }
    }
    return ids;
  }
};

}  // namespace

bool WriteAdmission::admit(raft::Raft& raft, std::uint64_t bytes) {
  ANCHOR_ASSERT(raft.is_leader());
  const raft::State& state = raft.state();
  const raft::Leader& leader = *raft.leading();
  if (leader.uncommitted_bytes + bytes > state.options.uncommitted_bytes) return false;
  if (is_backed_up(state, leader)) return false;
  const raft::LogRoom room = room_of_log(state);
  if (room != log_room_) note_log_room(raft, room);
  if (room != raft::LogRoom::kScarce) return room == raft::LogRoom::kAmple;
  const std::uint64_t left = std::max<std::uint64_t>(1, state.log_limit() - state.log.bytes());
  const std::uint64_t grows = bytes + entry_bytes(raft::Entry{});
  const auto ticks = static_cast<std::uint64_t>(kLogRoomLasts.count()) * grows / left;
  const Duration pause = std::min(kLongestWritePause, Duration(static_cast<Duration::rep>(ticks)));
  write_due_ = std::max(write_due_, state.now - kWriteBurst) + pause;
  return true;
}

void WriteAdmission::note_log_room(raft::Raft& raft, raft::LogRoom room) {
  log_room_ = room;
  raft::LogRoomChanged event{.term = raft.term(), .room = room, .bytes = raft.log().bytes()};
  for (const auto& [id, progress] : raft.leading()->followers) {
    if (progress.backlog.kept_log) event.kept_for.push_back(id);
  }
  raft.report(std::move(event));
  raft.request_compaction();  // retain entries only for followers that were sent a snapshot
}

std::optional<Instant> WriteAdmission::delayed_until(const raft::Raft& raft) const {
  if (!raft.is_leader() || room_of_log(raft.state()) != raft::LogRoom::kScarce) return std::nullopt;
  if (write_due_ <= raft.state().now) return std::nullopt;
  return write_due_;
}

void WriteAdmission::notice_shortages(raft::Raft& raft) {
  ANCHOR_ASSERT(raft.is_leader());
  const raft::State& state = raft.state();
  const raft::Leader& leader = *raft.leading();
  const RoomReports disk{state, leader, state.shortage.of_disk(), &raft::Health::short_of_disk};
  if (disk.affects_quorum() != short_of_disk_) {
    short_of_disk_ = !short_of_disk_;
    raft.report(raft::DiskRoomChanged{raft.term(), !short_of_disk_, disk.voters()});
  }
  const RoomReports memory{state, leader, state.shortage.of_memory(),
                           &raft::Health::short_of_memory};
  if (memory.affects_quorum() != short_of_memory_) {
    short_of_memory_ = !short_of_memory_;
    raft.report(raft::MemoryRoomChanged{raft.term(), !short_of_memory_, memory.voters()});
  }
}

}  // namespace anchor
