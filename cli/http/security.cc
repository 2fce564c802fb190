#include "cli/http/security.h"

#include <algorithm>

#include "core/base/text.h"

namespace anchor::cli {

std::string Security::authorization_header() const {
  if (!token.empty()) return "Authorization: Bearer " + token;
  if (password.empty()) return "";
  return "Authorization: Basic " + base64(as_bytes(user + ":" + password));
}

bool Security::token_is_well_formed() const {
  return std::ranges::all_of(token, [](char c) { return c > ' ' && c < '\x7f'; });
}

}  // namespace anchor::cli
