#include "cli/http/security.h"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <system_error>

#include "core/base/text.h"

namespace anchor::cli {

std::string TokenSource::token() const {
  const std::scoped_lock lock(mutex_);
  return token_;
}

bool TokenSource::replace(const std::string& refused) {
  const std::scoped_lock lock(mutex_);
  if (token_ != refused) return true;
  // The file may be missing or empty while it is being replaced.
  if (auto read = read_(); read && !read->empty()) token_ = *std::move(read);
  return token_ != refused;
}

Result<std::string> read_token_file(const std::string& path) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  constexpr std::streamsize kTokenBytesMost = 16 << 10;
  std::string bytes(kTokenBytesMost + 1, '\0');
  std::ifstream file(path, std::ios::binary);
  file.read(bytes.data(), kTokenBytesMost + 1);
  if (file.gcount() > kTokenBytesMost) return failure(path + " is too large for a token");
  if (!file.eof())
    return failure("cannot read " + path + ": " + std::generic_category().message(errno));
  std::string_view text(bytes.data(), static_cast<std::size_t>(file.gcount()));
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  const Security read{.token = std::string(unquoted(text))};
  if (read.token.empty()) return failure(path + " is empty; it must hold a token");
  if (!read.token_is_well_formed())
    return failure(path + " must hold one token and nothing else, as text in UTF-8");
  return read.token;
}

std::string Security::authorization_header() const {
  if (!token.empty()) return "Authorization: Bearer " + current_token();
  if (password.empty()) return "";
  return "Authorization: Basic " + base64(as_bytes(user + ":" + password));
}

bool Security::token_is_well_formed() const {
  return std::ranges::all_of(token, [](char c) { return c > ' ' && c < '\x7f'; });
}

}  // namespace anchor::cli
