#include "cli/undo/key_versions.h"

#include <memory>
#include <utility>

#include "cli/http/key_calls.h"
#include "core/kv/types/limits.h"
#include "io/text/json_bytes.h"

namespace anchor::cli::undo {
namespace {

class PagedVersions {
 public:
  PagedVersions(Client& client, KeyPages::Query query) : pages_(client, std::move(query)) {}

  // Returns false after the last page.
  std::expected<bool, Failure> turn_page() {
    auto page = TRY(pages_.next());
    if (!page) return false;
    page_ = *std::move(page);
    at_ = 0;
    return true;
  }
  std::uint64_t revision() const { return number_in(page_, "revision"); }
  // Includes those of later pages.
  std::uint64_t count() const { return number_in(page_, "count"); }
  bool has_more() const { return page_.value("more", Json()) == true; }

  std::expected<std::optional<Version>, Failure> next() {
    while (at_ == list_in(page_, "kvs").size()) {
      const auto turned = TRY(turn_page());
      if (!turned) return std::nullopt;
    }
    return Version::of(list_in(page_, "kvs")[at_++]);
  }

 private:
  KeyPages pages_;
  Json page_;
  std::size_t at_ = 0;
};

struct StoredVersions {
  kv::RangeView view;
  kv::RangeView::Reader reader{view};
};

std::expected<KeysAt, Failure> part_in_cluster(Client& client, const Selection& part,
                                               std::optional<std::uint64_t> revision) {
  const auto pages = std::make_shared<PagedVersions>(
      client, KeyPages::Query{
                  .prefix = part.key, .exact = part.is_one_key(), .read = {.revision = revision}});
  if (auto first = pages->turn_page(); !first) {
    if (first.error().server_code == "compacted")
      first.error().hint = "a backup may still have this revision: add --from URL";
    return std::unexpected(first.error());
  }
  return KeysAt{revision.value_or(pages->revision()), [pages] { return pages->next(); },
                pages->count(), pages->has_more()};
}

KeysAt part_in_store(const kv::Store& store, const Selection& part) {
  const auto keys = std::make_shared<StoredVersions>(store.view(part.range()));
  const auto next = [keys]() -> std::optional<Version> {
    if (!keys->reader.peek()) return std::nullopt;
    return Version::of(*keys->reader.next());
  };
  return {store.revision().value(), next, keys->view.count()};
}

KeysAt one_after_another(const KeysAt& first, const KeysAt& second) {
  const auto next = [first, second] {
    auto version = first.next();
    return !version || *version ? version : second.next();
  };
  return {first.revision, next, first.count + second.count,
          first.has_more_pages || second.has_more_pages};
}

}  // namespace

std::vector<Selection> Selection::parts() const {
  if (reach != Reach::kFolder) return {*this};
  if (key.empty() || key.ends_with('/')) return {{key, Reach::kPrefix}};
  if (key.size() >= kv::kKeyBytes) return {{key, Reach::kKey}};
  return {{key, Reach::kKey}, {key + '/', Reach::kPrefix}};
}

Version Version::of(const kv::Item& item) {
  return {std::string(item.key()), item.copy_of_value(), item.mod_revision().value(),
          item.lease().value(), item.version()};
}

std::expected<Version, Failure> Version::of(const Json& item) {
  auto key = bytes_in(item, "key", "key_encoding");
  auto value = bytes_in(item, "value", "encoding");
  if (!key || !value) return std::unexpected(foreign_reply("key"));
  return Version{*std::move(key), *std::move(value), number_in(item, "mod_revision"),
                 number_in(item, "lease"), number_in(item, "version")};
}

Json Version::json() const {
  Json fields;
  io::put_bytes(fields, "value", "encoding", value);
  fields["mod_revision"] = revision;
  fields["lease"] = lease;
  return fields;
}

std::expected<KeysAt, Failure> keys_in_cluster(Client& client, const Selection& selection,
                                               std::optional<std::uint64_t> revision) {
  const std::vector<Selection> parts = selection.parts();
  auto first = part_in_cluster(client, parts.front(), revision);
  if (!first || parts.size() == 1) return first;
  auto second = part_in_cluster(client, parts.back(), first->revision);
  // A cluster without a history has only its newest revision.
  if (!second && !revision && second.error().server_code == "compacted")
    second = part_in_cluster(client, parts.back(), std::nullopt);
  if (!second) return second;
  return one_after_another(*first, *second);
}

std::expected<std::uint64_t, Failure> revision_in_cluster(Client& client,
                                                          const Selection& selection,
                                                          std::optional<std::uint64_t> revision) {
  const auto one_key = TRY(part_in_cluster(client, {selection.key, Reach::kKey}, revision));
  return one_key.revision;
}

KeysAt keys_in_store(const kv::Store& store, const Selection& selection) {
  const std::vector<Selection> parts = selection.parts();
  const KeysAt first = part_in_store(store, parts.front());
  return parts.size() == 1 ? first : one_after_another(first, part_in_store(store, parts.back()));
}

Json Difference::json() const {
  Json fields{{"type", !before ? "created" : !after ? "deleted" : "changed"}};
  io::put_bytes(fields, "key", "key_encoding", key());
  fields["before"] = before ? before->json() : Json();
  fields["after"] = after ? after->json() : Json();
  return fields;
}

std::expected<void, Failure> for_each_difference(const KeysAt& before, const KeysAt& after,
                                                 const TakeDifference& take) {
  auto left = before.next();
  auto right = after.next();
  while (left && right && (*left || *right)) {
    const int order = !*left ? 1 : !*right ? -1 : (*left)->key.compare((*right)->key);
    Difference pair;
    if (order <= 0) pair.before = *std::exchange(left, before.next());
    if (order >= 0) pair.after = *std::exchange(right, after.next());
    const bool same = pair.before && pair.after && pair.before->value == pair.after->value &&
                      pair.before->lease == pair.after->lease;
    if (same) continue;
    TRY(take(std::move(pair)));
  }
  if (left && right) return {};
  return std::unexpected(left ? right.error() : left.error());
}

JsonListPrinter::JsonListPrinter(const Context& context, Json fields, const char* list_name)
    : context_(context) {
  fields[list_name] = Json::array();
  beginning_ = fields.dump();
  beginning_.resize(beginning_.size() - std::string_view("]}").size());
}

void JsonListPrinter::add(const Json& element) {
  if (context_.options.format != OutputFormat::kJson) return;
  write_json_text((beginning_.empty() ? "," : std::exchange(beginning_, {})) + element.dump(),
                  context_.console);
}

void JsonListPrinter::finish() {
  if (context_.options.format == OutputFormat::kJson) context_.console.out << beginning_ << "]}\n";
}

}  // namespace anchor::cli::undo
