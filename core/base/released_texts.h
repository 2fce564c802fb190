#pragma once

// The only place that decides by a text. Servers of 0.5.0 send these states without a kind, and
// search for the same words. So the words must not change while that release is supported.

#include <string_view>

namespace anchor::released_text {

// For a leader's refusal of a forwarded change: the user is missing, and not the role.
inline bool says_no_such_user(std::string_view message) {
  return message.starts_with("there is no user");
}

inline constexpr const char* kCatchingUp = "catching up";

// These two are for the plain text of /readyz, or for the reasons in it.
inline bool says_removed(std::string_view checks) {
  return checks.contains("member removed");
}
inline bool says_catching_up(std::string_view checks) {
  return checks.contains(kCatchingUp);
}

}  // namespace anchor::released_text
