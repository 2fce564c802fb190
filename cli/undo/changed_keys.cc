#include "cli/undo/changed_keys.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "cli/http/resuming_watch.h"
#include "cli/undo/key_history.h"

namespace anchor::cli::undo {
namespace {

// An event has two values, and costs about as much as a key in both lists. So the changes that are
// read in vain add about a quarter to the time of the lists.
constexpr std::uint64_t kKeysPerEvent = 4;
// The changes stay in memory, while lists are read page by page.
constexpr std::size_t kChangedBytesMost = 64 << 20;

// The first and the last state of each key that some changes have touched.
class ChangedKeys {
 public:
  explicit ChangedKeys(std::uint64_t events_most) : events_left_(events_most) {}

  // Returns false if the changes are too many, or lack an old value.
  bool add(HistoryEntry entry) {
    bytes_ +=
        sizeof(States::value_type) + 3 * entry.version.key.size() + entry.version.value.size();
    if (events_left_-- == 0 || entry.lacks_replaced()) return false;
    const auto [known, is_new] = keys_->try_emplace(entry.version.key);
    Difference& states = known->second;
    if (is_new) states.before = std::move(entry.replaced);
    if (is_new && states.before) bytes_ += states.before->value.size();
    states.after = entry.deleted ? std::nullopt : std::optional(std::move(entry.version));
    return bytes_ <= kChangedBytesMost;
  }

  auto first_versions() const { return versions_in(keys_, &Difference::before); }
  auto last_versions() const { return versions_in(keys_, &Difference::after); }

 private:
  using States = std::map<std::string, Difference>;

  std::shared_ptr<States> keys_ = std::make_shared<States>();
  std::uint64_t events_left_;
  std::size_t bytes_ = 0;
};

// Returns whether `changed` has all changes after `first`, up to `last`. If a watch is refused or
// its connection ends, lists may still work, and otherwise name the cause.
bool read_changes(Client& client, const Selection& part, std::uint64_t first, std::uint64_t last,
                  ChangedKeys& changed) {
  if (first == last) return true;
  bool has_all = true;
  bool has_ended = false;
  const auto take = [&](const std::string& type, const Json& change) -> WatchGoesOn {
    auto entry = TRY(entry_of_event(type, change));
    has_all = changed.add(std::move(entry));
    return has_all;
  };
  const auto followed = follow_changes(client,
                                       {.key = part.key,
                                        .prefix = !part.is_one_key(),
                                        .previous = true,
                                        .from = first + 1,
                                        .to = last,
                                        .resumes = false,
                                        .reached_end = [&] { has_ended = true; }},
                                       take);
  return followed && has_all && has_ended;
}

}  // namespace

std::expected<Sides, Failure> keys_between(Client& client, const Selection& selection,
                                           std::optional<std::uint64_t> from,
                                           std::optional<std::uint64_t> to) {
  Sides sides;
  sides.before = TRY(keys_in_cluster(client, selection, from));
  if (sides.before.has_more_pages) {
    const auto end = TRY(revision_in_cluster(client, selection, to));
    const auto [first, last] = std::minmax(sides.before.revision, end);
    ChangedKeys changed(1 + sides.before.count / kKeysPerEvent);
    const auto read = [&](const Selection& part) {
      return read_changes(client, part, first, last, changed);
    };
    if (std::ranges::all_of(selection.parts(), read)) {
      sides.before.next = changed.first_versions();
      sides.after = {end, changed.last_versions()};
      if (end < sides.before.revision) std::swap(sides.before.next, sides.after.next);
      return sides;
    }
  }
  sides.after = TRY(keys_in_cluster(client, selection, to));
  return sides;
}

}  // namespace anchor::cli::undo
