#include "io/storage/hard_state_copy.h"

#include "io/storage/log_database.h"

namespace anchor::io {

Result<HardStateCopy> HardStateCopy::open(const DataDirectory& directory,
                                          const codec::StableState& state) {
  const Result<std::optional<Bytes>> bytes = directory.read_file(db::kHardStateFile);
  if (!bytes) return std::unexpected(bytes.error());
  const Result<storage::HardStateFile> old =
      *bytes ? storage::read_hard_state_file(**bytes) : failure("the file does not exist");
  if (!old) {
    const Result<void> written = directory.write_file_durably(
        db::kHardStateFile, storage::new_hard_state_file(state).view());
    if (!written) return std::unexpected(written.error());
  }
  Result<File> file = File::open(directory.path_of(db::kHardStateFile), O_RDWR);
  if (!file) return std::unexpected(file.error());
  HardStateCopy copy(*std::move(file), old ? old->next : storage::kSecondHardStateSlot);
  if (old) {
    if (const Result<void> written = copy.write(state); !written) {
      return std::unexpected(written.error());
    }
  }
  return copy;
}

Result<void> HardStateCopy::write(const codec::StableState& state) {
  const storage::HardStateWrite slot = storage::write_hard_state_slot(next_, state);
  if (Result<void> written = file_.write_at(slot.offset, slot.bytes.view()); !written) {
    return written;
  }
  if (Result<void> synced = file_.sync(); !synced) return synced;
  next_ = next_.next();
  return {};
}

}  // namespace anchor::io
