#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "cli/arguments.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/http_exchange.h"

namespace anchor::cli {

// The options that all reads share: which state the data may come from.
struct ReadOptions {
  std::string consistency = "linearizable";
  std::optional<Duration> max_staleness{};
  std::optional<std::uint64_t> min_revision{};
  std::optional<std::uint64_t> revision{};

  void declare(Arguments& arguments);
  Result<void> check() const;
  void add_to(Target& target) const;
};

// Reads the keys with a prefix page by page, all from the same revision. Memory use is limited to
// one page, whatever the length of the list.
class KeyPages {
 public:
  struct Query {
    std::string prefix{};
    bool exact = false;  // only the key that equals `prefix`
    bool keys_only = false;
    std::optional<std::uint64_t> limit{};
    ReadOptions read{};
  };
  // The client must outlive this object.
  KeyPages(Client& client, Query query) : client_(client), query_(std::move(query)) {}

  // Returns the next page in the format of the HTTP API; nullopt after the last one. `more` is also
  // true if the limit has ended the list.
  std::expected<std::optional<Json>, Failure> next();

 private:
  Client& client_;
  const Query query_;
  std::uint64_t taken_ = 0;
  std::uint64_t revision_ = 0;  // the revision of all pages; 0 before the first page
  std::string start_;
  bool ended_ = false;
};

// Prints keys, and their values if the query asks for them, page by page, since a list may have any
// length. Table format: one line per key. Raw format: the values only or, without values, each key
// followed by a zero byte. JSON format: the list as in the HTTP API. Returns the number of keys.
std::expected<std::uint64_t, Failure> print_list(const KeyPages::Query& query,
                                                 const Context& context);

// Prints the keys and values of a page, one line each.
std::expected<void, Failure> print_rows(const Json& page, const Context& context);

// Returns the HTTP API's list without its keys; "count" is the number of keys with the prefix.
std::expected<Json, Failure> count_keys(Client& client, const std::string& prefix,
                                        const ReadOptions& read);

}  // namespace anchor::cli
