#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <vector>

#include "cli/undo/key_versions.h"

namespace anchor::cli::undo {

// The writes that put old values back. Each requires that its key is still as it was when it was
// added, so none overwrites a change that the user has not seen.
class RevertPlan {
 public:
  // Why a key is left as it is.
  enum class Skip : std::uint8_t {
    kNone,
    kNewer,
    kLock,
    kLeaseEnded,
    kForeignLease,
    kOtherCluster
  };

  // `client` must outlive this object. `deletes`: newer keys are deleted.
  // `skips_leased`: the past is that of an unrelated cluster, whose lease ids mean other leases.
  RevertPlan(Client& client, bool deletes, bool skips_leased)
      : client_(client), deletes_(deletes), skips_leased_(skips_leased) {}

  // Adds the write from the present (`before`) to the past (`after`), unless the key is skipped.
  std::expected<Skip, Failure> add(const Difference& difference);
  std::size_t size() const { return size_; }
  // The revert is atomic if it has one transaction.
  std::size_t transactions() const { return batches_.size(); }

  // Sends the transactions, and stops at the first that fails. Returns the last one's revision.
  std::expected<std::uint64_t, Failure> apply();

 private:
  struct Batch {
    std::string checks{};
    std::string operations{};
    std::size_t size = 0;
    // A value that is too large for a transaction is written alone.
    std::optional<Version> large{};
  };

  std::expected<Skip, Failure> check_lease(std::uint64_t lease);
  void add_write(const Difference& difference);
  std::expected<std::uint64_t, Failure> send(const Batch& batch);

  Client& client_;
  const bool deletes_;
  const bool skips_leased_;
  std::map<std::uint64_t, Skip> leases_{{0, Skip::kNone}};
  std::vector<Batch> batches_;
  std::size_t size_ = 0;
};

}  // namespace anchor::cli::undo
