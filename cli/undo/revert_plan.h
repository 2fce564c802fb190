#pragma once

#include <cstdint>
#include <expected>
#include <map>

#include "cli/undo/write_plan.h"

namespace anchor::cli::undo {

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
