#pragma once

#include <cstdint>
#include <expected>
#include <optional>

#include "cli/undo/key_versions.h"

namespace anchor::cli::undo {

// The selected keys at two revisions. Both sides may omit the keys that no write between the
// revisions has touched.
struct Sides {
  KeysAt before;
  KeysAt after;
};

// Reads the changes or lists the keys, so that the time follows the smaller of the two. `to` may be
// before `from`; nullopt is the present. The client must outlive the result.
std::expected<Sides, Failure> keys_between(Client& client, const Selection& selection,
                                           std::optional<std::uint64_t> from,
                                           std::optional<std::uint64_t> to);

}  // namespace anchor::cli::undo
