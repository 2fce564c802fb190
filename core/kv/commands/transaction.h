#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/large_variant.h"
#include "core/kv/keys/range_view.h"
#include "core/kv/types/capabilities.h"
#include "core/kv/types/item.h"
#include "core/kv/types/key_range.h"

namespace anchor::kv {

// Transactions as in etcd: if all comparisons hold, the operations in `success` are executed,
// otherwise those in `failure`. They run in order at one revision, and each sees the effects of
// those before it. All comparisons, nested ones too, see the state before the first operation.
//
// Parts that are marked "extended" need Capability::kExtendedCommands.

enum class CompareTarget : std::uint8_t {
  kVersion,
  kCreateRevision,
  kModRevision,
  kLease,
  kValue,
  kExists,
  kEtcdLease,  // extended: ordered by etcd_id_of(); the number is such an id
};
enum class CompareOperator : std::uint8_t { kEqual, kNotEqual, kLess, kGreater };

// If the key does not exist, its numbers are zero, and no comparison of its value holds.
struct Compare {
  std::string key;
  CompareTarget target = CompareTarget::kVersion;
  CompareOperator compare = CompareOperator::kEqual;
  // Bytes for kValue, 0 or 1 for kExists, otherwise the number.
  std::variant<std::uint64_t, Bytes> with{};
  // Extended: replaces `key`. The comparison must hold for each key in the range. A range without
  // keys counts as one key that does not exist.
  std::optional<KeyRange> range{};

  bool orders_values() const {
    return target == CompareTarget::kValue &&
           (compare == CompareOperator::kLess || compare == CompareOperator::kGreater);
  }
  friend bool operator==(const Compare&, const Compare&) = default;
};

struct PutOperation {
  std::string key;
  Bytes value;
  bool want_previous = false;
  // The lease that the key is attached to; zero if none.
  LeaseId lease{};
  // Extended: the key must exist, and keeps its value or its lease.
  bool keeps_value = false;
  bool keeps_lease = false;
  // Both as in Put.
  bool compressed = false;
  std::uint64_t known_hash = 0;

  std::size_t value_size() const { return plain_size_of(value.view(), compressed); }
  friend bool operator==(const PutOperation&, const PutOperation&) = default;
};
struct DeleteOperation {
  KeyRange range;
  bool want_previous = false;

  friend bool operator==(const DeleteOperation&, const DeleteOperation&) = default;
};
struct GetOperation {
  KeyRange range;
  std::uint64_t limit = 0;  // zero: no limit
  bool keys_only = false;
  bool reverse = false;

  friend bool operator==(const GetOperation&, const GetOperation&) = default;
};
// Extended: a get without a limit on its result, which is not copied out of the store.
struct ViewOperation {
  KeyRange range;
  Revision revision{};  // zero: the present state

  friend bool operator==(const ViewOperation&, const ViewOperation&) = default;
};
struct Transaction;  // as an operation: extended
using Operation =
    LargeVariant<PutOperation, DeleteOperation, GetOperation, ViewOperation, Transaction>;

struct Transaction {
  std::vector<Compare> compare;
  std::vector<Operation> success;
  std::vector<Operation> failure;

  friend bool operator==(const Transaction& a, const Transaction& b);
};

// Returns whether the transaction has extended parts.
bool is_extended(const Transaction& transaction);
// Returns whether a session can store the result: the transaction has no views and no nesting.
bool fits_session(const Transaction& transaction);
// Returns whether the transaction writes nothing, whatever its comparisons find.
bool only_reads(const Transaction& transaction);
// Returns whether one of the two lists may increase the amount of stored data.
bool may_grow(const Transaction& transaction);
// Returns whether the transaction may return key-values.
bool returns_items(const Transaction& transaction);

// Maximum length of each of the three lists.
inline constexpr std::size_t kTransactionOperations = 128;
// With Capability::kExtendedCommands: maximum length of a list, number of elements in all lists,
// and depth.
inline constexpr std::size_t kExtendedOperations = 256;
inline constexpr std::size_t kExtendedElements = 4096;
inline constexpr std::size_t kTransactionDepth = 16;
// Maximum number of comparisons of ranges and views of past ranges together, and of all past views.
// Each examines many keys or changes, and later commands wait meanwhile.
inline constexpr std::size_t kTransactionScans = 16;
inline constexpr std::size_t kTransactionPastViews = 256;
// Maximum encoded size of a transaction's results. A transaction is refused if the previous values
// that it wants exceed this size. Gets return only the items that fit beside those values.
inline constexpr std::size_t kTransactionResultBytes = 2 << 20;
// Maximum encoded size of an answer to any command: these results and their fixed parts.
inline constexpr std::size_t kAnswerBytes = kTransactionResultBytes + 256 + 48 * kExtendedElements;

struct PutResult {
  ItemRef previous{};
};
struct DeleteResult {
  std::uint64_t deleted = 0;
  // Empty unless wanted.
  std::vector<ItemRef> previous{};
};
struct GetResult {
  // Without values if only keys were wanted.
  std::vector<ItemRef> items{};
  std::uint64_t count = 0;  // keys in the range
  bool more = false;        // the range has more items than returned
  bool keys_only = false;
};
struct ViewResult {
  RangeView view;
};
// The results of a nested transaction's operations follow this one in the same list.
struct NestedResult {
  bool succeeded = false;
};
using OperationResult = LargeVariant<PutResult, DeleteResult, GetResult, ViewResult, NestedResult>;

// Returns what is wrong with the transaction, for the client; empty if it is valid at this level.
// Capability::kExtendedCommands also allows larger values and deletes that overlap.
std::string fault_in(const Transaction& transaction, std::uint64_t feature_level);
// Does the same for a transaction with the limits of level 1, whose elements may be extended.
std::string fault_in_flat(const Transaction& transaction);
// Returns whether one run of the transaction could put a key twice, or put and delete it.
bool may_write_twice(const Transaction& transaction);

}  // namespace anchor::kv
