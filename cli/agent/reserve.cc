#include "cli/agent/reserve.h"

#include <sodium.h>

#include <algorithm>

namespace anchor::cli::backup {
namespace {

constexpr const char* kReserveName = "reserve";
// Room for a list of 300 snapshots, and for its folder.
constexpr std::size_t kReserveBytes = 32 << 10;

}  // namespace

Result<void> keep_reserve(ObjectStore& store, raft::ClusterId cluster_id) {
  const auto listed = store.list(cluster_folder(cluster_id), {});
  if (!listed) return std::unexpected(listed.error());
  if (std::ranges::count(*listed, kReserveName, &Listed::name) > 0) return {};
  // A file system cannot compress random bytes.
  std::string bytes(kReserveBytes, '\0');
  if (sodium_init() >= 0) randombytes_buf(bytes.data(), bytes.size());
  return store.write(cluster_folder(cluster_id) + kReserveName, bytes);
}

Result<void> write_with_reserve(AgentState& agent, raft::ClusterId cluster_id,
                                const std::string& name, std::string_view bytes) {
  ObjectStore& store = *agent.archive.store;
  Result<void> written = store.write(name, bytes);
  // Servers say in many ways that they are full, some as if a right were missing.
  if (written || written.error().kind == kUnreachable || !agent.options.retention.window)
    return written;
  const std::lock_guard lock(agent.room);
  if (!store.remove(cluster_folder(cluster_id) + kReserveName)) return written;
  agent.needs_room = true;
  return store.write(name, bytes);
}

}  // namespace anchor::cli::backup
