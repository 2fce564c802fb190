#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/replica/replica_io.h"
#include "sim/checks/register_history.h"

namespace anchor::sim {

// A second check of linearizability. Unlike History, it knows neither the commit order nor the
// model, but only what clients have seen. It covers the keys that only plain puts and deletes
// write.
class KeyHistories {
 public:
  // Call if the keys may change in another way than through requests.
  void exclude(const kv::KeyRange& keys) { excluded_.emplace(keys.start, keys.end); }
  void requested(const ClientRequest& request);
  // `outcome` is null if it is unknown.
  void answered(RequestId id, const Outcome* outcome);
  // Checks all keys, and returns the number of operations for which an order was found.
  std::uint64_t check_all() const;

 private:
  struct Call {
    std::string key;
    RegisterOperation operation;
    bool wants_previous = false;
  };

  template <typename Write>
  void add_write(RequestId id, const Write& write, bool plain);
  void exclude_written(const kv::Transaction& transaction);
  static bool learn(Call& call, const kv::CommandResult& result);

  std::map<RequestId, Call> calls_;
  std::set<std::pair<std::string, std::optional<std::string>>> excluded_;
  std::uint64_t clock_ = 0;
};

}  // namespace anchor::sim
