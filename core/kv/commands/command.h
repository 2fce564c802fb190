#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/large_variant.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/kv/commands/transaction.h"
#include "core/kv/types/item.h"
#include "core/kv/types/key_range.h"
#include "core/kv/types/kv_types.h"
#include "core/kv/types/settings.h"
#include "core/kv/users/access.h"
#include "core/kv/users/logins.h"
#include "core/kv/users/quotas.h"

namespace anchor::kv {

// --- Commands -----------------------------------------------------------------------------------

// The condition under which a write takes effect. It is checked when the command is applied.
struct Always {
  friend bool operator==(const Always&, const Always&) = default;
};
struct IfAbsent {
  friend bool operator==(const IfAbsent&, const IfAbsent&) = default;
};
struct IfPresent {
  friend bool operator==(const IfPresent&, const IfPresent&) = default;
};
struct IfModRevision {
  Revision revision;  // not zero
  friend bool operator==(const IfModRevision&, const IfModRevision&) = default;
};
using Condition = std::variant<Always, IfAbsent, IfPresent, IfModRevision>;

struct Put {
  std::string key;
  Bytes value;
  Condition condition;
  // Whether the answer includes the previous key-value.
  bool want_previous = false;
  // The lease that the key is attached to; zero if none. If `ttl` is not zero, a new lease of that
  // duration is granted for this key alone, and `lease` must be zero.
  LeaseId lease{};
  Duration ttl{};
  // With Capability::kCompression: `value` is a well-formed CompressedValue. Only servers set this.
  bool compressed = false;
  // As in StoredValue. It is not encoded: a start computes it for several commands together.
  std::uint64_t known_hash = 0;

  // Returns the size that clients see, and that all limits count.
  std::size_t value_size() const { return plain_size_of(value.view(), compressed); }
  friend bool operator==(const Put&, const Put&) = default;
};

struct Delete {
  std::string key;
  Condition condition;
  bool want_previous = false;

  friend bool operator==(const Delete&, const Delete&) = default;
};

// Deletes all keys of the range in one revision.
struct DeleteRange {
  KeyRange range;

  friend bool operator==(const DeleteRange&, const DeleteRange&) = default;
};

struct GrantLease {
  Duration ttl{};
  // Zero: the store assigns the id. Any other needs Capability::kExtendedCommands.
  LeaseId id{};

  friend bool operator==(const GrantLease&, const GrantLease&) = default;
};

// Ends a lease and deletes its keys.
struct RevokeLease {
  LeaseId id;

  friend bool operator==(const RevokeLease&, const RevokeLease&) = default;
};

// Ends all leases of a user, who may have been removed, and deletes their keys in one revision.
// Needs Capability::kQuotas.
struct RevokeLeasesOf {
  UserId owner;  // neither zero nor kUnknownHolder

  friend bool operator==(const RevokeLeasesOf&, const RevokeLeasesOf&) = default;
};

// Ends leases that have expired by the clock of the leader of `term`. Invalid in an entry of
// another term.
struct ExpireLeases {
  std::uint64_t term = 0;
  std::vector<LeaseId> leases;
  // If not zero, leases with this or a higher Lease::serial stay. They have taken over the id of a
  // lease that ended after the leader had measured it.
  LeaseId granted_before{};

  friend bool operator==(const ExpireLeases&, const ExpireLeases&) = default;
};

// Drops the history before a revision. Its state and its changes stay. Needs
// Capability::kExtendedCommands.
struct Compact {
  Revision revision;

  friend bool operator==(const Compact&, const Compact&) = default;
};

// Drops the changes up to and including a revision, and with them the values that they have deleted
// or replaced. Needs Capability::kDropHistory.
struct DropHistory {
  Revision through;

  friend bool operator==(const DropHistory&, const DropHistory&) = default;
};

struct OpenSession {
  friend bool operator==(const OpenSession&, const OpenSession&) = default;
};

struct CloseSession {
  SessionId id;

  friend bool operator==(const CloseSession&, const CloseSession&) = default;
};

// Closes sessions that were idle for their time-out by the leader's clock. A session that was used
// since then has another last sequence number and stays open.
struct ExpireSessions {
  struct Idle {
    SessionId id;
    std::uint64_t last_sequence = 0;
    friend bool operator==(const Idle&, const Idle&) = default;
  };
  std::vector<Idle> sessions;

  friend bool operator==(const ExpireSessions&, const ExpireSessions&) = default;
};

struct ChangeSettings {
  std::vector<SettingValue> values;

  friend bool operator==(const ChangeSettings&, const ChangeSettings&) = default;
};

// Every replica records the digest of its state at this point of the log. `number` is the entry's
// index, and so is never used twice.
struct CheckDigest {
  std::uint64_t number = 0;

  friend bool operator==(const CheckDigest&, const CheckDigest&) = default;
};

// Publishes the digest that the majority recorded at that point; nullopt if there is no majority.
struct JudgeDigest {
  std::uint64_t number = 0;
  std::optional<std::uint64_t> digest{};

  friend bool operator==(const JudgeDigest&, const JudgeDigest&) = default;
};

// The next four commands need Capability::kCompression. None changes what clients see of a key.

// Changes the rules of compression (Compression::Rules).
struct ChangeCompression {
  std::optional<std::vector<std::string>> excluded{};  // nullopt: the prefixes stay
  bool retires_dictionaries = false;
  // Changes of single prefixes, which leave the others as they are. The command is refused if a
  // prefix to remove is not among the excluded ones.
  std::vector<std::string> added{};
  std::vector<std::string> removed{};

  // Such a command needs Capability::kPrefixChanges.
  bool changes_single_prefixes() const { return !added.empty() || !removed.empty(); }
  friend bool operator==(const ChangeCompression&, const ChangeCompression&) = default;
};

struct AddDictionary {
  std::uint64_t number = 0;
  Bytes bytes;

  friend bool operator==(const AddDictionary&, const AddDictionary&) = default;
};

struct DropDictionary {
  std::uint64_t number = 0;

  friend bool operator==(const DropDictionary&, const DropDictionary&) = default;
};

// Stores values in another form. Skips those whose key was written meanwhile, and those that the
// present rules do not allow.
struct Recompress {
  struct Value {
    std::string key;
    Revision mod_revision;
    Bytes value;
    bool compressed = false;
    friend bool operator==(const Value&, const Value&) = default;
  };
  std::vector<Value> values;

  friend bool operator==(const Recompress&, const Recompress&) = default;
};

using CommandBody =
    LargeVariant<Put, Delete, DeleteRange, Transaction, OpenSession, CloseSession, ExpireSessions,
                 ChangeSettings, CheckDigest, JudgeDigest, GrantLease, RevokeLease, ExpireLeases,
                 ChangeAccess, Compact, LogIn, ChangeCompression, AddDictionary, DropDictionary,
                 Recompress, DropHistory, SetPrefixQuota, SetUserQuota, RevokeLeasesOf>;

// Calls `visit` with each Put or PutOperation in a CommandBody or a Transaction, also nested ones.
template <typename Body, typename Visit>
void for_each_put(Body& body, const Visit& visit) {
  if constexpr (std::same_as<std::remove_const_t<Body>, Transaction>) {
    for (auto* list : {&body.success, &body.failure}) {
      for (auto& operation : *list) {
        if (auto* put = std::get_if<PutOperation>(&operation)) visit(*put);
        if (auto* nested = std::get_if<Transaction>(&operation)) for_each_put(*nested, visit);
      }
    }
  } else {
    if (auto* put = std::get_if<Put>(&body)) visit(*put);
    if (auto* transaction = std::get_if<Transaction>(&body)) for_each_put(*transaction, visit);
  }
}

// Lets the hasher set `known_hash` in each put with a plain value.
inline void hash_plain_values(CommandBody& body, ValueHasher& hasher) {
  for_each_put(body, [&hasher](auto& put) {
    if (!put.compressed) hasher.add(put.key, put.value.view(), put.known_hash);
  });
}

// Returns whether the command may increase the amount of data that clients store.
bool may_grow(const CommandBody& body);

// Returns whether the command has parts that only Capability::kExtendedCommands knows. Without it
// the command is invalid.
bool is_extended(const CommandBody& body);

// Returns whether the command is new in feature level 8, and these settings have a lower level. It
// is then invalid.
bool is_too_new_for(const CommandBody& body, const Settings& settings);

// Makes a write part of a session. It runs if `sequence` is the session's last number plus one. If
// the last number is repeated, the first answer is returned; any other number is out of order.
struct SessionWrite {
  SessionId session;
  std::uint64_t sequence = 0;

  friend bool operator==(const SessionWrite&, const SessionWrite&) = default;
};

// The process that has received a command from its client, and the request's id there. A view may
// be too large for the leader's reply, so that process takes the result from its own store.
struct Origin {
  std::uint64_t process = 0;
  std::uint64_t request = 0;

  friend bool operator==(const Origin&, const Origin&) = default;
};

struct Command {
  Command() = default;
  template <typename Body>
    requires std::constructible_from<CommandBody, Body> && (!std::same_as<Body, Command>)
  Command(Body from, std::optional<SessionWrite> write = {})
      : body(std::move(from)), session(write) {}

  CommandBody body;
  // Allowed only for commands that change keys.
  std::optional<SessionWrite> session;
  // In a request to the replica, ClientRequest::caller replaces this field.
  Caller caller;
  // Set by the replica, and encoded only for extended transactions.
  Origin origin;

  friend bool operator==(const Command&, const Command&) = default;
};

// --- Answers ------------------------------------------------------------------------------------

// `previous` is null if there was no key-value or it was not wanted. `revision` is the store's
// revision after the command, unless a comment says otherwise.
struct PutDone {
  Revision revision;  // the key's new mod_revision
  ItemRef previous{};
  LeaseId lease{};  // attached to the key; zero if none
};
struct DeleteDone {
  Revision revision;
  bool deleted = false;
  ItemRef previous{};
};
struct RangeDeleted {
  Revision revision;
  std::uint64_t deleted = 0;
};
struct TransactionDone {
  Revision revision;
  bool succeeded = false;
  std::vector<OperationResult> results{};  // of the list that was executed
};
struct ConditionFailed {
  Revision revision;
  Revision mod_revision;  // the key's; zero if it is absent
};
struct LeaseGranted {
  LeaseId id;
  Duration ttl{};
};
struct LeaseRevoked {
  Revision revision;
  std::uint64_t deleted = 0;  // keys
};
struct LeasesRevoked {
  Revision revision;
  std::uint64_t count = 0;    // leases
  std::uint64_t deleted = 0;  // keys
};
struct LeasesExpired {
  Revision revision;
  std::uint64_t count = 0;    // leases
  std::uint64_t deleted = 0;  // keys
};
struct SessionOpened {
  SessionId id;
  Duration ttl{};
};
struct SessionClosed {};
struct SessionsExpired {
  std::uint64_t count = 0;
};
struct SettingsChanged {
  Settings settings;
};

struct DigestNoted {
  std::uint64_t number = 0;
  std::uint64_t digest = 0;
};
enum class DigestVerdict : std::uint8_t {
  kAgrees,
  kDiffers,
  kNoMajority,
  kObsolete,  // the number is not that of the last recorded check
};
struct DigestJudged {
  DigestVerdict verdict{};
};

// The answer to Compact and DropHistory.
struct CompactionDone {
  Revision revision;
};
struct LoggedIn {
  std::uint64_t number = 0;
};

// The answer to each command of Capability::kCompression.
struct CompressionChanged {
  std::uint64_t values = 0;  // that Recompress has stored
};
// A value's dictionary was dropped while the command was on its way. Nothing was changed, and the
// server that has compressed the value sends it again, plain.
struct DictionaryDropped {};

// The state does not allow a command of Capability::kExtendedCommands. Nothing was changed.
struct Unmet {
  enum class Reason : std::uint8_t { kKeyMissing, kCompacted, kFutureRevision, kLeaseExists };
  Reason reason{};
};
// The command needs more space than the quota allows. Nothing was changed.
struct OverQuota {
  Revision revision;
};
// The previous values do not fit into an answer. Nothing was changed.
struct ResultTooLarge {};
// No session with this id was ever opened.
struct SessionUnknown {};
// The session has expired or was closed. This write was not applied; an earlier attempt may have
// been.
struct SessionExpired {};
struct SessionOutOfOrder {
  std::uint64_t last_sequence = 0;
};
struct SessionsFull {
  bool but_for_reserve = false;  // which is kept for other users
};
// The lease does not exist, has ended, or was granted for one key only.
struct LeaseUnknown {};
struct LeasesFull {
  bool but_for_reserve = false;
};
// The payload is not a valid command. Apply is total, so this has an answer too.
struct InvalidCommand {};

using CommandResult =
    LargeVariant<PutDone, DeleteDone, RangeDeleted, TransactionDone, ConditionFailed, SessionOpened,
                 SessionClosed, SessionsExpired, SettingsChanged, DigestNoted, DigestJudged,
                 OverQuota, SessionUnknown, SessionExpired, SessionOutOfOrder, SessionsFull,
                 ResultTooLarge, InvalidCommand, LeaseGranted, LeaseRevoked, LeasesExpired,
                 LeaseUnknown, LeasesFull, AccessChanged, ChangeRefused, Denied, CompactionDone,
                 LoggedIn, Unmet, CompressionChanged, DictionaryDropped, QuotaSet, QuotaExceeded,
                 LeasesRevoked>;

// Returns whether the answer refuses one team more than its share, while the cluster has room for
// the others. That is no trouble of the cluster.
bool refuses_share(const CommandResult& answer);

// Returns the items that the answer to a write in a session shows. Some may be null.
std::vector<ItemRef> items_in(const CommandResult& answer);

// Returns whether both answers have the same encoding.
bool operator==(const CommandResult& a, const CommandResult& b);

// --- Both as bytes ------------------------------------------------------------------------------

// Encoded with Cap'n Proto (proto/command.capnp). Decoding accepts untrusted input; errors say what
// is wrong. Values in a decoded command share the buffer that they were decoded from.
Bytes encode_command(const Command& command, const Caller& caller, const Origin& origin = {});
inline Bytes encode_command(const Command& command) {
  return encode_command(command, command.caller, command.origin);
}
// Returns the approximate encoded size of the body without the command's fixed part. The estimate
// is seldom too low.
std::size_t command_bytes(const CommandBody& body);
Result<Command> decode_command(const Bytes& bytes);
// Returns whether only the leader proposes such commands. Clients may not request them.
bool only_leaders_propose(const CommandBody& body);
bool only_leaders_propose(const Bytes& command);
// Returns false if the checksum of a compressed value in a client's command does not fit.
bool values_are_intact(const Bytes& command);
// Returns whether the command is a Put or a Delete.
bool writes_one_key(const Bytes& command);
// Returns whether the command is a ChangeAccess.
bool changes_access(const Bytes& command);
// Returns the feature level that the command sets; 1 if it sets none.
std::uint64_t feature_level_set_by(const Bytes& command);
// Returns the command with a Unix time, which apply ignores. Returns malformed bytes unchanged.
Bytes with_time(const Bytes& command, std::uint32_t time_s);
// Returns that time; zero if the command has none.
std::uint32_t time_s_of(const Bytes& command);
Bytes encode_result(const CommandResult& result);
// Returns whether the result's views, if any, are small enough to be sent to another server.
bool fits_reply(const CommandResult& result);
// Returns the approximate encoded size without the fixed part and the items of views.
std::size_t result_bytes(const CommandResult& result);
Result<CommandResult> decode_result(const Bytes& bytes);

// Decodes the command of a log entry of `term`. Returns nullopt if it must not be applied: it is
// malformed, or it is a lease expiry that the leader had measured in another term.
std::optional<Command> command_to_apply(const Bytes& payload, std::uint64_t term);

}  // namespace anchor::kv
