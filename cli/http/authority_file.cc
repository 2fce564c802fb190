#include "cli/http/authority_file.h"

#include <curl/curl.h>
#include <unistd.h>

#include <chrono>
#include <ctime>
#include <filesystem>
#include <format>
#include <fstream>
#include <sstream>
#include <string_view>
#include <vector>

#include "core/base/text.h"
#include "io/net/authority_directory.h"
#include "io/net/system_authorities.h"

namespace anchor::cli {
namespace {

// Removes the first DER element from `bytes`, and returns its content; empty if it is cut off. The
// client library links no TLS library that could do this.
std::string_view take_der_element(std::string_view& bytes) {
  if (bytes.size() < 2) return bytes = {};
  std::size_t size = static_cast<unsigned char>(bytes[1]);
  std::size_t header = 2;
  if (size >= 0x80) {
    header += size - 0x80;
    size = 0;
    for (const char digit : bytes.substr(2, header - 2))
      size = size << 8 | static_cast<unsigned char>(digit);
  }
  if (header > bytes.size() || size > bytes.size() - header) return bytes = {};
  const std::string_view content = bytes.substr(header, size);
  bytes.remove_prefix(header + size);
  return content;
}

// `now` has the form YYYYMMDDHHMMSSZ. The order of the fields is in RFC 5280, section 4.1.
bool is_expired_intermediate(std::string_view der, std::string_view now) {
  std::string_view certificate = take_der_element(der);
  std::string_view fields = take_der_element(certificate);
  if (fields.starts_with('\xa0')) take_der_element(fields);  // version
  take_der_element(fields);                                  // serial number
  take_der_element(fields);                                  // signature algorithm
  const std::string_view issuer = take_der_element(fields);
  std::string_view validity = take_der_element(fields);
  if (take_der_element(fields) == issuer) return false;
  take_der_element(validity);
  std::string end(take_der_element(validity));
  if (end.size() == now.size() - 2) end.insert(0, end < "50" ? "20" : "19");
  // OpenSSL refuses a certificate already in the second that its validity names as the last.
  return end.size() == now.size() && end <= now;
}

std::string filter_authorities(const std::string& path, std::time_t time) {
  const auto in_directory = io::authority_files_in(path);
  std::stringstream lines;
  for (const std::string& each : in_directory.value_or(std::vector{path})) {
    // Reading a pipe would leave nothing for libcurl.
    if (std::error_code error; !std::filesystem::is_regular_file(each, error)) continue;
    std::ifstream file(each);
    for (std::string line; std::getline(file, line);) lines << line << '\n';
  }
  const std::string now =
      std::format("{:%Y%m%d%H%M%S}Z", std::chrono::sys_seconds(std::chrono::seconds(time)));
  std::string kept;
  std::string block;
  std::string digits;
  bool is_changed = false;
  for (std::string line; std::getline(lines, line);) {
    // OpenSSL would skip the block if other lines preceded the byte-order mark.
    if (line.starts_with("\xEF\xBB\xBF-----BEGIN ")) {
      line.erase(0, line.find('-'));
      is_changed = true;
    }
    if (line.contains("-----BEGIN ")) {
      block.clear();
      digits.clear();
    }
    block += line + '\n';
    if (!line.contains("-----")) digits += line.substr(0, line.find_first_of(" \t\r"));
    if (!line.starts_with("-----END ")) continue;
    const bool expired = is_expired_intermediate(base64_decoded(digits).value_or(""), now);
    if (!expired) kept += block;
    is_changed = is_changed || expired;
  }
  return is_changed || in_directory ? kept : "";
}

}  // namespace

std::string without_expired_intermediates(const std::string& path) {
  struct Filtered {
    std::string path{};
    std::time_t time = 0;
    std::string text{};
  };
  thread_local Filtered last;
  const std::time_t now = std::time(nullptr);
  if (last.path != path || last.time != now) last = {path, now, filter_authorities(path, now)};
  return last.text;
}

std::string authority_file_or_system(const std::string& named) {
  if (!named.empty()) return named;
  const char* built_in = curl_version_info(CURLVERSION_NOW)->cainfo;
  if (built_in == nullptr || ::access(built_in, F_OK) == 0) return {};
  const char* found = io::system_authority_file();
  return found == nullptr ? "" : found;
}

}  // namespace anchor::cli
