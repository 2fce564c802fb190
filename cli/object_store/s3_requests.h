#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <pugixml.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/object_store/credential_cache.h"
#include "cli/object_store/object_store.h"
#include "cli/object_store/s3_errors.h"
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
  S3Verdict verdict{};
  std::string body{};        // unless S3Request::take has it
  std::string entity_tag{};  // the MD5 of the request's body if the server has sent none

  bool is(S3Outcome outcome) const { return verdict.outcome == outcome; }
};

// Sends signed requests over reused connections. Thread-safe.
class S3Requests {
 public:
  S3Requests(S3Settings settings, CredentialSource source, Duration patience)
      : settings_(std::move(settings)), patience_(patience), credentials_(std::move(source)) {}

  const S3Settings& settings() const { return settings_; }
  std::string location(const std::string& key) const;

  // Tries several times if the cause of a failure may pass, so the request must be harmless twice.
  // Returns an error only if S3Request::take has.
  Result<S3Reply> send(const S3Request& request);
  // Returns an error unless the reply is a success. `action` names the request in the error.
  Result<void> check(const char* action, const S3Request& request,
                     const Result<S3Reply>& reply) const;
  // Also requires XML whose root has a name that begins with `root`; not all servers append
  // "Result". Puts the XML into `document`, and returns its root.
  Result<pugi::xml_node> check_xml(const char* action, const S3Request& request,
                                   const Result<S3Reply>& reply, const char* root,
                                   pugi::xml_document& document) const;

 private:
  using Handle = std::unique_ptr<void, void (*)(void*)>;  // libcurl defines CURL as void

  Handle take_handle();
  Result<S3Reply> send_with(CURL* curl, const S3Request& request);

  const S3Settings settings_;
  const Duration patience_;
  CredentialCache credentials_;
  std::atomic<bool> has_answered_ = false;  // the server, to any request
  std::atomic<bool> has_worked_ = false;
  std::mutex mutex_;
  std::vector<Handle> idle_;
};

}  // namespace anchor::cli::backup
