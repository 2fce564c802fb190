#pragma once

#include <string_view>

namespace anchor::io {

// Files of a data directory that keep two clusters from serving the same clients
// (docs/reference/data-format.md).

// The server has yielded to another cluster, and does not start. The file has the reason as text.
inline constexpr std::string_view kYieldedFile = "yielded";
// The cluster from which the directory was restored or recovered, as a MemberStanding
// (core/codec/standing_codec.h). A first start at no old member's address removes it.
inline constexpr std::string_view kOldMembersFile = "old-members";

}  // namespace anchor::io
