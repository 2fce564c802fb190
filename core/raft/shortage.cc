#include "core/raft/shortage.h"

#include <utility>
#include <vector>

#include "core/raft/quorum.h"

namespace anchor::raft {
namespace {

// The members' reports on one resource.
class Shortage {
 public:
  Shortage(const State& state, const Leader& leader, bool own, bool Progress::* reported)
      : state_(state), leader_(leader), own_(own), reported_(reported) {}

  // A follower that is unreachable or is receiving a snapshot acknowledges no entries. If the
  // others can commit without it, only the room of the others counts.
  bool affects_quorum() const {
    const auto is_quorum_of = [&](auto has) { return is_quorum(state_.configuration(), has); };
    const auto room = [&](const ServerId& id) { return has_room(id); };
    const auto active = [&](const ServerId& id) { return acknowledges(id); };
    const auto both = [&](const ServerId& id) { return has_room(id) && acknowledges(id); };
    return !is_quorum_of(both) && (!is_quorum_of(room) || is_quorum_of(active));
  }

  // Returns the voters that have reported the shortage.
  std::vector<ServerId> voters() const {
    std::vector<ServerId> ids;
    for (const Member& member : state_.configuration().members) {
      const Progress* progress = leader_.follower(member.id);
      const bool told = progress == nullptr || progress->boot != Boot();
      if (told && state_.configuration().is_voter(member.id) && !has_room(member.id)) {
        ids.push_back(member.id);
      }
    }
    return ids;
  }

 private:
  bool has_room(const ServerId& id) const {
    const Progress* progress = leader_.follower(id);
    return !(progress == nullptr ? own_ : progress->*reported_);
  }

  bool acknowledges(const ServerId& id) const {
    const Progress* progress = leader_.follower(id);
    return progress == nullptr ||
           (progress->heard_within(state_.options.election_timeout, state_.now) &&
            !std::holds_alternative<SendSnapshot>(progress->state));
  }

  const State& state_;
  const Leader& leader_;
  bool own_;
  bool Progress::* reported_;
};

template <typename Changed>
void notice(State& state, const Shortage& shortage, bool& refuses) {
  const bool now = shortage.affects_quorum();
  if (now == std::exchange(refuses, now)) return;
  state.output.events.push_back(Changed{state.term(), !now, shortage.voters()});
}

}  // namespace

void notice_shortages(State& state, Leader& leader) {
  notice<DiskRoomChanged>(state, {state, leader, state.short_of_disk, &Progress::short_of_disk},
                          leader.short_of_disk);
  notice<MemoryRoomChanged>(state,
                            {state, leader, state.short_of_memory, &Progress::short_of_memory},
                            leader.short_of_memory);
}

}  // namespace anchor::raft
