#include "server/start/directory_reading.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <string>
#include <utility>

#include "core/codec/founding_codec.h"
#include "core/codec/joining_codec.h"
#include "core/storage/snapshot_directory.h"
#include "io/import/value_check.h"
#include "io/net/host_port.h"
#include "io/net/name_cache.h"
#include "io/storage/disk_snapshot_files.h"
#include "io/storage/hard_state_copy.h"
#include "io/storage/split_notes.h"
#include "io/storage/state_replacement.h"
#include "io/storage/stopped_member.h"
#include "server/discovery/split_guard.h"
#include "server/process/system.h"
#include "server/start/etcd_directory.h"

namespace anchor::server {
namespace {

// Returns nullopt if the file does not exist.
template <typename Value>
std::optional<Result<Value>> read_request(const std::string& directory, std::string_view name,
                                          Result<Value> (*decode)(const Bytes&)) {
  constexpr std::size_t kMostBytes = 1 << 20;
  if (!io::has_entry(directory, name)) return std::nullopt;
  const auto stored = io::read_small_file(std::filesystem::path(directory) / name, kMostBytes);
  if (!stored) return failure(stored.error().message, Error::Kind::kSystem);
  return decode(Bytes::copy_of(*stored));
}

bool has_snapshots(const std::string& directory) {
  const auto names = io::SnapshotFiles::for_reading(directory).list();
  return names && std::ranges::any_of(*names, [](const std::string& name) {
           return storage::parse_snapshot_name(name).has_value();
         });
}

std::optional<std::string> read_yielded(const std::string& directory) {
  constexpr std::size_t kMostBytes = 16 << 10;
  if (!io::has_entry(directory, io::kYieldedFile)) return std::nullopt;
  return io::read_small_file(std::filesystem::path(directory) / io::kYieldedFile, kMostBytes)
      .value_or("");
}

// The operator may spell this server's address differently than the old cluster did.
std::optional<Result<MemberStanding>> read_old_cluster(const Options& options) {
  constexpr Duration kLookUpPatience = 1s;
  auto old = read_request(options.dir, io::kOldMembersFile, decode_old_cluster);
  if (!old || !*old) return old;
  raft::Configuration& listed = (*old)->members;
  if (std::ranges::count(listed.members, options.advertise, &raft::Member::address) > 0) return old;
  io::NameCache names(60s);
  const auto own = io::parse_host_port(options.advertise).value_or(io::HostPort());
  for (const raft::Member& member : listed.members) {
    const auto other = io::parse_host_port(member.address);
    if (!other || other->port != own.port) continue;
    if (names.wait_for(own.host, kLookUpPatience)) names.wait_for(other->host, kLookUpPatience);
  }
  use_own_spelling(listed, options.advertise, names);
  return old;
}

start::Contents read_small_files(const Options& options) {
  const std::string& directory = options.dir;
  const auto has = std::bind_front(io::has_entry, directory);
  const auto hard_state = io::HardStateCopy::read(directory);
  return {.successor = io::read_successor(directory),
          .yielded = read_yielded(directory),
          .has_replacement = io::has_replacement(directory),
          .has_database = has(io::kDatabaseFile),
          .has_hard_state = has(io::kHardStateFile),
          .has_snapshots = has_snapshots(directory),
          .id_in_hard_state = hard_state ? std::optional(hard_state->state.self.id) : std::nullopt,
          .was_forced = has(io::kForcedFile),
          .proposal = read_request(directory, io::kFoundingFile, codec::decode_founding_proposal),
          .join_token = read_request(directory, io::kJoiningFile, codec::decode_join_token),
          .etcd_folder = read_etcd_folder(directory),
          .old_cluster = read_old_cluster(options)};
}

// `error` says why the member's files could not be loaded.
start::MemberData examine_member(const std::string& directory, const Options& options,
                                 const Error& error, DirectoryReading& reading) {
  if (error.kind == Error::Kind::kLimit) return error;
  auto damaged = io::DamagedDirectory::open(directory, raft::ServerId(options.id),
                                            options.torn_commit_grace, options.give_up_commit);
  if (damaged) {
    reading.damaged = *std::move(damaged);
    return start::summary_of(reading.damaged->repair(), error);
  }
  Error why = damaged.error();
  const std::string cause = storage::cause_of(error);
  if (!why.message.contains(cause)) why = why.prefixed(cause + "; ");
  // The more specific of two failures decides the advice.
  const bool first_decides =
      why.kind == Error::Kind::kOther || error.kind == Error::Kind::kUnreadable;
  if (first_decides && !error.is_damage() && !why.is_damage()) why.kind = error.kind;
  return why;
}

start::MemberData load_member(const Options& options, DirectoryUse use, DirectoryReading& reading) {
  const std::string directory = io::whole_path(options.dir);
  const auto database = io::check_database(directory, io::LmdbMetaPages::kLeave);
  if (!database) return examine_member(directory, options, database.error(), reading);
  reading.database = *database;
  if (database->failed_commit && use != DirectoryUse::kMetaPagesRewritten)
    return start::InterruptedCommit{};
  auto member =
      io::load_if_member(directory, *database,
                         {.expected_id = raft::ServerId(options.id), .doubts_torn_commit = true});
  if (!member) return examine_member(directory, options, member.error(), reading);
  if (!*member) return start::NoMember{};
  reading.member = *std::move(member);
  return start::summary_of(reading.member->recovered.raft);
}

void load_salvaged(const Options& options, DirectoryReading& reading) {
  auto member = io::StoppedMember::open_locked(options.dir);
  auto data = member ? storage::salvage(member->stored, member->snapshots)
                     : std::unexpected(member.error());
  if (!data) {
    reading.contents.salvaged = data.error();
    return;
  }
  start::SalvagedMember summary = start::summary_of(*data);
  if (const auto sound = io::check_values(data->state); !sound)
    summary.unsound_value = sound.error();
  reading.contents.salvaged = std::move(summary);
  reading.salvaged = std::make_unique<storage::Salvaged>(*std::move(data));
}

void load_etcd_data(const Options& options, DirectoryReading& reading) {
  auto data = io::read_etcd_member(etcd_folder_in(options.dir));
  if (!data) {
    reading.contents.etcd_data = data.error();
    return;
  }
  reading.contents.etcd_data = summary_of(*data, options);
  reading.etcd_data = std::make_unique<io::EtcdMemberData>(*std::move(data));
}

}  // namespace

DirectoryReading read_directory(const Options& options, DirectoryUse use) {
  DirectoryReading reading{read_small_files(options)};
  if (use == DirectoryUse::kByOthers) return reading;
  while (true) {
    const start::Plan plan = start::plan_start(reading.contents, start_options(options));
    const auto* needed = std::get_if<start::Load>(&plan.next);
    if (needed == nullptr) return reading;
    reading.salvaged.reset();
    if (*needed == start::Load::kMember)
      reading.contents.member = load_member(options, use, reading);
    if (*needed == start::Load::kSalvaged) load_salvaged(options, reading);
    if (*needed == start::Load::kEtcdData) load_etcd_data(options, reading);
  }
}

start::Options start_options(const Options& options) {
  start::Options chosen{
      .self = {raft::ServerId(options.id), options.advertise, options.http_advertise},
      .id_given = options.id_given,
      .dir = options.dir,
      .peers = options.peers,
      .bootstrap_expect = options.bootstrap_expect,
      .feature_level = options.feature_level,
      .as_etcd = options.as_etcd,
      .force_new_cluster = options.force_new_cluster,
      .skip_size_check = options.skip_size_check,
      .forgets_other_histories = options.accept_older_copies || options.forget_contradiction,
      .first_start_error = options.first_start_error,
      .seed = fresh_seed()};
  for (const std::string& id : options.founders) chosen.founders.emplace_back(id);
  for (const auto& [id, address] : options.peer_addresses)
    chosen.peer_addresses.emplace(id, address);
  return chosen;
}

}  // namespace anchor::server
