#include "core/raft/upkeep/blocked_paths.h"

#include <algorithm>
#include <map>

namespace anchor::raft {
namespace {

// Pings are sent once a second, and one may be lost with a connection.
constexpr Duration kLongestGap = 3s;
// Most of the time for which the kernel tries to deliver data (io/peer/kj_stream.cc).
constexpr Duration kHeardThroughout = 3s;

}  // namespace

void BlockedPaths::heard(const ServerId& id, Instant now) {
  Path& path = paths_[id];
  if (!path.heard || now - *path.heard > kLongestGap) path.heard_since = now;
  path.heard = now;
}

void BlockedPaths::timed_out(const ServerId& id, Instant now) {
  const auto known = paths_.find(id);
  if (known == paths_.end()) return;
  const Path& path = known->second;
  if (path.heard && now - *path.heard <= kLongestGap && now - path.heard_since >= kHeardThroughout)
    found(id, now);
}

void BlockedPaths::told(const ServerId& id, Duration left, Instant now) {
  if (left > Duration()) paths_[id].told_until = now + std::min(left, kLasts);
}

void BlockedPaths::keep_only(const Configuration& members) {
  std::erase_if(paths_, [&](const auto& each) { return members.find(each.first) == nullptr; });
}

Duration BlockedPaths::own_finding(const ServerId& id, Instant now) const {
  const auto known = paths_.find(id);
  return known == paths_.end() ? Duration() : std::max(known->second.found_until - now, Duration());
}

bool BlockedPaths::is_blocked(const ServerId& id, Instant now, Duration within) const {
  const auto known = paths_.find(id);
  if (known == paths_.end()) return false;
  return std::max(known->second.found_until, known->second.told_until) - now > kLasts - within;
}

}  // namespace anchor::raft
