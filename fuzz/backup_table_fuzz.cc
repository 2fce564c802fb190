// Decodes the table of backups that a server reads from its disk or gets from another server. A
// table that decodes must survive a round trip, and so must what a server then makes of it.

#include "server/node/backup_table.h"

#include "core/base/assert.h"
#include "io/diagnosis/health/backup_age.h"

namespace anchor::server {
namespace {

constexpr std::uint64_t kNowMs = 1'800'000'000'000;

void check_round_trip(const BackupTable& table) {
  const auto again = decode_backup_table(encode_backup_table({1, kNowMs, table}));
  ANCHOR_ASSERT(again && again->table.rows() == table.rows());
}

void check(std::string_view text) {
  const auto dated = decode_backup_table(text);
  if (!dated) return;
  check_round_trip(dated->table);
  BackupTable table;
  table.report({"a", 1, 3000}, kNowMs);
  table.merge(dated->table.on_other_clock(dated->now_ms, kNowMs));
  for (const monitor::Backup& backup : table.backups(kNowMs)) {
    ANCHOR_ASSERT(!monitor::backup_finding(backup).text.empty());
    table.retire(backup.target, kNowMs);
  }
  ANCHOR_ASSERT(table.report({"a", std::nullopt, 3000}, kNowMs));
  ANCHOR_ASSERT(table.targets().size() == 1);
  check_round_trip(table);
}

}  // namespace
}  // namespace anchor::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  anchor::server::check({reinterpret_cast<const char*>(data), size});
  return 0;
}
