#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/kv/commands/transaction.h"
#include "core/kv/types/kv_types.h"
#include "io/http/http_message.h"
#include "server/requests/api_errors.h"

namespace anchor::server {

// The entity tags in an If-Match or If-None-Match header. A key's entity tag is its revision in
// double quotes (RFC 9110, 8.8.3). Any other tag is valid, and matches no key.
struct EntityTags {
  bool any = false;                       // "*"
  std::vector<kv::Revision> revisions{};  // in ascending order, each once
  bool malformed = false;                 // part of the header is not an entity tag

  // Returns whether a key that was last written at `revision` has one of the tags.
  bool match(kv::Revision revision) const;
};

// Weak tags (W/"5") match only in the weak comparison, which If-None-Match uses. Proxies make tags
// weak when they compress an answer.
enum class TagComparison : std::uint8_t { kStrong, kWeak };

// Reads all headers with this name as one list. Returns nullopt if there are none.
std::optional<EntityTags> read_entity_tags(const io::HttpRequest& request, std::string_view name,
                                           TagComparison comparison);

// A condition on the entity tag of the key that is written.
struct TagCondition {
  std::vector<kv::Revision> revisions;
  bool matches = true;  // one must match (If-Match); if false, none may (If-None-Match)
};

// The revision of the empty store, at which no key was written: a condition that never holds.
constexpr kv::Revision kOfNoKey{1};

// Returns a transaction that writes the key if the condition holds, and otherwise reads the key
// without its value. Other commands can compare with one revision only.
kv::Transaction write_if(const TagCondition& condition, const std::string& key,
                         kv::Operation write);

}  // namespace anchor::server
