#include "server/start/member_files.h"

#include <array>
#include <span>
#include <utility>

#include "core/codec/founding_codec.h"
#include "core/kv/commands/command.h"
#include "server/process/log_events.h"
#include "server/process/system.h"
#include "server/start/etcd_directory.h"
#include "server/start/start_errors.h"

namespace anchor::server {
namespace {

// Carries out --accept-older-copies and --forget-contradiction.
Result<void> forget_other_histories(const Options& options, io::OpenedLogStore& opened, Log& log) {
  raft::Recovered& recovered = opened.recovered;
  recovered.member_records.clear();
  if (options.forget_contradiction) recovered.contradicted = false;
  log.warn(std::string(options.forget_contradiction ? "--forget-contradiction"
                                                    : "--accept-older-copies") +
           " turns off a protection against lost writes: remove it before the next start");
  const raft::PersistBatch batch{
      .id = {}, .member_records = recovered.member_records, .contradicted = recovered.contradicted};
  return opened.store->commit(std::span(&batch, 1));
}

void note_damage(const io::OpenedLogStore& opened, RepairHistory& history, Log& log) {
  for (const storage::DamagedSnapshot& damaged : opened.damaged_snapshots) {
    log.warn("a snapshot is damaged; using another one: " + damaged.name + ": " + damaged.reason,
             Fields().add("event", log_event::kDiskDamaged));
  }
  if (!opened.mended.empty()) {
    log.warn("repaired from this server's other files: " + opened.mended + "; check the disk",
             Fields().add("event", log_event::kDiskDamaged));
    history.add(unix_seconds(), opened.mended);
  } else if (!opened.damaged_snapshots.empty()) {
    // A file that could not be moved aside counts only once.
    const std::string text =
        "the snapshot " + opened.damaged_snapshots.front().name + " is damaged";
    if (!history.has(text)) history.add(unix_seconds(), text);
  }
}

void log_recovery(const raft::Recovered& recovered, Log& log) {
  Fields fields;
  fields.add("boot", recovered.boot.value());
  fields.add("term", recovered.hard_state.term.value());
  fields.add("entries", recovered.last_index() - recovered.base.index);
  if (!recovered.snapshots.empty()) {
    fields.add("snapshot", recovered.snapshots.back().position.index.value());
  }
  log.info("member of a cluster", fields);
  if (recovered.contradicted) {
    log.error(
        "not serving: before this start, a leader's log contradicted writes that this server has "
        "committed. " +
            std::string(raft::kContradictionAdvice),
        Fields().add("event", log_event::kHistoryContradicts));
  }
}

Result<void> carry_out(start::MemberStep step, io::OpenedLogStore& opened,
                       const PhaseContext& server) {
  using enum start::MemberStep;
  switch (step) {
    case kForgetOtherHistories:
      return forget_other_histories(server.options, opened, server.log);
    case kRecordForce:
      return remember_force(server.options, server.directory);
    case kKeepEtcdOut:
      return keep_etcd_out(server.options, server.directory);
    case kRecordDamage:
      // After a crash in between, the next start finds the damage again.
      note_damage(opened, server.history, server.log);
      io::give_up_damaged_snapshots(server.directory, opened);
      return {};
    case kIgnoreLevel:
      server.log.warn("--feature-level " + std::to_string(server.options.feature_level) +
                      " is ignored: it applies only to new clusters, and is too low for them. "
                      "Remove it");
      return {};
  }
  std::unreachable();
}

}  // namespace

Result<void> store_proposal(const io::DataDirectory& directory,
                            const std::optional<FoundingProposal>& accepted) {
  if (!accepted) return directory.remove_file(io::kFoundingFile);
  return directory.write_file_durably(io::kFoundingFile,
                                      codec::encode_founding_proposal(*accepted).view());
}

Result<io::OpenedLogStore> store_founder(const io::DataDirectory& directory, const std::string& id,
                                         const FoundingProposal& proposal) {
  const codec::StableState initial{.cluster_id = proposal.cluster_id,
                                   .self = {.id = raft::ServerId(id), .incarnation = {}},
                                   .boot = {},
                                   .hard_state = {.term = raft::Term(1), .vote = {}}};
  // Every founder writes the same entries, so the level is in force before any leader's entry.
  const kv::Command raise(kv::ChangeSettings{{{"feature_level", proposal.feature_level}}});
  const std::array entries{
      founding_entry(proposal),
      raft::Entry{.index = raft::Index(2),
                  .term = raft::Term(1),
                  .payload = raft::Command{kv::encode_command(raise, Caller::server())}}};
  // An older version may have stored the proposal. At level 1, its founders wrote only the first.
  auto opened = io::LogStore::create(directory, initial,
                                     std::span(entries).first(proposal.feature_level > 1 ? 2 : 1),
                                     {proposal.feature_level, raft::Index()});
  if (!opened) return opened;
  TRY(directory.remove_file(io::kFoundingFile));
  return opened;
}

Result<io::OpenedLogStore> store_joiner(const io::DataDirectory& directory, const Joined& joined) {
  auto opened = io::LogStore::create_joiner(
      directory,
      {.cluster_id = joined.cluster_id, .self = joined.self, .boot = {}, .hard_state = {}},
      *joined.configuration, {kv::kLowestLevel, joined.access_index});
  if (!opened) return opened;
  TRY(directory.remove_file(io::kJoiningFile));
  return opened;
}

Result<void> remember_force(const Options& options, const io::DataDirectory& directory) {
  if (!options.force_new_cluster) return directory.remove_file(io::kForcedFile);
  if (io::has_entry(options.dir, io::kForcedFile)) return {};
  return directory.write_file_durably(io::kForcedFile, {});
}

void prepare_member(ResumeMember& member, std::span<const start::MemberStep> steps,
                    const PhaseContext& server) {
  io::OpenedLogStore& opened = member.opened;
  Log& log = server.log;
  // Never zero, which stands for an unknown number.
  opened.recovered.start_number = fresh_seed() | 1;
  for (const start::MemberStep step : steps)
    exit_unless_stored(log, carry_out(step, opened, server));
  if (server.options.force_new_cluster)
    log.warn("remove --force-new-cluster: it acts again only after a start without it");
  if (const auto ignored = ignored_etcd_folder(server.options)) log.warn(*ignored);
  if (member.has_dropped_commit) {
    log.warn(
        "has dropped the last commit of raft.wal. If a crash or a power failure left it "
        "incomplete, it "
        "was not acknowledged; if the disk damaged it, its writes are lost",
        Fields().add("event", log_event::kCommitUnconfirmed));
  }
  log_recovery(opened.recovered, log);
}

}  // namespace anchor::server
