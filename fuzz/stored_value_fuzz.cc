// Reads the input as a compressed value, a frame, a dictionary and a snapshot's records of items.
// A value either expands to the bytes that its header describes, or is refused. Records that were
// read are the same when they are written and read again. A value that was compressed expands to
// the input, and a damaged one is noticed.

#include <algorithm>
#include <memory>
#include <string>
#include <tuple>

#include "core/storage/item_records.h"
#include "fuzz/round_trip.h"
#include "io/compression/value_compressor.h"
#include "tests/core/kv/compressed_values.h"

namespace anchor::fuzz {
namespace {

// Item::copy_of_value() ends the process unless the value expands.
void check_value(ByteView bytes, const kv::SharedDictionary& dictionary) {
  if (!kv::CompressedValue::is_well_formed(bytes)) return;
  const kv::CompressedValue value(bytes);
  const kv::ItemRef item = kv::Item::create_stored("key/b", {bytes, dictionary}, {});
  ANCHOR_ASSERT((kv::hash_item(*item) == item->hash()) == value.is_intact(item->key()));
  if (!item->value_is_sound()) return;
  const std::string plain = item->copy_of_value();
  ANCHOR_ASSERT(plain.size() == value.plain_size());
  ANCHOR_ASSERT(crc32c(as_bytes(plain)) == value.plain_checksum());
  ANCHOR_ASSERT(equal(item, kv::Item::create(item->key(), as_bytes(plain), {})));
}

// No fuzzer guesses a checksum, so the frame gets the header of what zstd makes of it.
void check_frame(ByteView frame, const kv::SharedDictionary& dictionary) {
  std::string plain(64 << 10, '\0');
  const std::size_t size = ZSTD_decompress(plain.data(), plain.size(), frame.data(), frame.size());
  if (ZSTD_isError(size) == 0) plain.resize(size);
  check_value(kv::CompressedValue::encode("key/b", as_bytes(plain), 1, frame).view(), dictionary);
}

void check_compression(ByteView plain, const kv::SharedDictionary& dictionary) {
  const std::optional<Bytes> value = io::ValueCompressor(dictionary).compress("key/b", plain);
  if (!value) return;
  const kv::ItemRef item = kv::Item::create_stored("key/b", {value->view(), dictionary}, {});
  ANCHOR_ASSERT(item->copy_of_value() == as_text(plain));
  std::string damaged(value->text());
  damaged[crc32c(plain) % damaged.size()] ^= 1;
  ANCHOR_ASSERT(!kv::CompressedValue(as_bytes(damaged)).is_intact(item->key()));
  check_value(as_bytes(damaged), dictionary);
}

void check_records(ByteView input, const kv::Compression& compression) {
  std::ignore = storage::read_undo_records(input, compression);
  const auto items = storage::read_item_records(input, compression);
  if (!items) return;
  storage::ItemRecordWriter writer;
  for (const kv::ItemRef& item : *items) {
    ANCHOR_ASSERT(kv::hash_item(*item) == item->hash());
    writer.add(*item);
  }
  const auto again = storage::read_item_records(writer.finish().view(), compression);
  ANCHOR_ASSERT(again && std::ranges::equal(*again, *items, kv::equal));
}

void check(ByteView input) {
  static const kv::Compression compression = kv::compressing_store().compression();
  const kv::SharedDictionary known = compression.current();
  check_value(input, known);
  check_frame(input, known);
  check_records(input, compression);
  if (input.size() <= kv::kLargeValueBytes) check_compression(input, known);

  static const std::string text = json_value(1000);
  static const Bytes value = kv::compressor_for(known)("key/b", as_bytes(text)).value();
  const auto fuzzed = std::make_shared<const kv::Dictionary>(1, input);
  check_value(value.view(), fuzzed);
  check_compression(as_bytes(text), fuzzed);
}

}  // namespace
}  // namespace anchor::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  anchor::fuzz::check(anchor::fuzz::as_view(data, size));
  return 0;
}
