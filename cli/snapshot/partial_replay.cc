#include "cli/snapshot/partial_replay.h"

#include <utility>

#include "io/import/value_check.h"
#include "io/storage/data_directory.h"
#include "io/storage/stopped_member.h"

namespace anchor::cli {
namespace {

void add_dropped(const raft::Entry& entry, const storage::Salvaged& data, DroppedWrites& dropped) {
  constexpr std::size_t kShownWrites = 20;
  const auto* logged = std::get_if<raft::Command>(&entry.payload);
  if (logged == nullptr || kv::only_leaders_propose(logged->payload)) return;
  ++dropped.count;
  if (entry.index <= data.commit_index) ++dropped.committed;
  if (kv::changes_access(logged->payload)) dropped.change_access = true;
  if (dropped.first.size() < kShownWrites) dropped.first.push_back(log_entry_json(entry, data));
}

}  // namespace

Argument declare_stop_before(Arguments& arguments, std::optional<raft::Index>& before) {
  const auto parse = [](const std::string& text) -> Result<raft::Index> {
    // The first entry creates the cluster.
    const auto index = TRY(parse_number(text, 2, io::kLastNumber));
    return raft::Index(index);
  };
  return arguments.parsed("--before", "INDEX",
                          "drop this entry of a data directory's log, and all later ones", parse,
                          before);
}

Failure beyond_log(raft::Index before, raft::Index last) {
  return {ExitCode::kNotFound,
          "cannot stop before entry " + std::to_string(before.value()) +
              ": the log ends with entry " + std::to_string(last.value()),
          "check the index with 'anchorctl log DIR', or leave out --before"};
}

Result<ReplayedDirectory> replay_directory(const std::string& path,
                                           const storage::ReplayStop& stop) {
  auto member = TRY(io::StoppedMember::open(path));
  auto salvaged = TRY(storage::salvage(member.stored, member.snapshots, stop));
  TRY(io::check_values(salvaged.state));
  ReplayedDirectory data{std::move(salvaged), {}};
  if (const auto successor = io::read_successor(path)) {
    data.damage.push_back("it was moved away while its server ran, and lacks the later writes" +
                          (successor->empty() ? "" : " in " + *successor));
    if (data.gap.empty()) data.gap = data.damage.back();
  }
  if (!stop.before) return data;
  if (*stop.before <= data.snapshot_index) {
    return failure("cannot stop before entry " + std::to_string(stop.before->value()) +
                   ": the snapshot already contains all entries up to " +
                   std::to_string(data.snapshot_index.value()));
  }
  TRY(storage::read_entries(data, member.stored.records, *stop.before,
                            [&](const raft::Entry& entry) {
                              add_dropped(entry, data, data.dropped);
                              return true;
                            }));
  return data;
}

std::string dropped_text(const ReplayedDirectory& data) {
  return entries_text(data.applied_index, data.log.last().index) + ", with " +
         grouped(data.dropped.count) + (data.dropped.count == 1 ? " write (" : " writes (") +
         grouped(data.dropped.committed) + " known to be committed)";
}

Json dropped_json(const ReplayedDirectory& data) {
  return {{"first_index", data.applied_index.next().value()},
          {"last_index", data.log.last().index.value()},
          {"writes", data.dropped.count},
          {"committed_writes", data.dropped.committed},
          {"changes_access", data.dropped.change_access},
          {"first_writes", data.dropped.first}};
}

void warn_of_dropped(const ReplayedDirectory& data, const std::string& path,
                     const Context& context) {
  const DroppedWrites& dropped = data.dropped;
  print_warning("--before drops " + dropped_text(data), context);
  for (const Json& entry : dropped.first) print_note("drops " + log_entry_line(entry), context);
  if (dropped.count > dropped.first.size())
    print_note("drops " + grouped(dropped.count - dropped.first.size()) + " more", context);
  if (dropped.change_access) {
    print_warning(
        "changes of users and roles are dropped, so access control may be off, or revoked "
        "credentials may work",
        context);
  }
  print_warning("keep " + path + ", which may be the only copy of the dropped entries; " +
                    "'anchorctl log DIR --from " +
                    std::to_string(data.applied_index.next().value()) + "' lists them",
                context);
}

}  // namespace anchor::cli
