#include "core/kv/store/entry_note.h"

#include <algorithm>
#include <atomic>
#include <string_view>

#include "core/kv/commands/command_kind.h"

namespace anchor::kv {
namespace {

struct EntryNote {
  std::atomic<std::uint64_t> index;  // zero: none
  std::atomic<bool> between_slices;
  std::atomic<const char*> kind;  // written after the fields below, which it makes valid
  std::atomic<std::uint64_t> user;
  // Stays between entries, so that a user's consecutive entries need only one lookup.
  std::array<std::atomic<char>, sizeof(NotedEntry::user_name)> user_name;
};
constinit EntryNote entry_note{};

void note_user(const Caller& caller, const Access& access) {
  const User* user = access.user_of(caller);
  const std::string_view name = user != nullptr ? user->name : std::string_view();
  const std::size_t size = std::min(name.size(), entry_note.user_name.size() - 1);
  for (std::size_t i = 0; i < size; ++i)
    entry_note.user_name[i].store(name[i], std::memory_order_release);
  entry_note.user_name[size].store('\0', std::memory_order_release);
  entry_note.user.store(caller.user.value(), std::memory_order_release);
}

}  // namespace

void note_entry(std::uint64_t index) {
  if (entry_note.index != index) entry_note.kind.store(nullptr, std::memory_order_release);
  entry_note.between_slices.store(false, std::memory_order_release);
  entry_note.index.store(index, std::memory_order_release);
}

void note_command(const Command& command, const Access& access) {
  const std::uint64_t user = command.caller.user.value();
  if (entry_note.user != user || (user != 0 && entry_note.user_name[0] == '\0'))
    note_user(command.caller, access);
  entry_note.kind.store(kind_name(command.body), std::memory_order_release);
}

void end_entry_note(bool unfinished) {
  if (!unfinished) entry_note.index.store(0, std::memory_order_release);
  entry_note.between_slices.store(unfinished, std::memory_order_release);
}

std::optional<NotedEntry> noted_entry() {
  NotedEntry entry{.index = entry_note.index,
                   .kind = entry_note.kind,
                   .between_slices = entry_note.between_slices};
  if (entry.kind != nullptr) {
    entry.user = UserId(entry_note.user.load());
    std::ranges::copy(entry_note.user_name, entry.user_name.begin());
  }
  if (entry.index == 0 || entry.index != entry_note.index) return std::nullopt;
  return entry;
}

}  // namespace anchor::kv
