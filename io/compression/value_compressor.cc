#include "io/compression/value_compressor.h"

#include <zstd.h>

#include <array>
#include <cstdint>
#include <numeric>
#include <span>
#include <utility>

namespace anchor::io {

// Among 64 random bytes about 57 differ, and fewer than 48 once in 20,000 samples. Text and
// encoded objects have about 30.
bool may_compress(ByteView plain) {
  constexpr std::size_t kSampled = 64;
  constexpr int kLeastIfRandom = 48;
  if (plain.size() < kLeastCompressedBytes) return false;
  std::array<std::uint64_t, 256 / 8> seen{};
  const auto flags = std::as_writable_bytes(std::span(seen));
  const std::size_t stride = plain.size() / kSampled;
#pragma GCC unroll 8
  for (std::size_t i = 0; i < kSampled; ++i)
    flags[std::to_integer<std::size_t>(plain[i * stride])] = std::byte{1};
  // The product has the sum of all eight bytes in its highest byte.
  const std::uint64_t sums = std::accumulate(seen.begin(), seen.end(), std::uint64_t{0});
  return sums * 0x0101'0101'0101'0101 >> 56 < kLeastIfRandom;
}

void ValueCompressor::FreeContext::operator()(ZSTD_CCtx* context) const {
  ZSTD_freeCCtx(context);
}

// The value's header has the size and the dictionary's number, so the frame omits both. Tables of
// 96 KiB stay in the processor's cache; the level's own are eight times as large, and gain 2 %.
ValueCompressor::ValueCompressor(kv::SharedDictionary dictionary)
    : dictionary_(std::move(dictionary)), context_(ZSTD_createCCtx()) {
  ZSTD_CCtx* context = context_.get();
  const Bytes& bytes = dictionary_->bytes();
  const auto set = [context](ZSTD_cParameter parameter, int value) {
    return ZSTD_isError(ZSTD_CCtx_setParameter(context, parameter, value)) == 0;
  };
  const bool ready =
      context != nullptr && set(ZSTD_c_compressionLevel, kCompressionLevel) &&
      set(ZSTD_c_hashLog, 14) && set(ZSTD_c_chainLog, 13) && set(ZSTD_c_contentSizeFlag, 0) &&
      set(ZSTD_c_dictIDFlag, 0) &&
      ZSTD_isError(ZSTD_CCtx_loadDictionary(context, bytes.data(), bytes.size())) == 0;
  if (!ready) context_.reset();
}

std::optional<Bytes> ValueCompressor::compress(std::string_view key, ByteView plain) {
  if (!context_ || !may_compress(plain)) return std::nullopt;
  if (scratch_.size() < plain.size()) scratch_.resize(plain.size());
  const std::span<std::byte> room = std::span(scratch_).first(plain.size());
  const std::size_t most = plain.size() / 8 * 7 - kv::CompressedValue::kHeaderBytes;
  const std::size_t size =
      ZSTD_compress2(context_.get(), room.data(), room.size(), plain.data(), plain.size());
  if (ZSTD_isError(size) != 0 || size > most) return std::nullopt;
  Bytes value = kv::CompressedValue::encode(key, plain, dictionary_->number(), room.first(size));
  if (!dictionary_->expand(kv::CompressedValue(value.view()), room) ||
      as_text(room) != as_text(plain)) {
    return std::nullopt;
  }
  return value;
}

}  // namespace anchor::io
