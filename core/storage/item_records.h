#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/kv/keys/history.h"
#include "core/kv/tables/compression.h"
#include "core/kv/types/item.h"

// The items and undo records in one block of a snapshot of format 6, with their values as they are
// stored (docs/reference/data-format.md).
namespace anchor::storage {

class ItemRecordWriter {
 public:
  explicit ItemRecordWriter(std::size_t expected_bytes = 0) { bytes_.reserve(expected_bytes); }

  void add(const kv::Item& item);
  void add(const kv::Undo& undo);

  std::size_t size() const { return bytes_.size(); }
  Bytes finish() const { return Bytes::copy_of(bytes_); }

 private:
  void add(std::uint64_t number);

  std::string bytes_;
  std::string last_key_;
};

// Both accept untrusted bytes. They verify the checksum of a compressed value, but do not expand
// it.
Result<std::vector<kv::ItemRef>> read_item_records(ByteView bytes,
                                                   const kv::Compression& compression);
Result<std::vector<kv::Undo>> read_undo_records(ByteView bytes, const kv::Compression& compression);

}  // namespace anchor::storage
