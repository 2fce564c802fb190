#include "server/api/entity_tags.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "io/text/json_bytes.h"

namespace anchor::server {
namespace {

// Removes the separators before an element of a list. Empty elements are allowed (RFC 9110, 5.6.1).
void skip_separators(std::string_view& list) {
  list.remove_prefix(std::min(list.find_first_not_of(" \t,"), list.size()));
}

// Reads and removes the tag at the front of the list. A tag may have commas within its quotes.
void take_tag(std::string_view& list, TagComparison comparison, EntityTags& tags) {
  const bool weak = list.starts_with("W/");
  const std::size_t begin = weak ? 2 : 0;
  const std::size_t end =
      list.substr(begin).starts_with('"') ? list.find('"', begin + 1) : list.npos;
  const std::string_view behind = end == list.npos ? "" : list.substr(end + 1);
  if (end == list.npos || !(behind.empty() || std::string_view(" \t,").contains(behind.front()))) {
    tags.malformed = true;
    list.remove_prefix(std::min(list.find(','), list.size()));
    return;
  }
  const auto revision = parse_number(list.substr(begin + 1, end - begin - 1), 1, io::kLastNumber);
  if (revision && !(weak && comparison == TagComparison::kStrong)) {
    tags.revisions.emplace_back(*revision);
  }
  list = behind;
}

}  // namespace

bool EntityTags::match(kv::Revision revision) const {
  return any || std::ranges::binary_search(revisions, revision);
}

std::optional<EntityTags> read_entity_tags(const io::HttpRequest& request, std::string_view name,
                                           TagComparison comparison) {
  std::optional<EntityTags> tags;
  std::size_t count = 0;
  for (const io::HttpHeader& header : request.headers) {
    if (!io::equals_ignoring_case(header.name, name)) continue;
    if (!tags) tags.emplace();
    std::string_view list = header.value;
    for (skip_separators(list); !list.empty(); skip_separators(list)) {
      ++count;
      if (list.starts_with('*') && (list.size() == 1 || list[1] == ',')) {
        tags->any = true;
        list.remove_prefix(1);
      } else {
        take_tag(list, comparison, *tags);
      }
    }
  }
  if (!tags) return tags;
  // "*" is only valid alone.
  tags->malformed = tags->malformed || count == 0 || (tags->any && count > 1);
  tags->any = tags->any && count == 1;
  std::ranges::sort(tags->revisions);
  const auto repeated = std::ranges::unique(tags->revisions);
  tags->revisions.erase(repeated.begin(), repeated.end());
  return tags;
}

// A transaction succeeds if all its comparisons hold: here, if none of the tags matches.
kv::Transaction write_if(const TagCondition& condition, const std::string& key,
                         kv::Operation write) {
  kv::Transaction transaction;
  for (const kv::Revision revision : condition.revisions) {
    transaction.compare.push_back({.key = key,
                                   .target = kv::CompareTarget::kModRevision,
                                   .compare = kv::CompareOperator::kNotEqual,
                                   .with = revision.value()});
  }
  transaction.success.push_back(std::move(write));
  transaction.failure.push_back(
      kv::GetOperation{.range = kv::KeyRange::of_key(key), .keys_only = true});
  if (condition.matches) std::swap(transaction.success, transaction.failure);
  return transaction;
}

}  // namespace anchor::server
