#include "cli/http/key_calls.h"

#include <algorithm>
#include <vector>

#include "cli/http/whole_list.h"
#include "core/base/text.h"
#include "core/kv/types/limits.h"
#include "io/text/json_bytes.h"

namespace anchor::cli {
namespace {

// A page is also limited to 4 MiB.
constexpr std::uint64_t kPageKeys = 1000;
// Enough for any configuration, and little delay before the first key of a long list.
constexpr std::size_t kAheadBytes = 64 << 20;
constexpr const char* kLongerHistoryHint =
    "the history is too short for this list; 'anchorctl settings' shows and changes its limits";

// Returns whether the transaction only reads, so that it can be sent twice. Invalid transactions
// are left for the server to reject.
bool only_reads(const std::string& text) {
  const Json json = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  const auto reads = [&](const char* list) {
    return std::ranges::all_of(list_in(json, list),
                               [](const Json& op) { return text_in(op, "op") == "get"; });
  };
  return json.is_object() && reads("success") && reads("failure");
}

std::vector<std::string> condition_headers(const WriteOptions& options) {
  if (options.if_absent) return {"If-None-Match: *"};
  if (options.if_revision) return {"If-Match: \"" + std::to_string(*options.if_revision) + '"'};
  return {};
}

}  // namespace

void ReadOptions::add_to(Target& target) const {
  target.add("consistency", consistency);
  if (max_staleness) target.add("max_staleness", in_one_unit(*max_staleness));
  if (min_revision) target.add("min_revision", *min_revision);
  if (revision) target.add("revision", *revision);
}

std::expected<std::optional<Json>, Failure> KeyPages::next() {
  const auto parse = [](const std::string& text) {
    return Json::parse(text, nullptr, /*allow_exceptions=*/false);
  };
  auto page = TRY(next_page(parse));
  if (!page) return std::nullopt;
  return page->skimmed.is_null() ? parse(page->text) : std::move(page->skimmed);
}

std::expected<std::optional<std::string>, Failure> KeyPages::next_text(const Skim& skim) {
  auto page = TRY(next_page(skim));
  if (!page) return std::nullopt;
  return std::move(page->text);
}

std::expected<std::optional<KeyPages::Page>, Failure> KeyPages::next_page(const Skim& skim) {
  if (ahead_.empty()) {
    if (ended_) return std::nullopt;
    const bool is_first = revision_ == 0;
    auto page = fetch(skim);
    if (!page && !is_first && page.error().server_code == "compacted")
      page.error().hint = kLongerHistoryHint;
    if (!page) return std::unexpected(page.error());
    if (!is_first || ended_ || query_.read.revision) return *std::move(page);
    ahead_.push_back(std::move(page->text));
    TRY(read_ahead(skim));
  }
  Page page{std::move(ahead_.front())};
  ahead_.pop_front();
  return page;
}

std::expected<void, Failure> KeyPages::read_ahead(const Skim& skim) {
  for (std::size_t bytes = 0; !ended_ && (bytes < kAheadBytes || query_.reads_all_first);) {
    auto page = fetch(skim);
    if (page) {
      bytes += ahead_.emplace_back(std::move(page->text)).size();
      continue;
    }
    ahead_.clear();
    ended_ = true;
    Failure& lost = page.error();
    if (lost.server_code != "compacted") return std::unexpected(lost);
    auto pages = read_whole_list(client_, query_);
    if (!pages) {
      if (query_.stop.stop_requested()) lost.code = ExitCode::kInterrupted;
      lost.cause += "; reading all keys in one answer has failed too: " + pages.error().cause;
      lost.hint = kLongerHistoryHint;
      return std::unexpected(lost);
    }
    ahead_ = *std::move(pages);
  }
  return {};
}

std::expected<KeyPages::Page, Failure> KeyPages::fetch(const Skim& skim) {
  const std::uint64_t left = query_.limit ? *query_.limit - taken_ : kPageKeys;
  Target target("/kv/");
  target.add("prefix", query_.prefix).add("limit", std::min(left, kPageKeys));
  // The next key after `prefix` in byte order is `prefix` with a zero byte appended.
  if (query_.exact) target.add("end", query_.prefix + '\0');
  if (query_.keys_only) target.add("keys", "true");
  if (query_.folders) target.add("folders", "true");
  if (revision_ == 0) {
    query_.read.add_to(target);
    if (!query_.start.empty()) target.add("start", query_.start);
  } else {
    // Past revisions are the same on all nodes, so the other options are not needed.
    target.add("consistency", query_.read.consistency);
    target.add("revision", revision_).add("start", start_);
  }
  auto reply = TRY(client_.send({.target = target.text(), .stop = query_.stop}));
  Json page = skim(reply.body);
  if (!page.is_object()) return std::unexpected(foreign_reply("JSON"));
  const std::uint64_t revision = number_in(page, "revision");
  if (revision == 0 || !page.contains("kvs")) return std::unexpected(foreign_reply("list"));
  revision_ = revision;
  taken_ += list_in(page, "kvs").size() + list_in(page, "folders").size();
  const bool more = page.value("more", Json(false)) == true;
  ended_ = !more || taken_ == query_.limit;
  if (more) {
    start_ = TRY(bytes_in(page, "next", "next_encoding"));
  }
  return Page{std::move(reply.body), std::move(page)};
}

std::expected<Json, Failure> count_keys(Client& client, const std::string& prefix,
                                        const ReadOptions& read) {
  Target target("/kv/");
  target.add("prefix", prefix).add("count", "true");
  read.add_to(target);
  return ask_json(client, {.target = target.text()});
}

std::expected<HttpReplyIn, Failure> get_key(Client& client, std::string_view key,
                                            const ReadOptions& read) {
  Target target = Target::of_key(key);
  read.add_to(target);
  return client.send({.target = target.text()});
}

std::expected<Json, Failure> key_value(std::string_view key, const HttpReplyIn& reply) {
  Json json;
  io::put_bytes(json, "key", "key_encoding", key);
  io::put_bytes(json, "value", "encoding", reply.body);
  for (const auto& [name, header] :
       {std::pair("create_revision", "Anchor-Create-Revision"), std::pair("mod_revision", "ETag"),
        std::pair("version", "Anchor-Version"), std::pair("lease", "Anchor-Lease")}) {
    const auto number = TRY(number_header(reply, header));
    json[name] = number;
  }
  // Only stale reads have this header.
  if (!reply.header("Anchor-Age-Ms")) return json;
  const auto age = TRY(number_header(reply, "Anchor-Age-Ms"));
  json["age_ms"] = age;
  return json;
}

std::expected<anchor::client::KeyValue, Failure> key_value_in(const Json& json) {
  auto key = TRY(bytes_in(json, "key", "key_encoding"));
  auto value = TRY(json.contains("value") ? bytes_in(json, "value", "encoding") : std::string());
  return anchor::client::KeyValue{.key = std::move(key),
                                  .value = std::move(value),
                                  .create_revision = number_in(json, "create_revision"),
                                  .mod_revision = number_in(json, "mod_revision"),
                                  .version = number_in(json, "version"),
                                  .lease = number_in(json, "lease")};
}

std::expected<HttpReplyIn, Failure> put_key(Client& client, std::string_view key,
                                            std::string_view value, const WriteOptions& options,
                                            const PutLease& lease) {
  Target target = Target::of_key(key);
  if (options.previous) target.add("prev", "true");
  if (options.large) target.add("large", "true");
  if (lease.ttl) target.add("ttl", in_one_unit(*lease.ttl));
  if (lease.id) target.add("lease", *lease.id);
  return client.write({.method = io::HttpMethod::kPut,
                       .target = target.text(),
                       .headers = condition_headers(options),
                       .body = as_bytes(value)});
}

std::expected<HttpReplyIn, Failure> put_with_same_lease(Client& client, std::string_view key,
                                                        std::string_view value,
                                                        const WriteOptions& options,
                                                        std::uint64_t lease) {
  if (lease == 0) return put_key(client, key, value, options, {});
  auto reply = put_key(client, key, value, options, {.id = lease});
  if (reply || reply.error().code != ExitCode::kNotFound) return reply;
  const auto left = TRY(ask_json(client, {.target = "/lease/" + std::to_string(lease)}));
  const Duration ttl = std::chrono::milliseconds(number_in(left, "remaining_ms"));
  return put_key(client, key, value, options, {.ttl = std::max(ttl, kv::kLeaseTtlLeast)});
}

std::string describe_new_lease(std::uint64_t old_lease, std::uint64_t new_lease) {
  return "lease " + std::to_string(new_lease) + " replaces lease " + std::to_string(old_lease) +
         ", and expires at the same time";
}

std::expected<HttpReplyIn, Failure> erase_key(Client& client, std::string_view key,
                                              const WriteOptions& options) {
  Target target = Target::of_key(key);
  if (options.previous) target.add("prev", "true");
  return client.write({.method = io::HttpMethod::kDelete,
                       .target = target.text(),
                       .headers = condition_headers(options)});
}

std::expected<HttpReplyIn, Failure> erase_keys(Client& client, std::string_view prefix) {
  return client.write(
      {.method = io::HttpMethod::kDelete, .target = Target("/kv/").add("prefix", prefix).text()});
}

void put_value(Json& operation, std::string_view value) {
  const auto escaped = std::ranges::count_if(
      value, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == '"' || c == '\\'; });
  if (escaped <= std::ssize(value) / 16) {
    return io::put_bytes(operation, "value", "encoding", value);
  }
  operation["value"] = base64(as_bytes(value));
  operation["encoding"] = "base64";
}

std::expected<HttpReplyIn, Failure> send_transaction(Client& client, const std::string& body) {
  HttpRequestOut request{.method = io::HttpMethod::kPost,
                         .target = "/txn",
                         .headers = {"Content-Type: application/json"},
                         .body = as_bytes(body)};
  request.harmless_twice = only_reads(body);
  return request.harmless_twice ? client.send(request) : client.write(request);
}

}  // namespace anchor::cli
