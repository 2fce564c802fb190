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
#include "tests/chaos/wire.h"

// Prints what happened in a run.
namespace anchor::chaos {

void print_faults(const std::map<std::string, std::uint64_t>& faults, const WireCounts& wire);
// Prints the events that the servers have logged.
void print_events(const std::string& directory);
void print_operations(const std::vector<Operation>& history);
void print_counts(const ClientCounts& counts);

struct NamedCount {
  const char* name = "";
  std::uint64_t count = 0;
  // A run in which this count is zero has not tested much.
  bool needed = true;
};
using NamedCounts = std::vector<NamedCount>;

NamedCounts counts_of(const WatcherCounts& counts);
NamedCounts counts_of(const LeaseCounts& leases, const LockCounts& locks);
void print_all(const NamedCounts& counts);
// Returns false if a count that is needed is zero.
bool has_some_of_each(const NamedCounts& counts);

}  // namespace anchor::chaos
