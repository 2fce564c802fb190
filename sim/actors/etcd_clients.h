#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "sim/actors/driver.h"
#include "sim/actors/profile.h"
#include "sim/actors/users.h"

namespace anchor::sim {

// Clients of etcd's API, on any node. They lock and campaign, often with the lease of another call,
// end each other's turns, observe, watch, and add members without names. They take keys and leases
// from the committed state.
class EtcdClients {
 public:
  EtcdClients(const Mix& mix, Driver& driver, Users& users, Choices& choices)
      : mix_(mix), driver_(driver), users_(users), choices_(choices) {}

  void start();
  // Makes no new calls.
  void stop() { stopped_ = true; }

 private:
  void act();
  // Makes the call at the node of the client's open call, or else at any.
  void call(std::uint64_t client, EtcdMethod method, bool as_root = false);
  void request(RequestBody body, bool as_root = false);
  void lock();
  void lose_answer_and_retry(const EtcdLock& lock);
  // Drops these messages to the node of the last call.
  void keep_from_server(MessageKind kind, Duration lasts);
  void use_queue();
  void enter_as_library();
  void use_stream();
  void use_store();
  void add_unnamed_member();
  etcd::CreateWatch any_watch();
  kv::KeyRange any_range();
  kv::Revision any_revision();
  kv::LeaseId any_lease();
  kv::LeaseId unused_lease();
  std::string any_name();
  Bytes new_value() { return Bytes::copy_of("e" + std::to_string(++last_number_)); }
  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kEtcdClients); }
  bool one_in(std::uint64_t count) { return draw(count) == 0; }

  const Mix& mix_;
  Driver& driver_;
  Users& users_;
  Choices& choices_;
  // Lower numbers are those of the clients that wait or have streams.
  std::uint64_t last_number_ = 100;
  kv::LeaseId used_serial_;  // later leases have not entered a queue
  EtcdLock last_lock_{"j"};
  std::size_t last_node_ = 0;
  bool stopped_ = false;
};

}  // namespace anchor::sim
