#include "core/raft/upkeep/shortage.h"

namespace anchor::raft {
namespace {

// The members' reports on one resource.
struct Resource {
  const QuorumShortage::Reports& reports;
  bool own;
  bool Progress::* reported;

  // Returns null for the leader.
  const Progress* follower(const ServerId& id) const {
    const auto found = reports.followers.find(id);
    return found == reports.followers.end() ? nullptr : &found->second;
  }

  bool has_room(const ServerId& id) const {
    const Progress* progress = follower(id);
    return !(progress == nullptr ? own : progress->*reported);
  }

  bool acknowledges(const ServerId& id) const {
    const Progress* progress = follower(id);
    return progress == nullptr || (progress->last_heard > reports.heard_after &&
                                   !std::holds_alternative<SendSnapshot>(progress->state));
  }

  // A follower that is unreachable or is receiving a snapshot acknowledges no entries. If the
  // others can commit without it, only the room of the others counts.
  bool affects_quorum() const {
    const auto is_quorum_of = [&](auto has) { return is_quorum(reports.configuration, has); };
    const auto room = [&](const ServerId& id) { return has_room(id); };
    const auto active = [&](const ServerId& id) { return acknowledges(id); };
    const auto both = [&](const ServerId& id) { return has_room(id) && acknowledges(id); };
    return !is_quorum_of(both) && (!is_quorum_of(room) || is_quorum_of(active));
  }

  // Returns the voters that have reported the shortage.
  std::vector<ServerId> voters() const {
    std::vector<ServerId> ids;
    for (const Member& member : reports.configuration.members) {
      const Progress* progress = follower(member.id);
      const bool told = progress == nullptr || progress->boot != Boot();
      if (told && reports.configuration.is_voter(member.id) && !has_room(member.id)) {
        ids.push_back(member.id);
      }
    }
    return ids;
  }
};

}  // namespace

void QuorumShortage::update(const Reports& reports, Term term, std::vector<Event>& events) {
  const Resource disk{reports, reports.own.of_disk(), &Progress::short_of_disk};
  if (disk.affects_quorum() != disk_) {
    disk_ = !disk_;
    events.push_back(DiskRoomChanged{term, !disk_, disk.voters()});
  }
  const Resource memory{reports, reports.own.of_memory(), &Progress::short_of_memory};
  if (memory.affects_quorum() != memory_) {
    memory_ = !memory_;
    events.push_back(MemoryRoomChanged{term, !memory_, memory.voters()});
  }
}

}  // namespace anchor::raft
