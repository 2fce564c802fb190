#include "core/etcd/watch_pump.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/assert.h"

namespace anchor {
namespace {

// More watches than these share the memory for reading ahead. If they are of one client, they take
// turns with other clients even for new changes.
constexpr std::size_t kFewWatches = 4096;
constexpr std::size_t kCostPerRead = 4;

}  // namespace

WatchPump::Watch& WatchPump::at(WatchId id) const {
  const auto* watch = watches_.find(id.value());
  ANCHOR_ASSERT(watch != nullptr);
  return **watch;
}

WatchId WatchPump::open(Wanted wanted, Reader& reader) {
  // Otherwise the new watch would be notified of earlier changes.
  notice_changes();
  free_closed(1);
  Load& load = loads_[wanted.caller.sender.client];
  ++load.watches;
  load.key = wanted.keys.key;
  const WatchId id = positions_.open(std::move(wanted.keys), wanted.from, wanted.caller);
  Watch& watch = *watches_.insert(id.value(), std::make_unique<Watch>(&reader, wanted.reads_ahead,
                                                                      wanted.caller.sender, &load));
  if (wanted.outdated) {
    watch.held = Watches::Resync{store_.history().compacted(), store_.revision()};
  } else if (watch.reads_ahead && wanted.from > store_.revision()) {
    read(id, watch, limits_.held_bytes, false);  // finds nothing, and saves a turn
  }
  settle(id, watch);
  return id;
}

void WatchPump::close(WatchId id) {
  const auto* watch = watches_.find(id.value());
  if (watch == nullptr) return;
  if (--(*watch)->load->watches == 0) loads_.erase((*watch)->sender.client);
  watches_.erase(id.value());
  closed_.push_back(id);
}

void WatchPump::free_closed(std::size_t most) {
  while (closed_.size() < most && !closing_.empty()) {
    const std::optional<WatchId> id = closing_.front()->take_watch();
    id ? close(*id) : closing_.pop_front();
  }
  for (; most > 0 && !closed_.empty(); --most, closed_.pop_front())
    positions_.close(closed_.front());
}

std::map<std::uint64_t, WatchPump::Load> WatchPump::take_loads() {
  std::map<std::uint64_t, Load> taken = loads_;
  for (auto& [client, load] : loads_) load.work = 0;
  return taken;
}

WatchPump::Taken WatchPump::take(WatchId id, std::size_t bytes_most, bool whole_revisions) {
  notice_changes();
  Watch& watch = at(id);
  auto* held = std::get_if<Watches::Events>(&watch.held);
  // Reading also checks the rights, which a sweep may not have done yet.
  if (held != nullptr && (held->more || held->events.empty() || !positions_.is_swept())) {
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
  note_due(positions_.notice(store_));
}

void WatchPump::note_due(const std::vector<WatchId>& due) {
  for (const WatchId id : due) {
    const auto* found = watches_.find(id.value());
    if (found == nullptr) continue;
    Watch& watch = **found;
    if (auto* held = std::get_if<Watches::Events>(&watch.held)) held->more = true;
    if (watch.state == State::kIdle) settle(id, watch, watch.load->watches <= kFewWatches);
  }
}

void WatchPump::turn() {
  free_closed(limits_.visits);
  notice_changes();
  if (!positions_.is_swept()) note_due(positions_.sweep(store_));
  for (std::size_t cost = 0; cost < limits_.cost_per_turn && !woken_.empty(); woken_.pop_front())
    cost += search(woken_.front());
  for (std::size_t cost = 0; cost < limits_.cost_per_turn && !searching_.empty();)
    cost += search(searching_.pop());
}

std::size_t WatchPump::search(WatchId id) {
  const auto* found = watches_.find(id.value());
  if (found == nullptr || (*found)->state != State::kSearching) return kCostPerRead;
  Watch& watch = **found;
  const std::size_t bytes = limits_.held_bytes * kFewWatches / std::max(size(), kFewWatches);
  const std::size_t cost = read(id, watch, std::max<std::size_t>(bytes, 1), false);
  auto* held = std::get_if<Watches::Events>(&watch.held);
  if (held != nullptr && size() > kFewWatches) held->events.shrink_to_fit();
  settle(id, watch);
  return cost;
}

std::size_t WatchPump::read(WatchId id, Watch& watch, std::size_t bytes_most,
                            bool whole_revisions) {
  std::vector<Watches::Event> earlier = std::move(std::get<Watches::Events>(watch.held).events);
  watch.held = positions_.read(id, store_, bytes_most, whole_revisions);
  auto* found = std::get_if<Watches::Events>(&watch.held);
  if (found == nullptr) return kCostPerRead;
  const std::size_t cost = found->examined;
  if (!earlier.empty()) {
    std::ranges::move(found->events, std::back_inserter(earlier));
    found->events = std::move(earlier);
  }
  watch.load->work += kCostPerRead + cost;
  return kCostPerRead + cost;
}

void WatchPump::settle(WatchId id, Watch& watch, bool woken) {
  const auto* held = std::get_if<Watches::Events>(&watch.held);
  State state = State::kReady;
  if (held != nullptr && held->events.empty()) {
    if (!held->more) state = State::kIdle;
    if (held->more && watch.reads_ahead) state = State::kSearching;
  }
  if (state == State::kSearching)
    woken ? woken_.push_back(id) : searching_.push(watch.sender, 1, id);
  watch.reader->changed(id, std::exchange(watch.state, state), state);
}

}  // namespace anchor
