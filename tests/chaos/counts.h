#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/chaos/chaos_watchers.h"
#include "tests/chaos/clients.h"
#include "tests/chaos/lease_holder.h"
#include "tests/chaos/lock_holder.h"
#include "tests/relay/wire.h"

// Prints what happened in a run.
namespace anchor::chaos {

void print_faults(const std::map<std::string, std::uint64_t>& faults,
                  const relay::WireCounts& wire);
// Prints the events that the servers have logged.
void print_events(const std::string& directory);
void print_operations(Api api, const std::vector<Operation>& history);

struct NamedCount {
  const char* name = "";
  std::uint64_t count = 0;
  // A run in which this count is zero has not tested much.
  bool needed = true;
};
using NamedCounts = std::vector<NamedCount>;

NamedCounts counts_of(Api api, const ClientCounts& counts);
NamedCounts counts_of(Api api, const WatcherCounts& counts);
NamedCounts counts_of(Api api, const LeaseCounts& leases, const LockCounts& locks);
// Omits the zeros that are allowed.
void print_all(const NamedCounts& counts);
// Returns a line for each count that is needed and zero.
std::vector<std::string> find_untested(const ByApi<NamedCounts>& counts);

}  // namespace anchor::chaos
