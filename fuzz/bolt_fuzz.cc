// Reads the input as a bbolt database of each program that `anchorctl import` knows, and as text.
// A bucket must yield ascending keys, and no more bytes than the file has. Keys that were accepted
// for a new cluster must form a sound store.

#include "io/import/bolt.h"

#include <sstream>

#include "cli/formats/go_directories.h"
#include "cli/formats/hashicorp_log.h"
#include "cli/formats/text_formats.h"
#include "core/base/assert.h"
#include "io/import/etcd_database.h"

namespace anchor::cli {
namespace {

// A fuzzer cannot guess the checksum of the first meta page.
void correct_checksum(std::string& file) {
  if (file.size() < 80) return;
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const unsigned char byte : file.substr(16, 56)) hash = (hash ^ byte) * 0x100000001b3;
  for (int i = 0; i < 8; ++i) file[72 + i] = static_cast<char>(hash >> (8 * i));
}

void check_bucket(const io::Bolt& database, const char* bucket, std::size_t file_bytes) {
  std::string last;
  std::size_t bytes = 0;
  static_cast<void>(database.for_each(bucket, [&](std::string_view key, std::string_view value) {
    bytes += key.size() + value.size();
    ANCHOR_ASSERT(key > last && bytes <= file_bytes);
    last = key;
    return Result<void>();
  }));
}

void check_import(const std::function<Result<void>(io::KeySet&)>& read) {
  io::KeySet keys(io::KeySet::Renaming{});
  if (!read(keys)) return;
  const auto store = keys.to_store({.feature_level = kv::kFeatureLevel});
  ANCHOR_ASSERT(!store || store->digest() == store->recomputed_digest());
}

void check(std::string file) {
  if (!io::Bolt::recognises(file)) {
    std::istringstream text(file);
    return check_import([&](io::KeySet& keys) { return read_text_keys(text, {}, keys); });
  }
  correct_checksum(file);
  const auto database = io::Bolt::open(file);
  if (!database) return;
  for (const char* bucket : {"key", "logs"}) check_bucket(*database, bucket, file.size());
  check_import([&](io::KeySet& keys) { return io::read_etcd(*database, keys); });
  check_import([&](io::KeySet& keys) {
    return io::read_etcd(*database, keys, io::EtcdOrigin::kRestoredDirectory);
  });
  check_import([&](io::KeySet& keys) { return read_hashicorp_log(*database, keys); });
  check_import(
      [&](io::KeySet& keys) { return read_go_servers({{"server", *database}}, {}, keys); });
}

}  // namespace
}  // namespace anchor::cli

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  anchor::cli::check({reinterpret_cast<const char*>(data), size});
  return 0;
}
