#include "core/etcd/watch_pump.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/assert.h"

namespace anchor {

WatchPump::Watch& WatchPump::at(WatchId id) const {
  const auto* watch = watches_.find(id.value());
  ANCHOR_ASSERT(watch != nullptr);
  return **watch;
}

WatchId WatchPump::open(Wanted wanted, Reader& reader) {
  // Otherwise the new watch would be notified of earlier changes.
  notice_changes();
  const WatchId id = positions_.open(std::move(wanted.keys), wanted.from, wanted.caller);
  Watch& watch = *watches_.insert(id.value(), std::make_unique<Watch>(&reader, wanted.reads_ahead));
  if (wanted.outdated) {
    watch.held = Watches::Resync{store_.history().compacted(), store_.revision()};
  } else if (watch.reads_ahead && wanted.from > store_.revision()) {
    read(id, watch, limits_.held_bytes, false);  // finds nothing, and saves a turn
  }
  settle(id, watch);
  return id;
}

void WatchPump::close(WatchId id) {
  positions_.close(id);
  if (watches_.find(id.value()) != nullptr) watches_.erase(id.value());
}

WatchPump::Taken WatchPump::take(WatchId id, std::size_t bytes_most, bool whole_revisions) {
  notice_changes();
  Watch& watch = at(id);
  auto* held = std::get_if<Watches::Events>(&watch.held);
  if (held != nullptr && (held->more || held->events.empty())) {
    read(id, watch, bytes_most, whole_revisions);
    held = std::get_if<Watches::Events>(&watch.held);
  }
  if (held == nullptr) return watch.held;
  Watches::Events taken = std::exchange(*held, Watches::Events{.more = held->more});
  settle(id, watch);
  return taken;
}

void WatchPump::wake(WatchId id) {
  Watch& watch = at(id);
  watch.reader->changed(id, std::exchange(watch.state, State::kReady), State::kReady);
}

void WatchPump::notice_changes() {
  for (const WatchId id : positions_.notice(store_)) {
    Watch& watch = at(id);
    if (auto* held = std::get_if<Watches::Events>(&watch.held)) held->more = true;
    if (watch.state == State::kIdle) settle(id, watch);
  }
}

void WatchPump::turn() {
  notice_changes();
  for (std::size_t cost = 0; cost < limits_.cost_per_turn && !searching_.empty();) {
    const WatchId id = searching_.front();
    searching_.pop_front();
    const auto* found = watches_.find(id.value());
    if (found == nullptr || (*found)->state != State::kSearching) continue;
    cost += read(id, **found, limits_.held_bytes, false);
    settle(id, **found);
  }
}

std::size_t WatchPump::read(WatchId id, Watch& watch, std::size_t bytes_most,
                            bool whole_revisions) {
  constexpr std::size_t kCostPerRead = 4;
  std::vector<Watches::Event> earlier = std::move(std::get<Watches::Events>(watch.held).events);
  watch.held = positions_.read(id, store_, bytes_most, whole_revisions);
  auto* found = std::get_if<Watches::Events>(&watch.held);
  if (found == nullptr) return kCostPerRead;
  const std::size_t cost =
      found->more && found->events.empty() ? limits_.changes_per_read : found->events.size();
  if (!earlier.empty()) {
    std::ranges::move(found->events, std::back_inserter(earlier));
    found->events = std::move(earlier);
  }
  return kCostPerRead + cost;
}

void WatchPump::settle(WatchId id, Watch& watch) {
  const auto* held = std::get_if<Watches::Events>(&watch.held);
  State state = State::kReady;
  if (held != nullptr && held->events.empty()) {
    if (!held->more) state = State::kIdle;
    if (held->more && watch.reads_ahead) state = State::kSearching;
  }
  if (state == State::kSearching) searching_.push_back(id);
  watch.reader->changed(id, std::exchange(watch.state, state), state);
}

}  // namespace anchor
