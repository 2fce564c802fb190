#pragma once

#include <vector>

#include "core/base/result.h"
#include "core/kv/types/item.h"
#include "core/kv/types/key_range.h"
#include "core/kv/types/settings.h"
#include "proto/command.capnp.h"

namespace anchor::kv {

// Returns the encoded size of an item in a list: the element and two byte strings, each padded to
// whole words.
constexpr std::uint64_t written_bytes(std::size_t key_bytes, std::size_t value_bytes) {
  constexpr std::uint64_t kElementBytes = 48;
  const auto whole_words = [](std::size_t bytes) { return (bytes + 7) / 8 * 8; };
  return kElementBytes + whole_words(key_bytes) + whole_words(value_bytes);
}
inline std::uint64_t written_bytes(const Item& item) {
  return written_bytes(item.key().size(), item.value_size());
}

// Items and settings are encoded in the same way in answers and in snapshots. Values are plain.
void write_item(proto::KeyValue::Builder to, const Item& item);
ItemRef read_item(proto::KeyValue::Reader from);
// Requires: no item is null, and the list has room for all.
void write_items(capnp::List<proto::KeyValue>::Builder to, const std::vector<ItemRef>& items);
std::vector<ItemRef> read_items(capnp::List<proto::KeyValue>::Reader from);

std::vector<SettingValue> read_setting_values(capnp::List<proto::SettingValue>::Reader from);
// Requires: the list has room for required_settings().
void write_settings(capnp::List<proto::SettingValue>::Builder to, const Settings& settings);
// Returns an error if the settings are not exactly those that this version knows.
Result<Settings> read_settings(capnp::List<proto::SettingValue>::Reader from);

void write_range(proto::KeyRange::Builder to, const KeyRange& range);
Result<KeyRange> read_range(proto::KeyRange::Reader from);

std::string as_string(capnp::Data::Reader data);

}  // namespace anchor::kv
