#include "core/storage/item_records.h"

#include <algorithm>
#include <utility>

namespace anchor::storage {

void ItemRecordWriter::add(std::uint64_t number) {
  for (; number >= 0x80; number >>= 7) bytes_.push_back(static_cast<char>(number | 0x80));
  bytes_.push_back(static_cast<char>(number));
}

void ItemRecordWriter::add(const kv::Item& item) {
  const std::string_view key = item.key();
  const auto shared =
      static_cast<std::size_t>(std::ranges::mismatch(key, last_key_).in1 - key.begin());
  add(shared);
  add(key.size() - shared);
  bytes_ += key.substr(shared);
  last_key_ = key;
  add(item.create_revision().value());
  add(item.mod_revision().value());
  add(item.version());
  add(item.lease().value());
  add(2 * item.stored_value().size() + (item.is_compressed() ? 1 : 0));
  bytes_ += as_text(item.stored_value());
}

void ItemRecordWriter::add(const kv::Undo& undo) {
  add(undo.revision.value());
  add(*undo.item);
}

namespace {

struct ItemRecord {
  kv::Revision revision;  // of an undo record
  std::string key;
  kv::Item::Fields fields;
  kv::StoredValue value;

  kv::ItemRef take_item() { return kv::Item::create_stored(key, std::move(value), fields); }
};

class ItemRecordReader {
 public:
  explicit ItemRecordReader(ByteView bytes) : rest_(as_text(bytes)) {}

  bool at_end() const { return rest_.empty(); }

  Result<ItemRecord> next(bool is_undo, const kv::Compression& compression) {
    const kv::Revision revision(is_undo ? next_number() : 0);
    const std::uint64_t shared = next_number();
    if (shared > key_.size()) return failure("a key continues a shorter one");
    key_.resize(shared);
    key_ += next_bytes(next_number());
    const kv::Item::Fields fields{.create_revision = kv::Revision(next_number()),
                                  .mod_revision = kv::Revision(next_number()),
                                  .version = next_number(),
                                  .lease = kv::LeaseId(next_number())};
    const std::uint64_t size_and_form = next_number();
    kv::StoredValue value{as_bytes(next_bytes(size_and_form / 2))};
    if (cut_short_ || !kv::valid_key(key_))
      return failure("an item is cut short, or its key is invalid");
    if (size_and_form % 2 == 1) {
      if (!kv::CompressedValue::is_well_formed(value.bytes) ||
          !kv::CompressedValue(value.bytes).is_intact(key_)) {
        return failure("a compressed value is damaged");
      }
      value.dictionary = compression.find(kv::CompressedValue(value.bytes).dictionary());
      if (!value.dictionary) return failure("the dictionary of a compressed value is missing");
    }
    return ItemRecord{revision, key_, fields, std::move(value)};
  }

 private:
  std::uint64_t next_number() {
    std::uint64_t number = 0;
    for (int shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
      const auto byte = static_cast<std::uint8_t>(rest_.front());
      rest_.remove_prefix(1);
      number |= std::uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80) return number;
    }
    cut_short_ = true;
    return 0;
  }

  std::string_view next_bytes(std::uint64_t size) {
    if (size > rest_.size()) cut_short_ = true;
    const std::string_view bytes = rest_.substr(0, size);
    rest_.remove_prefix(bytes.size());
    return bytes;
  }

  std::string_view rest_;
  std::string key_;
  bool cut_short_ = false;
};

Result<std::vector<ItemRecord>> records_in(ByteView bytes, bool are_undos,
                                           const kv::Compression& compression) {
  std::vector<ItemRecord> records;
  for (ItemRecordReader reader(bytes); !reader.at_end();) {
    ItemRecord record = TRY(reader.next(are_undos, compression));
    records.push_back(std::move(record));
  }
  kv::ValueHasher hasher;
  for (ItemRecord& each : records) {
    if (!each.value.dictionary) hasher.add(each.key, each.value.bytes, each.value.known_hash);
  }
  hasher.finish();
  return records;
}

}  // namespace

Result<std::vector<kv::ItemRef>> read_item_records(ByteView bytes,
                                                   const kv::Compression& compression) {
  auto records = TRY(records_in(bytes, false, compression));
  std::vector<kv::ItemRef> items;
  items.reserve(records.size());
  for (ItemRecord& each : records) items.push_back(each.take_item());
  return items;
}

Result<std::vector<kv::Undo>> read_undo_records(ByteView bytes,
                                                const kv::Compression& compression) {
  auto records = TRY(records_in(bytes, true, compression));
  std::vector<kv::Undo> undos;
  undos.reserve(records.size());
  for (ItemRecord& each : records) undos.push_back({each.revision, each.take_item()});
  return undos;
}

}  // namespace anchor::storage
