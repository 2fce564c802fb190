#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "cli/undo/key_versions.h"

namespace anchor::cli::undo {

// Returns whether the key is a place in the queue of a lock or an election, also of etcd's clients.
bool is_lock(const std::optional<Version>& version);

// Writes that were shown to the user. Each requires that its key is still as it was when it was
// added, so none overwrites a change that the user has not seen.
class WritePlan {
 public:
  // `client` must outlive this object.
  explicit WritePlan(Client& client) : client_(client) {}

  // Adds the write from the present (`before`) to what is wanted (`after`).
  void add(const Difference& difference);
  std::size_t size() const { return size_; }
  // The plan is atomic if it has one transaction.
  std::size_t transactions() const { return batches_.size(); }
  // Returns what clients can notice of a plan with several transactions.
  std::string describe_steps() const;

  // Asks the user, unless `yes` is set. Fails without a terminal, or if the user does not agree.
  std::expected<void, Failure> confirm(bool yes, Console& console) const;
  // Sends the transactions, and stops at the first that fails. Returns the last one's revision.
  std::expected<std::uint64_t, Failure> apply();
  // Returns how many keys apply() is known to have written.
  std::size_t written() const { return written_; }

 private:
  struct Batch {
    std::string checks{};
    std::string operations{};
    std::size_t size = 0;
    // A value that is too large for a transaction is written alone.
    std::optional<Version> large{};
  };

  std::expected<std::uint64_t, Failure> send(const Batch& batch);

  Client& client_;
  std::vector<Batch> batches_;
  std::size_t size_ = 0;
  std::size_t written_ = 0;
};

}  // namespace anchor::cli::undo
