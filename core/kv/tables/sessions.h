#pragma once

#include <cstdint>
#include <optional>

#include "core/base/bytes.h"
#include "core/base/time.h"
#include "core/kv/tables/numbered_table.h"
#include "core/kv/types/item.h"
#include "core/kv/types/kv_types.h"

namespace anchor::kv {

// A session lets a client repeat a write without applying it twice (dissertation 6.3). It holds the
// number of the client's last write and the answer to that write.
struct Session {
  SessionId id;
  Duration ttl{};
  std::uint64_t last_sequence = 0;  // zero: no write yet
  // The encoded answer (command.h), valid until the session table is changed.
  ByteView answer{};
  Ownership ownership{};
};

// The open sessions.
class Sessions {
 public:
  const NumberedTable& table() const { return table_; }
  std::size_t size() const { return table_.size(); }
  std::uint64_t size_bytes() const { return table_.size_bytes(); }
  // The id of the next session. Sessions with lower ids that are not open have ended.
  SessionId next_id() const { return SessionId(table_.next()); }

  SessionId open(Duration ttl, UserId owner = {});
  // Returns nullopt if the session is not open.
  std::optional<Session> find(SessionId id) const;
  // Records the last write and its answer. Requires: the session is open.
  void record(SessionId id, std::uint64_t sequence, ByteView answer, UserId writer = {});
  // Returns false if the session was not open.
  bool close(SessionId id) { return table_.erase(id.value()); }

  static std::optional<Session> session_of(const Item& item);
  // Adds a session from a snapshot. Returns false if the item is not a valid session.
  bool restore(ItemRef item);
  void restore_next_id(SessionId next) { table_.restore_next(next.value()); }

 private:
  NumberedTable table_;
};

}  // namespace anchor::kv
