#include "cli/config/mirror_lock.h"

#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <iterator>
#include <sstream>
#include <thread>

#include "cli/config/file_tree.h"
#include "core/base/text.h"
#include "core/base/time.h"

namespace anchor::cli::config {
namespace {

constexpr const char* kLockFile = "/lock";
constexpr const char* kRunningFile = "/running";

// Opens and locks the file. Returns nullopt if another process keeps it locked for that long.
Result<std::optional<io::File>> lock_within(Duration time, const std::string& path, int flags) {
  auto file = TRY(io::File::open(path, O_RDWR | O_NOFOLLOW | flags));
  const auto end = std::chrono::steady_clock::now() + time;
  while (::flock(file.descriptor(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return failed_at("lock", path);
    if (std::chrono::steady_clock::now() >= end) return std::nullopt;
    std::this_thread::sleep_for(10ms);
  }
  return file;
}

// Returns an empty text if the file cannot be read.
std::string text_of(const std::string& path) {
  return io::read_small_file(path, 8 << 10).value_or("");
}

// Writes in place, which usually works on a full disk too.
Result<void> overwrite(const io::File& file, const std::string& text) {
  TRY(file.write_at(0, as_bytes(text)));
  if (::ftruncate(file.descriptor(), static_cast<off_t>(text.size())) == 0) return {};
  return failed_at("write", file.path());
}

}  // namespace

std::uint64_t MirrorLock::turns_in(const std::string& folder) {
  return parse_number(text_of(folder + kLockFile)).value_or(0);
}

Result<MirrorLock> MirrorLock::open(const std::string& folder, const MirrorUse& use) {
  TRY(io::File::open(folder + kLockFile, O_RDWR | O_CREAT | O_NOFOLLOW));
  MirrorLock lock(folder);
  lock.mode_ = use.mode.value_or(io::kOwnerOnly);
  const Turn turn = TRY(lock.take_turn());
  TRY(use.once ? lock.join_running(use) : lock.begin_running(use));
  return lock;
}

Result<void> MirrorLock::begin_running(const MirrorUse& use) {
  // has_running_mirror() in another process holds the lock for a moment.
  auto locked = TRY(lock_within(1s, folder_ + kRunningFile, O_CREAT));
  if (!locked) return failure("another 'anchorctl mirror' runs in " + folder_ + "; stop it first");
  std::ostringstream record;
  record << ::geteuid() << ' ' << std::oct << mode_ << ' ' << use.prefix;
  return overwrite(running_.emplace(*std::move(locked)), record.str());
}

Result<void> MirrorLock::join_running(const MirrorUse& use) {
  if (!has_running_mirror()) return {};
  std::istringstream record(text_of(folder_ + kRunningFile));
  uid_t user = 0;
  record >> user >> std::oct >> mode_;
  record.ignore();
  const std::string prefix(std::istreambuf_iterator<char>(record), {});
  if (user == ::geteuid() && prefix == use.prefix && mode_ == use.mode.value_or(mode_)) return {};
  std::ostringstream text;
  text << "another 'anchorctl mirror' runs in " << folder_ << " as user " << user
       << ", with the prefix " << in_quotes(prefix) << " and --mode " << std::oct << mode_
       << "; use the same, or another folder";
  return failure(text.str());
}

bool MirrorLock::has_running_mirror() const {
  const auto file = io::File::open(folder_ + kRunningFile, O_RDONLY | O_NOFOLLOW);
  return file && !file->lock_for_reading();
}

Result<MirrorLock::Turn> MirrorLock::take_turn() const {
  auto locked = TRY(lock_within(std::chrono::minutes(1), folder_ + kLockFile, 0));
  if (locked) return *std::move(locked);
  return failure("another 'anchorctl mirror' has been writing in " + folder_ +
                 " for a minute; check whether it is stopped");
}

Result<std::uint64_t> MirrorLock::count(const Turn& turn) const {
  const std::uint64_t number = turns() + 1;
  TRY(overwrite(turn, std::to_string(number)));
  return number;
}

void MirrorLock::remove() const {
  for (const char* name : {kRunningFile, kLockFile}) ::unlink((folder_ + name).c_str());
}

}  // namespace anchor::cli::config
