#pragma once

#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "core/raft/configuration.h"
#include "core/raft/raft_types.h"
#include "core/raft/step.h"

namespace anchor::raft {

// The log after its base, the last compacted entry. It holds all entries in memory, and knows which
// of them are durable and which hold configurations.
// Invariants: entries are contiguous from base().index + 1; their terms do not fall; base().index
// <= durable_index() <= last().index.
class Log {
 public:
  struct Configured {
    Index index;
    SharedConfiguration configuration;
  };

  // Requires: everything given is durable, and meets the requirements of `Recovered`.
  Log(LogPosition base, Configured base_configuration, std::vector<Entry> entries);

  LogPosition base() const { return base_; }
  LogPosition last() const;
  // Entries up to this index are durable with the contents that they have here.
  Index durable_index() const { return durable_index_; }

  // Returns nullopt before the base and after the end.
  std::optional<Term> term_at(Index index) const;
  bool contains(LogPosition position) const { return term_at(position.index) == position.term; }
  // Requires: base().index < index <= last().index.
  const Entry& at(Index index) const;
  // Returns the entries from `from` on that fit into `max_bytes`, but at least one.
  // Requires: base().index < from <= last().index.
  std::vector<Entry> from(Index from, std::uint64_t max_bytes) const;

  // Returns the last position in this log whose index and term are both at most those of
  // `position`. Below a mismatch at `position`, this is the last place where two logs can match.
  // The result lets the leader skip whole terms in one round trip (dissertation 3.5). If the search
  // passes the base, returns a position before the base, with the term of `position`.
  LogPosition possible_agreement(LogPosition position) const;

  // The newest configuration in the log, committed or not (dissertation 4.1), or else the base's.
  // Null only on a server that was never told any configuration.
  const SharedConfiguration& configuration() const { return configurations_.back().configuration; }
  Index configuration_index() const { return configurations_.back().index; }
  // On a founder, returns the index of the entry with the first configuration, which every founder
  // stores before it sends its first message. Returns zero on other servers, and after that entry
  // is compacted.
  Index founding_index() const {
    return configurations_.front().configuration == nullptr ? base_.index.next() : Index();
  }
  // Returns the newest configuration up to `index`. Same precondition as configurations_from().
  const Configured& configuration_at(Index index) const;
  // Returns the newest configuration up to `index` and all later ones in the log, ascending.
  // Requires: `index` is not before the base, nor before the snapshot that the log was recovered
  // with.
  std::span<const Configured> configurations_from(Index index) const;

  // Requires: the entry follows last().
  void append(Entry entry);
  // Removes the entries from `from` on. Requires: base().index < from <= last().index.
  void truncate_from(Index from);

  // Removes the entries up to `index`, which a durable snapshot covers.
  // Requires: base().index <= index <= last().index.
  void compact(Index index);
  // Replaces the log by an empty one after `position`, the position of a durable snapshot. Call if
  // this log does not hold that position. Requires: position.index > base().index.
  void restart_after(LogPosition position, Configured configuration);

  // The size of all entries.
  std::uint64_t bytes() const { return bytes_; }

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

  LogPosition base_;
  std::deque<Entry> entries_;
  // Invariant: the sum over the entries.
  std::uint64_t bytes_ = 0;
  // Ascending by index; the first is the base's.
  std::vector<Configured> configurations_;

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
