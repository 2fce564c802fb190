#pragma once

#include <zstd.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "core/kv/store/recompression.h"
#include "core/kv/store/store.h"
#include "tests/core/base/sample_values.h"

// Does for tests of the core what io/compression does for a server.
namespace anchor::kv {

inline AddDictionary dictionary_numbered(std::uint64_t number) {
  return {number, Bytes::copy_of(json_value(600, number << 32))};
}
inline AddDictionary next_dictionary(const Store& store) {
  return dictionary_numbered(store.compression().rules().next_number);
}

// Returns a store at the level of compression, with the dictionary 1.
inline Store compressing_store() {
  Store store;
  store.apply(ChangeSettings{{{"feature_level", level_of(Capability::kCompression)}}});
  store.apply(next_dictionary(store));
  ANCHOR_ASSERT(store.compression().current() != nullptr);
  return store;
}

// The frames depend on the version of zstd. Recorded bytes need compressed_run().
inline Compress compressor_for(const SharedDictionary& dictionary) {
  return [dictionary](std::string_view key, ByteView plain) -> std::optional<Bytes> {
    const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(),
                                                                       ZSTD_freeCCtx);
    std::string frame(ZSTD_compressBound(plain.size()), '\0');
    frame.resize(ZSTD_compress_usingDict(context.get(), frame.data(), frame.size(), plain.data(),
                                         plain.size(), dictionary->bytes().data(),
                                         dictionary->bytes().size(), 1));
    if (CompressedValue::kHeaderBytes + frame.size() >= plain.size()) return std::nullopt;
    return CompressedValue::encode(key, plain, dictionary->number(), as_bytes(frame));
  };
}

// Returns a CompressedValue of 200 equal letters, in a frame with one RLE block (RFC 8878).
inline Bytes compressed_run(std::string_view key, char letter, std::uint32_t dictionary) {
  const std::string frame = std::string("\x28\xb5\x2f\xfd\x00\x00\x43\x06\x00", 9) + letter;
  return CompressedValue::encode(key, as_bytes(std::string(200, letter)), dictionary,
                                 as_bytes(frame));
}

inline Put json_put(std::string key, std::uint64_t seed = 1, std::size_t size = 1000) {
  return {std::move(key), Bytes::copy_of(json_value(size, seed)), Always{}};
}

// Returns the command as a server with this store would propose it.
inline Command compressed_for(const Store& store, Command command) {
  if (const SharedDictionary current = store.compression().current())
    compress_values(command.body, store.compression(), compressor_for(current));
  return command;
}

// Returns the command of a pass over all keys.
inline Recompress recompression_of(const Store& store) {
  return recompress_from(store, "", SIZE_MAX, compressor_for(store.compression().current()))
      .command;
}

// Returns the number of the dictionary that the key's value uses; zero if the value is plain.
inline std::uint32_t dictionary_of(const Store& store, std::string_view key) {
  const ItemRef item = store.find(key);
  return item->is_compressed() ? item->dictionary()->number() : 0;
}

}  // namespace anchor::kv
