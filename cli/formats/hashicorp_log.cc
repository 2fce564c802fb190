#include "cli/formats/hashicorp_log.h"

#include <array>

#include "cli/formats/records.h"

namespace anchor::cli {
namespace {

constexpr std::array<std::string_view, 6> kHashicorpTypes{
    "command", "no-op", "add peer", "remove peer", "barrier", "configuration"};

// Adds one key for each server in a configuration entry.
Result<void> add_hashicorp_servers(const std::string& folder, std::string_view data,
                                   io::KeySet& keys) {
  return read_records(data, RecordSyntax::kMessagePack, 2, [&](const Record& server) {
    const bool votes = server.number("Suffrage").value_or(0) == 0;
    return keys.add(
        folder + (votes ? "voters/" : "nonvoters/") + std::string(server.text("ID").value_or("")),
        server.text("Address").value_or(""));
  });
}

Result<void> add_hashicorp_entry(const std::string& index, std::string_view bytes,
                                 io::KeySet& keys) {
  if (bytes.size() > 2 * kv::kValueBytes)
    return failure("the entry is larger than the limit of 1 MiB");
  const auto entry = TRY(read_record(bytes, RecordSyntax::kMessagePack));
  // Leading zeros make the keys sort by index.
  const std::string folder = "logs/" + std::string(20 - index.size(), '0') + index + "/";
  const std::uint64_t number = entry.number("Type").value_or(0);
  const std::string type = number < kHashicorpTypes.size() ? std::string(kHashicorpTypes[number])
                                                           : std::to_string(number);
  const std::string_view data = entry.text("Data").value_or("");
  Result<void> added = keys.add(folder + "term", std::to_string(entry.number("Term").value_or(0)));
  if (added) added = keys.add(folder + "type", type);
  if (!added || data.empty()) return added;
  return type == "configuration" ? add_hashicorp_servers(folder, data, keys)
                                 : keys.add(folder + "data", data);
}

}  // namespace

Result<void> read_hashicorp_log(const io::Bolt& database, io::KeySet& keys) {
  keys.note(
      "the commands in a hashicorp/raft log belong to its application; they are imported as raw "
      "bytes, and not applied");
  TRY(database.for_each("logs", [&](std::string_view key, std::string_view value) {
    const std::string index = std::to_string(io::big_endian_number(key));
    const Result<void> added = add_hashicorp_entry(index, value, keys);
    return added ? added : io::error_at("entry " + index, added.error());
  }));
  return database.for_each("conf", [&](std::string_view key, std::string_view value) {
    return keys.add("conf/" + std::string(key),
                    key.ends_with("Term") ? std::to_string(io::big_endian_number(value)) : value);
  });
}

}  // namespace anchor::cli
