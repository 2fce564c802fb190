#pragma once

#include <map>
#include <optional>
#include "core/raft/types/raft_types.h"

namespace anchor::raft {

// What other servers last said about their votes. It decides nothing: it only explains to operators
// why there is no leader (no_leader.h).
class VoteAnswers {
 public:
  void note_answer(const ServerId& id, bool granted, Instant now) { answers_[id] = {now, granted}; }
  // Call when a server says that it cannot vote because its data is damaged.
  void note_damage(const ServerId& id, Instant now) { damage_[id] = now; }

  // Returns whether the server granted its vote or pre-vote; nullopt without an answer since then.
  std::optional<bool> granted_since(const ServerId& id, Instant time) const {
    const auto found = answers_.find(id);
    if (found == answers_.end() || found->second.at < time) return std::nullopt;
    return found->second.granted;
  }
  bool damaged_since(const ServerId& id, Instant time) const {
    return damage_.contains(id) && damage_.at(id) >= time;
  }

 private:
  struct Answer {
    Instant at;
    bool granted = false;
  };
  std::map<ServerId, Answer> answers_;
  std::map<ServerId, Instant> damage_;
};

}  // namespace anchor::raft
