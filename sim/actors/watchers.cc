#include "sim/actors/watchers.h"

#include <algorithm>
#include <string>

namespace anchor::sim {

void Watchers::start() {
  for (std::size_t number = 0; number < load_.watchers; ++number) turn(number);
}

void Watchers::demand(Servers nodes) {
  for (std::size_t node = 0; node < driver_.size(); ++node) {
    if (nodes.has(node)) demanded_of_.push_back(node);
  }
}

const WatchClients::Client* Watchers::client_of(std::size_t number) const {
  const auto& all = driver_.world().watch_clients().all();
  return all.contains(number) ? &all.at(number) : nullptr;
}

bool Watchers::all_shown() const {
  const kv::Revision newest = driver_.model().revision(driver_.checker().commit_index());
  for (std::size_t number = 0; number < load_.watchers; ++number) {
    if (client_of(number) == nullptr || client_of(number)->next <= newest) return false;
  }
  return true;
}

void Watchers::turn(std::size_t number) {
  const WatchClients::Client* client = client_of(number);
  const bool stays =
      client != nullptr && client->connected() &&
      (demanded_of_.empty()
           ? choices_.below(10, Stream::kWatcher, number) != 0
           : client->watch.drains && std::ranges::count(demanded_of_, client->node->number) != 0);
  if (!stays) connect(number);
  driver_.after(choices_.between(0us, 200ms, Stream::kWatcher, number),
                [this, number] { turn(number); });
}

// Chooses new keys to watch, from a revision that may be compacted or may not exist yet.
Watch Watchers::any_watch(std::size_t number) {
  const auto draw = [&](std::uint64_t bound) {
    return choices_.below(bound, Stream::kWatcher, number);
  };
  const std::uint64_t kind = draw(6);
  const std::string key = key_name(draw(load_.keys));
  Watch watch{.watcher = number,
              .range = kv::KeyRange::of_key(key),
              .hides_puts = draw(6) == 0,
              .hides_deletes = draw(6) == 0};
  if (kind < 2) watch.range = kv::KeyRange::of_prefix(kind == 0 ? "k" : key);
  if (kind == 2) watch.range.end = std::max(key, key_name(draw(load_.keys))) + "5";
  if (kind == 3) watch.range.end = draw(4) == 0 ? std::nullopt : std::optional<std::string>("l");
  // These names are long, and differ only at their ends.
  if (kind == 4 && draw(3) == 0) watch.range = kv::KeyRange::of_prefix(key_name(9 + 12 * draw(2)));
  const std::uint64_t back = draw(50);
  const std::uint64_t from = driver_.model().revision(driver_.checker().commit_index()).value() +
                             (draw(8) == 0 ? draw(20) : 0);
  watch.from = kv::Revision(std::max<std::uint64_t>(2, from - std::min(from, back)));
  // Some watchers read little at a time, so that changes may be compacted before they are read.
  if (draw(2) == 0) watch.bytes = 1;
  watch.whole_revisions = draw(2) == 0;
  return watch;
}

void Watchers::connect(std::size_t number) {
  const bool demanding = !demanded_of_.empty();
  const WatchClients::Client* client = client_of(number);
  const bool goes_on = client != nullptr && !client->missed &&
                       (demanding || choices_.below(6, Stream::kWatcher, number) != 0);
  Watch watch = goes_on ? client->watch : any_watch(number);
  if (goes_on) watch.from = {};
  if (client != nullptr && client->missed) watch.from = std::max(watch.from, client->next);
  const std::uint64_t choice =
      choices_.below(demanding ? demanded_of_.size() : driver_.size(), Stream::kWatcher, number);
  watch.server = {demanding ? demanded_of_[choice] : choice};
  watch.caller = demanding ? users_.root() : users_.caller_for(number);
  watch.drains = demanding;
  watch.every = load_.think_most / 2;
  driver_.perform(watch);
}

}  // namespace anchor::sim
