#pragma once

#include <cstdint>

#include "sim/actors/driver.h"
#include "sim/actors/users.h"

namespace anchor::sim {

// Clients that use a lease or a session just when it expires. Their request and the leader's
// proposal of the expiry are then on their way together.
class LastMoments {
 public:
  LastMoments(Driver& driver, Users& users, Choices& choices)
      : driver_(driver), users_(users), choices_(choices) {}

  void start();

 private:
  void ask(RequestBody body, const Driver::Answer& next);
  // Returns the time after which a leader ends something that has this TTL.
  Duration life_of(Duration ttl) const;
  Duration part_of_commit();

  void reuse_lease_id();
  void grant_lease();
  void renew_late(const kv::LeaseGranted& lease);
  void open_session();
  void write_late(const kv::SessionOpened& session, std::uint64_t sequence);

  Driver& driver_;
  Users& users_;
  Choices& choices_;
  std::uint64_t writes_ = 0;
};

}  // namespace anchor::sim
