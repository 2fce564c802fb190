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
// and the commands for etcd's API.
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
  std::string any_key() { return key_name(draw(load_.keys)); }
  RequestBody choose_new();
  RequestBody use_register();
  kv::CommandBody choose_write();
  Read choose_read();
  Read continue_listing();
  kv::KeyRange choose_range();
  kv::Operation choose_operation();
  kv::Transaction choose_transaction();
  kv::Transaction choose_many_writes();
  kv::ChangeSettings choose_settings();
  kv::SettingValue choose_setting();
  std::optional<RequestBody> use_lease();
  std::optional<RequestBody> use_lock();
  std::optional<kv::CommandBody> use_session();
  std::optional<RequestBody> use_foreign(const ClientMemory& other);
  std::optional<RequestBody> use_etcd();
  kv::Revision choose_revision();
  kv::Compare choose_compare(bool extended);
  kv::Transaction choose_extended(bool writes, std::size_t depth = 0);
  kv::Transaction choose_many_views();

  const Load& load_;
  const Driver& driver_;
  Choices& choices_;
  ClientMemory& client_;
  std::size_t number_;
};

}  // namespace anchor::sim
