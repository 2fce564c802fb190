#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "cli/backup/catalog.h"
#include "core/base/time.h"

namespace anchor::cli::backup {

// What a backup keeps.
struct Retention {
  // One snapshot for each of the last `count` hours, days or weeks.
  struct Series {
    Duration period{};
    std::uint64_t count = 0;
  };
  // Every revision of this time; nullopt if nothing ever expires.
  std::optional<Duration> window{};
  std::vector<Series> series{};
};

// Parses "all", or a window and any series, such as "24h,7d,4w".
Result<Retention> parse_retention(std::string_view text);

// Describes the retention in words.
std::string retention_text(const Retention& retention);

// Returns the snapshots that remain up to the one at which the window begins, which is last; none
// if nothing more expires. `is_sound` reads a snapshot: nothing expires in favour of a damaged one.
std::vector<SnapshotObject> choose_kept(const Catalog& catalog, const Retention& retention,
                                        std::uint64_t now_ms,
                                        const std::function<bool(const SnapshotObject&)>& is_sound);

// Records that everything before the last of these snapshots has expired, except the others.
Result<void> record_kept(ObjectStore& store, const Catalog& catalog,
                         const std::vector<SnapshotObject>& kept);

// Removes the objects that the store itself calls expired, and obsolete parts of uploads. That is
// right at any later time, so an agent that was paused here cannot remove what another one needs.
// Stops as soon as `may_remove` returns false.
Result<void> remove_expired(ObjectStore& store, const Catalog& catalog,
                            const std::function<bool()>& may_remove);

}  // namespace anchor::cli::backup
