#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

// The C++ client of anchor. Its manual is docs/use/client-library.md.
//
// A key has 1 to 4,096 bytes, a value up to 1 MiB. Both may contain any bytes.
namespace anchor::client {

using Revision = std::uint64_t;
using LeaseId = std::uint64_t;
using Milliseconds = std::chrono::milliseconds;

// With every code except kUnknownOutcome, a write was not applied and will not be.
enum class ErrorCode : std::uint8_t {
  kUnknownOutcome,   // the write may have been applied, or may be applied later
  kUnavailable,      // no server was reached, there is no leader, or the cluster is overloaded
  kConditionFailed,  // the key has another revision, or another client holds the lock
  kNotFound,         // the lease does not exist or has ended
  kCompacted,        // the revision is older than the history
  kDenied,           // missing or wrong credentials, or a missing right
  kInvalidArgument,
  kStopped,  // the stop token has ended the wait for a lock, or for a change of a view
  kOther,    // for example, the quota is reached
};

struct Error {
  ErrorCode code = ErrorCode::kOther;
  std::string message{};      // for people; the text may change between versions
  std::string server_code{};  // the HTTP API's `code` of a final refusal; otherwise empty
};

template <typename T>
using Result = std::expected<T, Error>;

struct Options {
  // The servers' HTTP addresses: "host:port", "http://host:port" or "https://host:port". Without a
  // scheme, TLS is used if one of the files below is set.
  std::vector<std::string> endpoints{};
  // For a request with all its retries; at most 24 hours.
  Milliseconds timeout = std::chrono::seconds(5);
  std::string token{};
  // PEM files, which are read for each new connection.
  std::string ca_file{};  // if empty, the system's CAs are trusted
  std::string certificate_file{};
  std::string key_file{};  // without a passphrase
  // Instead of `token`. The file is read again when a server refuses its token.
  std::string token_file{};
};

struct KeyValue {
  std::string key{};
  std::string value{};
  Revision create_revision = 0;
  Revision mod_revision = 0;  // the revision of the last write
  std::uint64_t version = 0;  // the number of writes since the key was created
  LeaseId lease = 0;          // 0 if the key has none

  friend bool operator==(const KeyValue&, const KeyValue&) = default;
};

// docs/use/consistency.md explains what each level guarantees.
enum class Consistency : std::uint8_t { kLinearizable, kLease, kStale };

struct ReadOptions {
  Consistency consistency = Consistency::kLinearizable;
  std::optional<Milliseconds> max_staleness{};  // for kStale: the maximum age of the data
  std::optional<Revision> min_revision{};       // reads this revision or a later one
  std::optional<Revision> revision{};           // reads the data as it was at this revision
};

struct ListOptions {
  std::string start{};                   // skips the keys before this one
  std::optional<std::uint64_t> limit{};  // the maximum number of keys; at least 1
  bool keys_only = false;                // leaves the values empty
  ReadOptions read{};
};

struct Listing {
  Revision revision = 0;  // the state that all items show
  std::vector<KeyValue> items{};
  // If the limit has ended the list: the `start` with which it continues, at `revision`.
  std::optional<std::string> next{};
};

// As `if_revision`, requires that the key does not exist.
inline constexpr Revision kAbsent = 0;

struct PutOptions {
  std::optional<Revision> if_revision{};  // writes only if this is the key's mod_revision
  LeaseId lease = 0;                      // deletes the key when this lease ends
  std::optional<Milliseconds> ttl{};      // instead of `lease`: gives the key a lease of its own
};

struct Written {
  Revision revision = 0;
  LeaseId lease = 0;
};

struct EraseOptions {
  std::optional<Revision> if_revision{};  // deletes only if this is the key's mod_revision
};

struct Erased {
  Revision revision = 0;
  std::uint64_t count = 0;  // the number of deleted keys, which may be 0
};

// --- Transactions --------------------------------------------------------------------------------

enum class Relation : std::uint8_t { kEqual, kNotEqual, kLess, kGreater };
enum class Field : std::uint8_t { kCreateRevision, kModRevision, kVersion, kLease };

// Compares a key's value as bytes. Never holds if the key does not exist.
struct CompareValue {
  std::string key{};
  Relation relation = Relation::kEqual;
  std::string value{};
};

// Compares a number of a key. All numbers are 0 if the key does not exist.
struct CompareField {
  std::string key{};
  Field field = Field::kModRevision;
  Relation relation = Relation::kEqual;
  std::uint64_t value = 0;
};

struct Get {
  std::string key{};
  bool prefix = false;  // all keys that begin with `key`
};

struct Put {
  std::string key{};
  std::string value{};
  LeaseId lease = 0;
};

struct Erase {
  std::string key{};    // never empty
  bool prefix = false;  // all keys that begin with `key`
};

using Comparison = std::variant<CompareValue, CompareField>;
using Operation = std::variant<Get, Put, Erase>;

// Runs `success` if all comparisons hold, otherwise `failure`, in one revision. Each list has at
// most 128 elements, and can write each key only once.
struct Transaction {
  std::vector<Comparison> compare{};
  std::vector<Operation> success{};
  std::vector<Operation> failure{};
};

struct OperationResult {
  std::vector<KeyValue> items{};  // of a Get
  bool more = false;              // whether a Get has left out items because of their size
  std::uint64_t erased = 0;       // of an Erase
};

struct TransactionResult {
  Revision revision = 0;
  bool succeeded = false;                  // whether all comparisons held
  std::vector<OperationResult> results{};  // one for each operation that ran
};

// --- Watches -------------------------------------------------------------------------------------

struct WatchOptions {
  bool prefix = false;             // watches all keys that begin with the key
  std::optional<Revision> from{};  // the first revision; by default, the one after the present
  bool previous = false;           // fills Change::previous
  std::stop_token stop{};          // ends the watch within about a second
};

struct Change {
  bool erased = false;
  KeyValue item{};  // if the key was erased, only `key` and `mod_revision` are set
  std::optional<KeyValue> previous{};
};

// --- Views ---------------------------------------------------------------------------------------

// The keys with a prefix at one revision. A state never changes.
struct ViewState {
  Revision revision = 0;
  // Grows with each change of the items. Unlike the revision, it never falls after a restore.
  std::uint64_t generation = 0;
  std::map<std::string, std::shared_ptr<const KeyValue>, std::less<>> items{};  // by key

  // Returns null if the key does not exist.
  const KeyValue* find(std::string_view key) const {
    const auto found = items.find(key);
    return found == items.end() ? nullptr : found->second.get();
  }
};

// A copy of the keys with a prefix, which a thread of its own keeps current through elections,
// compactions and restores. While the cluster is away, the last state stays. All functions are
// thread-safe. Copies share the thread, which ends with the last of them.
class View {
 public:
  // There is no move, so that no view is ever empty.
  View(const View&) = default;
  View& operator=(const View&) = default;
  ~View() = default;

  // Returns the newest state, without a request. It never has a part of a transaction.
  std::shared_ptr<const ViewState> state() const;
  // Waits for a change after `known`, and returns the newest state. Fails only with kStopped, or
  // with kDenied if the user may no longer read the keys; the view does not change after that.
  Result<std::shared_ptr<const ViewState>> next(const ViewState& known,
                                                const std::stop_token& stop = {}) const;
  // Returns why the keys cannot be read at present; nullopt if no such problem is known.
  std::optional<Error> problem() const;

 private:
  friend class Client;
  struct State;
  explicit View(std::shared_ptr<const State> state);

  std::shared_ptr<const State> state_;
};

// --- Leases and locks ----------------------------------------------------------------------------

// Renews a lease on a thread of its own, also through outages, until the lease ends or this object
// is destroyed. The lease is then left to expire. The const functions are thread-safe.
class KeepAlive {
 public:
  KeepAlive(KeepAlive&&) noexcept;
  KeepAlive& operator=(KeepAlive&&) noexcept;
  ~KeepAlive();

  // Returns whether the lease cannot have expired yet. May become true again after an outage.
  bool alive() const;
  // Returns whether renewing has ended, because the lease is gone or the credentials are refused.
  bool ended() const;

 private:
  friend class Client;
  struct State;
  explicit KeepAlive(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

struct LockOptions {
  Milliseconds ttl = std::chrono::seconds(30);  // how long the lock outlasts a failed holder
  Milliseconds wait = std::chrono::hours(1);    // from 0 to one hour
  std::stop_token stop{};                       // ends the wait within about a second
};

// A lock, which a thread of its own renews. The const functions are thread-safe among themselves.
class Lock {
 public:
  Lock(Lock&&) noexcept;
  Lock& operator=(Lock&&) noexcept;
  // Releases the lock, which can take as long as Options::timeout.
  ~Lock();

  // Returns the fencing token, which is higher than those of all earlier holders; 0 after unlock().
  std::uint64_t token() const;
  // Returns false if the lock may have expired or is known to be lost. Stop the work then.
  bool held() const;
  // Releases the lock, unless it has already ended. After an error, the lock expires.
  Result<void> unlock();

 private:
  friend class Client;
  struct State;
  explicit Lock(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

// --- The client ----------------------------------------------------------------------------------

// Sends requests to a cluster, and retries them on other servers until the timeout. A write of keys
// takes effect at most once, however often it is retried.
//
// All functions block, and are thread-safe: concurrent calls use separate connections. Copies share
// their connections. A View, KeepAlive or Lock may outlive its client.
class Client {
 public:
  // Checks the options. Connections are opened when they are needed.
  static Result<Client> create(const Options& options);

  // There is no move, so that no client is ever empty.
  Client(const Client&) = default;
  Client& operator=(const Client&) = default;

  // Returns nullopt if the key does not exist.
  Result<std::optional<KeyValue>> get(std::string_view key, const ReadOptions& options = {}) const;
  // Returns the keys with this prefix in byte order. Fetches them in pages, all at one revision.
  Result<Listing> list(std::string_view prefix, const ListOptions& options = {}) const;
  // Returns the store's present revision.
  Result<Revision> revision() const;

  Result<Written> put(std::string_view key, std::string_view value,
                      const PutOptions& options = {}) const;
  Result<Erased> erase(std::string_view key, const EraseOptions& options = {}) const;
  // Refuses an empty prefix, which would delete all keys.
  Result<Erased> erase_prefix(std::string_view prefix) const;
  Result<TransactionResult> commit(const Transaction& transaction) const;

  // Calls `take` on the calling thread for each change, once and in order, until `take` returns
  // false or the watch is stopped. Once the watch has begun, it continues on other servers and
  // waits through outages. `take` may use this client; its exceptions reach the caller.
  Result<void> watch(std::string_view key, const WatchOptions& options,
                     const std::function<bool(const Change&)>& take) const;

  // Reads the keys with this prefix, and then keeps them current.
  [[nodiscard]] Result<View> view(std::string_view prefix) const;

  // A TTL is from 1 second to 366 days.
  Result<LeaseId> grant_lease(Milliseconds ttl) const;
  // Renews the lease once, and returns its TTL.
  Result<Milliseconds> renew_lease(LeaseId lease) const;
  [[nodiscard]] Result<KeepAlive> keep_alive(LeaseId lease) const;
  // Ends the lease and deletes its keys.
  Result<Erased> revoke_lease(LeaseId lease) const;

  // Waits for the lock, which is not reentrant. If a server fails meanwhile, an abandoned place in
  // the lock's queue may remain for one TTL.
  [[nodiscard]] Result<Lock> lock(std::string_view name, const LockOptions& options = {}) const;

 private:
  friend class Lock;
  class Pool;
  explicit Client(std::shared_ptr<Pool> pool);

  std::shared_ptr<Pool> pool_;
};

}  // namespace anchor::client
