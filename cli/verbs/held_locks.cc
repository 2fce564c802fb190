#include "cli/verbs/held_locks.h"

#include <map>
#include <utility>

#include "cli/command/input.h"
#include "cli/http/answer.h"
#include "cli/verbs/key_list.h"
#include "core/replica/locks/locks.h"

namespace anchor::cli {
namespace {

constexpr std::string_view kAllLines = "lock/";

// Returns the held locks whose keys begin with `prefix`, which must not select only a part of a
// lock's waiting line.
std::expected<std::vector<HeldLock>, Failure> held_locks_in(Client& client,
                                                            const std::string& prefix,
                                                            bool with_texts) {
  std::map<std::string, HeldLock, std::less<>> locks;
  KeyPages pages(client, {.prefix = prefix, .keys_only = !with_texts});
  while (true) {
    const auto page = TRY(pages.next());
    if (!page) break;
    for (const Json& item : list_in(*page, "kvs")) {
      auto key = TRY(bytes_in(item, "key", "key_encoding"));
      const auto name = Locks::name_of(key);
      const std::uint64_t lease = number_in(item, "lease");
      // A key without a lease has no place in the line.
      if (!name || lease == 0) continue;
      const std::uint64_t token = number_in(item, "create_revision");
      const auto [found, added] = locks.try_emplace(std::string(*name));
      HeldLock& lock = found->second;
      if (!added) ++lock.waiting;
      if (!added && lock.token < token) continue;
      lock = {.name = found->first,
              .key = std::move(key),
              .token = token,
              .lease = lease,
              .waiting = lock.waiting};
      if (with_texts)
        lock.text = TRY(bytes_in(item, "value", "encoding")).substr(0, Locks::kTextBytes);
    }
  }
  std::vector<HeldLock> found;
  for (auto& [name, lock] : locks) found.push_back(std::move(lock));
  return found;
}

// Returns the prefix of all lines that may contain one of the keys; empty if there are none.
std::string lines_of(const Written& written) {
  const std::string& key = written.key;
  if (!written.prefix) {
    const auto name = Locks::name_of(key);
    return name ? Locks::line_of(*name) : "";
  }
  if (key.starts_with(kAllLines)) return key.substr(0, key.rfind('/') + 1);
  return std::string(kAllLines.starts_with(key) ? kAllLines : "");
}

}  // namespace

std::expected<std::vector<HeldLock>, Failure> held_locks(Client& client) {
  return held_locks_in(client, std::string(kAllLines), /*with_texts=*/true);
}

std::expected<bool, Failure> warn_of_broken_locks(const Written& written, const Context& context) {
  const std::string lines = lines_of(written);
  if (lines.empty()) return false;
  const auto locks = held_locks_in(context.client, lines, /*with_texts=*/false);
  // A user may have the right to write keys without the right to read them.
  if (!locks && locks.error().forbidden()) return false;
  if (!locks) return std::unexpected(locks.error());
  bool breaks = false;
  for (const HeldLock& lock : *locks) {
    if (written.prefix ? !lock.key.starts_with(written.key) : lock.key != written.key) continue;
    breaks = true;
    print_note("this breaks the lock '" + lock.name + "', which is held (token " +
                   std::to_string(lock.token) + ", lease " + std::to_string(lock.lease) + ", " +
                   std::to_string(lock.waiting) + " waiting)",
               context);
  }
  return breaks;
}

std::expected<void, Failure> confirm_broken_locks(const Written& written, bool yes,
                                                  const Context& context) {
  const auto breaks = TRY(warn_of_broken_locks(written, context));
  Console& console = context.console;
  // If standard error is a file, the user would not see the question.
  const bool asks = !yes && console.in_is_terminal && console.error_is_terminal;
  if (!breaks || !asks || confirmed("continue?", console)) return {};
  return std::unexpected(
      Failure{ExitCode::kFailed, "nothing was changed", "use --yes to skip the question"});
}

}  // namespace anchor::cli
