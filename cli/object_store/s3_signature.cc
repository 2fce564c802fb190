#include "cli/object_store/s3_signature.h"

#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <format>

#include "core/base/text.h"

namespace anchor::cli::backup {
namespace {

std::string signature_hmac(const std::string& key, std::string_view text) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(), hash.data(), nullptr);
  return {hash.begin(), hash.end()};
}

std::string signature_hash(std::string_view text) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  EVP_Digest(text.data(), text.size(), hash.data(), nullptr, EVP_sha256(), nullptr);
  return hexadecimal(std::as_bytes(std::span(hash)));
}

std::string signature_time() {
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  return std::format("{:%Y%m%dT%H%M%S}Z", now);
}

}  // namespace

void sign_s3_request(const std::string& method, std::string_view url, const std::string& region,
                     const S3Credentials& credentials, S3Headers& headers) {
  const std::size_t host_at = url.find("://") + 3;
  const std::size_t path_at = url.find('/', host_at);
  const std::size_t query_at = std::min(url.find('?'), url.size());
  std::string_view host = url.substr(host_at, path_at - host_at);
  // A proxy may drop the default port.
  if (host.ends_with(lower_case(url).starts_with("https:") ? ":443" : ":80"))
    host = host.substr(0, host.rfind(':'));
  const std::string time = signature_time();
  headers["host"] = host;
  headers["x-amz-date"] = time;
  if (!credentials.session_token.empty())
    headers["x-amz-security-token"] = credentials.session_token;

  std::string request = method + "\n";
  request.append(url.substr(path_at, query_at - path_at)).append("\n");
  request.append(url.substr(std::min(query_at + 1, url.size()))).append("\n");
  std::string names;
  for (const auto& [name, value] : headers) {
    request.append(name).append(":").append(value).append("\n");
    names.append(names.empty() ? "" : ";").append(name);
  }
  request += "\n" + names + "\n" + headers.at("x-amz-content-sha256");

  const std::string day = time.substr(0, 8);
  const std::string scope = day + "/" + region + "/s3/aws4_request";
  std::string key = "AWS4" + credentials.secret;
  for (const char* part : {day.c_str(), region.c_str(), "s3", "aws4_request"})
    key = signature_hmac(key, part);
  const std::string signature = signature_hmac(
      key, "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + signature_hash(request));
  headers["authorization"] = "AWS4-HMAC-SHA256 Credential=" + credentials.key_id + "/" + scope +
                             ", SignedHeaders=" + names +
                             ", Signature=" + hexadecimal(as_bytes(signature));
}

}  // namespace anchor::cli::backup
