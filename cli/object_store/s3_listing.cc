#include "cli/object_store/s3_listing.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/base/text.h"
#include "io/http/percent_encoding.h"

namespace anchor::cli::backup {
namespace {

// Collects the names of a range from the pages of a listing.
class S3Listing {
 public:
  S3Listing(std::string prefix, NameRange range)
      : prefix_(std::move(prefix)), range_(std::move(range)) {}

  void add_page(const pugi::xml_node& page) {
    for (const pugi::xml_node& object : page.children("Contents")) {
      const auto key = listed_key(page, object.child_value("Key"), prefix_);
      if (!key) continue;
      is_sorted_ = is_sorted_ && last_object_ <= *key;
      last_object_ = *key;
      ++objects_;
      add(*key, object.child("Size").text().as_ullong());
    }
    for (const pugi::xml_node& subfolder : page.children("CommonPrefixes")) {
      auto key = listed_key(page, subfolder.child_value("Prefix"), prefix_);
      if (!key) continue;
      if (lower_case(*key).ends_with("%2f")) key->resize(key->size() - 3);
      add(key->ends_with('/') ? *key : *key + "/", 0);
    }
  }

  // Returns whether further pages cannot add a name.
  bool has_all() const {
    // Not all servers sort their listings, and a few names may be in order by chance.
    constexpr std::size_t kProofOfOrder = 16;
    return sizes_.size() >= range_.most ||
           (is_sorted_ && objects_ >= kProofOfOrder &&
            range_.ends_before(last_object_.substr(prefix_.size())));
  }

  const std::string& greatest_key() const { return greatest_key_; }

  std::vector<Listed> names() const {
    std::vector<Listed> all;
    for (const auto& [name, size_bytes] : sizes_) all.push_back({name, size_bytes});
    return all;
  }

 private:
  // Drops the placeholder of the folder itself. A deeper key stands for its subfolder.
  void add(const std::string& key, std::uint64_t size_bytes) {
    greatest_key_ = std::max(greatest_key_, key);
    const std::size_t slash = key.find('/', prefix_.size());
    const bool is_object = slash == std::string::npos;
    const std::string name = (is_object ? key : key.substr(0, slash + 1)).substr(prefix_.size());
    if (range_.contains(name) && sizes_.size() < range_.most)
      sizes_.emplace(name, is_object ? size_bytes : 0);
  }

  const std::string prefix_;
  const NameRange range_;
  std::map<std::string, std::uint64_t> sizes_;
  std::string greatest_key_;
  std::string last_object_;
  std::size_t objects_ = 0;
  bool is_sorted_ = true;
};

// Changes the request to that for the next page. Returns the place at which it continues.
std::string continue_listing(S3Request& request, const pugi::xml_node& page,
                             const S3Listing& listing) {
  auto& parameters = request.parameters;
  if (const std::string token = page.child_value("NextContinuationToken"); !token.empty())
    return parameters["continuation-token"] = token;
  // The server has only the first version of listings.
  for (const char* name : {"list-type", "start-after", "continuation-token"})
    parameters.erase(name);
  const std::string marker = page.child_value("NextMarker");
  return parameters["marker"] =
             marker.empty() ? listing.greatest_key()
                            : listed_key(page, marker, parameters["prefix"]).value_or(marker);
}

// The server then takes a listing for the request of an object that is named like the bucket.
bool names_bucket_twice(S3Requests& requests) {
  const S3Settings& settings = requests.settings();
  const std::string folder = "/" + settings.bucket;
  if (!settings.bucket_url.ends_with(folder + folder) &&
      !(settings.bucket_url.ends_with(folder) &&
        settings.server().starts_with(settings.bucket + ".")))
    return false;
  const auto whole = requests.send({.parameters = {{"list-type", "2"}, {"max-keys", "1"}}});
  return whole && whole->is(S3Outcome::kAbsent);
}

// `start` selects the keys that the server sends, and begins with `folder`.
Result<std::vector<Listed>> list_s3_pages(S3Requests& requests, const std::string& folder,
                                          const std::string& start, const NameRange& range) {
  S3Request request{.parameters = {{"delimiter", "/"}, {"list-type", "2"}, {"prefix", start}}};
  if (!range.after.empty()) request.parameters["start-after"] = folder + range.after;
  S3Listing listing(folder, range);
  std::set<std::string> places{""};
  while (true) {
    const auto reply = requests.send(request);
    const bool is_first = reply && places.size() == 1;
    if (is_first && reply->is(S3Outcome::kAbsent) && !reply->body.empty()) {
      if (!names_bucket_twice(requests)) return listing.names();
      return failure("cannot list " + requests.location(folder) +
                     ": give the endpoint without the bucket's name");
    }
    if (is_first && reply->is(S3Outcome::kNotImplemented) &&
        request.parameters.erase("start-after") + request.parameters.erase("list-type") > 0) {
      continue;
    }
    pugi::xml_document document;
    const auto page = TRY(requests.check_xml("list", request, reply, "ListBucket", document));
    listing.add_page(page);
    if (listing.has_all() || !page.child("IsTruncated").text().as_bool()) return listing.names();
    if (!places.insert(continue_listing(request, page, listing)).second) {
      return failure("cannot list " + requests.location(folder) +
                     ": S3 does not continue the listing");
    }
  }
}

}  // namespace

Result<std::vector<Listed>> list_s3(S3Requests& requests, const std::string& prefix,
                                    const NameRange& range) {
  return list_s3_pages(requests, prefix, prefix, range);
}

Result<bool> exists_in_s3(S3Requests& requests, const std::string& key) {
  const std::string folder = key.substr(0, key.rfind('/') + 1);
  const auto all = TRY(list_s3_pages(requests, folder, key, {}));
  return std::ranges::any_of(all, [&](const Listed& each) { return folder + each.name == key; });
}

std::optional<std::string> listed_key(const pugi::xml_node& page, const std::string& text,
                                      const std::string& prefix) {
  const bool is_encoded = lower_case(page.child_value("EncodingType")) == "url";
  if (!is_encoded && text.starts_with(prefix)) return text;
  std::string with_spaces = text;
  std::ranges::replace(with_spaces, '+', ' ');
  for (const auto& key : {io::percent_decoded(with_spaces), io::percent_decoded(text),
                          std::optional<std::string>(text)}) {
    if (key && key->starts_with(prefix)) return key;
  }
  return std::nullopt;
}

}  // namespace anchor::cli::backup
