#include "core/replica/reads/watches.h"

#include <algorithm>
#include <bit>
#include <ranges>
#include <utility>

#include "core/base/assert.h"

namespace anchor {
namespace {

// A change is looked up once for each length of a watched prefix. Longer prefixes than this are
// shortened to a power of two, and watched as ranges, which leaves 134 lengths.
constexpr std::size_t kExactPrefixBytes = 128;
// This many prefixes of one key count as a further lookup. A change then counts as four at most, so
// that the lookups of a call still cover the puts of a step.
constexpr std::size_t kPrefixesPerLookup = 40;
// After this many changes of other keys in a row, a read searches the history by key.
constexpr std::size_t kMissesBeforeSearch = 16;

// Returns the changes that a watch shows. If there are none, both indexes are the end of the run.
kv::History::Span shown_part(const WatchedKeys& keys, const kv::History& history,
                             kv::History::Span run) {
  const kv::History::Span none{run.end, run.end};
  if (run.end - run.begin == 1) return keys.shows(history[run.begin]) ? run : none;
  const kv::History::Span part = keys.shows_deletes ? history.part_in(run, keys.range()) : none;
  return part.begin < part.end ? part : none;
}

// Returns the index of the run's first change that is not before all ranges which the run overlaps.
// So a run that deletes keys on both sides of the ranges, but none among them, concerns none.
std::size_t skip_to_ranges(const RangeIndex& ranges, const kv::History& history,
                           kv::History::Span run) {
  std::vector<std::uint64_t> none;
  const auto indexes = std::views::iota(run.begin, run.end);
  const auto first = std::ranges::partition_point(indexes, [&](std::size_t at) {
    return ranges.find(history[run.begin].key(), history[at].key(), 0, none);
  });
  return first == indexes.end() ? run.end : *first;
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
  if (keys.prefix && keys.key.size() > kExactPrefixBytes) {
    keys.bounds = keys.range();
    keys.key.resize(std::bit_floor(keys.key.size()));
  }
  const WatchId id = ++last_id_;
  Group& group = groups_of(kind_of(keys))[keys.key];
  group.ids.insert(id);
  if (keys.prefix) ++prefix_lengths_[keys.key.size()];
  // Revision 1 is that of the empty store.
  const kv::Revision next = std::max(from, kv::Revision(2));
  Watch& watch = watches_[id];
  watch = {.keys = std::move(keys), .next = next, .due = true, .gaps = gaps_, .caller = caller};
  if (watch.keys.bounds) group.ranges.insert(*watch.keys.bounds, id.value());
  return id;
}

Watches::Kind Watches::kind_of(const WatchedKeys& keys) {
  if (keys.bounds) return Kind::kRange;
  return keys.prefix ? Kind::kPrefix : Kind::kKey;
}

void Watches::close(WatchId id) {
  const auto closed = watches_.extract(id);
  if (closed.empty()) return;
  const WatchedKeys& keys = closed.mapped().keys;
  Groups& others = groups_of(kind_of(keys));
  const auto found = others.find(keys.key);
  if (keys.bounds) found->second.ranges.erase(*keys.bounds, id.value());
  found->second.ids.erase(id);
  if (found->second.ids.empty()) others.erase(found);
  if (!keys.prefix) return;
  const auto length = prefix_lengths_.find(keys.key.size());
  if (--length->second == 0) prefix_lengths_.erase(length);
}

std::vector<WatchId> Watches::notice(const kv::Store& store) {
  std::vector<WatchId> due = notice_changes(store);
  if (rights_swept_ || seen_access_version_ == store.access().version()) return due;
  sweep_rights(store.access(), due);
  std::ranges::sort(due);
  return due;
}

// Finds the idle watches that must end. Until that is done, only read() knows their rights.
void Watches::sweep_rights(const kv::Access& access, std::vector<WatchId>& due) {
  for (std::size_t left = visits_;;) {
    if (!rights_swept_ && std::exchange(seen_access_version_, access.version()) == access.version())
      return;
    for (auto next = watches_.upper_bound(rights_swept_.value_or(WatchId()));
         next != watches_.end(); ++next) {
      auto& [id, watch] = *next;
      if (!watch.due && check_rights(watch, access)) due.push_back(id);
      rights_swept_ = id;
      if (--left == 0) return;
    }
    rights_swept_.reset();
  }
}

std::optional<kv::Denied> Watches::check_rights(Watch& watch, const kv::Access& access) {
  if (!access.enabled()) return std::nullopt;
  const auto version = access.version_of(watch.caller.user);
  if (version && version == watch.checked_version) return std::nullopt;
  auto denied = access.check(watch.caller, kv::Right::kRead, watch.keys.range());
  if (!denied) watch.checked_version = version;
  return denied;
}

std::vector<WatchId> Watches::notice_changes(const kv::Store& store) {
  std::vector<WatchId> due;
  if (seen_ == store.revision()) return due;
  // A wrong state was replaced by one with a lower revision.
  if (store.revision() < seen_) {
    seen_ = {};
    while (lags()) drop_oldest_backlog();
  }
  visits_left_ = visits_;
  search_has_failed_ = false;
  const kv::History& history = store.history();
  if (seen_ < history.compacted()) {
    while (lags()) drop_oldest_backlog();
    // Changes after `seen_` were compacted, so every watch may have missed some.
    ++gaps_;
    gap_end_ = history.newest();
    gap_swept_ = WatchId();
    sweep_gap(due);
  } else {
    Unseen next{watches_.empty() ? history.size() : history.first_after(seen_)};
    std::size_t lookups = lags() ? 0 : lookups_;
    if (!look_up(history, next, lookups, due)) backlog_.emplace_back(history, next);
    std::ranges::sort(due);
  }
  seen_ = std::max(seen_, store.revision());
  return due;
}

void Watches::sweep_gap(std::vector<WatchId>& due) {
  if (!gap_swept_) return;
  auto next = watches_.upper_bound(*gap_swept_);
  for (std::size_t left = visits_; left > 0 && next != watches_.end(); --left, ++next) {
    if (pass_gap(next->second)) due.push_back(next->first);
    gap_swept_ = next->first;
  }
  if (next == watches_.end()) gap_swept_.reset();
}

bool Watches::pass_gap(Watch& watch) const {
  if (std::exchange(watch.gaps, gaps_) == gaps_) return false;
  // If the state before was wrong, what the watch has read of its current revision may be too.
  watch.skipped = 0;
  watch.held.reset();
  watch.newest.reset();
  return watch.next <= gap_end_ && !std::exchange(watch.due, true);
}

// Looks up the watches of each change, or the changes of each watch, whichever are fewer.
bool Watches::look_up(const kv::History& history, Unseen& next, std::size_t& lookups,
                      std::vector<WatchId>& due) {
  std::size_t groups = 0;
  for (const Groups& of_kind : groups_) groups += of_kind.size();
  auto& [at, place] = next;
  while (at < history.size() && lookups > 0) {
    const kv::History::Span run = history.rest_of_run(at);
    if (history[at].revision != place.revision) place = {history[at].revision, 0};
    if (groups < run.end - at && groups <= lookups) {
      note_run(history, run, place, due);
      lookups -= groups;
      place.at += run.end - std::exchange(at, run.end);
    }
    for (; at < run.end && lookups > 0; ++at, ++place.at)
      lookups -= std::min(lookups, note(history[at], place, due));
  }
  return at == history.size();
}

// A group of one key or prefix that has missed a change misses all further ones, until it is swept.
// A group of ranges does not, or one busy range would keep all others in an endless sweep.
template <typename Tell>
void Watches::visit(Kind kind, Group& group, std::string_view first, std::string_view last,
                    kv::Revision revision, std::vector<WatchId>& due, const Tell& tell) {
  // Revisions go back when a wrong state is replaced.
  group.missed_from = std::min(group.missed_from, revision);
  group.again_from = std::min(group.again_from, revision);
  const bool may_visit_all = group.ids.size() <= visits_left_;
  if (kind != Kind::kRange) {
    if (group.missed_to != kv::Revision() || !may_visit_all) return miss(group, revision);
    visits_left_ -= group.ids.size();
    for (const WatchId id : group.ids) tell(id);
    return;
  }
  found_.clear();
  const std::size_t most = search_has_failed_ && !may_visit_all ? 0 : visits_left_;
  if (!group.ranges.find(first, last, most, found_)) {
    search_has_failed_ = true;
    return miss(group, revision);
  }
  visits_left_ -= found_.size();
  for (const std::uint64_t id : found_) {
    wake(group, WatchId(id), due);
    tell(WatchId(id));
  }
}

void Watches::note_run(const kv::History& history, kv::History::Span run, const Place& place,
                       std::vector<WatchId>& due) {
  const auto place_of = [&](std::size_t at) {
    return Place{place.revision, place.at + at - run.begin};
  };
  const std::string_view first = history[run.begin].key();
  const std::string_view last = history[run.end - 1].key();
  const auto tell = [&](WatchId id) {
    const auto [begin, end] = shown_part(watches_.at(id).keys, history, run);
    if (begin == end) return;
    note(id, history[begin], place_of(begin), due);
    note(id, history[end - 1], place_of(end - 1), due);
  };
  for (const Kind kind : {Kind::kKey, Kind::kPrefix, Kind::kRange}) {
    for (auto& [key, group] : groups_of(kind)) {
      if (key > last) break;
      if (key < first && !first.starts_with(key)) continue;
      auto [begin, end] = history.part_in(run, WatchedKeys{key, kind != Kind::kKey}.range());
      if (kind == Kind::kRange && begin < end)
        begin = skip_to_ranges(group.ranges, history, {begin, end});
      if (begin >= end) continue;
      visit(kind, group, history[begin].key(), history[end - 1].key(), place.revision, due, tell);
    }
  }
}

std::size_t Watches::note(const kv::Change& change, const Place& place, std::vector<WatchId>& due) {
  const std::string_view key = change.key();
  const auto tell_group = [&](Kind kind, std::string_view name) {
    const auto found = groups_of(kind).find(name);
    if (found == groups_of(kind).end()) return;
    visit(kind, found->second, key, key, place.revision, due,
          [&](WatchId id) { note(id, change, place, due); });
  };
  tell_group(Kind::kKey, key);
  std::size_t prefixes = 0;
  for (const auto& [length, count] : prefix_lengths_) {
    if (length > key.size()) break;
    ++prefixes;
    tell_group(Kind::kPrefix, key.substr(0, length));
    tell_group(Kind::kRange, key.substr(0, length));
  }
  return 1 + prefixes / kPrefixesPerLookup;
}

void Watches::note(WatchId id, const kv::Change& change, const Place& place,
                   std::vector<WatchId>& due) {
  Watch& watch = watches_.at(id);
  if (pass_gap(watch)) due.push_back(id);
  // The watch may begin at a later revision.
  if (watch.next > place.revision || !watch.keys.shows(change)) return;
  watch.newest = place;
  if (watch.due) return;
  watch.next = place.revision;
  watch.skipped = place.at;
  watch.due = true;
  due.push_back(id);
}

// --- Missed changes -----------------------------------------------------------------------------

void Watches::miss(Group& group, kv::Revision revision) {
  if (group.missed_to == kv::Revision()) {
    group.missed_from = revision;
    queue_sweep(group);
  } else if (group.swept != WatchId() && group.again_from == kv::Revision()) {
    group.again_from = revision;
  }
  group.missed_to = revision;
}

void Watches::queue_sweep(const Group& group) {
  const Watch& newest = watches_.at(*group.ids.rbegin());
  sweeps_.push(newest.caller.sender, 1, {newest.keys.key, kind_of(newest.keys)});
}

std::optional<kv::Revision> Watches::Group::missed_by(WatchId id, const Watch& watch) const {
  const kv::Revision from = id <= swept ? again_from : missed_from;
  if (from == kv::Revision() || missed_to < watch.next) return std::nullopt;
  return std::max(from, watch.next);
}

bool Watches::Group::catch_up(WatchId id, Watch& watch) const {
  const std::optional<kv::Revision> from = missed_by(id, watch);
  if (!from) return false;
  watch.newest.reset();
  if (std::exchange(watch.due, true)) return false;
  watch.next = *from;
  return true;
}

void Watches::wake(const Group& group, WatchId id, std::vector<WatchId>& due) {
  Watch& watch = watches_.at(id);
  if (pass_gap(watch)) due.push_back(id);
  if (group.catch_up(id, watch)) due.push_back(id);
}

bool Watches::has_missed(WatchId id) const {
  if (!any_missed()) return false;
  const Watch& watch = watches_.at(id);
  if (watch.gaps != gaps_ && watch.next <= gap_end_) return true;
  return group_of(watch).missed_by(id, watch).has_value();
}

std::vector<WatchId> Watches::sweep(const kv::Store& store) {
  std::vector<WatchId> due;
  if (!unused_.empty()) unused_.front().release(visits_);
  while (!unused_.empty() && !unused_.front().has_unused()) unused_.pop_front();
  sweep_rights(store.access(), due);
  sweep_gap(due);
  visits_left_ = visits_;
  search_has_failed_ = false;
  for (std::size_t lookups = lookups_; lags(); drop_oldest_backlog()) {
    if (!look_up(backlog_.front().first, backlog_.front().second, lookups, due)) return due;
  }
  for (visits_left_ = visits_; visits_left_ > 0 && !sweeps_.empty();) {
    const auto [key, kind] = sweeps_.pop();
    Groups& groups = groups_of(kind);
    if (const auto found = groups.find(key); found != groups.end()) sweep_slice(found->second, due);
  }
  return due;
}

// The copy may be the last holder of a million deleted keys.
void Watches::drop_oldest_backlog() {
  unused_.emplace_back(std::move(backlog_.front().first)).discard();
  backlog_.pop_front();
}

void Watches::sweep_slice(Group& group, std::vector<WatchId>& due) {
  constexpr std::size_t kSliceWatches = 64;
  if (group.missed_to == kv::Revision()) return;
  auto next = group.ids.upper_bound(group.swept);
  for (std::size_t left = std::min(kSliceWatches, visits_left_);
       left > 0 && next != group.ids.end(); --left) {
    wake(group, *next, due);
    group.swept = *next++;
    --visits_left_;
  }
  if (next == group.ids.end()) {
    group.swept = {};
    group.missed_from = std::exchange(group.again_from, {});
    if (group.missed_from == kv::Revision()) group.missed_to = {};
  }
  if (group.missed_to != kv::Revision()) queue_sweep(group);
}

// --- Reading ------------------------------------------------------------------------------------

std::variant<Watches::Events, Watches::Resync, kv::Denied> Watches::read(WatchId id,
                                                                         const kv::Store& store,
                                                                         std::size_t bytes_most,
                                                                         bool whole_revisions) {
  Watch& watch = watches_.at(id);
  const kv::History& history = store.history();
  ANCHOR_ASSERT(seen_ == store.revision());
  pass_gap(watch);
  if (auto denied = check_rights(watch, store.access())) {
    close(id);
    return *std::move(denied);
  }
  if (!sweeps_.empty()) group_of(watch).catch_up(id, watch);
  if (watch.due && watch.next <= history.compacted()) {
    close(id);
    return Resync{history.compacted(), store.revision()};
  }
  if (lags() && !watch.due) {
    const auto& [unseen, next] = backlog_.front();
    const kv::Revision unread = std::max(unseen[next.at].revision, watch.next);
    return Events{.revision = std::min(unread.previous(), store.revision())};
  }
  if (lags()) watch.newest.reset();
  Events read{.revision = store.revision()};
  if (watch.due && watch.next <= store.revision()) {
    fit_places(watch, history);
    read_on(watch, history, bytes_most, whole_revisions, read);
  }
  if (read.more) return read;
  watch.next = std::max(watch.next, store.revision().next());
  watch.skipped = 0;
  watch.due = false;
  return read;
}

// If a state was wrong, a snapshot may have brought a history that the watch's places do not fit.
void Watches::fit_places(Watch& watch, const kv::History& history) {
  const auto first_of = [&](kv::Revision revision) {
    return history.first_after(revision.previous());
  };
  if (watch.newest && first_of(watch.newest->revision) + watch.newest->at >= history.size())
    watch.newest.reset();
  const std::size_t begin = first_of(watch.next);
  watch.skipped = std::min(watch.skipped, history.size() - begin);
  if (watch.held &&
      (*watch.held >= watch.skipped || !watch.keys.shows(history[begin + *watch.held])))
    watch.held.reset();
}

// Examines a limited number of changes. The next read continues there.
void Watches::read_on(Watch& watch, const kv::History& history, std::size_t bytes_most,
                      bool whole_revisions, Events& read) const {
  const auto first_of = [&](kv::Revision revision) {
    return history.first_after(revision.previous());
  };
  std::size_t begin = first_of(watch.next);
  std::size_t end = history.size();
  // The watch may have searched beyond its newest change before that was looked up.
  if (watch.newest)
    end = std::max(first_of(watch.newest->revision) + watch.newest->at + 1, begin + watch.skipped);
  std::size_t bytes = 0;
  std::size_t misses = 0;
  const auto show = [&](bool last_of_revision) {
    const kv::Change& change = history[begin + *std::exchange(watch.held, std::nullopt)];
    bytes += change.size_bytes();
    read.events.push_back({change, last_of_revision});
  };

  read.events.reserve(std::min<std::size_t>(end - std::min(end, begin), 128));
  for (std::size_t at = begin + watch.skipped; at < end || watch.held; ++at) {
    watch.skipped = at - begin;
    const bool enough = bytes >= bytes_most || (at < end && read.examined++ >= changes_per_read_);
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
      // A read that has enough must not skip the end of its revision.
      if (enough || ++misses % kMissesBeforeSearch != 0) continue;
      const auto others = history.skip_outside({at + 1, end}, watch.keys.range(),
                                               changes_per_read_ - read.examined);
      read.examined += others.work;
      at = others.end - 1;
      if (history[at].revision == watch.next) continue;
      if (watch.held) show(true);
      watch.next = history[at].revision;
      begin = first_of(watch.next);
      continue;
    }
    misses = 0;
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
