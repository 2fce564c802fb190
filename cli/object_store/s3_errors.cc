#include "cli/object_store/s3_errors.h"

#include <algorithm>
#include <initializer_list>
#include <pugixml.hpp>

#include "cli/object_store/object_store.h"
#include "core/base/text.h"

namespace anchor::cli::backup {
namespace {

struct S3Refusal {
  long status = 0;
  std::string_view code;  // empty if the answer is not an error of S3
  std::string_view message;
  std::string header;  // which the server objects to, in lower case
  bool has_body = false;

  bool is(std::initializer_list<std::string_view> codes) const {
    return std::ranges::contains(codes, code);
  }
  // Backblaze B2 has no code of its own for a full account.
  bool is_full() const {
    return status == 507 || (code.contains("Quota") && status != 429) ||
           is({"XMinioStorageFull", "InsufficientStorage", "InsufficientCapacity"}) ||
           message.contains("cap exceeded");
  }
};

S3Outcome outcome_of_refusal(const S3Refusal& refusal, std::string_view method) {
  const long status = refusal.status;
  if (refusal.is_full()) return S3Outcome::kFailed;
  if (status == 412 || status == 304 || refusal.is({"PreconditionFailed"}))
    return S3Outcome::kExists;
  if (status == 501 || (status == 400 && refusal.header == "if-none-match") ||
      refusal.is({"NotImplemented", "NotSupported", "UnsupportedHeader", "UnsupportedOperation"})) {
    return S3Outcome::kNotImplemented;
  }
  if (refusal.is({"ExpiredToken", "TokenRefreshRequired", "InvalidToken", "InvalidTokenId",
                  "InvalidAccessKeyId", "SignatureDoesNotMatch"})) {
    return S3Outcome::kStaleCredentials;
  }
  if (refusal.is({"AccessDenied", "AccessForbidden", "Forbidden", "FileImmutable",
                  "RetentionPolicyNotMet", "ObjectUnderActiveHold"}) ||
      refusal.code.starts_with("ObjectLocked") || (status == 403 && refusal.code.empty())) {
    return S3Outcome::kForbidden;
  }
  if (status == 405) return method == "DELETE" ? S3Outcome::kForbidden : S3Outcome::kNotImplemented;
  // A proxy's page for an unknown address says nothing about the object.
  if (refusal.is({"NoSuchKey", "NoSuchUpload"}) ||
      (status == 404 && (!refusal.has_body || refusal.is({"NotFound", "NoSuchObject"})))) {
    return S3Outcome::kAbsent;
  }
  // 409: another request for the same object is in progress.
  const bool may_pass = status >= 500 || status == 200 || status == 408 || status == 409 ||
                        status == 429 ||
                        refusal.is({"SlowDown", "RequestTimeout", "IncompleteBody"});
  return may_pass ? S3Outcome::kMayPass : S3Outcome::kFailed;
}

std::string advice_for(const S3Refusal& refusal, std::string_view bucket_region) {
  if (refusal.is_full()) return "; the target is full";
  if (refusal.is({"InvalidAccessKeyId", "SignatureDoesNotMatch"}))
    return "; check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
  if (refusal.is({"ExpiredToken"})) return "; renew the credentials";
  if (refusal.is({"RequestTimeTooSkewed"})) return "; set this machine's clock";
  if (refusal.is({"NoSuchBucket"})) return "; create the bucket first";
  const bool is_redirect = refusal.status / 100 == 3;
  if (!is_redirect && !refusal.is({"AuthorizationHeaderMalformed"})) return {};
  std::string advice = "; give the bucket's region with ?region=";
  advice += bucket_region.empty() ? "NAME" : bucket_region;
  if (is_redirect) advice += ", or its server with ?endpoint=URL: redirects are not followed";
  return advice;
}

}  // namespace

S3Verdict judge_s3_answer(std::string_view method, long status, std::string_view body,
                          std::string_view bucket_region) {
  // The completion of an upload can fail after S3 has sent the status 200.
  if (status / 100 == 2 && method != "POST") return {};
  pugi::xml_document document;
  document.load_buffer(body.data(), body.size());
  const pugi::xml_node error = document.child("Error");
  if (status / 100 == 2 && !error) return {};
  const char* header = error.child("Header").empty() ? "ArgumentName" : "Header";
  const S3Refusal refusal{status, error.child_value("Code"), error.child_value("Message"),
                          lower_case(error.child_value(header)), !body.empty()};
  std::string problem = "status " + std::to_string(status);
  if (!refusal.code.empty())
    problem.append(", ").append(refusal.code).append(": ").append(refusal.message);
  return {outcome_of_refusal(refusal, method), problem + advice_for(refusal, bucket_region)};
}

Error transport_error(CURLcode code, const char* detail) {
  const std::string problem = *detail != '\0' ? detail : curl_easy_strerror(code);
  switch (code) {
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
      return {problem + "; AWS_CA_BUNDLE names the CA to trust"};
    case CURLE_WRITE_ERROR:
      return {"the answer is too long"};
    case CURLE_URL_MALFORMAT:
      return {problem};
    case CURLE_SSL_CONNECT_ERROR:
      return {problem + "; an endpoint without TLS begins with http://", Error::Kind::kUnreachable};
    default:
      return {problem, Error::Kind::kUnreachable};
  }
}

}  // namespace anchor::cli::backup
