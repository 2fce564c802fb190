#pragma once

#include <expected>
#include <functional>
#include <optional>

#include "cli/backup/backup_source.h"
#include "cli/undo/key_versions.h"

namespace anchor::cli::undo {

// The changes after `from`, up to and including `to`.
struct Period {
  std::optional<backup::Point> from{};  // nullopt: as far back as is known
  backup::Point to{};

  // Returns the last of the two that is a time, if one is.
  backup::Point last_time() const { return to.time_ms ? to : from.value_or(to); }
};

// Parses "A..B", "A..", "..B" or "A", with revisions or times.
Result<Period> parse_period(std::string_view text);

struct HistoryEntry {
  Version version;  // of a deletion, only the key and the revision
  bool deleted = false;
  // Only a backup knows these two, and only for the changes in its log.
  std::optional<backup::Interval> time{};
  std::optional<backup::Author> author{};
  std::optional<Version> replaced{};  // the version before the change, if it is known

  // Returns whether there was such a version, which is not known.
  bool lacks_replaced() const { return !replaced && (deleted || version.number > 1); }
};

// Reads an event of a watch.
std::expected<HistoryEntry, Failure> entry_of_event(const std::string& type, const Json& change);

using TakeEntry = std::function<void(const HistoryEntry&)>;

// These functions pass the changes to `take`, the oldest first. The history of a single key begins
// with the value that it had before them. Requires: the selection is not a folder.

// Notes if older changes are compacted. Requires: the period has no times.
std::expected<void, Failure> history_in_cluster(const Selection& selection, const Period& period,
                                                bool wants_replaced, const Context& context,
                                                const TakeEntry& take);
// Reads the cluster that has the end of the period.
std::expected<void, Failure> history_in_backup(const backup::Source& source,
                                               const Selection& selection, const Period& period,
                                               const Context& context, const TakeEntry& take);

}  // namespace anchor::cli::undo
