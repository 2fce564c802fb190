#include <algorithm>
#include <variant>
#include <vector>

#include "sim/model/model.h"

// Compares results field by field. The store's own comparison encodes both sides, and so would
// miss a field that the encoder loses.
namespace anchor::sim {
namespace {

bool same_part(const kv::ItemRef& a, const kv::ItemRef& b) {
  if (!a || !b) return !a && !b;
  const kv::PlainValue of_a(*a);
  const kv::PlainValue of_b(*b);
  return a->key() == b->key() && a->fields() == b->fields() && of_a.text() == of_b.text();
}

bool same_part(const std::vector<kv::ItemRef>& a, const std::vector<kv::ItemRef>& b) {
  return std::ranges::equal(a, b, [](const auto& x, const auto& y) { return same_part(x, y); });
}

bool same_part(const kv::RangeView& a, const kv::RangeView& b) {
  kv::RangeView::Reader of_a(a);
  kv::RangeView::Reader of_b(b);
  while (of_a.peek() || of_b.peek()) {
    if (!same_part(of_a.next(), of_b.next())) return false;
  }
  return a.revision() == b.revision() && a.count() == b.count();
}

template <typename Result>
bool same_result(const Result& a, const Result& b);

template <typename Part>
bool same_fields(const Part& a, const Part& b) {
  bool equal = true;
  if constexpr (requires { a.revision; }) equal &= a.revision == b.revision;
  if constexpr (requires { a.mod_revision; }) equal &= a.mod_revision == b.mod_revision;
  if constexpr (requires { a.previous; }) equal &= same_part(a.previous, b.previous);
  if constexpr (requires { a.items; }) equal &= same_part(a.items, b.items);
  if constexpr (requires { a.more; }) equal &= a.more == b.more && a.keys_only == b.keys_only;
  if constexpr (requires { a.view; }) equal &= same_part(a.view, b.view);
  if constexpr (requires { a.count; }) equal &= a.count == b.count;
  if constexpr (requires { a.deleted; }) equal &= a.deleted == b.deleted;
  if constexpr (requires { a.succeeded; }) equal &= a.succeeded == b.succeeded;
  if constexpr (requires { a.lease; }) equal &= a.lease == b.lease;
  if constexpr (requires { a.ttl; }) equal &= a.id == b.id && a.ttl == b.ttl;
  if constexpr (requires { a.last_sequence; }) equal &= a.last_sequence == b.last_sequence;
  if constexpr (requires { a.settings; }) equal &= a.settings == b.settings;
  if constexpr (requires { a.number; }) equal &= a.number == b.number;
  if constexpr (requires { a.verdict; }) equal &= a.verdict == b.verdict;
  if constexpr (requires { a.values; }) equal &= a.values == b.values;
  if constexpr (requires { a.reason; }) equal &= a.reason == b.reason;
  if constexpr (requires { a.but_for_reserve; }) equal &= a.but_for_reserve == b.but_for_reserve;
  if constexpr (requires { a.resource; })
    equal &= a.resource == b.resource && a.subject == b.subject && a.used == b.used &&
             a.limit == b.limit;
  if constexpr (requires { a.name; })
    equal &= a.name == b.name && a.token_number == b.token_number && a.enabled == b.enabled;
  if constexpr (requires { a.results; })
    equal &= std::ranges::equal(a.results, b.results, same_result<kv::OperationResult>);
  return equal;
}

template <typename Result>
bool same_result(const Result& a, const Result& b) {
  const auto is_as_in_b = [&]<typename Part>(const Part& part) {
    return same_fields(part, std::get<Part>(b));
  };
  return a.index() == b.index() && std::visit(is_as_in_b, a);
}

}  // namespace

bool same(const kv::CommandResult& result, const kv::CommandResult& expected) {
  return same_result(result, expected);
}

}  // namespace anchor::sim
