#include "cli/agent/reserve.h"

#include <sodium.h>

#include <algorithm>
#include <tuple>

#include "cli/process/pause.h"

namespace anchor::cli::backup {
namespace {

constexpr const char* kReserveName = "reserve";
// Room for a list of 300 snapshots, and for its folder.
constexpr std::size_t kReserveBytes = 32 << 10;

}  // namespace

Reserve::Reserve(ObjectStore& store, raft::ClusterId cluster_id)
    : store_(store), folder_(cluster_folder(cluster_id)) {}

Result<void> Reserve::write(const std::string& name, std::string_view bytes) {
  // The log must not wait for a long snapshot, or for all deletions.
  constexpr Duration kLongestUse = 10s;
  Result<void> written = store_.write(name, bytes);
  // Servers say in many ways that they are full, some as if a right were missing.
  if (written || written.error().kind == Error::Kind::kUnreachable || !may_exist_) return written;
  const std::lock_guard lock(writing_);
  if (!store_.remove(folder_ + kReserveName)) return written;
  may_exist_ = false;
  in_use_until_ = BootClock::now() + kLongestUse;
  return store_.write(name, bytes);
}

std::unique_lock<std::mutex> Reserve::await_turn(const std::stop_token& stop) {
  std::unique_lock lock(writing_);
  while (is_in_use() && !stop.stop_requested()) {
    lock.unlock();
    pause_for(20ms, stop);
    lock.lock();
  }
  // The upkeep is slow. It can give the reserve up again, and reports it if that stays missing.
  if (in_use_until_.load() != BootClock::time_point()) std::ignore = write_if_missing();
  return lock;
}

Result<void> Reserve::restore() {
  const std::lock_guard lock(writing_);
  return write_if_missing();
}

Result<void> Reserve::write_if_missing() {
  const auto listed = store_.list(folder_, {});
  Result<void> done = listed ? Result<void>() : std::unexpected(listed.error());
  if (listed && std::ranges::count(*listed, kReserveName, &Listed::name) == 0) {
    // A file system cannot compress random bytes.
    std::string bytes(kReserveBytes, '\0');
    if (sodium_init() >= 0) randombytes_buf(bytes.data(), bytes.size());
    done = store_.write(folder_ + kReserveName, bytes);
  }
  if (done) may_exist_ = true;
  in_use_until_ = BootClock::time_point();
  return done;
}

}  // namespace anchor::cli::backup
