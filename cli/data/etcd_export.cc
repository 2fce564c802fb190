#include "cli/data/etcd_export.h"

#include <string>
#include <utility>

#include "cli/data/backup_download.h"
#include "io/etcd/etcd_rights.h"
#include "io/etcd/etcd_snapshot.h"

namespace anchor::cli {

std::expected<storage::Snapshot, Failure> download_state(const Context& context) {
  storage::SnapshotReader reader;
  Sink sink([&reader](std::string_view bytes) { return reader.take(as_bytes(bytes)); });
  const auto downloaded = download_backup(sink, context);
  if (!downloaded) return std::unexpected(downloaded.error());
  auto state = reader.finish();
  if (!state) return std::unexpected(Failure{ExitCode::kFailed, state.error().message});
  return *std::move(state);
}

std::expected<void, Failure> export_for_etcd(storage::Snapshot state, Sink& sink,
                                             const Context& context) {
  const std::string warning = io::etcd_password_warning(state.store.access());
  io::EtcdSnapshotWriter writer(state.meta, std::move(state.store));
  const std::uint64_t all_bytes = writer.remaining_bytes();
  ProgressBar bar(context);
  Result<void> written;
  for (std::string piece = writer.next(); written && !piece.empty(); piece = writer.next()) {
    written = sink.append(piece);
    bar.draw_bytes("export", all_bytes - writer.remaining_bytes(), all_bytes);
  }
  bar.erase();
  if (written) written = sink.finish();
  if (!written) return std::unexpected(unwritable(written.error()));
  if (!warning.empty()) print_warning(warning, context);
  return {};
}

}  // namespace anchor::cli
