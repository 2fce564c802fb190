#include "core/kv/store/recompression.h"

#include <algorithm>
#include <utility>

#include "core/base/random.h"

namespace anchor::kv {
namespace {

// A small gain is not worth an entry in the log.
bool is_clearly_smaller(const Bytes& value, const Item& item) {
  return value.size() <= item.stored_value().size() / 8 * 7;
}

bool may_expand(const Item& item, const Compression& compression, Expansion expansion) {
  if (expansion != Expansion::kLeast) return expansion == Expansion::kAsNeeded;
  const Compression::Held* leaving = compression.in_the_way();
  return compression.excludes(item.key()) ||
         (leaving != nullptr && item.is_compressed() && item.dictionary() == leaving->dictionary);
}

// Returns the item's value in a better form; nullopt if it should stay as it is.
std::optional<Recompress::Value> better_form(const Item& item, const Compression& compression,
                                             const SharedDictionary& current,
                                             const Compress& compress) {
  const bool may_compress = current && !compression.excludes(item.key());
  const bool must_change = item.is_compressed() &&
                           (!may_compress || compression.is_retired(item.dictionary()->number()));
  if (!must_change && (!may_compress || (item.is_compressed() && item.dictionary() == current)))
    return std::nullopt;
  const PlainValue plain(item);
  std::optional<Bytes> compressed =
      may_compress ? compress(item.key(), plain.view()) : std::nullopt;
  const bool gains = compressed && is_clearly_smaller(*compressed, item);
  if (!must_change && !gains) return std::nullopt;
  return Recompress::Value{.key = std::string(item.key()),
                           .mod_revision = item.mod_revision(),
                           .value = compressed ? *compressed : Bytes::copy_of(plain.view()),
                           .compressed = compressed.has_value()};
}

// Returns whether to take the next of `total` elements, so that about `wanted` are taken. A fixed
// stride could miss every second kind of key.
bool is_sampled(std::size_t at, std::size_t wanted, std::size_t total) {
  return mix64(at + 1) % total < wanted;
}

}  // namespace

bool compress_values(CommandBody& body, const Compression& compression, const Compress& compress) {
  bool any = false;
  for_each_put(body, [&](auto& put) {
    // A value above the limit must be refused like any other.
    if (put.value.size() > kLargeValueBytes || compression.excludes(put.key)) return;
    std::optional<Bytes> compressed = compress(put.key, put.value.view());
    if (!compressed) return;
    put.value = *std::move(compressed);
    any = put.compressed = true;
  });
  return any;
}

bool expand_values(CommandBody& body, const Dictionary& dictionary) {
  bool intact = true;
  for_each_put(body, [&](auto& put) {
    if (!std::exchange(put.compressed, false)) return;
    const CompressedValue value(put.value.view());
    Buffer plain(value.plain_size());
    intact = intact && dictionary.expand(value, plain.span());
    put.value = std::move(plain).freeze();
  });
  return intact;
}

RecompressionStep recompress_from(const StoreState& store, std::string_view from,
                                  std::size_t plain_bytes, const Compress& compress,
                                  Expansion expansion) {
  const SharedDictionary current = store.compression().current();
  RecompressionStep step;
  Tree::Cursor at = store.tree().lower_bound(from);
  for (std::size_t read = 0; at.valid() && read < plain_bytes; at.next()) {
    const Item& item = *at.item();
    read += item_bytes(item);
    const bool may_grow = may_expand(item, store.compression(), expansion);
    if (!current && !may_grow) continue;
    auto value = better_form(item, store.compression(), current, compress);
    if (value && (may_grow || is_clearly_smaller(value->value, item)))
      step.command.values.push_back(*std::move(value));
  }
  if (at.valid()) step.next = at.item()->key();
  return step;
}

std::vector<ItemRef> training_samples(const StoreState& store, std::size_t count) {
  const Compression& compression = store.compression();
  std::vector<ItemRef> samples;
  const auto take = [&](const ItemRef& item) {
    if (item && samples.size() < count && !compression.excludes(item->key()))
      samples.push_back(item);
  };
  const History& history = store.history();
  const std::size_t first = history.first_after(compression.rules().retired_at);
  for (std::size_t at = first; at < history.size(); ++at) {
    if (is_sampled(at, count / 2, history.size() - first)) take(history[at].after);
  }
  const std::size_t wanted = count - samples.size();
  std::size_t at = 0;
  for (Tree::Cursor cursor = store.tree().begin(); cursor.valid(); cursor.next()) {
    if (is_sampled(history.size() + at++, wanted, store.tree().size())) take(cursor.item());
  }
  return samples;
}

}  // namespace anchor::kv
