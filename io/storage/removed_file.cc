#include "io/storage/removed_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>

namespace anchor::io {
namespace {

constexpr std::uint64_t kStepBytes = 8 << 20;

// Returns whether only this descriptor leads to the file. The kernel grants a write lease only
// then. Opening the file through /proc during the lease sends a signal, so one is chosen that does
// nothing by default.
bool is_last_reference(int descriptor) {
  struct stat status{};
  if (::fstat(descriptor, &status) != 0 || status.st_nlink != 0) return false;
  return ::fcntl(descriptor, F_SETSIG, SIGURG) == 0 &&
         ::fcntl(descriptor, F_SETLEASE, F_WRLCK) == 0 &&
         ::fcntl(descriptor, F_SETLEASE, F_UNLCK) == 0;
}

}  // namespace

std::optional<RemovedFile> RemovedFile::hold(const std::string& path) {
  Result<File> file = File::open(path, O_WRONLY | O_NOFOLLOW);
  if (!file) return std::nullopt;
  const std::uint64_t size_bytes = file->size_bytes().value_or(0);
  if (size_bytes <= kStepBytes) return std::nullopt;
  return RemovedFile(*std::move(file), size_bytes);
}

bool RemovedFile::step() {
  if (size_bytes_ <= kStepBytes || !is_last_reference(file_.descriptor())) return false;
  size_bytes_ -= kStepBytes;
  // Without the sync, the journal would collect the steps and free them together.
  return ::ftruncate(file_.descriptor(), static_cast<off_t>(size_bytes_)) == 0 && file_.sync();
}

}  // namespace anchor::io
