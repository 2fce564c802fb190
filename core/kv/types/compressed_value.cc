#include "core/kv/types/compressed_value.h"

#include <zstd.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "core/base/crc32c.h"
#include "core/kv/types/limits.h"

namespace anchor::kv {
namespace {

std::uint32_t checksum_of_compressed(std::string_view key, ByteView bytes) {
  return crc32c(bytes.subspan(sizeof(std::uint32_t)), crc32c(as_bytes(key)));
}

}  // namespace

std::uint64_t hash_value(std::string_view key, ByteView plain) {
  return hash_bytes(plain, hash_bytes(as_bytes(key)));
}

void ValueHasher::add(std::string_view key, ByteView plain, std::uint64_t& result) {
  constexpr std::size_t kLeastBytes = 128;
  if (plain.size() >= kLeastBytes) values_.push_back({as_bytes(key), plain, &result});
}

// A group takes the time of its longest value, so values of similar sizes go together.
void ValueHasher::finish() {
  std::ranges::sort(values_, std::greater(), [](const Value& each) { return each.plain.size(); });
  for (std::size_t first = 0; first < values_.size(); first += kHashLanes) {
    const std::size_t count = std::min(kHashLanes, values_.size() - first);
    std::array<ByteView, kHashLanes> keys;
    std::array<ByteView, kHashLanes> plain;
    for (std::size_t i = 0; i < count; ++i) {
      keys[i] = values_[first + i].key;
      plain[i] = values_[first + i].plain;
    }
    const Hashes hashes = hash_together(plain, hash_together(keys, {}));
    for (std::size_t i = 0; i < count; ++i) *values_[first + i].result = hashes[i];
  }
  values_.clear();
}

Bytes CompressedValue::encode(std::string_view key, ByteView plain, std::uint32_t dictionary,
                              ByteView frame) {
  Buffer buffer(kHeaderBytes + frame.size());
  const auto set_word = [&buffer](std::size_t number, std::uint64_t word) {
    for (std::size_t at = 0; at < 4; ++at)
      buffer.data()[4 * number + at] = static_cast<std::byte>(word >> 8 * at);
  };
  const std::uint64_t hash = hash_value(key, plain);
  set_word(1, dictionary);
  set_word(2, plain.size());
  set_word(3, crc32c(plain));
  set_word(4, hash);
  set_word(5, hash >> 32);
  std::ranges::copy(frame, buffer.data() + kHeaderBytes);
  set_word(0, checksum_of_compressed(key, buffer.span()));
  return std::move(buffer).freeze();
}

bool CompressedValue::is_well_formed(ByteView bytes) {
  if (bytes.size() <= kHeaderBytes) return false;
  const std::size_t plain_size = CompressedValue(bytes).plain_size();
  return bytes.size() < plain_size && plain_size <= kLargeValueBytes;
}

bool CompressedValue::is_intact(std::string_view key) const {
  return checksum() == checksum_of_compressed(key, bytes_);
}

Dictionary::Dictionary(std::uint32_t number, ByteView bytes)
    : number_(number),
      bytes_(Bytes::copy_of(bytes)),
      hash_(hash_bytes(bytes)),
      tables_(ZSTD_createDDict(bytes.data(), bytes.size())) {}

Dictionary::~Dictionary() {
  for (const auto& slot : idle_) ZSTD_freeDCtx(slot.load());
  ZSTD_freeDDict(tables_);
}

bool Dictionary::expand(CompressedValue value, std::span<std::byte> to) const {
  if (tables_ == nullptr) return false;
  ZSTD_DCtx* context = nullptr;
  for (auto slot = idle_.begin(); context == nullptr && slot != idle_.end(); ++slot)
    context = slot->exchange(nullptr);
  if (context == nullptr) context = ZSTD_createDCtx();
  ANCHOR_ASSERT(context != nullptr, "out of memory");
  const ByteView frame = value.frame();
  const std::size_t size = ZSTD_decompress_usingDDict(context, to.data(), to.size(), frame.data(),
                                                      frame.size(), tables_);
  for (auto slot = idle_.begin(); context != nullptr && slot != idle_.end(); ++slot)
    context = slot->exchange(context);
  ZSTD_freeDCtx(context);
  return size == to.size() && crc32c(to) == value.plain_checksum();
}

}  // namespace anchor::kv
