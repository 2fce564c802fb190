#include "io/storage/hard_state_copy.h"

#include "io/storage/log_database.h"
#include "io/storage/uncached_file.h"

namespace anchor::io {
namespace {

std::string hard_state_path(const std::string& directory) {
  return directory + "/" + std::string(kHardStateFile);
}

}  // namespace

Result<HardStateCopy> HardStateCopy::open(const std::string& directory,
                                          const codec::StableState& state) {
  const std::optional<Bytes> bytes = TRY(read_file(hard_state_path(directory)));
  const auto slot = storage::next_slot_for(bytes.value_or(Bytes()), state);
  if (!slot) return create(directory, state);
  File file = TRY(File::open(hard_state_path(directory), O_RDWR));
  HardStateCopy copy(std::move(file), *slot);
  TRY(copy.write(state));
  return copy;
}

Result<HardStateCopy> HardStateCopy::create(const std::string& directory,
                                            const codec::StableState& state) {
  TRY(replace_file(directory, kHardStateFile, storage::new_hard_state_file(state).view()));
  File file = TRY(File::open(hard_state_path(directory), O_RDWR));
  return HardStateCopy(std::move(file), storage::kSecondHardStateSlot);
}

Result<storage::HardStateFile> HardStateCopy::read(const std::string& directory) {
  constexpr std::size_t kMoreThanItsBytes = 16 << 10;
  const File file = TRY(File::open(hard_state_path(directory), O_RDONLY | O_NONBLOCK));
  const Bytes bytes = TRY(read_uncached(file, 0, kMoreThanItsBytes));
  auto read = storage::read_hard_state_file(bytes);
  if (!read) return failure("hardstate: " + read.error().message);
  return read;
}

std::string HardStateCopy::check(const std::string& directory, const codec::StableState& state) {
  const auto read = HardStateCopy::read(directory);
  if (!read) return read.error().message;
  if (read->other_damaged) return "hardstate: one of two copies is damaged";
  const bool same = codec::encode_stable_state(read->state) == codec::encode_stable_state(state);
  return same ? "" : "hardstate is older, or another server's";
}

Result<void> HardStateCopy::write(const codec::StableState& state) {
  const storage::HardStateWrite slot = storage::write_hard_state_slot(next_, state);
  TRY(file_.write_at(slot.offset, slot.bytes.view()));
  TRY(file_.sync());
  next_ = next_.next();
  return {};
}

}  // namespace anchor::io
