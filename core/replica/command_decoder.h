#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/kv/store/entry_note.h"
#include "core/replica/replica_state.h"

namespace anchor {

// Decodes committed commands in order. Large ones are decoded several at a time, because their
// values are hashed faster together.
class CommandDecoder {
 public:
  explicit CommandDecoder(const ReplicaState& replica) : replica_(replica) {}

  // Returns nullopt if the entry has no valid command. Requires: it follows that of the last call.
  std::optional<kv::Command> next(const raft::Entry& entry) {
    constexpr std::uint64_t kLargeBytes = 2 << 10;
    constexpr std::uint64_t kHugeBytes = 64 << 10;
    const std::uint64_t bytes = raft::entry_bytes(entry);
    if (ahead_.empty() && (bytes < kLargeBytes || bytes > kHugeBytes || replica_.applies_slices))
      return decode(entry);
    if (ahead_.empty()) decode_ahead(entry.index, kHashLanes * kHugeBytes);
    kv::note_entry(entry.index.value());
    std::optional<kv::Command> command = std::move(ahead_.back());
    ahead_.pop_back();
    return command;
  }

 private:
  static std::optional<kv::Command> decode(const raft::Entry& entry) {
    kv::note_entry(entry.index.value());
    const auto* encoded = std::get_if<raft::Command>(&entry.payload);
    return encoded != nullptr ? kv::command_to_apply(encoded->payload, entry.term.value())
                              : std::nullopt;
  }

  void decode_ahead(raft::Index first, std::uint64_t most_bytes) {
    const raft::Log& log = replica_.raft.log();
    const raft::Index last =
        std::min({first + (4 * kHashLanes - 1), log.last_fitting(first, most_bytes),
                  replica_.raft.commit_index()});
    ahead_.resize(last - first + 1);
    kv::ValueHasher hasher;
    for (raft::Index index = first; index <= last; ++index) {
      std::optional<kv::Command>& command = ahead_[last - index] = decode(log.at(index));
      if (command) kv::hash_plain_values(command->body, hasher);
    }
    hasher.finish();
  }

  const ReplicaState& replica_;
  std::vector<std::optional<kv::Command>> ahead_;  // the next one last
};

}  // namespace anchor
