#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/kv/types/compressed_value.h"

struct ZSTD_CCtx_s;

namespace anchor::io {

// Smaller values stay plain: their key and header would take more space than they can save.
inline constexpr std::size_t kLeastCompressedBytes = 257;
inline constexpr int kCompressionLevel = 3;

// Returns false if the value is small, or if a sample of its bytes looks random. Takes a few
// hundred instructions at most.
bool may_compress(ByteView plain);

// Compresses values with one dictionary. One thread may use it at a time.
class ValueCompressor {
 public:
  explicit ValueCompressor(kv::SharedDictionary dictionary);

  const kv::SharedDictionary& dictionary() const { return dictionary_; }
  // Returns a kv::CompressedValue, after verifying that it expands to `plain`: a wrong one would be
  // on every replica and in every backup. Returns nullopt unless it saves at least an eighth.
  std::optional<Bytes> compress(std::string_view key, ByteView plain);

 private:
  struct FreeContext {
    void operator()(ZSTD_CCtx_s* context) const;
  };

  kv::SharedDictionary dictionary_;
  // Null if zstd has refused the dictionary.
  std::unique_ptr<ZSTD_CCtx_s, FreeContext> context_;
  std::vector<std::byte> scratch_;
};

}  // namespace anchor::io
