#include "server/streams/log_requests.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "core/codec/record_codec.h"
#include "core/storage/entry_mark.h"

namespace anchor::server {
namespace {

constexpr std::uint64_t kExcerptBytes = 4 << 20;
// A stalled disk must not make requests pile up.
constexpr std::size_t kWaitingExcerpts = 8;

std::string records_of(raft::ClusterId cluster_id, std::span<const raft::Entry> entries) {
  std::uint64_t bytes = 0;
  for (const raft::Entry& entry : entries) bytes += raft::entry_bytes(entry) + 64;
  std::string records;
  records.reserve(bytes);
  for (const raft::Entry& entry : entries) {
    records += codec::encode_log_record(cluster_id, entry).text();
  }
  return records;
}

}  // namespace

void LogRequests::take(const LogRequest& request, const Sender& sender,
                       std::function<void(Answer)> answered) {
  if (!node_.serves()) return answered(std::unexpected(state_distrusted()));
  const std::uint64_t level = node_.settings().feature_level;
  if (level < kv::kLowestLevel) return answered(std::unexpected(level_not_raised()));
  // An older agent would store entries that its readers misread. Only applied entries are sent, so
  // it never gets the one that raises the level.
  if (request.known_level < std::max(level, kv::kOldestPeerLevel))
    return answered(std::unexpected(agent_too_old(level)));
  const raft::Log& log = node_.raft().log();
  auto excerpt = std::make_shared<LogExcerpt>(
      LogExcerpt{node_.raft().state().cluster_id, node_.replica().applied_index(),
                 node_.store().revision(), level, node_.clock().cluster_time().reached_s});
  if (!request.from || *request.from > excerpt->applied_index.next()) return answered(*excerpt);
  const raft::Index first = *request.from;
  if (first <= log.base().index) return answered(std::unexpected(entry_compacted(first)));
  if (!waiting_.has_room(sender, kWaitingExcerpts))
    return answered(std::unexpected(clients_too_slow()));

  const raft::Index start = std::max(first.previous(), log.base().index.next());
  const raft::Index last =
      first > excerpt->applied_index
          ? excerpt->applied_index
          : std::min(log.last_fitting(first, kExcerptBytes), excerpt->applied_index);
  const raft::Index last_on_disk = std::min(last, log.released_index());
  std::vector<raft::Entry> in_memory;
  for (raft::Index index = std::max(start, last_on_disk.next()); index <= last; ++index)
    in_memory.push_back(log.at(index));
  waiting_.add(sender, 1);
  lane_.run(
      [=, &disk = node_.log_store(), newer = std::move(in_memory)] {
        std::vector<raft::Entry> entries;
        if (start <= last_on_disk) entries = disk.read_entries(start, last_on_disk);
        if (start + entries.size() > last_on_disk)
          entries.insert(entries.end(), newer.begin(), newer.end());
        const bool has_previous = !entries.empty() && start < first;
        if (has_previous) excerpt->previous = storage::mark_of(entries.front());
        excerpt->records =
            records_of(excerpt->cluster_id, std::span(entries).subspan(has_previous ? 1 : 0));
      },
      [this, excerpt, first, sender, answered = std::move(answered)] {
        waiting_.remove(sender, 1);
        // The entry was compacted meanwhile, or is damaged.
        if (excerpt->records.empty() && first <= excerpt->applied_index)
          return answered(std::unexpected(entry_compacted(first)));
        answered(std::move(*excerpt));
      },
      sender);
}

}  // namespace anchor::server
