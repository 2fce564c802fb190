#include <iostream>
#include <string>
#include <thread>

#include "tests/bench/cluster/bench_load.h"
#include "tests/bench/cluster/exchange.h"
#include "tests/bench/cluster/local_cluster.h"
#include "tests/bench/cluster/measurements.h"
#include "tests/bench/cluster/usage.h"
#include "tests/cluster/harness/eventually.h"

namespace anchor::bench {
namespace {

constexpr auto kTtl = std::chrono::seconds(20);

// Writes `count` keys, each with a lease of its own.
void put_leased(const Server& server, const std::string& prefix, std::size_t count,
                const std::string& ttl) {
  exchange(
      server.http_port(), count,
      {.target = [&](std::size_t i) { return "/kv/" + prefix + std::to_string(i) + "?ttl=" + ttl; },
       .body = [](std::size_t) { return std::string("value"); },
       .take = [](std::size_t,
                  const cluster::HttpAnswer& answer) { return answer.status == 200; }});
}

std::size_t count_of(const Server& server, const std::string& prefix) {
  const auto answer = server.get("/kv/?count=true&prefix=" + prefix);
  if (!answer || answer->status != 200) return SIZE_MAX;
  return nlohmann::json::parse(answer->body).at("count");
}

}  // namespace

bool measure_leases(const LeasesOptions& options) {
  constexpr std::size_t kServerCount = 3;
  LocalCluster cluster(options.directory, kServerCount);
  cluster.found(kServerCount);
  const Server& first = cluster.leader();
  const std::uint64_t memory = resident_bytes(first.pid());
  const TimePoint begin = Clock::now();
  put_leased(first, "long-", options.leases, "1h");
  const Duration took = between(begin, Clock::now());
  const std::uint64_t leased_memory = resident_bytes(first.pid());

  put_leased(first, "short-", options.ending, std::to_string(kTtl.count()) + "s");
  // The next leader restarts the full TTL of every lease, so these leases expire at the same time.
  const auto transferred = first.post("/transfer", nlohmann::json::object());
  if (!transferred || transferred->status != 200) give_up("the leadership transfer failed");
  const TimePoint elected = Clock::now();
  cluster.wait_until_ready();
  const Server& leader = cluster.leader();
  Load load({.ports = {leader.http_port()}, .clients = options.clients, .keys = 10'000});
  std::this_thread::sleep_until(elected + kTtl * 9 / 10);
  const Window before{elected + kTtl / 2, Clock::now()};
  const std::size_t ending = count_of(leader, "short-");
  const bool ended = cluster::eventually([&] { return count_of(leader, "short-") == 0; },
                                         std::chrono::duration_cast<Duration>(4 * kTtl));
  const Window during{before.end, Clock::now()};
  load.stop();
  const std::size_t left = count_of(leader, "long-");

  Table table({"writes", "longest gap", "p50", "p99", "acknowledged"});
  for (const auto& [name, window] :
       {std::pair{"before leases expire", before}, {"while they expire", during}}) {
    const Sample sample = latencies(load.writes(), window);
    table.add({name, in_ms(longest_gap(load.writes(), window)), in_ms(sample.percentile(50)),
               in_ms(sample.percentile(99)), std::to_string(sample.count())});
  }
  table.print();
  const bool right = ended && ending == options.ending && left == options.leases;
  std::cout << "\nleases: " << options.leases << " leases with one key each granted in "
            << in_ms(took) << ", " << (leased_memory - memory) / options.leases
            << " bytes of the leader's memory for each lease with its key; while " << options.ending
            << " leases expired, the longest time without a write was "
            << in_ms(longest_gap(load.writes(), during)) << ", before that "
            << in_ms(longest_gap(load.writes(), before)) << "; "
            << (right
                    ? "all other leases still exist"
                    : "WRONG: " + std::to_string(left) + " of the other leases still exist, and " +
                          std::to_string(ending) + " leases existed before the expiry")
            << '\n';
  return right;
}

}  // namespace anchor::bench
