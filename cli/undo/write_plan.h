#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/command/arguments.h"
#include "cli/undo/key_versions.h"
#include "cli/undo/past_change.h"

namespace anchor::cli::undo {

// Returns whether the key is a place in the queue of a lock or an election, also of etcd's clients.
bool is_lock(const std::optional<Version>& version);

// Names keys of one kind in a message.
class KeyTally {
 public:
  void add(const std::string& key);
  std::uint64_t count() const { return count_; }
  // Returns the first keys, and the number of the others.
  std::string text() const;

 private:
  std::uint64_t count_ = 0;
  std::string names_;
};

// The flags of a verb that has a WritePlan.
struct WriteFlags {
  bool yes = false;
  bool allows_steps = false;

  void declare(Arguments& arguments);
};

// Writes that were shown to the user. Each requires that its key is still as it was when it was
// added, so none overwrites a change that the user has not seen.
class WritePlan {
 public:
  // `context` must outlive this object.
  WritePlan(const Context& context, WriteFlags flags) : context_(context), flags_(flags) {}

  // Adds the write from the present (`before`) to what is wanted (`after`).
  void add(const Difference& difference);
  std::size_t size() const { return writes_.size(); }
  // Fails if the writes need several transactions, and the flags do not allow that.
  std::expected<void, Failure> check_steps() const;
  // Checks the steps, asks the user unless the flags say yes, and sends the transactions. Stops at
  // the first that fails. Returns the last one's revision.
  std::expected<std::uint64_t, Failure> apply();
  // Prints the command that takes back what apply() is known to have written, if there is any.
  // Requires: the selection has all keys.
  void print_undo(const Selection& selection) const;

 private:
  struct Write {
    std::string check{};  // in JSON, as is the operation
    std::string operation{};
    // A value that is too large for a transaction is written alone.
    std::optional<Version> large{};
  };

  // Returns the first of the unwritten writes that fit into one request.
  std::span<const Write> next_step() const;
  std::expected<void, Failure> confirm() const;
  std::expected<std::uint64_t, Failure> send(std::span<const Write> step) const;

  const Context& context_;
  const WriteFlags flags_;
  std::vector<Write> writes_;
  // Each key has a comparison and an operation.
  std::size_t step_keys_ = kv::kExtendedElements / 2;
  std::size_t written_ = 0;
  Revisions revisions_;
};

// Chooses the writes that put old values back.
class RevertPlan {
 public:
  // Why a key is left as it is.
  enum class Skip : std::uint8_t {
    kNone,
    kNewer,
    kLock,
    kChangedSince,  // the change that is undone; add() never returns this
    kLeaseEnded,
    kForeignLease,
    kOtherCluster
  };

  // `context` must outlive this object. `deletes`: newer keys are deleted.
  // `skips_leased`: the past is that of an unrelated cluster, whose lease ids mean other leases.
  RevertPlan(const Context& context, WriteFlags flags, bool deletes, bool skips_leased)
      : client_(context.client),
        deletes_(deletes),
        skips_leased_(skips_leased),
        writes_(context, flags) {}

  // Adds the write from the present (`before`) to the past (`after`), unless the key is skipped.
  std::expected<Skip, Failure> add(const Difference& difference);
  WritePlan& writes() { return writes_; }

 private:
  std::expected<Skip, Failure> check_lease(std::uint64_t lease);

  Client& client_;
  const bool deletes_;
  const bool skips_leased_;
  std::map<std::uint64_t, Skip> leases_{{0, Skip::kNone}};
  WritePlan writes_;
};

}  // namespace anchor::cli::undo
