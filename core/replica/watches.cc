#include "core/replica/watches.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace anchor {
namespace {

// Returns the changes that a watch shows. If there are none, both indexes are the end of the run.
kv::History::Span shown_part(const WatchedKeys& keys, const kv::History& history,
                             kv::History::Span run) {
  const kv::History::Span none{run.end, run.end};
  if (run.end - run.begin == 1) return keys.shows(history[run.begin]) ? run : none;
  const kv::History::Span part = keys.shows_deletes ? history.part_in(run, keys.range()) : none;
  return part.begin < part.end ? part : none;
}

}  // namespace

WatchedKeys WatchedKeys::of_range(const kv::KeyRange& range) {
  if (range == kv::KeyRange::of_key(range.start)) return {.key = range.start};
  if (range.is_prefix()) return {.key = range.start, .prefix = true};
  const auto common =
      std::ranges::mismatch(range.start, range.end ? *range.end : std::string_view());
  return {.key = {range.start.begin(), common.in1}, .prefix = true, .bounds = range};
}

// A new watch is due until a read has found that there is nothing to return.
WatchId Watches::open(WatchedKeys keys, kv::Revision from, const Caller& caller) {
  const WatchId id = ++last_id_;
  (keys.prefix ? of_prefix_ : of_key_)[keys.key].insert(id);
  if (keys.prefix) ++prefix_lengths_[keys.key.size()];
  // Revision 1 is that of the empty store.
  const kv::Revision next = std::max(from, kv::Revision(2));
  watches_.emplace(id, Watch{.keys = std::move(keys), .next = next, .due = true, .caller = caller});
  return id;
}

void Watches::close(WatchId id) {
  const auto closed = watches_.extract(id);
  if (closed.empty()) return;
  const WatchedKeys& keys = closed.mapped().keys;
  auto& others = keys.prefix ? of_prefix_ : of_key_;
  const auto found = others.find(keys.key);
  found->second.erase(id);
  if (found->second.empty()) others.erase(found);
  if (!keys.prefix) return;
  const auto length = prefix_lengths_.find(keys.key.size());
  if (--length->second == 0) prefix_lengths_.erase(length);
}

std::vector<WatchId> Watches::notice(const kv::Store& store) {
  std::vector<WatchId> due = notice_changes(store);
  const kv::Access& access = store.access();
  if (std::exchange(seen_access_version_, access.version()) == access.version()) return due;
  for (auto& [id, watch] : watches_) {
    if (!watch.due && check_rights(watch, access)) due.push_back(id);
  }
  std::ranges::sort(due);
  return due;
}

std::optional<kv::Denied> Watches::check_rights(Watch& watch, const kv::Access& access) {
  if (watch.checked_version == access.version()) return std::nullopt;
  auto denied = access.check(watch.caller, kv::Right::kRead, watch.keys.range());
  if (!denied) watch.checked_version = access.version();
  return denied;
}

std::vector<WatchId> Watches::notice_changes(const kv::Store& store) {
  std::vector<WatchId> due;
  if (seen_ == store.revision()) return due;
  // A wrong state was replaced by one with a lower revision.
  if (store.revision() < seen_) seen_ = {};
  const kv::History& history = store.history();
  if (seen_ < history.compacted()) {
    // Changes after `seen_` were compacted, so every watch may have missed some. If the state
    // before was wrong, what a watch has read of its current revision may be wrong too.
    for (auto& [id, watch] : watches_) {
      watch.skipped = 0;
      watch.held.reset();
      watch.newest.reset();
      if (watch.due || watch.next > history.newest()) continue;
      watch.due = true;
      due.push_back(id);
    }
  } else {
    Place place;
    const std::size_t first = watches_.empty() ? history.size() : history.first_after(seen_);
    for (std::size_t at = first; at < history.size();) {
      const kv::History::Span run = history.rest_of_run(at);
      if (history[at].revision != place.revision) place = {history[at].revision, 0};
      note_run(history, run, place, due);
      place.at += run.end - at;
      at = run.end;
    }
    std::ranges::sort(due);
  }
  seen_ = std::max(seen_, store.revision());
  return due;
}

// Looks up the watches of each change, or the changes of each watch, whichever are fewer.
void Watches::note_run(const kv::History& history, kv::History::Span run, const Place& place,
                       std::vector<WatchId>& due) {
  const auto place_of = [&](std::size_t at) {
    return Place{place.revision, place.at + at - run.begin};
  };
  if (run.end - run.begin <= of_key_.size() + of_prefix_.size()) {
    for (std::size_t at = run.begin; at < run.end; ++at) note(history[at], place_of(at), due);
    return;
  }
  const std::string_view first = history[run.begin].key();
  const std::string_view last = history[run.end - 1].key();
  for (const auto* watched : {&of_key_, &of_prefix_}) {
    for (const auto& [key, ids] : *watched) {
      if (key > last) break;
      if (key < first && !first.starts_with(key)) continue;
      for (const WatchId id : ids) {
        const auto [begin, end] = shown_part(watches_.at(id).keys, history, run);
        if (begin == end) continue;
        note(id, history[begin], place_of(begin), due);
        note(id, history[end - 1], place_of(end - 1), due);
      }
    }
  }
}

void Watches::note(const kv::Change& change, const Place& place, std::vector<WatchId>& due) {
  const std::string_view key = change.key();
  if (const auto found = of_key_.find(key); found != of_key_.end()) {
    for (const WatchId id : found->second) note(id, change, place, due);
  }
  for (const auto& [length, count] : prefix_lengths_) {
    if (length > key.size()) break;
    const auto found = of_prefix_.find(key.substr(0, length));
    if (found == of_prefix_.end()) continue;
    for (const WatchId id : found->second) note(id, change, place, due);
  }
}

void Watches::note(WatchId id, const kv::Change& change, const Place& place,
                   std::vector<WatchId>& due) {
  Watch& watch = watches_.at(id);
  // The watch may begin at a later revision.
  if (watch.next > place.revision || !watch.keys.shows(change)) return;
  watch.newest = place;
  if (watch.due) return;
  watch.next = place.revision;
  watch.skipped = place.at;
  watch.due = true;
  due.push_back(id);
}

std::variant<Watches::Events, Watches::Resync, kv::Denied> Watches::read(WatchId id,
                                                                         const kv::Store& store,
                                                                         std::size_t bytes_most,
                                                                         bool whole_revisions) {
  Watch& watch = watches_.at(id);
  const kv::History& history = store.history();
  ANCHOR_ASSERT(seen_ == store.revision());
  if (auto denied = check_rights(watch, store.access())) {
    close(id);
    return *std::move(denied);
  }
  if (watch.due && watch.next <= history.compacted()) {
    close(id);
    return Resync{history.compacted(), store.revision()};
  }
  Events read{.revision = store.revision()};
  if (watch.due && watch.next <= store.revision()) {
    read_on(watch, history, bytes_most, whole_revisions, read);
  }
  if (read.more) return read;
  watch.next = std::max(watch.next, store.revision().next());
  watch.skipped = 0;
  watch.due = false;
  return read;
}

// Examines a limited number of changes. The next read continues there.
void Watches::read_on(Watch& watch, const kv::History& history, std::size_t bytes_most,
                      bool whole_revisions, Events& read) const {
  const auto first_of = [&](kv::Revision revision) {
    return history.first_after(revision.previous());
  };
  const std::size_t end =
      watch.newest ? first_of(watch.newest->revision) + watch.newest->at + 1 : history.size();
  std::size_t begin = first_of(watch.next);
  std::size_t bytes = 0;
  const auto show = [&](bool last_of_revision) {
    const kv::Change& change = history[begin + *std::exchange(watch.held, std::nullopt)];
    bytes += change.size_bytes();
    read.events.push_back({change, last_of_revision});
  };

  read.events.reserve(std::min<std::size_t>(end - std::min(end, begin), 128));
  std::size_t looked_at = 0;
  for (std::size_t at = begin + watch.skipped; at < end || watch.held; ++at) {
    watch.skipped = at - begin;
    const bool enough = bytes >= bytes_most || (at < end && looked_at++ >= changes_per_read_);
    read.more = enough && !whole_revisions;
    if (read.more) return;
    const std::size_t far = at + changes_per_read_;
    if (enough && far < end && history[far].revision == watch.next) {
      if (watch.held) show(false);
      return take_rest(watch, history, {at, end}, read);
    }
    const bool revision_ends = at == end || history[at].revision != watch.next;
    if (revision_ends && watch.held) show(true);
    if (at == end) return;
    if (revision_ends) {
      watch.next = history[at].revision;
      watch.skipped = 0;
      begin = at;
      read.more = enough;
      if (read.more) return;
    }
    if (!watch.keys.shows(history[at])) {
      at = std::min(shown_part(watch.keys, history, history.rest_of_run(at)).begin, end) - 1;
      continue;
    }
    if (watch.held) show(false);
    watch.held = at - begin;
  }
}

// Moves the watch past its current revision, in a time that depends on the number of runs.
void Watches::take_rest(Watch& watch, const kv::History& history, kv::History::Span unread,
                        Events& read) {
  const std::size_t end = std::min(unread.end, history.first_after(watch.next));
  for (std::size_t at = unread.begin; at < end;) {
    const kv::History::Span run = history.rest_of_run(at);
    history.add_to(read.rest, shown_part(watch.keys, history, run));
    at = run.end;
  }
  ++watch.next;
  watch.skipped = 0;
  read.more = end < unread.end;
}

}  // namespace anchor
