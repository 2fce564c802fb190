#include "server/api/purge_requests.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <utility>

#include "core/storage/snapshot_directory.h"
#include "io/storage/start_guards.h"
#include "server/process/system.h"
#include "server/streams/snapshot_requests.h"

namespace anchor::server {
namespace {

using Paths = std::vector<std::filesystem::path>;

Result<Paths> paths_in(const std::filesystem::path& folder) {
  Paths paths;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error))
    paths.push_back(at->path());
  if (error) return failure("cannot list " + folder.string() + ": " + error.message());
  std::ranges::sort(paths);
  return paths;
}

bool may_have_values(const std::filesystem::path& path) {
  constexpr auto kOwn = std::to_array<std::string_view>(
      {"raft.db", "raft.db-lock", "raft.db.new", "raft.db.new-lock", "raft.wal", "hardstate",
       "snapshots", "reserve", "record", "repairs", "backup-reports", "lost+found"});
  const std::string name = path.filename();
  if (std::ranges::count(kOwn, name) > 0) return false;
  std::error_code error;
  if (name != "member") return file_size(path, error) != 0;
  // etcd's folder may have only empty files, and the mark that keeps etcd out.
  for (std::filesystem::recursive_directory_iterator at(path, error), end; !error && at != end;
       at.increment(error)) {
    std::error_code no_file;
    if (!is_directory(at->symlink_status(no_file)) &&
        at->path().filename() != io::kTakeoverMarkFile && at->file_size(no_file) != 0)
      return true;
  }
  return static_cast<bool>(error);
}

// Returns nullopt while a snapshot before `purged` is still being removed.
using OtherCopies = Result<std::optional<std::vector<std::string>>>;
OtherCopies other_copies(const std::filesystem::path& directory, raft::Index purged) {
  const Result<Paths> snapshots = paths_in(directory / "snapshots");
  const Result<Paths> files = snapshots ? paths_in(directory) : snapshots;
  if (!files) return std::unexpected(files.error());
  std::vector<std::string> found;
  for (const auto& path : *snapshots) {
    const auto finished = storage::parse_snapshot_name(path.filename().string());
    if (finished && finished->index < purged) return std::nullopt;
    const auto unfinished = storage::parse_snapshot_name(path.stem().string());
    if (!finished && (!unfinished || unfinished->index < purged)) found.push_back(path);
  }
  for (const auto& path : *files) {
    if (may_have_values(path)) found.push_back(path);
  }
  for (const auto& path : paths_in(directory.parent_path()).value_or(Paths())) {
    if (path.string().starts_with(directory.string() + ".") &&
        io::has_entry(path, io::kDatabaseFile))
      found.push_back(path);
  }
  return found;
}

// Returns whether the item has a value that can no longer be read at any revision.
bool is_compacted(const kv::ItemRef& item, const kv::Store& store) {
  if (!item || item->value_size() == 0 || item->mod_revision() > store.oldest_readable())
    return false;
  const kv::ItemRef oldest = store.find(item->key(), store.oldest_readable()).value();
  return !oldest || oldest->mod_revision() != item->mod_revision();
}

std::vector<std::uint64_t> sessions_with_compacted_values(const kv::Store& store) {
  std::vector<std::uint64_t> found;
  for (auto at = store.sessions().table().tree().begin(); at.valid(); at.next()) {
    const auto session = kv::Sessions::session_of(*at.item());
    if (!session || session->last_sequence == 0) continue;
    const auto answer = kv::decode_result(Bytes::copy_of(session->answer));
    const auto compacted = [&](const kv::ItemRef& item) { return is_compacted(item, store); };
    if (answer && std::ranges::any_of(kv::items_in(*answer), compacted))
      found.push_back(session->id.value());
  }
  return found;
}

}  // namespace

void PurgeRequests::take(Answered answered) {
  if (ended_) return answered(std::unexpected(shutting_down()));
  if (node_.settings().feature_level < kv::kLowestLevel)
    return answered(std::unexpected(level_not_raised()));
  begin({node_.store().compaction(), std::move(answered)});
}

void PurgeRequests::begin(Arrived request) {
  const kv::Store& store = node_.store();
  if (node_.raft().is_leader() && node_.serves() &&
      store.history().compacted() < request.compaction) {
    trimming_.push_back(std::move(request));
    return node_.take(TrimAsked{});
  }
  Rest rest{.node_id = node_.raft().state().self.id.name(),
            .revision = store.revision(),
            .compacted_revision = request.compaction,
            .history_from = store.history().compacted().next(),
            .dictionaries = store.compression().held().size(),
            .sessions = store.sessions().size()};
  // In this time, a backup agent fetches the last entries. Otherwise its log would have a gap.
  constexpr Duration kUntilCut = 1s;
  waiting_.push_back({node_.replica().applied_index(), boottime_now() + kUntilCut, std::move(rest),
                      std::move(request.answered), std::make_shared<const kv::Store>(store)});
  node_.snapshots().drop_received();
}

void PurgeRequests::tick() {
  for (Arrived& request : std::exchange(trimming_, {})) begin(std::move(request));
  if (waiting_.empty() || !lane_.idle()) return;
  if (!node_.serves()) return refuse_all(state_distrusted());
  if (node_.files().are_missing())
    return refuse_all(not_purged("files of this server have vanished"));
  for (Waiting& each : waiting_) {
    if (each.unsearched) return search_sessions(each);
  }
  const raft::State& state = node_.raft().state();
  const raft::Index index = waiting_.front().index;
  if (boottime_now() < waiting_.front().due) return;
  if (state.snapshots.purged() < index) return node_.take(PurgeAsked{index});
  if (state.snapshot_index() < index) {
    if (const auto error = obstacle_to_save(node_.snapshots())) refuse_all(*error);
    return;
  }
  if (state.log.base().index < index || state.snapshots.all().front().position.index < index)
    return wait_for_followers();
  held_since_.reset();
  if (rewritten_ >= index) return list_files(index);
  node_.shrinker().try_to_purge([this](const Result<raft::Index>& cut) {
    if (!cut) return refuse_all(not_purged("cannot replace raft.db: " + cut.error().message));
    rewritten_ = std::max(rewritten_, *cut);
  });
}

void PurgeRequests::search_sessions(Waiting& request) {
  auto found = std::make_shared<std::vector<std::uint64_t>>();
  lane_.run(
      [found, store = request.unsearched] { *found = sessions_with_compacted_values(*store); },
      [this, found, store = request.unsearched] {
        // The request may have been refused meanwhile.
        const auto waiting = std::ranges::find(waiting_, store, &Waiting::unsearched);
        if (waiting == waiting_.end()) return;
        waiting->rest.sessions_with_values = std::move(*found);
        waiting->unsearched.reset();
      });
}

void PurgeRequests::wait_for_followers() {
  constexpr Duration kPatience = 30s;
  if (!held_since_) held_since_ = boottime_now();
  if (boottime_now() - *held_since_ > kPatience)
    refuse_all(not_purged("a member that is catching up still needs the old log or snapshot"));
}

void PurgeRequests::list_files(raft::Index purged) {
  auto found = std::make_shared<OtherCopies>();
  lane_.run(
      [found, purged, directory = node_.files().directory().path()] {
        *found = other_copies(directory, purged);
      },
      [this, found, purged] {
        if (!*found) return refuse_all(not_purged(found->error().message));
        while (**found && !waiting_.empty() && waiting_.front().index <= purged &&
               !waiting_.front().unsearched) {
          Waiting done = std::move(waiting_.front());
          waiting_.erase(waiting_.begin());
          done.rest.other_files = ***found;
          done.answered(done.rest);
        }
      });
}

void PurgeRequests::refuse_all(const ApiError& error) {
  held_since_.reset();
  for (const Arrived& each : std::exchange(trimming_, {})) each.answered(std::unexpected(error));
  for (const Waiting& each : std::exchange(waiting_, {})) each.answered(std::unexpected(error));
}

void PurgeRequests::end() {
  ended_ = true;
  refuse_all(shutting_down());
}

}  // namespace anchor::server
