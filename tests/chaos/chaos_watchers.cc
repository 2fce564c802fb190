#include "tests/chaos/chaos_watchers.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "tests/chaos/etcd_feed.h"
#include "tests/chaos/native_feed.h"

namespace anchor::chaos {
namespace {

// How often a waiting watcher checks whether it is to stop.
constexpr Duration kLookAround = 200ms;
// Streams send a heartbeat within ten seconds. Less patient watchers change the server earlier.
constexpr Duration kSilence[] = {1s, 4s, 12s};
constexpr Duration kLongestSilence = 12s;
// Pause before a watcher connects again.
constexpr auto kPause = std::chrono::milliseconds(10);
// How long a watcher may take to hear of everything when nothing is broken.
constexpr Duration kHearPatience = 20s;

}  // namespace

Watchers::Watchers(std::size_t count, std::uint64_t seed, const relay::Host& host,
                   std::vector<cluster::Endpoint> servers)
    : host_(host), servers_(std::move(servers)) {
  for (std::uint32_t number = 0; number < count; ++number) {
    auto watcher = std::make_unique<Watcher>();
    watcher->number = number;
    watcher->random.seed(static_cast<std::uint32_t>(seed + 1000 + number));
    watchers_.push_back(std::move(watcher));
  }
  for (const auto& watcher : watchers_)
    watcher->thread = std::thread([this, &watcher] { run(*watcher); });
}

std::vector<std::string> Watchers::hear_all(Revision last) {
  const auto behind = [last](const auto& watcher) { return watcher->heard < last; };
  cluster::eventually([&] { return std::ranges::none_of(watchers_, behind); }, kHearPatience);
  std::vector<std::string> deaf;
  for (const auto& watcher : watchers_) {
    const Revision heard = watcher->heard;
    if (heard >= last) continue;
    deaf.push_back("watcher " + std::to_string(watcher->number) +
                   " has received changes only up to revision " + std::to_string(heard) + ", not " +
                   std::to_string(last) + ", although all faults are repaired");
  }
  return deaf;
}

void Watchers::stop() {
  if (stopping_.exchange(true)) return;
  for (const auto& watcher : watchers_) {
    watcher->thread.join();
    std::ranges::move(watcher->connections, std::back_inserter(connections_));
    violations_.insert(violations_.end(), watcher->violations.begin(), watcher->violations.end());
  }
}

void Watchers::run(Watcher& watcher) {
  host_.enter();
  while (!stopping_) {
    watch(watcher);
    std::this_thread::sleep_for(kPause);
  }
}

// Returns the ID from which to resume. Sometimes it is an older one, as after a restore of the
// client, or zero for the beginning. After a resync it is close to the oldest revision that can be
// read: the server must show that revision completely or send another resync.
Revision Watchers::choose_last_id(Watcher& watcher) {
  const Revision compacted = std::exchange(watcher.compacted, 0);
  if (!staying_ && compacted != 0) return compacted - 1 + watcher.random() % 4;
  const bool by_progress = watcher.random() % 2 == 0;
  const Revision last = by_progress ? watcher.heard.load() : watcher.last_id;
  const auto way = watcher.random() % 24;
  if (staying_ || way > 3) return last;
  const Revision back = 1 + watcher.random() % 400;
  return way < 2 || last <= back ? 0 : last - back;
}

void Watchers::watch(Watcher& watcher) {
  const auto server = static_cast<std::uint32_t>(watcher.random() % servers_.size());
  const Revision from = choose_last_id(watcher) + 1;
  WatchConnection seen{.watcher = watcher.number, .server = server, .from = from};
  if (api_of(watcher.number) == Api::kEtcd) {
    EtcdFeed feed(servers_[server], from, watcher.random());
    follow(watcher, feed, seen);
  } else {
    NativeFeed feed(servers_[server], from);
    follow(watcher, feed, seen);
  }
  if (!seen.shown.empty()) watcher.connections.push_back(std::move(seen));
}

void Watchers::follow(Watcher& watcher, WatchFeed& feed, WatchConnection& seen) {
  const Duration silence = kSilence[watcher.random() % std::size(kSilence)];
  Stay stay{.events_most = 1 + watcher.random() % 300,
            .leaves_within = watcher.random() % 2 == 0,
            .silence_most = silence};
  auto heard_at = std::chrono::steady_clock::now();
  bool counted = false;
  while (!stopping_) {
    if (feed.receive(kLookAround)) heard_at = std::chrono::steady_clock::now();
    if (feed.accepted() && seen.from > 1 && !std::exchange(counted, true)) {
      ++counts_[api_of(watcher.number)].resumptions;
    }
    if (!take(watcher, feed, seen, stay)) return;
    const auto most = staying_ ? kLongestSilence : stay.silence_most;
    if (std::chrono::steady_clock::now() - heard_at > most) return;
  }
}

// Returns false if the watcher is to continue on another server.
bool Watchers::take(Watcher& watcher, WatchFeed& feed, WatchConnection& seen, Stay& stay) {
  while (const auto shown = feed.next()) {
    keep(watcher, *shown, seen);
    if (shown->kind != Shown::Kind::kEvent) continue;
    if (stay.events_most > 0) --stay.events_most;
    const bool within = !shown->last_of_revision;
    if (!feed.fault().empty()) continue;
    if (staying_ || stay.events_most > 0 || (stay.leaves_within && !within)) continue;
    counts_[api_of(watcher.number)].within += within ? 1 : 0;
    return false;
  }
  if (feed.fault().empty()) return !feed.ended();
  watcher.violations.push_back(describe(seen) + ": " + feed.fault());
  return false;
}

void Watchers::keep(Watcher& watcher, const Shown& shown, WatchConnection& seen) {
  const bool progress = shown.kind == Shown::Kind::kProgress;
  const bool resync = shown.kind == Shown::Kind::kResync;
  WatcherCounts& counts = counts_[api_of(watcher.number)];
  if (progress) ++(shown.requested ? counts.requested_progress : counts.progress);
  if (resync) {
    ++counts.resyncs;
    if (watcher.random() % 4 != 0) watcher.compacted = shown.previous_revision;
  }
  if (!progress && !resync) ++counts.events;
  if (progress || resync || shown.last_of_revision) {
    watcher.heard = std::max(watcher.heard.load(), shown.revision);
  }
  if (resync || shown.last_of_revision) watcher.last_id = std::max(watcher.last_id, shown.revision);
  const bool goes_on = progress && !seen.shown.empty() &&
                       seen.shown.back().kind == Shown::Kind::kProgress &&
                       seen.shown.back().revision <= shown.revision;
  if (goes_on) {
    seen.shown.back() = shown;
  } else {
    seen.shown.push_back(shown);
  }
}

}  // namespace anchor::chaos
