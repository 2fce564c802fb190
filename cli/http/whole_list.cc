#include "cli/http/whole_list.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/text.h"
#include "core/kv/types/kv_types.h"
#include "io/text/json_bytes.h"

namespace anchor::cli {
namespace {

// The answer and its pages are in memory together.
constexpr std::size_t kWholeListBytes = 512 << 20;

std::string range_request_of(const KeyPages::Query& query) {
  // An empty key is invalid, and a zero byte as the end means that there is no end.
  const std::string zero(1, '\0');
  const std::string start = std::max({query.prefix, query.start, zero});
  std::string end = query.prefix.substr(0, query.prefix.find_last_not_of('\xff') + 1);
  if (!end.empty()) ++end.back();
  Json request{{"key", base64(as_bytes(start))},
               {"range_end", base64(as_bytes(end.empty() ? zero : end))},
               {"keys_only", query.keys_only}};
  // One more key tells where the list continues.
  if (query.limit && !query.folders)
    request["limit"] = std::min<std::uint64_t>(*query.limit, INT32_MAX) + 1;
  return request.dump();
}

// Turns etcd's key-values into pages of the HTTP API.
class PageMaker {
 public:
  explicit PageMaker(const KeyPages::Query& query) : query_(query) { begin_page(); }

  // Returns false if the key-value is invalid.
  bool add(const Json& item) {
    const auto key = base64_decoded(text_in(item, "key"));
    const auto value = base64_decoded(text_in(item, "value"));
    if (!key || key->empty() || !value) return false;
    if (page_.contains("next")) return true;
    if (!folder_.empty() && key->starts_with(folder_)) {
      Json& folder = page_["folders"].back();
      folder["count"] = number_in(folder, "count") + 1;
    } else if (entries_ == query_.limit) {
      io::put_bytes(page_, "next", "next_encoding", *key);
    } else {
      add_entry(*key, *value, item);
    }
    ++keys_;
    return true;
  }

  // `count` is the number of all keys in the range.
  std::deque<std::string> finish(std::uint64_t revision, std::uint64_t count) {
    end_page(/*more=*/page_.contains("next"));
    std::deque<std::string> texts;
    for (; !pages_.empty(); pages_.pop_front()) {
      const auto& [keys_before, fields] = pages_.front();
      texts.push_back("{\"revision\":" + std::to_string(revision) +
                      ",\"count\":" + std::to_string(count - keys_before) + "," + fields);
    }
    return texts;
  }

 private:
  void add_entry(const std::string& key, const std::string& value, const Json& item) {
    constexpr std::uint64_t kEntriesMost = 1000;
    constexpr std::size_t kBytesMost = 4 << 20;
    if (entries_ > 0 && (entries_ % kEntriesMost == 0 || bytes_ >= kBytesMost)) {
      io::put_bytes(page_, "next", "next_encoding", key);
      end_page(/*more=*/true);
      begin_page();
    }
    ++entries_;
    bytes_ += key.size() + value.size();
    const std::size_t slash = key.find('/', query_.prefix.size());
    if (query_.folders && slash != std::string::npos) {
      folder_ = key.substr(0, slash + 1);
      Json& folder = page_["folders"].emplace_back();
      io::put_bytes(folder, "prefix", "key_encoding", folder_);
      folder["count"] = 1U;
      return;
    }
    Json& entry = page_["kvs"].emplace_back();
    io::put_bytes(entry, "key", "key_encoding", key);
    if (!query_.keys_only) io::put_bytes(entry, "value", "encoding", value);
    for (const char* name : {"create_revision", "mod_revision", "version"})
      entry[name] = etcd_number_in(item, name);
    const auto lease = static_cast<std::int64_t>(etcd_number_in(item, "lease"));
    entry["lease"] = kv::lease_of_etcd_id(lease).value();
  }

  void begin_page() {
    page_ = {{"kvs", Json::array()}};
    if (query_.folders) page_["folders"] = Json::array();
    keys_before_ = keys_;
    bytes_ = 0;
  }
  void end_page(bool more) {
    page_["more"] = more;
    pages_.emplace_back(keys_before_, page_.dump().substr(1));
  }

  const KeyPages::Query& query_;
  // The number of keys before each finished page, and its text after the opening brace.
  std::deque<std::pair<std::uint64_t, std::string>> pages_;
  Json page_;
  std::uint64_t keys_before_ = 0;
  std::size_t bytes_ = 0;      // of that page
  std::string folder_;         // the last one
  std::uint64_t entries_ = 0;  // keys and folders on all pages
  std::uint64_t keys_ = 0;     // including those in folders
};

}  // namespace

std::expected<std::deque<std::string>, Failure> read_whole_list(Client& client,
                                                                const KeyPages::Query& query) {
  const std::string request = range_request_of(query);
  std::string body;
  const auto append = [&](std::string_view bytes) {
    return body.append(bytes).size() <= kWholeListBytes;
  };
  const auto reply = client.send({.method = io::HttpMethod::kPost,
                                  .target = "/v3/kv/range",
                                  .headers = {"Content-Type: application/json"},
                                  .body = as_bytes(request),
                                  .harmless_twice = true,
                                  .leaves_nothing = true,
                                  .take_body = append,
                                  .stop = query.stop});
  if (!reply) return std::unexpected(reply.error());
  if (body.size() > kWholeListBytes)
    return std::unexpected(Failure{.cause = "the answer is larger than 512 MiB"});

  PageMaker pages(query);
  bool is_valid = true;
  // Each key-value is dropped after its use, because parsed JSON takes much more memory than text.
  const auto take = [&](int depth, Json::parse_event_t event, const Json& parsed) {
    if (depth != 2 || event != Json::parse_event_t::object_end) return true;
    is_valid = is_valid && pages.add(parsed);
    return false;
  };
  const Json answer = Json::parse(body, take, /*allow_exceptions=*/false);
  const auto revision =
      answer.contains("header") ? etcd_number_in(answer["header"], "revision") : 0;
  if (!is_valid || revision == 0)
    return std::unexpected(Failure{.cause = "the answer is incomplete or invalid"});
  return pages.finish(revision, etcd_number_in(answer, "count"));
}

}  // namespace anchor::cli
