#include "cli/object_store/s3_store.h"

#include <atomic>
#include <pugixml.hpp>
#include <sstream>
#include <utility>

#include "cli/object_store/credential_sources.h"
#include "cli/object_store/s3_listing.h"
#include "cli/object_store/s3_requests.h"

namespace anchor::cli::backup {
namespace {

// Sends one kind of request that creates an object, so that it does not replace one. Thread-safe.
class S3Creation {
 public:
  explicit S3Creation(S3Requests& requests) : requests_(requests) {}

  // Returns whether this request has created the object; false if it existed.
  Result<bool> send(S3Request request) {
    // A proxy may give this answer once, for another reason.
    for (int attempt = 0; attempt < 2 && !lacks_condition_; ++attempt) {
      request.only_if_absent = true;
      const auto reply = requests_.send(request);
      if (reply && reply->is(S3Outcome::kExists)) return false;
      if (!reply || !reply->is(S3Outcome::kNotImplemented)) return created_by(request, reply);
    }
    // An empty object says everything with its name, so it can only replace its equal.
    if (!request.body.empty()) {
      const bool exists = TRY(exists_in_s3(requests_, request.key));
      if (exists) return false;
    }
    request.only_if_absent = false;
    Result<bool> created = created_by(request, requests_.send(request));
    // Only a success shows that the condition was what the server does not implement.
    if (created) lacks_condition_ = true;
    return created;
  }

 private:
  Result<bool> created_by(const S3Request& request, const Result<S3Reply>& reply) const {
    TRY(requests_.check("write", request, reply));
    return true;
  }

  S3Requests& requests_;
  std::atomic<bool> lacks_condition_ = false;  // If-None-Match
};

struct S3Bucket {
  S3Requests requests;
  // Some servers have the condition for only one of these.
  S3Creation put{requests};
  S3Creation completion{requests};
};

class S3Upload final : public ObjectStore::Upload {
 public:
  S3Upload(S3Bucket& bucket, std::string key) : bucket_(bucket), key_(std::move(key)) {}
  ~S3Upload() override {
    // If this fails too, remove_unfinished() does it later.
    if (!id_.empty()) std::ignore = bucket_.requests.send({"DELETE", key_, {{"uploadId", id_}}});
  }
  S3Upload(const S3Upload&) = delete;
  S3Upload& operator=(const S3Upload&) = delete;

  // Some servers require that all parts but the last have the same size.
  Result<void> append(std::string_view bytes) override {
    while (part_.size() + bytes.size() > kS3PartBytes) {
      const std::size_t fitting = kS3PartBytes - part_.size();
      part_ += bytes.substr(0, fitting);
      bytes.remove_prefix(fitting);
      TRY(send_part());
    }
    part_ += bytes;
    return {};
  }

  Result<void> finish() override {
    if (id_.empty()) {
      const auto created = bucket_.put.send({"PUT", key_, {}, part_});
      return created ? Result<void>() : std::unexpected(created.error());
    }
    TRY(send_part());
    pugi::xml_document document;
    pugi::xml_node root = document.append_child("CompleteMultipartUpload");
    for (std::size_t i = 0; i < tags_.size(); ++i) {
      pugi::xml_node part = root.append_child("Part");
      part.append_child("PartNumber").text() = i + 1;
      part.append_child("ETag").text() = tags_[i].c_str();
    }
    std::ostringstream parts;
    document.save(parts, "", pugi::format_raw);
    const auto created = bucket_.completion.send({"POST", key_, {{"uploadId", id_}}, parts.view()});
    if (created.value_or(false)) id_.clear();
    // The reply to an earlier attempt may have been lost, and the upload is gone since then.
    if (created || exists_in_s3(bucket_.requests, key_).value_or(false)) return {};
    return std::unexpected(created.error());
  }

 private:
  Result<void> send_part() {
    S3Requests& requests = bucket_.requests;
    if (id_.empty()) {
      const S3Request begin{"POST", key_, {{"uploads", ""}}};
      pugi::xml_document document;
      const auto begun = TRY(requests.check_xml("write", begin, requests.send(begin),
                                                "InitiateMultipartUpload", document));
      id_ = begun.child_value("UploadId");
      if (id_.empty()) return failure("S3 has not named the upload of " + key_);
    }
    const std::string number = std::to_string(tags_.size() + 1);
    const S3Request put{"PUT", key_, {{"partNumber", number}, {"uploadId", id_}}, part_};
    const auto reply = requests.send(put);
    TRY(requests.check("write", put, reply));
    tags_.push_back(reply->entity_tag);
    part_.clear();
    return {};
  }

  S3Bucket& bucket_;
  const std::string key_;
  std::string part_;
  std::string id_;  // empty unless an upload in parts is in progress
  std::vector<std::string> tags_;
};

class S3Store final : public ObjectStore {
 public:
  S3Store(S3Settings settings, CredentialSource source, Duration patience)
      : warning_(source.warning), bucket_{{std::move(settings), std::move(source), patience}} {}

  Result<std::vector<Listed>> list(const std::string& folder, const NameRange& range) override {
    return list_s3(bucket_.requests, key_of(folder), range);
  }

  Result<void> read(const std::string& name, const TakeBytes& take) override {
    const S3Request get{.key = key_of(name), .take = take};
    return bucket_.requests.check("read", get, bucket_.requests.send(get));
  }

  Result<std::unique_ptr<Upload>> create(const std::string& name) override {
    return std::make_unique<S3Upload>(bucket_, key_of(name));
  }

  Result<void> remove(const std::string& name) override {
    return send_delete("remove", {"DELETE", key_of(name)});
  }

  // Looks at the first 1,000 uploads; the next call finds further ones.
  Result<void> remove_unfinished(const std::string& folder,
                                 const std::function<bool(std::string_view)>& obsolete) override {
    const std::string prefix = key_of(folder);
    const S3Request request{.parameters = {{"prefix", prefix}, {"uploads", ""}}};
    const auto reply = bucket_.requests.send(request);
    if (reply && (reply->is(S3Outcome::kNotImplemented) || reply->is(S3Outcome::kAbsent)))
      return {};
    TRY(bucket_.requests.check("list the uploads in", request, reply));
    // A server that ignores the parameter lists objects, and so no uploads.
    pugi::xml_document document;
    document.load_buffer(reply->body.data(), reply->body.size());
    const pugi::xml_node page = document.document_element();
    for (const pugi::xml_node& upload : page.children("Upload")) {
      const auto key = listed_key(page, upload.child_value("Key"), prefix);
      if (!key || !obsolete(key->substr(prefix.size()))) continue;
      const S3Request end{"DELETE", *key, {{"uploadId", upload.child_value("UploadId")}}};
      // Without an id, the request might delete the object.
      if (end.parameters.at("uploadId").empty()) continue;
      TRY(send_delete("end the upload of", end));
    }
    return {};
  }

  std::string warning() const override { return warning_; }

  std::string title() const override {
    std::string text = location("");
    text.pop_back();
    const S3Settings& settings = bucket_.requests.settings();
    return settings.is_at_aws() ? text : text + "?endpoint=" + settings.server();
  }

  std::string location(const std::string& name) const override {
    return bucket_.requests.location(key_of(name));
  }

 private:
  std::string key_of(const std::string& name) const {
    return bucket_.requests.settings().prefix + name;
  }

  Result<void> send_delete(const char* action, const S3Request& request) {
    const auto reply = bucket_.requests.send(request);
    if (reply && reply->is(S3Outcome::kAbsent)) return {};
    return bucket_.requests.check(action, request, reply);
  }

  std::string warning_;
  S3Bucket bucket_;
};

}  // namespace

Result<std::unique_ptr<ObjectStore>> s3_store(S3Settings settings, Duration patience) {
  auto source = TRY(choose_credential_source(settings));
  return std::make_unique<S3Store>(std::move(settings), std::move(source), patience);
}

}  // namespace anchor::cli::backup
