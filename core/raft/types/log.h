#pragma once

#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "core/raft/types/log_outline.h"
#include "core/raft/types/raft_types.h"
#include "core/raft/types/step.h"

namespace anchor::raft {

// The log after its base, the last compacted entry. It has the outline of all entries, and knows
// which are durable. Only the newest entries are in memory; the others are read from the disk when
// a follower needs them (log_reads.h).
// Invariant: base().index <= released_index() <= durable_index() <= last().index.
class Log : private LogOutline {
 public:
  using LogOutline::Configured;

  // `entries` follow those of the outline. Requires: everything given is durable, and meets the
  // requirements of `Recovered`.
  Log(LogOutline released, std::vector<Entry> entries);
  Log(LogPosition base, Configured base_configuration, std::vector<Entry> entries)
      : Log(LogOutline(base, std::move(base_configuration)), std::move(entries)) {}

  using LogOutline::base;
  using LogOutline::bytes;
  using LogOutline::bytes_between;
  using LogOutline::configuration;
  using LogOutline::configuration_at;
  using LogOutline::configuration_index;
  using LogOutline::configurations_from;
  using LogOutline::contains;
  using LogOutline::founding_index;
  using LogOutline::last;
  using LogOutline::possible_agreement;
  using LogOutline::reach_back;
  using LogOutline::term_at;

  // Entries up to this index are durable with the contents that they have here.
  Index durable_index() const { return durable_index_; }
  // Entries up to this index are not in memory.
  Index released_index() const { return released_index_; }

  // Requires: released_index() < index <= last().index.
  const Entry& at(Index index) const;
  // Returns the last of the entries from `from` on that fit into `max_bytes`, but at least `from`.
  // Requires: base().index < from <= last().index.
  Index last_fitting(Index from, std::uint64_t max_bytes) const;
  // Returns those entries. Requires: released_index() < from <= last().index.
  std::vector<Entry> from(Index from, std::uint64_t max_bytes) const;

  // Requires: the entry follows last().
  void append(Entry entry);
  // Removes the entries from `from` on. Requires: released_index() < from <= last().index.
  void truncate_from(Index from);
  // Frees the memory of the entries up to `applied` that are followed by at least `tail_bytes` of
  // durable entries. Requires: `applied` is committed.
  void release(Index applied, std::uint64_t tail_bytes);

  // Removes the entries up to `index`, which a durable snapshot covers.
  // Requires: base().index <= index <= last().index.
  void compact(Index index);
  // Replaces the log by an empty one after `position`, the position of a durable snapshot. Call if
  // this log does not hold that position. Requires: position.index > base().index.
  void restart_after(LogPosition position, Configured configuration);

  // Puts the whole log into the next batch. Requires: all of it is in memory.
  void write_again();

  // Adds all changes not yet handed to the disk to `batch`, whose id must already be set. Returns
  // whether there were any.
  bool take_unwritten(PersistBatch& batch);
  // Records that the batch `id` and all before it are durable.
  void persisted(WriteId id);
  // Returns the first batch after which `index` is durable: `next` if the entry is in no batch yet,
  // and zero if it is durable already. Requires: index <= last().index.
  WriteId write_of(Index index, WriteId next) const;

 private:
  // A batch that is being written. Once it is durable, so are the entries up to `last`.
  struct Write {
    WriteId id;
    Index last;
  };

  void release_up_to(Index index);

  Index released_index_;
  // The entries after `released_index_`.
  std::deque<Entry> entries_;

  Index durable_index_;
  // Ascending by id. A truncation lowers `last` in pending batches, so that completing one does not
  // mark a replacement entry at the same index as durable.
  std::deque<Write> writes_;
  // Entries from here on are in no batch yet.
  Index unwritten_from_;
  // Where the disk's log must be cut before these entries are appended.
  std::optional<Index> unwritten_truncation_;
  // The disk may remove its entries up to here. With `unwritten_reset_` its log restarts after
  // this entry.
  std::optional<Index> unwritten_compaction_;
  bool unwritten_reset_ = false;
};

}  // namespace anchor::raft
