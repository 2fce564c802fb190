#pragma once

#include <optional>
#include <string>

#include "sim/world/action.h"
#include "sim/world/disk_copies.h"
#include "sim/world/request_desk.h"
#include "sim/world/transport.h"
#include "sim/world/world_state.h"

namespace anchor::sim {

// Tells why an action cannot be performed now: its subject is missing, or anchor promises nothing
// after it. So no edit of a trace can make correct code violate an invariant.
class Obstacles {
 public:
  Obstacles(const WorldState& state, const Transport& transport, const RequestDesk& desk,
            const DiskCopies& copies)
      : state_(state), transport_(transport), desk_(desk), copies_(copies) {}

  // Returns an empty text if there is none. Requires: the action's servers exist and are no roles.
  std::string to(const Action& action) const;

 private:
  std::string to_kind(const Configure& configure) const;
  std::string to_kind(const JumpClock& jump) const;
  std::string to_kind(const Move& move) const;
  std::string to_kind(const Damage& damage) const;
  std::string to_kind(const Vanish& vanish) const;
  std::string to_kind(const Rot& rot) const;
  std::string to_kind(const Wipe& wipe) const;
  std::string to_kind(const CopyDisk& copy) const;
  std::string to_kind(const StartCopy& start) const;
  std::string to_kind(const Clone& clone) const;
  std::string to_kind(const Restart& restart) const;
  std::string to_kind(const Request& request) const;
  std::string to_kind(const Abandon& abandon) const;
  std::string to_kind(const Watch& watch) const;
  std::string to_kind(const Crash& crash) const {
    return state_.nodes[crash.server.number].has_process() ? "" : unless_up(crash.server);
  }
  std::string to_kind(const Stop& stop) const { return unless_up(stop.server); }
  std::string to_kind(const Pause& pause) const { return unless_up(pause.server); }
  std::string to_kind(const Purge& purge) const { return unless_up(purge.server); }
  std::string to_kind(const Connect& connect) const { return unless_up(connect.server); }
  template <typename Harmless>
  std::string to_kind(const Harmless& /*action*/) const {
    return {};
  }

  std::string unless_up(Server server) const;
  std::string unless_stored(Server server) const;
  bool any_needs_repair() const;
  bool is_in_touch(const Node& node, const Node& leads) const;
  bool all_is_well() const;

  const WorldState& state_;
  const Transport& transport_;
  const RequestDesk& desk_;
  const DiskCopies& copies_;
};

}  // namespace anchor::sim
