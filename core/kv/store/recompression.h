#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/kv/store/store_state.h"

// Which values are compressed, and which train a dictionary. The caller brings the compressor,
// since its bytes depend on the version of zstd.
namespace anchor::kv {

// Which values a pass may make larger, to take them out of a retired dictionary.
enum class Expansion : std::uint8_t {
  kAsNeeded,
  // Those of excluded keys, and of Compression::in_the_way(). The others wait for a new dictionary.
  kLeast,
  kNone,
};

// Returns a CompressedValue with the current dictionary; nullopt if the value should stay plain.
using Compress = std::function<std::optional<Bytes>(std::string_view key, ByteView plain)>;

// Compresses the values that a client's command puts. Returns whether any is compressed now.
// Requires: there is a current dictionary.
bool compress_values(CommandBody& body, const Compression& compression, const Compress& compress);
// Undoes that. Returns false if a value is damaged.
bool expand_values(CommandBody& body, const Dictionary& dictionary);

struct RecompressionStep {
  Recompress command;
  // Where the next step begins; nullopt after the last key.
  std::optional<std::string> next{};
};

// Examines the keys from `from` on, until about `plain_bytes` of values were read. Chooses those
// whose dictionary is retired or must not be used, and those that become clearly smaller. Calls
// `compress` only if there is a current dictionary.
RecompressionStep recompress_from(const StoreState& store, std::string_view from,
                                  std::size_t plain_bytes, const Compress& compress,
                                  Expansion expansion = Expansion::kAsNeeded);

// Returns up to `count` items that a dictionary may be trained on, evenly spread: half of them were
// written recently, and half are current.
std::vector<ItemRef> training_samples(const StoreState& store, std::size_t count);

}  // namespace anchor::kv
