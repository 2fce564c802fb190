#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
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

// Returns the Unix time at which the next snapshot leaves the window; UINT64_MAX if none will.
std::uint64_t next_expiry_ms(const Catalog& catalog, const Retention& retention,
                             std::uint64_t now_ms);

// Returns the name and the content of the object which declares that everything before the last of
// these snapshots has expired, except the others.
std::pair<std::string, std::string> declaration_of(const Catalog& catalog,
                                                   const std::vector<SnapshotObject>& kept);

// Removes the objects that the store itself calls expired. That is right at any later time, so an
// agent that was paused here cannot remove what another one needs. Asks `may_remove` before each
// object, and stops when that returns false.
Result<void> remove_expired(ObjectStore& store, const Catalog& catalog,
                            const std::function<bool()>& may_remove);
// Does the same for the parts of uploads that a finished object has overtaken.
Result<void> remove_obsolete_uploads(ObjectStore& store, const Catalog& catalog,
                                     const std::function<bool()>& may_remove);
// Does the same for all claims but the newest two.
Result<void> remove_old_claims(ObjectStore& store, const Catalog& catalog,
                               const std::function<bool()>& may_remove);

}  // namespace anchor::cli::backup
