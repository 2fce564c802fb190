#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/fair_queue.h"
#include "core/base/strong.h"
#include "core/kv/store/store.h"
#include "core/replica/reads/range_index.h"

namespace anchor {

struct WatchIdTag;
using WatchId = Strong<WatchIdTag>;

// What a watch shows: the changes of one key, of all keys with a prefix, or of a range.
struct WatchedKeys {
  std::string key;
  bool prefix = false;
  // If set, only the keys in this range, which all have the prefix.
  std::optional<kv::KeyRange> bounds{};
  bool shows_puts = true;
  bool shows_deletes = true;

  // Requires: the range is not empty.
  static WatchedKeys of_range(const kv::KeyRange& range);

  bool contains(std::string_view other) const {
    if (bounds) return bounds->contains(other);
    return prefix ? other.starts_with(key) : other == key;
  }
  bool shows(const kv::Change& change) const {
    return (change.after ? shows_puts : shows_deletes) && contains(change.key());
  }
  kv::KeyRange range() const {
    if (bounds) return *bounds;
    return prefix ? kv::KeyRange::of_prefix(key) : kv::KeyRange::of_key(key);
  }
  friend bool operator==(const WatchedKeys&, const WatchedKeys&) = default;
};

// Delivers the changes of watched keys in the order of their revisions, each once. A watch stores
// only its position. Events are read from the store's history when the client has room for them, so
// a slow client costs nothing; if changes that it has not read are compacted, its watch ends.
// Writes to keys that a watch does not cover cost it nothing either.
//
// Telling each of many watches about each of many changes would stall the server. Beyond a limit,
// the watches of a key only learn together that they have missed something. sweep() then wakes them
// a few at a time, and each searches the history itself. If even looking up the watches of all
// changes takes too long, sweep() continues with that too. It also wakes the watches after a gap,
// which is a snapshot that replaces changes before they were seen.
class Watches {
 public:
  // A change, and whether it is the last watched change of its revision. A client that has seen the
  // last one need not see the revision again.
  struct Event {
    kv::Change change;
    bool last_of_revision = false;
  };
  // The next events. If there are none and `more` is false, nothing watched has changed up to and
  // including `revision`.
  struct Events {
    std::vector<Event> events{};
    kv::Revision revision{};
    // The next read may return more events.
    bool more = false;
    // Only if whole revisions are read: the remaining watched changes of a large revision. They
    // follow `events`, in which no change of that revision is marked as the last.
    kv::History::Excerpt rest{};
    std::size_t examined = 0;  // changes
  };
  // Changes that the watch has not read were compacted. The watch is closed.
  struct Resync {
    kv::Revision compacted;  // the oldest revision at which the state can be read
    kv::Revision revision;
  };

  // `changes_per_read` is the maximum number of changes in the history that a read examines.
  // `visits` limits how often one call of notice() or sweep() looks at a watch; it is not zero.
  explicit Watches(std::size_t changes_per_read = 1000, std::size_t visits = UINT32_MAX)
      : changes_per_read_(changes_per_read), visits_(visits) {}

  // Opens a watch for changes from revision `from` on, which may be a future one. Call read() to
  // find out whether there are events already.
  WatchId open(WatchedKeys keys, kv::Revision from, const Caller& caller = {});
  void close(WatchId id);
  std::size_t size() const { return watches_.size(); }

  // Call when the store has advanced, or was replaced by a snapshot's. Returns the watches that had
  // nothing to read before this call and may have events now, in the order of their ids.
  std::vector<WatchId> notice(const kv::Store& store);
  // Returns the next of such watches that notice() has left out. Call until is_swept().
  std::vector<WatchId> sweep(const kv::Store& store);
  bool is_swept() const { return !lags() && unused_.empty() && !any_missed() && !rights_swept_; }
  // Returns whether changes are yet to be looked up. An idle watch then reads an older revision.
  bool lags() const { return !backlog_.empty(); }
  // Returns whether the watch may have events of which it was not told yet. Requires: !lags().
  bool has_missed(WatchId id) const;
  // Returns false only if has_missed() is false for all watches.
  bool any_missed() const { return !sweeps_.empty() || gap_swept_; }
  // Returns the next events, up to about `bytes_most` bytes; a long history is searched in several
  // reads. A revision may be split between two reads, unless `whole_revisions` is set. If the
  // watch's caller may not read its keys, the watch is closed. Requires: the watch is open, and
  // notice() has seen the current store.
  std::variant<Events, Resync, kv::Denied> read(WatchId id, const kv::Store& store,
                                                std::size_t bytes_most,
                                                bool whole_revisions = false);

 private:
  // The position of a change in the history: its revision, and its number within that, from zero.
  struct Place {
    kv::Revision revision;
    std::size_t at = 0;
  };
  struct Watch {
    WatchedKeys keys;
    // Where the next read starts: a revision, and the number of its changes already examined. While
    // `due` is false, the watch has no unread events, and notice() moves this position directly to
    // the next watched change.
    kv::Revision next;
    std::size_t skipped = 0;
    // The offset, within revision `next`, of a watched change that was found but not returned yet.
    // It is held back until it is known whether it is the last watched change of the revision.
    std::optional<std::size_t> held{};
    // The newest watched change, after which no search is needed; nullopt if it is unknown.
    std::optional<Place> newest{};
    bool due = false;
    // The value of `gaps_` that the fields above allow for. Call pass_gap() before using them.
    std::uint32_t gaps = 0;
    Caller caller{};
    // The kv::Access::version_of() the caller when it last had the right to read the keys.
    std::optional<std::uint64_t> checked_version{};
  };
  enum class Kind : std::uint8_t { kKey, kPrefix, kRange };
  // The watches of one key, of one prefix, or of the ranges whose keys begin with one prefix.
  struct Group {
    std::set<WatchId> ids;
    RangeIndex ranges;  // their bounds
    // The first and the last revision that they have missed; zero if there is none.
    kv::Revision missed_from;
    kv::Revision missed_to;
    // The watches up to this one are swept, and have missed only revisions from `again_from` on.
    WatchId swept;
    kv::Revision again_from;

    // Returns the first revision that the watch may have missed.
    std::optional<kv::Revision> missed_by(WatchId id, const Watch& watch) const;
    // Makes the watch search for what it has missed. Returns whether it had nothing to read before.
    bool catch_up(WatchId id, Watch& watch) const;
  };

  using Groups = std::map<std::string, Group, std::less<>>;

  // The next change to look up in a history, and its place.
  struct Unseen {
    std::size_t at = 0;
    Place place{};
  };

  // Looks up changes while `lookups` last. Returns whether it has reached the history's end.
  bool look_up(const kv::History& history, Unseen& next, std::size_t& lookups,
               std::vector<WatchId>& due);
  static Kind kind_of(const WatchedKeys& keys);
  Groups& groups_of(Kind kind) { return groups_[std::to_underlying(kind)]; }
  const Group& group_of(const Watch& watch) const {
    return groups_[std::to_underlying(kind_of(watch.keys))].at(watch.keys.key);
  }
  // Calls `tell` for the group's watches that may cover a key from `first` to `last`. If they are
  // too many, the group misses these changes instead.
  template <typename Tell>
  void visit(Kind kind, Group& group, std::string_view first, std::string_view last,
             kv::Revision revision, std::vector<WatchId>& due, const Tell& tell);
  void miss(Group& group, kv::Revision revision);
  // Makes the watch search for all that it has missed.
  void wake(const Group& group, WatchId id, std::vector<WatchId>& due);
  void drop_oldest_backlog();
  void queue_sweep(const Group& group);
  void sweep_slice(Group& group, std::vector<WatchId>& due);
  void sweep_rights(const kv::Access& access, std::vector<WatchId>& due);
  void sweep_gap(std::vector<WatchId>& due);
  // Makes the watch search after a gap. Returns whether it had nothing to read before.
  bool pass_gap(Watch& watch) const;
  std::vector<WatchId> notice_changes(const kv::Store& store);
  static std::optional<kv::Denied> check_rights(Watch& watch, const kv::Access& access);
  static void fit_places(Watch& watch, const kv::History& history);
  void read_on(Watch& watch, const kv::History& history, std::size_t bytes_most,
               bool whole_revisions, Events& read) const;
  static void take_rest(Watch& watch, const kv::History& history, kv::History::Span unread,
                        Events& read);
  // `place` is that of the run's first change.
  void note_run(const kv::History& history, kv::History::Span run, const Place& place,
                std::vector<WatchId>& due);
  // Returns the cost, in lookups.
  std::size_t note(const kv::Change& change, const Place& place, std::vector<WatchId>& due);
  void note(WatchId id, const kv::Change& change, const Place& place, std::vector<WatchId>& due);

  std::size_t changes_per_read_;
  std::size_t visits_;
  std::size_t visits_left_ = 0;
  // A search that finds too many ranges uses up no visits. After one, others give up sooner.
  bool search_has_failed_ = false;
  std::vector<std::uint64_t> found_;  // by the last search
  // For one call. It must exceed what an ordinary step changes, or the backlog would never end.
  std::size_t lookups_ = 4 * visits_;
  // With these copies, a compaction ends only the watches whose own changes it removes.
  std::deque<std::pair<kv::History, Unseen>> backlog_;
  std::deque<kv::History> unused_;
  WatchId last_id_;
  std::map<WatchId, Watch> watches_;
  std::array<Groups, 3> groups_;  // by Kind
  // The number of watches for each length of a prefix.
  std::map<std::size_t, std::size_t> prefix_lengths_;
  // Groups that have missed changes.
  FairQueue<std::pair<std::string, Kind>> sweeps_;
  // While rights are being checked: the last checked watch.
  std::optional<WatchId> rights_swept_;
  // The number of gaps so far, and the store's revision after the last one.
  std::uint32_t gaps_ = 0;
  kv::Revision gap_end_;
  // While watches are woken after a gap: the last one that was visited.
  std::optional<WatchId> gap_swept_;
  // The newest revision of the store whose changes were processed.
  kv::Revision seen_;
  std::uint64_t seen_access_version_ = 0;
};

}  // namespace anchor
