// Measures what a history of 600,000 revisions costs. Each revision overwrites a random key of 32
// bytes with a value of 256 bytes; the argument is the number of keys.
#include <benchmark/benchmark.h>
#include <jemalloc/jemalloc.h>

#include <algorithm>
#include <ctime>
#include <memory>
#include <string>

#include "core/base/assert.h"
#include "core/base/random.h"
#include "core/raft/types/configuration.h"
#include "core/storage/snapshot_codec.h"

namespace anchor::storage {
namespace {

constexpr std::uint64_t kRevisions = 600'000;

double allocated_mib() {
  std::uint64_t epoch = 1;
  mallctl("epoch", nullptr, nullptr, &epoch, sizeof(epoch));
  std::size_t bytes = 0;
  std::size_t size = sizeof(bytes);
  mallctl("stats.allocated", &bytes, &size, nullptr, 0);
  return static_cast<double>(bytes) / (1 << 20);
}

// Counts the time of this thread only, so that other programs do not disturb the result.
template <typename Work>
double milliseconds_of(const Work& work) {
  const auto now = [] {
    timespec time{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return static_cast<double>(time.tv_sec) * 1e3 + static_cast<double>(time.tv_nsec) / 1e6;
  };
  const double begun = now();
  work();
  return now() - begun;
}

std::string key_of(std::uint64_t number) {
  const std::string digits = std::to_string(number);
  return std::string(32 - digits.size(), '0') + digits;
}

void put(kv::Store& store, std::uint64_t number) {
  static const Bytes kValue = Bytes::copy_of(std::string(256, 'v'));
  store.apply(kv::Put{.key = key_of(number), .value = kValue, .condition = kv::Always{}});
}

void keep(kv::Store& store, std::uint64_t revisions, std::uint64_t bytes) {
  store.apply(kv::ChangeSettings{{{"feature_level", kv::kFeatureLevel},
                                  {"history_revisions", revisions},
                                  {"history_bytes", bytes}}});
}

void measure_reads(const kv::Store& store, benchmark::UserCounters& counters) {
  double key = 0;
  double all = 0;
  for (std::uint64_t back = 0; back < kRevisions; back += 4001) {
    const kv::Revision at(store.revision().value() - back);
    key = std::max(key, milliseconds_of([&] { ANCHOR_ASSERT(!*store.find(key_of(0) + "x", at)); }));
    all = std::max(all, milliseconds_of([&] { ANCHOR_ASSERT(store.view({}, at)->count() > 0); }));
  }
  counters["slowest_key_ms"] = key;
  counters["slowest_range_ms"] = all;
}

double snapshot_mib(const kv::Store& store) {
  const auto members = std::make_shared<const raft::Configuration>(
      raft::founding_configuration({{raft::ServerId("n1"), raft::Incarnation(0), "a:1", "a:2"}}));
  SnapshotWriter writer(
      {raft::ClusterId(1), {raft::Index(2), raft::Term(1)}, raft::Index(1), members}, store);
  while (writer.next()) continue;
  return static_cast<double>(writer.file().size_bytes) / (1 << 20);
}

void history(benchmark::State& state) {
  const auto keys = static_cast<std::uint64_t>(state.range(0));
  for (auto _ : state) {
    kv::Store store;
    Random random(1);
    const auto overwrite = [&] {
      for (std::uint64_t i = 0; i < kRevisions; ++i) put(store, random.next() % keys);
    };
    keep(store, 0, 0);
    for (std::uint64_t key = 0; key < keys; ++key) put(store, key);
    const double memory_before = allocated_mib();
    const double snapshot_before = snapshot_mib(store);
    keep(store, kRevisions, 1 << 30);
    overwrite();
    state.counters["put_us"] = milliseconds_of(overwrite) * 1000 / kRevisions;
    state.counters["memory_mib_per_1000"] = (allocated_mib() - memory_before) * 1000 / kRevisions;
    state.counters["snapshot_mib_per_1000"] =
        (snapshot_mib(store) - snapshot_before) * 1000 / kRevisions;
    measure_reads(store, state.counters);
    state.counters["compact_ms"] =
        milliseconds_of([&] { store.apply(kv::Compact{store.revision()}); });
  }
}

BENCHMARK(history)->Arg(10'000)->Arg(1'000'000)->Iterations(1)->Unit(benchmark::kSecond);

}  // namespace
}  // namespace anchor::storage
