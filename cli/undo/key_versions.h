#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/command/output.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "core/kv/store/store.h"

// The keys at one revision, from a cluster or from a store, and how two such sets differ.
namespace anchor::cli::undo {

enum class Reach : std::uint8_t {
  kKey,
  kFolder,  // "web" selects that key and those under "web/"; the empty text selects all keys
  kPrefix
};

struct Selection {
  std::string key{};
  Reach reach = Reach::kFolder;

  bool is_one_key() const { return reach == Reach::kKey; }
  // Returns one or two selections with the same keys, none of them a folder, in ascending order.
  std::vector<Selection> parts() const;
  // Requires: this is not a folder.
  kv::KeyRange range() const {
    return is_one_key() ? kv::KeyRange::of_key(key) : kv::KeyRange::of_prefix(key);
  }
};

struct Version {
  std::string key{};
  std::string value{};
  std::uint64_t revision = 0;
  std::uint64_t lease = 0;
  std::uint64_t number = 0;  // of the key's writes, up to this one

  static Version of(const kv::Item& item);
  // Reads a key-value of the HTTP API.
  static std::expected<Version, Failure> of(const Json& item);
  // Returns the fields besides the key, as the HTTP API names them.
  Json json() const;
};

struct KeysAt {
  std::uint64_t revision = 0;
  // Returns the keys in ascending order, and then nullopt.
  std::function<std::expected<std::optional<Version>, Failure>()> next{};
  // From a cluster or a store: the number of the selected keys, also if next() omits some.
  std::uint64_t count = 0;
  bool has_more_pages = false;  // next() needs further requests
};

// Reads page by page, at the present if `revision` is nullopt. The client must outlive the result.
std::expected<KeysAt, Failure> keys_in_cluster(Client& client, const Selection& selection,
                                               std::optional<std::uint64_t> revision);
// Returns the newest revision, or checks that the given one exists.
std::expected<std::uint64_t, Failure> revision_in_cluster(Client& client,
                                                          const Selection& selection,
                                                          std::optional<std::uint64_t> revision);
KeysAt keys_in_store(const kv::Store& store, const Selection& selection);

// Returns a KeysAt::next for one member of the values in a map by key. It copies the pointer.
template <typename MapPointer, typename Value>
auto versions_in(const MapPointer& keys, std::optional<Version> Value::* member) {
  return [keys, member, at = keys->cbegin()]() mutable -> std::optional<Version> {
    while (at != keys->cend() && !(at->second.*member)) ++at;
    if (at == keys->cend()) return std::nullopt;
    return (at++)->second.*member;
  };
}

// A key whose value or lease differs. One of the two may be missing.
struct Difference {
  std::optional<Version> before{};
  std::optional<Version> after{};

  const std::string& key() const { return before ? before->key : after.value().key; }
  const char* action() const { return !before ? "create" : !after ? "delete" : "change"; }
  Json json() const;
};

// Passes the differences to `take` in the order of their keys.
using TakeDifference = std::function<std::expected<void, Failure>(Difference)>;
std::expected<void, Failure> for_each_difference(const KeysAt& before, const KeysAt& after,
                                                 const TakeDifference& take);

// Prints a JSON object whose last field is a list of any length.
class JsonListPrinter {
 public:
  // Prints nothing unless the output format is JSON. `context` must outlive this object.
  JsonListPrinter(const Context& context, Json fields, const char* list_name);

  void add(const Json& element);
  void finish();

 private:
  const Context& context_;
  std::string beginning_;  // until it is printed
};

}  // namespace anchor::cli::undo
