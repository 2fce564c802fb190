#include "cli/object_store/s3_requests.h"

#include <curl/curl.h>
#include <openssl/sha.h>

#include <array>
#include <optional>
#include <pugixml.hpp>
#include <thread>
#include <utility>

#include "core/base/text.h"
#include "io/http/percent_encoding.h"

namespace anchor::cli::backup {
namespace {

constexpr int kS3Attempts = 4;
constexpr Duration kFirstS3Pause = 100ms;
// A page of a listing has about a third of this.
constexpr std::size_t kLongestS3Reply = 8 << 20;

// libcurl signs a URL as it is, so the path and the query must have their canonical form.
std::string canonical_url(const S3Settings& settings, const S3Request& request) {
  std::string url = settings.bucket_url + "/";
  for (const char c : request.key) url += c == '/' ? "/" : io::percent_encoded({&c, 1});
  char separator = '?';
  for (const auto& [name, value] : request.parameters)
    url += std::exchange(separator, '&') + name + "=" + io::percent_encoded(value);
  return url;
}

std::string sha256_text(std::string_view bytes) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), hash.data());
  return hexadecimal(std::as_bytes(std::span(hash)));
}

std::string advice_for(const std::string& error_code) {
  if (error_code == "InvalidAccessKeyId" || error_code == "SignatureDoesNotMatch")
    return "; check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
  if (error_code == "PermanentRedirect" || error_code == "AuthorizationHeaderMalformed")
    return "; give the bucket's region with ?region=NAME";
  if (error_code == "RequestTimeTooSkewed") return "; set this machine's clock";
  if (error_code == "NoSuchBucket") return "; create the bucket first";
  return {};
}

// One request with its attempts.
class S3Transfer {
 public:
  S3Transfer(CURL* curl, const S3Settings& settings, const S3Request& request)
      : curl_(curl), settings_(settings), request_(request), hash_(sha256_text(request.body)) {}

  Result<S3Reply> run() {
    Duration pause = kFirstS3Pause;
    for (int failures = 1;; ++failures, pause *= 3) {
      const std::uint64_t before = taken_bytes_;
      const bool may_pass = attempt();
      if (refusal_) return std::unexpected(*refusal_);
      if (taken_bytes_ > before) {
        failures = 1;
        pause = kFirstS3Pause;
      }
      if (reply_.problem.empty() || !may_pass || failures == kS3Attempts) return reply_;
      std::this_thread::sleep_for(pause);
    }
  }

 private:
  using Headers = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

  // Returns whether the cause of a failure may pass.
  bool attempt() {
    reply_ = {};
    // A file may have been replaced with renewed credentials.
    const auto credentials = find_s3_credentials(settings_.environment);
    if (!credentials) {
      reply_.problem = credentials.error().message;
      return false;
    }
    const Headers headers = headers_for(*credentials);
    std::array<char, CURL_ERROR_SIZE> error{};
    prepare(*credentials);
    curl_easy_setopt(curl_, CURLOPT_HTTPHEADER, headers.get());
    curl_easy_setopt(curl_, CURLOPT_ERRORBUFFER, error.data());
    const CURLcode code = curl_easy_perform(curl_);
    curl_easy_getinfo(curl_, CURLINFO_RESPONSE_CODE, &reply_.status);
    curl_header* tag = nullptr;
    if (curl_easy_header(curl_, "ETag", 0, CURLH_HEADER, -1, &tag) == CURLHE_OK)
      reply_.entity_tag = tag->value;
    curl_easy_reset(curl_);
    if (code == CURLE_OK) return judge_reply();
    reply_.status = 0;
    reply_.problem = error[0] != '\0' ? error.data() : curl_easy_strerror(code);
    if (code == CURLE_SSL_CONNECT_ERROR)
      reply_.problem += "; an endpoint without TLS begins with http://";
    if (code != CURLE_PEER_FAILED_VERIFICATION) return true;
    reply_.problem += "; AWS_CA_BUNDLE names the CA to trust";
    return false;
  }

  Headers headers_for(const S3Credentials& credentials) const {
    std::vector<std::string> lines{"x-amz-content-sha256: " + hash_};
    if (has_body()) lines.emplace_back("Content-Type: application/octet-stream");
    if (request_.only_if_absent) lines.emplace_back("If-None-Match: *");
    if (taken_bytes_ > 0) lines.push_back("Range: bytes=" + std::to_string(taken_bytes_) + "-");
    if (!credentials.session_token.empty())
      lines.push_back("x-amz-security-token: " + credentials.session_token);
    curl_slist* list = nullptr;
    for (const std::string& line : lines) list = curl_slist_append(list, line.c_str());
    return {list, curl_slist_free_all};
  }

  bool has_body() const { return request_.method == "PUT" || request_.method == "POST"; }

  // libcurl copies all texts but the body.
  void prepare(const S3Credentials& credentials) {
    curl_easy_setopt(curl_, CURLOPT_URL, canonical_url(settings_, request_).c_str());
    curl_easy_setopt(curl_, CURLOPT_CUSTOMREQUEST, request_.method.c_str());
    curl_easy_setopt(curl_, CURLOPT_AWS_SIGV4, ("aws:amz:" + settings_.region + ":s3").c_str());
    curl_easy_setopt(curl_, CURLOPT_USERNAME, credentials.key_id.c_str());
    curl_easy_setopt(curl_, CURLOPT_PASSWORD, credentials.secret.c_str());
    if (!settings_.ca_file.empty())
      curl_easy_setopt(curl_, CURLOPT_CAINFO, settings_.ca_file.c_str());
    if (has_body()) {
      curl_easy_setopt(curl_, CURLOPT_POSTFIELDSIZE_LARGE, std::ssize(request_.body));
      curl_easy_setopt(curl_, CURLOPT_POSTFIELDS,
                       request_.body.empty() ? "" : request_.body.data());
    }
    curl_easy_setopt(curl_, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl_, CURLOPT_CONNECTTIMEOUT, 10L);
    curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_TIME, 30L);
    curl_easy_setopt(curl_, CURLOPT_WRITEFUNCTION, &S3Transfer::receive);
    curl_easy_setopt(curl_, CURLOPT_WRITEDATA, this);
    // A server that ignores the range sends the beginning again.
    received_bytes_ = 0;
  }

  static std::size_t receive(char* data, std::size_t /*one*/, std::size_t size, void* self) {
    return static_cast<S3Transfer*>(self)->take({data, size}) ? size : 0;
  }

  bool take(std::string_view bytes) {
    long status = 0;
    curl_easy_getinfo(curl_, CURLINFO_RESPONSE_CODE, &status);
    if (!request_.take || status / 100 != 2) {
      reply_.body += bytes;
      return reply_.body.size() <= kLongestS3Reply;
    }
    if (status == 206 && received_bytes_ == 0) received_bytes_ = taken_bytes_;
    const std::uint64_t known = taken_bytes_ - received_bytes_;
    received_bytes_ += bytes.size();
    if (known >= bytes.size()) return true;
    taken_bytes_ = received_bytes_;
    const Result<void> taken = request_.take(bytes.substr(known));
    if (!taken) refusal_ = taken.error();
    return taken.has_value();
  }

  // The completion of an upload can fail after S3 has sent the status 200.
  bool judge_reply() {
    if (reply_.status / 100 == 2 && request_.method != "POST") return false;
    pugi::xml_document document;
    document.load_buffer(reply_.body.data(), reply_.body.size());
    const pugi::xml_node error = document.child("Error");
    if (reply_.status / 100 == 2 && !error) return false;
    reply_.error_code = error.child_value("Code");
    reply_.problem = "status " + std::to_string(reply_.status);
    if (!reply_.error_code.empty()) {
      reply_.problem += ", " + reply_.error_code + ": " + error.child_value("Message");
      reply_.problem += advice_for(reply_.error_code);
    }
    // 409: another request for the same object is in progress.
    return (reply_.status >= 500 && reply_.status != 501) || reply_.status == 200 ||
           reply_.status == 409 || reply_.status == 429 || reply_.error_code == "RequestTimeout";
  }

  CURL* const curl_;
  const S3Settings& settings_;
  const S3Request& request_;
  const std::string hash_;
  S3Reply reply_;
  std::uint64_t taken_bytes_ = 0;     // by S3Request::take, in all attempts
  std::uint64_t received_bytes_ = 0;  // the offset in the object that this attempt has reached
  std::optional<Error> refusal_;
};

}  // namespace

S3Requests::Handle S3Requests::take_handle() {
  const std::lock_guard lock(mutex_);
  if (idle_.empty()) return {curl_easy_init(), curl_easy_cleanup};
  Handle handle = std::move(idle_.back());
  idle_.pop_back();
  return handle;
}

Result<S3Reply> S3Requests::send(const S3Request& request) {
  Handle handle = take_handle();
  if (!handle) return failure("libcurl cannot start");
  Result<S3Reply> reply = S3Transfer(handle.get(), settings_, request).run();
  const std::lock_guard lock(mutex_);
  idle_.push_back(std::move(handle));
  return reply;
}

}  // namespace anchor::cli::backup
