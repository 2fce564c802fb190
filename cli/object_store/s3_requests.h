#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "cli/object_store/object_store.h"
#include "cli/object_store/s3_settings.h"

namespace anchor::cli::backup {

struct S3Request {
  std::string method = "GET";
  std::string key{};  // of the object in the bucket; empty for the bucket itself
  std::map<std::string, std::string> parameters{};
  std::string_view body{};
  bool only_if_absent = false;
  // Takes the body of a successful reply. After an interruption, a retry continues with the rest.
  TakeBytes take{};
};

struct S3Reply {
  long status = 0;
  std::string body{};  // unless S3Request::take has it
  std::string entity_tag{};
  std::string error_code{};  // of S3, such as "NoSuchKey"
  std::string problem{};     // empty if the request has succeeded
};

// Sends signed requests over reused connections. Thread-safe.
class S3Requests {
 public:
  explicit S3Requests(S3Settings settings) : settings_(std::move(settings)) {}

  const S3Settings& settings() const { return settings_; }
  // Tries several times if the cause of a failure may pass, so the request must be harmless twice.
  // Returns an error only if S3Request::take has.
  Result<S3Reply> send(const S3Request& request);

 private:
  using Handle = std::unique_ptr<void, void (*)(void*)>;  // libcurl defines CURL as void

  Handle take_handle();

  const S3Settings settings_;
  std::mutex mutex_;
  std::vector<Handle> idle_;
};

}  // namespace anchor::cli::backup
