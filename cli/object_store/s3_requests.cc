#include "cli/object_store/s3_requests.h"

#include <curl/curl.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <optional>
#include <random>
#include <thread>

#include "cli/http/authority_file.h"
#include "cli/object_store/s3_signature.h"
#include "core/base/text.h"
#include "io/http/percent_encoding.h"

namespace anchor::cli::backup {
namespace {

// A server that has never answered is more likely mistyped than busy.
constexpr Duration kPatienceWithUnknownServer = 1200ms;
// A page of a listing has about a third of this.
constexpr std::size_t kLongestS3Reply = 8 << 20;

// A URL is signed as it is, so the path and the query must have their canonical form.
std::string canonical_url(const S3Settings& settings, const S3Request& request) {
  std::string url = settings.bucket_url + "/";
  for (const char c : request.key) url += c == '/' ? "/" : io::percent_encoded({&c, 1});
  char separator = '?';
  for (const auto& [name, value] : request.parameters)
    url += std::exchange(separator, '&') + name + "=" + io::percent_encoded(value);
  return url;
}

// Returns an empty text if OpenSSL lacks the algorithm, as it lacks MD5 in FIPS mode.
std::string body_digest(const EVP_MD* algorithm, std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  unsigned size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), hash.data(), &size, algorithm, nullptr) != 1)
    return {};
  return {hash.begin(), hash.begin() + size};
}

// The pauses between the failed attempts of a request.
class S3Backoff {
 public:
  // Waits before the next attempt, for at least `asked`. Returns false if there shall be none.
  bool wait(Duration patience, Duration asked) {
    // One slow attempt may take longer than all patience.
    constexpr int kFewestAttempts = 3;
    constexpr Duration kLongestPause = 3s;
    const auto now = std::chrono::steady_clock::now();
    if (++failures_ == 1) first_failure_ = now;
    const Duration left = patience - std::chrono::floor<Duration>(now - first_failure_);
    if (asked > patience || (left <= asked && failures_ >= kFewestAttempts)) return false;
    std::random_device random;
    const Duration pause(std::uniform_int_distribution(pause_.count() / 2, pause_.count())(random));
    std::this_thread::sleep_for(std::max(asked, std::min(pause, left)));
    pause_ = std::min(2 * pause_, kLongestPause);
    return true;
  }

 private:
  int failures_ = 0;
  std::chrono::steady_clock::time_point first_failure_;
  Duration pause_ = 100ms;
};

// The attempts of one request.
class S3Transfer {
 public:
  S3Transfer(CURL* curl, const S3Settings& settings, const S3Request& request)
      : curl_(curl),
        settings_(settings),
        request_(request),
        sha256_(body_digest(EVP_sha256(), request.body)),
        md5_(request.method == "PUT" ? body_digest(EVP_md5(), request.body) : "") {}

  // Returns an error only if S3Request::take has.
  Result<S3Reply> attempt(const S3Credentials& credentials) {
    reply_ = {};
    const Headers headers = headers_for(credentials);
    std::array<char, CURL_ERROR_SIZE> error{};
    prepare();
    curl_easy_setopt(curl_, CURLOPT_HTTPHEADER, headers.get());
    curl_easy_setopt(curl_, CURLOPT_ERRORBUFFER, error.data());
    const CURLcode code = curl_easy_perform(curl_);
    curl_easy_getinfo(curl_, CURLINFO_RESPONSE_CODE, &status_);
    curl_easy_getinfo(curl_, CURLINFO_RETRY_AFTER, &retry_after_s_);
    reply_.entity_tag = header("ETag");
    if (reply_.entity_tag.empty()) reply_.entity_tag = '"' + hexadecimal(as_bytes(md5_)) + '"';
    const std::string bucket_region = header("x-amz-bucket-region");
    curl_easy_reset(curl_);
    if (refusal_) return std::unexpected(*refusal_);
    reply_.verdict = code == CURLE_OK
                         ? judge_s3_answer(request_.method, status_, reply_.body, bucket_region)
                         : verdict_for(transport_error(code, error.data()));
    for (const std::string* secret : {&credentials.secret, &credentials.session_token})
      reply_.verdict.problem = without_secret(std::move(reply_.verdict.problem), *secret);
    return std::move(reply_);
  }

  static S3Verdict verdict_for(const Error& error) {
    return {error.kind == Error::Kind::kUnreachable ? S3Outcome::kMayPass : S3Outcome::kFailed,
            error.message};
  }

  std::uint64_t taken_bytes() const { return taken_bytes_; }
  // These two describe the last attempt.
  bool was_answered() const { return status_ != 0; }
  Duration retry_after() const {
    return std::chrono::seconds(std::clamp<curl_off_t>(retry_after_s_, 0, 86'400));
  }

 private:
  using Headers = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

  std::string header(const char* name) const {
    curl_header* found = nullptr;
    if (curl_easy_header(curl_, name, 0, CURLH_HEADER, -1, &found) != CURLHE_OK) return {};
    return std::string(trimmed(found->value));
  }

  Headers headers_for(const S3Credentials& credentials) const {
    S3Headers headers{{"x-amz-content-sha256", hexadecimal(as_bytes(sha256_))}};
    // A bucket with Object Lock requires this checksum.
    if (!md5_.empty()) headers["content-md5"] = base64(as_bytes(md5_));
    if (has_body()) headers["content-type"] = "application/octet-stream";
    if (request_.only_if_absent) headers["if-none-match"] = "*";
    if (taken_bytes_ > 0) headers["range"] = "bytes=" + std::to_string(taken_bytes_) + "-";
    // S3 takes these only in the request that begins an object.
    if (has_body() && !request_.parameters.contains("uploadId") && !settings_.encryption.empty()) {
      headers["x-amz-server-side-encryption"] = settings_.encryption;
      if (!settings_.kms_key_id.empty())
        headers["x-amz-server-side-encryption-aws-kms-key-id"] = settings_.kms_key_id;
    }
    sign_s3_request(request_.method, canonical_url(settings_, request_), settings_.region,
                    credentials, headers);
    curl_slist* list = nullptr;
    for (const auto& [name, value] : headers)
      list = curl_slist_append(list, (name + ": ").append(value).c_str());
    return {list, curl_slist_free_all};
  }

  bool has_body() const { return request_.method == "PUT" || request_.method == "POST"; }

  // libcurl copies all texts but the body.
  void prepare() {
    curl_easy_setopt(curl_, CURLOPT_URL, canonical_url(settings_, request_).c_str());
    curl_easy_setopt(curl_, CURLOPT_CUSTOMREQUEST, request_.method.c_str());
    if (const std::string file = authority_file_or_system(settings_.ca_file); !file.empty())
      curl_easy_setopt(curl_, CURLOPT_CAINFO, file.c_str());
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

  CURL* const curl_;
  const S3Settings& settings_;
  const S3Request& request_;
  const std::string sha256_;
  const std::string md5_;  // empty unless the request is a PUT
  S3Reply reply_;
  long status_ = 0;
  curl_off_t retry_after_s_ = 0;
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
  if (!handle) return S3Reply{{S3Outcome::kFailed, "libcurl cannot start"}};
  Result<S3Reply> reply = send_with(handle.get(), request);
  const std::lock_guard lock(mutex_);
  idle_.push_back(std::move(handle));
  return reply;
}

Result<S3Reply> S3Requests::send_with(CURL* curl, const S3Request& request) {
  // S3 may refuse each of the credentials that a source hands out.
  constexpr int kMostRenewals = 2;
  S3Transfer transfer(curl, settings_, request);
  S3Backoff backoff;
  for (int renewals = 0;;) {
    const auto credentials = credentials_.get();
    if (!credentials) {
      if (credentials.error().kind == Error::Kind::kUnreachable && backoff.wait(patience_, {}))
        continue;
      Error error = credentials.error();
      if (has_worked_) error.kind = Error::Kind::kUnreachable;
      return S3Reply{S3Transfer::verdict_for(error)};
    }
    const std::uint64_t taken_before = transfer.taken_bytes();
    Result<S3Reply> reply = transfer.attempt(*credentials);
    if (transfer.was_answered()) has_answered_ = true;
    if (!reply) return reply;
    if (reply->is(S3Outcome::kDone)) has_worked_ = true;
    if (reply->is(S3Outcome::kStaleCredentials) && ++renewals <= kMostRenewals) {
      credentials_.discard(*credentials);
      if (credentials_.get() != *credentials) continue;
    }
    if (!reply->is(S3Outcome::kMayPass)) return reply;
    if (transfer.taken_bytes() > taken_before) backoff = {};
    const Duration patience =
        has_answered_ ? patience_ : std::min(patience_, kPatienceWithUnknownServer);
    if (!backoff.wait(patience, transfer.retry_after())) return reply;
  }
}

std::string S3Requests::location(const std::string& key) const {
  return "s3://" + settings_.bucket + "/" + key;
}

Result<void> S3Requests::check(const char* action, const S3Request& request,
                               const Result<S3Reply>& reply) const {
  if (!reply) return std::unexpected(reply.error());
  if (reply->is(S3Outcome::kDone)) return {};
  Error::Kind kind = Error::Kind::kOther;
  // Credentials that have worked before have expired, which says nothing about the object.
  if (reply->is(S3Outcome::kMayPass) || (reply->is(S3Outcome::kStaleCredentials) && has_worked_))
    kind = Error::Kind::kUnreachable;
  if (reply->is(S3Outcome::kForbidden)) kind = Error::Kind::kDenied;
  if (reply->is(S3Outcome::kAbsent) && request.take) kind = Error::Kind::kMissing;
  const auto prefix = request.parameters.find("prefix");
  const std::string& key = prefix != request.parameters.end() ? prefix->second : request.key;
  return failure(
      std::string("cannot ") + action + " " + location(key) + ": " + reply->verdict.problem, kind);
}

Result<pugi::xml_node> S3Requests::check_xml(const char* action, const S3Request& request,
                                             const Result<S3Reply>& reply, const char* root,
                                             pugi::xml_document& document) const {
  TRY(check(action, request, reply));
  if (document.load_buffer(reply->body.data(), reply->body.size()) &&
      std::string_view(document.document_element().name()).starts_with(root)) {
    return document.document_element();
  }
  return failure(settings_.bucket_url + " does not answer like S3; check the endpoint");
}

}  // namespace anchor::cli::backup
