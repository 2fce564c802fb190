#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/include/anchor/client.h"

namespace anchor::cli {

// The options that all reads share: which state the data may come from.
struct ReadOptions {
  std::string consistency = "linearizable";
  std::optional<Duration> max_staleness{};
  std::optional<std::uint64_t> min_revision{};
  std::optional<std::uint64_t> revision{};

  void add_to(Target& target) const;
};

// Reads the keys with a prefix page by page, all from the same revision.
//
// That revision may leave the history between two pages, and a page that was returned cannot be
// taken back. So the first call reads up to 64 MiB ahead. If the revision is lost meanwhile, it
// begins again with read_whole_list(). If it is lost later, next() fails.
class KeyPages {
 public:
  struct Query {
    std::string prefix{};
    std::string start{};  // the first key; empty for all with the prefix
    bool exact = false;   // only the key that equals `prefix`
    bool keys_only = false;
    bool folders = false;  // one level of folders in place of the keys in them
    std::optional<std::uint64_t> limit{};
    ReadOptions read{};
    std::stop_token stop{};
    // Reads all pages ahead; for a caller that keeps all keys in memory anyway.
    bool reads_all_first = false;
  };
  // The client must outlive this object.
  KeyPages(Client& client, Query query) : client_(client), query_(std::move(query)) {}

  // Returns the next page in the format of the HTTP API; nullopt after the last one. `more` is also
  // true if the limit has ended the list.
  std::expected<std::optional<Json>, Failure> next();

  // Parses a page, but may put null in place of each element of its lists.
  using Skim = std::function<Json(const std::string& text)>;
  // Returns the text of the next page, for a caller with a faster parser.
  std::expected<std::optional<std::string>, Failure> next_text(const Skim& skim);

 private:
  struct Page {
    std::string text;
    Json skimmed{};  // null if the page was read ahead
  };
  std::expected<std::optional<Page>, Failure> next_page(const Skim& skim);
  // Asks for the next page. Requires: !ended_.
  std::expected<Page, Failure> fetch(const Skim& skim);
  std::expected<void, Failure> read_ahead(const Skim& skim);

  Client& client_;
  const Query query_;
  std::uint64_t taken_ = 0;
  std::uint64_t revision_ = 0;  // the revision of all pages; 0 before the first page
  std::string start_;
  bool ended_ = false;             // the last page was fetched
  std::deque<std::string> ahead_;  // pages that were fetched, but not returned yet
};

// Returns the HTTP API's list without its keys; "count" is the number of keys with the prefix.
std::expected<Json, Failure> count_keys(Client& client, const std::string& prefix,
                                        const ReadOptions& read);

std::expected<HttpReplyIn, Failure> get_key(Client& client, std::string_view key,
                                            const ReadOptions& read);

// Returns the key-value in the format of the HTTP API, built from the headers and the body of a
// read.
std::expected<Json, Failure> key_value(std::string_view key, const HttpReplyIn& reply);

// Reads a key-value of the HTTP API. Fields that it lacks stay empty.
std::expected<anchor::client::KeyValue, Failure> key_value_in(const Json& json);

// The options that puts and deletes share.
struct WriteOptions {
  std::optional<std::uint64_t> if_revision{};
  bool if_absent = false;
  bool previous = false;
  bool large = false;  // a put may have up to kv::kLargeValueBytes
};

// The lease to attach to the key; none by default.
struct PutLease {
  std::optional<Duration> ttl{};
  std::optional<std::uint64_t> id{};
};

std::expected<HttpReplyIn, Failure> put_key(Client& client, std::string_view key,
                                            std::string_view value, const WriteOptions& options,
                                            const PutLease& lease);

// Writes a key that has this lease, or none if that is zero. A lease that `ttl` has created accepts
// no second write, so the key then gets a new lease that expires at the same time.
std::expected<HttpReplyIn, Failure> put_with_same_lease(Client& client, std::string_view key,
                                                        std::string_view value,
                                                        const WriteOptions& options,
                                                        std::uint64_t lease);
// Returns the note for that case.
std::string describe_new_lease(std::uint64_t old_lease, std::uint64_t new_lease);

std::expected<HttpReplyIn, Failure> erase_key(Client& client, std::string_view key,
                                              const WriteOptions& options);

std::expected<HttpReplyIn, Failure> erase_keys(Client& client, std::string_view prefix);

// Adds a value to an operation. Text that needs much escaping is sent in base64, which is shorter:
// otherwise the request could be too long.
void put_value(Json& operation, std::string_view value);

// Sends the JSON of POST /txn; in a session unless the transaction only reads.
std::expected<HttpReplyIn, Failure> send_transaction(Client& client, const std::string& body);

}  // namespace anchor::cli
