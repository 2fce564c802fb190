#include "tests/chaos/counts.h"

#include <array>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>

namespace anchor::chaos {

void print_faults(const std::map<std::string, std::uint64_t>& faults,
                  const relay::WireCounts& wire) {
  std::cout << "\nfaults:\n";
  for (const auto& [what, count] : faults) std::cout << "  " << count << " x " << what << '\n';
  std::cout << "packets: " << wire.carried << " carried, " << wire.cut << " cut off, " << wire.lost
            << " lost, " << wire.duplicated << " duplicated, " << wire.delayed << " delayed\n";
}

void print_events(const std::string& directory) {
  constexpr std::pair<const char*, const char*> kEvents[] = {
      {"elected leader", "elections"},
      {"hands leadership over", "transfers begun"},
      {"the log begins after", "log compactions"},
      {"installed the snapshot", "snapshots installed"},
      {"removed from the cluster", "servers that learned of their removal"}};
  std::map<std::string, std::size_t> counts;
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    if (entry.path().extension() != ".log") continue;
    std::ifstream log(entry.path());
    for (std::string line; std::getline(log, line);) {
      for (const auto& [text, name] : kEvents) counts[name] += line.contains(text) ? 1 : 0;
    }
  }
  std::cout << "events in the servers' logs:\n";
  for (const auto& [name, count] : counts) std::cout << "  " << count << " x " << name << '\n';
}

void print_operations(Api api, const std::vector<Operation>& history) {
  constexpr const char* kKinds[] = {"puts", "deletes", "reads", "stale reads"};
  std::cout << "operations through " << describe(api) << ":\n";
  for (std::size_t kind = 0; kind < std::size(kKinds); ++kind) {
    std::array<std::size_t, 4> outcomes{};
    for (const Operation& operation : history) {
      if (api_of(operation.client) == api && static_cast<std::size_t>(operation.kind) == kind) {
        ++outcomes[static_cast<std::size_t>(operation.outcome)];
      }
    }
    std::cout << "  " << kKinds[kind] << ": " << outcomes[0] << " done, " << outcomes[1]
              << " with a condition that failed, " << outcomes[2] << " refused, " << outcomes[3]
              << " unknown\n";
  }
}

NamedCounts counts_of(Api api, const ClientCounts& counts) {
  return {{"writes done", counts.writes},
          {"linearizable reads", counts.reads},
          {"transactions", counts.transactions},
          {"lists", counts.lists},
          {"deletes of ranges", counts.ranges},
          {"reads of past revisions", counts.past},
          {"writes in sessions", counts.session_writes, api == Api::kNative},
          {"writes repeated without an answer", counts.retries, false},
          {"writes repeated after an answer", counts.repeated, false}};
}

NamedCounts counts_of(Api api, const WatcherCounts& counts) {
  return {{"events shown by watches", counts.events},
          {"unrequested progress notices", counts.progress, api == Api::kEtcd},
          {"requested progress notices", counts.requested_progress, api == Api::kEtcd},
          {"watches resumed", counts.resumptions},
          {"watches interrupted within a revision", counts.within},
          {"resync events", counts.resyncs}};
}

NamedCounts counts_of(Api api, const LeaseCounts& leases, const LockCounts& locks) {
  return {{"leases granted", leases.granted},
          {"leases granted with a key", leases.granted_with_key, api == Api::kNative},
          {"leases kept alive", leases.kept_alive},
          {"reads of keys with a live lease", leases.reads},
          {"leases revoked", leases.revoked},
          {"leases abandoned", leases.left},
          {"abandoned leases whose end was seen", leases.ended, false},
          {"requests for leases that were not served", leases.not_served, false},
          {"locks acquired", locks.acquired},
          {"waits for locks that timed out", locks.waits_ended},
          {"locks kept alive", locks.kept_alive},
          {"locks released", locks.released},
          {"locks abandoned", locks.left},
          {"locks lost because of a late renewal", locks.lost, false},
          {"requests for locks that were not served", locks.not_served, false}};
}

void print_all(const NamedCounts& counts) {
  for (const auto& [name, count, needed] : counts) {
    if (needed || count != 0) std::cout << "  " << count << " x " << name << '\n';
  }
}

std::vector<std::string> find_untested(const ByApi<NamedCounts>& counts) {
  std::vector<std::string> found;
  for (const Api api : kApis) {
    for (const auto& [name, count, needed] : counts[api]) {
      if (!needed || count != 0) continue;
      found.push_back("tested too little: no " + std::string(name) + " through " + describe(api));
    }
  }
  return found;
}

}  // namespace anchor::chaos
