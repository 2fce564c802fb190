#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/kv/store/store_state.h"

namespace anchor::kv {

// Applies the commands that set quotas. The tree counts keys but not their bytes, so a new quota of
// a prefix must read all its keys, in one slice or in several.
class QuotaSetting {
 public:
  // The store must outlive this object. Nothing else may change it meanwhile.
  explicit QuotaSetting(StoreState& store) : store_(store) {}

  static std::uint64_t work_of(const StoreState& store, const SetPrefixQuota& command);
  // Returns nullopt if the work is exhausted first; a call with the same command continues.
  std::optional<CommandResult> run_slice(const SetPrefixQuota& command, Work& work);
  CommandResult run(const SetUserQuota& command);

 private:
  // Returns false if the work is exhausted first.
  bool count(const std::string& prefix, Work& work);

  StoreState& store_;
  KeyAmount counted_;
  std::optional<std::string> next_key_;  // that is not counted yet
};

}  // namespace anchor::kv
