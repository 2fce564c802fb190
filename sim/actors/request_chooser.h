#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "sim/actors/client_memory.h"
#include "sim/actors/driver.h"
#include "sim/actors/profile.h"

namespace anchor::sim {

// Draws one client's next request: puts, creations, compare-and-swaps, deletes, transactions, and
// reads (linearizable, by lease, stale, of the past) of a few keys and ranges; leases that are
// granted, attached to keys, kept alive or left to expire; locks; sessions; changes of settings;
// the commands for etcd's API; and mistakes, and transactions at their limits.
class RequestChooser {
 public:
  RequestChooser(const Load& load, const Driver& driver, Choices& choices, ClientMemory& client,
                 std::size_t number)
      : load_(load), driver_(driver), choices_(choices), client_(client), number_(number) {}

  // `neighbour` is a client of another user; null if there are no users.
  RequestBody choose(const ClientMemory* neighbour);
  // Returns a unique value, so that each write can be identified by its value.
  Bytes choose_value();

 private:
  std::uint64_t draw(std::uint64_t bound) {
    return choices_.below(bound, Stream::kClient, number_);
  }
  // Such loads need the servers' default limits.
  bool has_many_keys() const { return load_.keys > 1000; }
  bool has_large_values() const { return load_.value_bytes_most > 1000; }
  std::string any_key();
  Duration choose_ttl() { return 1s + 250ms * static_cast<int>(draw(9)); }
  // Returns how many of these bytes of values the request can still carry.
  std::size_t take_room(std::size_t bytes);
  RequestBody choose_new();
  RequestBody use_register();
  kv::CommandBody choose_write();
  Read choose_read();
  Read continue_listing();
  kv::KeyRange choose_range();
  void choose_list(Read& read);
  kv::GetOperation choose_get();
  kv::Operation choose_operation();
  kv::Transaction choose_transaction();
  kv::Transaction choose_many_writes();
  kv::ChangeSettings choose_settings();
  kv::SettingValue choose_setting();
  std::optional<RequestBody> use_lease();
  std::optional<RequestBody> use_lock();
  std::optional<kv::CommandBody> use_session();
  std::optional<RequestBody> use_foreign(const ClientMemory& other);
  kv::Command choose_mistake();
  RequestBody choose_near_limit();
  std::optional<RequestBody> use_etcd();
  kv::Revision choose_revision();
  kv::Compare choose_compare(bool extended);
  kv::Transaction choose_extended(bool writes, std::size_t depth = 0);
  Bytes choose_compared_value(const Bytes& stored);
  kv::Transaction choose_large_result();

  const Load& load_;
  const Driver& driver_;
  Choices& choices_;
  ClientMemory& client_;
  std::size_t number_;
  std::size_t room_ = 2 << 20;
};

}  // namespace anchor::sim
