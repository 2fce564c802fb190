#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "core/kv/commands/command.h"

// Notes which log entry is being applied, for the last message of a process that crashes.
//
// A signal handler needs the note, so there is one for the whole process. The core only writes it,
// and no decision depends on it. It is meaningful while only one thread applies entries. No
// destructor ends the note, because it must outlast an exception that ends the process.
namespace anchor::kv {

// Call before an entry is decoded, and again before each further slice.
void note_entry(std::uint64_t index);
// Adds the entry's command. `access` is that of the state before the entry.
void note_command(const Command& command, const Access& access);
// Call when the thread turns to other work. `unfinished`: more slices of the entry will follow.
void end_entry_note(bool unfinished = false);

struct NotedEntry {
  std::uint64_t index = 0;
  const char* kind = nullptr;  // null if no command was decoded
  UserId user{};
  std::array<char, 65> user_name{};  // ends with a zero; empty if it is unknown
  bool between_slices = false;
};
// Returns nullopt if no entry is being applied, or if the entry ends during the call. Any thread
// and signal handlers may call this.
std::optional<NotedEntry> noted_entry();

}  // namespace anchor::kv
