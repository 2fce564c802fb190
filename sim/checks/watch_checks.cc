#include "sim/checks/watch_checks.h"

#include <variant>

#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

// Returns a function that describes the place.
auto watcher_at(const Watch& watch, kv::Revision revision) {
  return [number = watch.watcher, revision] {
    return "watcher " + std::to_string(number) + " at revision " + std::to_string(revision.value());
  };
}

}  // namespace

void WatchChecks::read(const Watch& watch, const WatchRead& read) {
  Place& place = places_.at(watch.watcher);
  if (const auto* resync = std::get_if<Watches::Resync>(&read)) {
    check(place.next <= resync->compacted && resync->compacted <= resync->revision &&
              resync->compacted <= model_.compacted(checker_.commit_index()),
          "watch-ends-without-need", watcher_at(watch, place.next));
  }
  const auto* got = std::get_if<Watches::Events>(&read);
  if (got == nullptr) return;
  for (const Watches::Event& event : got->events) check_event(watch, place, event);
  if (got->more) return;
  check(got->revision <= model_.revision(checker_.commit_index()), "watch-shows-what-was-committed",
        watcher_at(watch, got->revision));
  check_shown_before(watch, place, got->revision.next());
}

bool WatchChecks::has_shown(const Watch& watch, kv::Revision revision) {
  for (Place& place = places_.at(watch.watcher); place.next <= revision;
       place = {place.next.next()}) {
    if (place.seen != wanted(watch, place.next).size()) return false;
  }
  return true;
}

std::vector<std::string> WatchChecks::wanted(const Watch& watch, kv::Revision revision) const {
  std::vector<std::string> keys;
  for (const std::string& key : model_.changed_at(revision)) {
    if (!watch.range.contains(key)) continue;
    const bool put = model_.find(key, model_.index_of(revision)).has_value();
    if (!(put ? watch.hides_puts : watch.hides_deletes)) keys.push_back(key);
  }
  return keys;
}

void WatchChecks::check_event(const Watch& watch, Place& place, const Watches::Event& event) const {
  const kv::Change& change = event.change;
  const auto what = watcher_at(watch, change.revision);
  check(change.revision <= model_.revision(checker_.commit_index()),
        "watch-shows-what-was-committed", what);
  check_shown_before(watch, place, change.revision);
  if (place.seen == 0) place.keys = wanted(watch, change.revision);
  const std::vector<std::string>& keys = place.keys;
  check(
      place.next == change.revision && place.seen < keys.size() && change.key() == keys[place.seen],
      "watch-ordered", [&] { return what() + ": " + std::string(change.key()); });
  const raft::Index index = model_.index_of(change.revision);
  const std::string& key = keys[place.seen];
  check(same(change.after, model_.find(key, index)), "watch-shows-what-was-written", what);
  check(same(change.before, model_.find(key, index.previous())), "watch-shows-what-was-before",
        what);
  ++place.seen;
  check(event.last_of_revision == (place.seen == keys.size()), "watch-atomic", what);
}

void WatchChecks::check_shown_before(const Watch& watch, Place& place,
                                     kv::Revision revision) const {
  for (; place.next < revision; ++place.next) {
    // A restored cluster has skipped these revisions.
    check(place.next > model_.compacted(model_.index_of(place.next)) ||
              !model_.changed_at(place.next).empty(),
          "watch-complete", watcher_at(watch, place.next));
    const std::vector<std::string> keys = wanted(watch, place.next);
    check(place.seen == keys.size(), "watch-complete", [&] {
      return watcher_at(watch, place.next)() + " was not shown the change of " +
             keys.at(place.seen);
    });
    place.seen = 0;
  }
}

}  // namespace anchor::sim
