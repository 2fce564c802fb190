#include "cli/object_store/s3_store.h"

#include <algorithm>
#include <pugixml.hpp>
#include <sstream>
#include <utility>

#include "cli/object_store/s3_requests.h"
#include "core/base/text.h"

namespace anchor::cli::backup {
namespace {

std::string s3_location(const S3Settings& settings, const std::string& key) {
  return "s3://" + settings.bucket + "/" + key;
}

// Sends a request. `action` names it in an error, which a reply with `accepted_status` is not.
Result<S3Reply> ask_s3(S3Requests& requests, const char* action, const S3Request& request,
                       long accepted_status = 200) {
  Result<S3Reply> reply = requests.send(request);
  if (!reply || reply->problem.empty()) return reply;
  if (accepted_status != 200 && reply->status == accepted_status) return reply;
  const auto prefix = request.parameters.find("prefix");
  const std::string& key = prefix != request.parameters.end() ? prefix->second : request.key;
  return failure(std::string("cannot ") + action + " " + s3_location(requests.settings(), key) +
                 ": " + reply->problem);
}

// Sends a request whose reply is XML with this root, and puts that into `document`.
Result<pugi::xml_node> ask_xml(S3Requests& requests, const char* action, const S3Request& request,
                               const char* root, pugi::xml_document& document) {
  const auto reply = ask_s3(requests, action, request);
  if (!reply) return std::unexpected(reply.error());
  if (document.load_buffer(reply->body.data(), reply->body.size()) && !document.child(root).empty())
    return document.child(root);
  return failure(requests.settings().bucket_url + " does not answer like S3; check the endpoint");
}

Result<void> outcome_of(const Result<S3Reply>& reply) {
  return reply ? Result<void>() : std::unexpected(reply.error());
}

constexpr long kObjectExists = 412;
constexpr long kObjectMissing = 404;

class S3Upload final : public ObjectStore::Upload {
 public:
  S3Upload(S3Requests& requests, std::string key) : requests_(requests), key_(std::move(key)) {}
  ~S3Upload() override {
    // If this fails too, remove_unfinished() does it later.
    if (!id_.empty()) std::ignore = requests_.send({"DELETE", key_, {{"uploadId", id_}}});
  }
  S3Upload(const S3Upload&) = delete;
  S3Upload& operator=(const S3Upload&) = delete;

  // Some servers require that all parts but the last have the same size.
  Result<void> append(std::string_view bytes) override {
    while (part_.size() + bytes.size() > kS3PartBytes) {
      const std::size_t fitting = kS3PartBytes - part_.size();
      part_ += bytes.substr(0, fitting);
      bytes.remove_prefix(fitting);
      if (auto sent = send_part(); !sent) return sent;
    }
    part_ += bytes;
    return {};
  }

  Result<void> finish() override {
    if (id_.empty()) {
      const S3Request put{.method = "PUT", .key = key_, .body = part_, .only_if_absent = true};
      return outcome_of(ask_s3(requests_, "write", put, kObjectExists));
    }
    if (auto sent = send_part(); !sent) return sent;
    pugi::xml_document document;
    pugi::xml_node root = document.append_child("CompleteMultipartUpload");
    for (std::size_t i = 0; i < tags_.size(); ++i) {
      pugi::xml_node part = root.append_child("Part");
      part.append_child("PartNumber").text() = i + 1;
      part.append_child("ETag").text() = tags_[i].c_str();
    }
    std::ostringstream parts;
    document.save(parts, "", pugi::format_raw);
    const auto reply = ask_s3(
        requests_, "write", {"POST", key_, {{"uploadId", id_}}, parts.view(), true}, kObjectExists);
    if (reply && reply->problem.empty()) id_.clear();
    // The reply to an earlier attempt may have been lost, and the upload is gone since then.
    return reply || exists() ? Result<void>() : outcome_of(reply);
  }

 private:
  Result<void> send_part() {
    if (id_.empty()) {
      pugi::xml_document document;
      const auto begun = ask_xml(requests_, "write", {"POST", key_, {{"uploads", ""}}},
                                 "InitiateMultipartUploadResult", document);
      if (!begun) return std::unexpected(begun.error());
      id_ = begun->child_value("UploadId");
      if (id_.empty()) return failure("S3 has not named the upload of " + key_);
    }
    const std::string number = std::to_string(tags_.size() + 1);
    const auto reply = ask_s3(requests_, "write",
                              {"PUT", key_, {{"partNumber", number}, {"uploadId", id_}}, part_});
    if (reply) tags_.push_back(reply->entity_tag);
    part_.clear();
    return outcome_of(reply);
  }

  bool exists() {
    pugi::xml_document document;
    const auto page =
        ask_xml(requests_, "list", {.parameters = {{"list-type", "2"}, {"prefix", key_}}},
                "ListBucketResult", document);
    return page && page->child("Contents").child_value("Key") == key_;
  }

  S3Requests& requests_;
  const std::string key_;
  std::string part_;
  std::string id_;  // empty unless an upload in parts is in progress
  std::vector<std::string> tags_;
};

class S3Store final : public ObjectStore {
 public:
  explicit S3Store(S3Settings settings) : requests_(std::move(settings)) {}

  Result<std::vector<Listed>> list(const std::string& folder, const NameRange& range) override {
    const std::string prefix = key_of(folder);
    S3Request request{.parameters = {{"delimiter", "/"}, {"list-type", "2"}, {"prefix", prefix}}};
    if (!range.after.empty()) request.parameters["start-after"] = prefix + range.after;
    std::vector<Listed> all;
    // S3 lists in the order of the names.
    bool has_all = false;
    const auto add = [&](std::string_view key, std::uint64_t size_bytes) {
      const std::string_view name = key.substr(std::min(prefix.size(), key.size()));
      if (range.contains(name) && all.size() < range.most)
        all.push_back({std::string(name), size_bytes});
      has_all = has_all || range.ends_before(name) || all.size() == range.most;
    };
    while (true) {
      pugi::xml_document document;
      const auto page = ask_xml(requests_, "list", request, "ListBucketResult", document);
      if (!page) return std::unexpected(page.error());
      for (const pugi::xml_node& object : page->children("Contents"))
        add(object.child_value("Key"), object.child("Size").text().as_ullong());
      for (const pugi::xml_node& subfolder : page->children("CommonPrefixes"))
        add(subfolder.child_value("Prefix"), 0);
      if (has_all || !page->child("IsTruncated").text().as_bool()) return all;
      const std::string next = page->child_value("NextContinuationToken");
      if (next.empty() || std::exchange(request.parameters["continuation-token"], next) == next)
        return failure("cannot list " + location(folder) + ": S3 does not continue the listing");
    }
  }

  Result<void> read(const std::string& name, const TakeBytes& take) override {
    return outcome_of(ask_s3(requests_, "read", {.key = key_of(name), .take = take}));
  }

  Result<std::unique_ptr<Upload>> create(const std::string& name) override {
    return std::make_unique<S3Upload>(requests_, key_of(name));
  }

  Result<void> remove(const std::string& name) override {
    return outcome_of(ask_s3(requests_, "remove", {"DELETE", key_of(name)}, kObjectMissing));
  }

  // Looks at the first 1,000 uploads; the next call finds further ones.
  Result<void> remove_unfinished(const std::string& folder,
                                 const std::function<bool(std::string_view)>& obsolete) override {
    const std::string prefix = key_of(folder);
    pugi::xml_document document;
    const auto page = ask_xml(requests_, "list the uploads in",
                              {.parameters = {{"prefix", prefix}, {"uploads", ""}}},
                              "ListMultipartUploadsResult", document);
    if (!page) return std::unexpected(page.error());
    for (const pugi::xml_node& upload : page->children("Upload")) {
      const std::string key = upload.child_value("Key");
      if (!key.starts_with(prefix) || !obsolete(key.substr(prefix.size()))) continue;
      const auto ended =
          ask_s3(requests_, "end the upload of",
                 {"DELETE", key, {{"uploadId", upload.child_value("UploadId")}}}, kObjectMissing);
      if (!ended) return outcome_of(ended);
    }
    return {};
  }

  std::string location(const std::string& name) const override {
    return s3_location(requests_.settings(), key_of(name));
  }

 private:
  std::string key_of(const std::string& name) const { return requests_.settings().prefix + name; }

  S3Requests requests_;
};

}  // namespace

Result<std::unique_ptr<ObjectStore>> s3_store(S3Settings settings) {
  if (const auto credentials = find_s3_credentials(settings.environment); !credentials)
    return std::unexpected(credentials.error());
  return std::make_unique<S3Store>(std::move(settings));
}

}  // namespace anchor::cli::backup
