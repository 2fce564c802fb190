#include "io/net/server_name.h"

#include <algorithm>
#include <cctype>
#include <string>

#include "core/base/hash.h"
#include "core/base/text.h"
#include "io/net/host_port.h"

namespace anchor::io {

// An id is also used as the name of a directory, so "." and ".." are not allowed.
Result<void> check_server_id(std::string_view text) {
  const auto alphanumeric = [](unsigned char c) { return std::isalnum(c) != 0; };
  const auto allowed = [&](unsigned char c) {
    return alphanumeric(c) || c == '-' || c == '_' || c == '.';
  };
  if (text.empty() || text.size() > 63 || !alphanumeric(text.front()) ||
      !std::ranges::all_of(text, allowed)) {
    return failure(in_quotes(text) +
                   " is not an id: 1 to 63 letters, digits, '-', '_' or '.', of which the first "
                   "is a letter or a digit");
  }
  return {};
}

std::string server_id_for(std::string_view name) {
  if (check_server_id(name)) return std::string(name);
  constexpr std::size_t kKeptBytes = 46;
  std::string id;
  for (const char c : name) {
    if (id.size() == kKeptBytes) break;
    if (check_server_id(id + c)) {
      id += c;
    } else if (!id.empty()) {
      id += '-';
    }
  }
  return id + (id.empty() ? "" : "-") + hex16(hash_bytes(as_bytes(name)));
}

Result<void> check_dialled_address(std::string_view text) {
  const auto parsed = TRY(io::parse_host_port(text));
  // The maximum for a name in DNS. The name is stored with the cluster, and written to logs.
  constexpr std::size_t kLongestHost = 253;
  const auto printable = [](unsigned char c) { return c > 0x20 && c < 0x7f; };
  if (parsed.host.size() > kLongestHost || !std::ranges::all_of(parsed.host, printable)) {
    return failure("this is not a valid host name");
  }
  if (io::is_wildcard(parsed.host)) {
    return failure(in_quotes(text) + " is a wildcard, not an address to connect to");
  }
  return {};
}

Result<std::string> parse_dialled_address(std::string_view text) {
  const auto parsed = TRY(io::parse_written_address(text));
  std::string address = io::to_text(parsed);
  TRY(check_dialled_address(address));
  return address;
}

bool is_srv_name(std::string_view text) {
  return text.starts_with('_') && text.contains("._tcp.") && !text.ends_with("._tcp.") &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") ==
             std::string_view::npos;
}

}  // namespace anchor::io
