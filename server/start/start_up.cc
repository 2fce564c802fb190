#include "server/start/start_up.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include "core/codec/founding_codec.h"
#include "core/codec/joining_codec.h"
#include "core/kv/commands/command.h"
#include "core/raft/types/configuration.h"
#include "io/storage/hard_state_copy.h"
#include "io/storage/offline_directory.h"
#include "io/storage/state_replacement.h"
#include "io/storage/stopped_member.h"
#include "server/process/log_events.h"
#include "server/process/log_files.h"
#include "server/process/system.h"
#include "server/start/ports.h"

namespace anchor::server {
namespace {

constexpr std::string_view kFoundingFile = "founding";
constexpr std::string_view kJoiningFile = "joining";

Exit refused(int code, const std::string& message) {
  return {code, "anchor: " + message + "\n"};
}

Exit wrong_id(const Options& options, const std::string& what) {
  return refused(kExitIdentity, "--id: " + options.dir + what);
}

Founding::Options founding_options(const Options& options) {
  std::vector<raft::ServerId> founders(options.founders.begin(), options.founders.end());
  std::map<raft::ServerId, std::string> addresses;
  for (const auto& [id, address] : options.peer_addresses) addresses.emplace(id, address);
  // Tests run many sole members that all advertise etcd's default URL, and listen elsewhere.
  const bool is_sole = options.as_etcd && options.founders == std::vector{options.id};
  return {.self = {.id = raft::ServerId(options.id),
                   .address = options.advertise,
                   .http_address = options.http_advertise},
          .expect = static_cast<std::uint32_t>(options.bootstrap_expect.value_or(1)),
          .peers = is_sole ? std::vector<std::string>() : options.peers,
          .seed = fresh_seed(),
          .founders = std::move(founders),
          .feature_level = options.feature_level,
          .addresses = std::move(addresses)};
}

// Continues with the proposal that this server has accepted, whatever the flags say now.
std::expected<Beginning, Exit> resume_founding(const Options& options, const std::string& path,
                                               const Bytes& stored) {
  auto proposal = codec::decode_founding_proposal(stored);
  if (!proposal) {
    return std::unexpected(
        refused(kExitStorage, path + ": " + proposal.error().message +
                                  "; this server has stored nothing yet: empty the directory"));
  }
  if (proposal->feature_level > kv::kFeatureLevel) {
    return std::unexpected(refused(
        kExitStorage, path + ": a newer version was creating a cluster at feature level " +
                          std::to_string(proposal->feature_level) + "; start that version"));
  }
  FoundCluster found{.options = founding_options(options), .accepted = {}};
  found.options.expect = static_cast<std::uint32_t>(proposal->founders.size());
  const auto self =
      std::ranges::find(proposal->founders, found.options.self.id, &anchor::Founder::id);
  if (self == proposal->founders.end()) {
    return std::unexpected(
        wrong_id(options, " belongs to a server that was creating a cluster without " + options.id +
                              "; start it with its previous id"));
  }
  found.accepted = std::move(*proposal);
  return found;
}

std::expected<JoinCluster, Exit> join_with(const Options& options, const JoinToken& token) {
  std::vector<std::string> peers = options.peers;
  std::erase(peers, options.advertise);
  if (peers.empty() && options.as_etcd) {
    return std::unexpected(
        refused(kExitUsage,
                "--initial-cluster names only this server, or cannot be read; to join a "
                "cluster, it must name the other members"));
  }
  if (peers.empty()) {
    return std::unexpected(refused(
        kExitUsage, options.peers.empty()
                        ? "--peers: " + options.dir +
                              " belongs to a server that was about to join a cluster; name members "
                              "of that cluster, or empty the directory"
                        : "--peers names only this server; to join a cluster, name its members"));
  }
  const raft::AddServer request{.id = token.id,
                                .address = options.advertise,
                                .http_address = options.http_advertise,
                                .join_token = token.token};
  return JoinCluster{
      {.request = {.cluster_id = {}, .request = request, .feature_level = kv::kFeatureLevel},
       .peers = std::move(peers),
       .seed = fresh_seed()}};
}

// Continues to join with the same token, by which the members know this server.
std::expected<Beginning, Exit> resume_joining(const Options& options, const std::string& path,
                                              const Bytes& stored) {
  const auto token = codec::decode_join_token(stored);
  if (!token) {
    return std::unexpected(
        refused(kExitStorage, path + ": " + token.error().message +
                                  "; this server has stored nothing else: empty the directory"));
  }
  if (options.id_given && !options.as_etcd && options.id != token->id.name()) {
    return std::unexpected(wrong_id(options, " is the directory of " + token->id.name() +
                                                 ", which is about to join a cluster; start it "
                                                 "with that id, or empty the directory"));
  }
  return join_with(options, *token);
}

// Judges the options of a server whose directory is empty.
std::optional<Exit> refuse_first_start(const Options& options) {
  if (!options.first_start_error.empty()) return refused(kExitUsage, options.first_start_error);
  const bool joins = !options.peers.empty() && !options.bootstrap_expect;
  const auto listed = options.peer_addresses.find(options.id);
  if (joins || listed == options.peer_addresses.end() || listed->second == options.advertise)
    return std::nullopt;
  return refused(kExitUsage, "this server advertises " + options.advertise +
                                 ", but --initial-cluster or --peer-addresses has " +
                                 listed->second + " for it: make them the same");
}

std::expected<Beginning, Exit> begin_empty(const Options& options,
                                           const io::DataDirectory& directory) {
  for (const auto& [file, resume] :
       {std::pair(kFoundingFile, &resume_founding), std::pair(kJoiningFile, &resume_joining)}) {
    const auto stored = directory.read_file(file);
    if (!stored) return std::unexpected(refused(kExitStorage, stored.error().message));
    if (*stored) return resume(options, directory.path_of(file), **stored);
  }
  if (auto wrong = refuse_first_start(options)) return std::unexpected(*std::move(wrong));
  if (!options.peers.empty() && !options.bootstrap_expect) {
    // Joining stores the id for good, so an id that the certificate contradicts must fail before.
    if (const auto certificates = CertificateFiles::load(options, options.id); !certificates) {
      return std::unexpected(refused(kExitUsage, "TLS: " + certificates.error().message));
    }
    return begin_joining(options, directory);
  }
  return FoundCluster{.options = founding_options(options), .accepted = {}};
}

// Returns the id that a joiner has asked with, and for a founder the id in the options.
std::string id_of(const Options& options, const Beginning& beginning) {
  const auto* join = std::get_if<JoinCluster>(&beginning);
  if (join == nullptr) return options.id;
  return std::get<raft::AddServer>(join->options.request.request).id.name();
}

// The first start creates the cluster of an unused copy, so it decides what identifies members.
Result<void> store_accepts_hosts(io::OpenedLogStore& opened) {
  raft::Recovered& recovered = opened.recovered;
  raft::Configuration configuration = *recovered.base_configuration;
  configuration.accepts_hosts = true;
  recovered.entries.push_back(
      {recovered.base.index.next(), recovered.base.term,
       std::make_shared<const raft::Configuration>(std::move(configuration))});
  const raft::PersistBatch batch{.id = {}, .entries = recovered.entries};
  return opened.store->commit(std::span(&batch, 1));
}

// Loads the certificates. If the server creates a cluster, they decide what identifies its members.
std::expected<StartUp, Exit> with_certificates(const Options& options, io::DataDirectory directory,
                                               Beginning beginning, const std::string& id) {
  auto* found = std::get_if<FoundCluster>(&beginning);
  auto* resume = std::get_if<ResumeMember>(&beginning);
  const std::uint64_t level = resume != nullptr  ? resume->opened.recovered.features.level
                              : found != nullptr ? options.feature_level
                                                 : kv::kFeatureLevel;
  const bool may_accept = kv::level_has(level, kv::Capability::kEtcdMembers);
  std::optional<bool> stored;
  if (resume != nullptr && !io::is_unused_copy(resume->opened.recovered))
    stored = accepts_hosts(resume->opened.recovered);
  if (const auto* damaged = std::get_if<RepairMember>(&beginning)) {
    const raft::SharedConfiguration& members =
        damaged->directory->repair().damage().holdings.members;
    if (members) stored = members->accepts_hosts;
  }
  if (const auto* forced = std::get_if<ForceCluster>(&beginning))
    stored = forced->data->log.configuration()->accepts_hosts;
  if (std::holds_alternative<TakeOver>(beginning)) stored = true;
  if (found != nullptr && found->accepted) stored = found->accepted->accepts_hosts;
  if (!stored && !may_accept) stored = false;
  auto certificates = CertificateFiles::load(options, id, stored);
  if (!certificates)
    return std::unexpected(refused(kExitUsage, "TLS: " + certificates.error().message));
  if (found != nullptr) found->options.accepts_hosts = certificates->accepts_hosts();
  if (resume != nullptr && !stored && certificates->accepts_hosts()) {
    if (const auto written = store_accepts_hosts(resume->opened); !written)
      return std::unexpected(refused(kExitStorage, written.error().message));
  }
  return StartUp{std::move(directory), std::move(beginning), id, *std::move(certificates)};
}

std::optional<Exit> refuse_other_id(const Options& options, const std::string& id) {
  // etcd's --name is often the host's name, and only a label.
  if (!options.id_given || options.as_etcd || options.id == id) return std::nullopt;
  return wrong_id(
      options, " is the directory of " + id + ", not of " + options.id + "; an id never changes");
}

Exit cannot_open(const Error& error) {
  return refused(kExitStorage, with_advice(error));
}

std::expected<StartUp, Exit> resume_member(const Options& options, io::DataDirectory directory,
                                           io::OpenedLogStore opened) {
  if (auto known = storage::check_members_known(opened.recovered); !known) {
    return std::unexpected(refused(kExitStorage, known.error().message));
  }
  const std::string id = opened.recovered.self.id.name();
  if (auto wrong = refuse_other_id(options, id)) return std::unexpected(*std::move(wrong));
  // If the rest of the directory is lost later, these files must not decide how the server begins.
  for (const std::string_view left : {kFoundingFile, kJoiningFile}) {
    if (auto removed = directory.remove_file(left); !removed) {
      return std::unexpected(cannot_open(removed.error()));
    }
  }
  return with_certificates(options, std::move(directory), ResumeMember{std::move(opened)}, id);
}

// `error` says why the directory has not opened.
std::expected<StartUp, Exit> begin_repair(const Options& options, io::DataDirectory directory,
                                          const Error& error) {
  auto damaged = io::DamagedDirectory::open(directory.path(), raft::ServerId(options.id),
                                            options.torn_commit_grace);
  const std::string cause = storage::cause_of(error);
  if (!damaged) {
    Error why = damaged.error();
    if (!why.message.contains(cause)) why = why.prefixed(cause + "; ");
    // The more specific of two failures decides the advice.
    const bool first_decides =
        why.kind == Error::Kind::kOther || error.kind == Error::Kind::kUnreadable;
    if (first_decides && !error.is_damage() && !why.is_damage()) why.kind = error.kind;
    return std::unexpected(cannot_open(why));
  }
  const repair::Repair& repair = (*damaged)->repair();
  const std::string id = repair.damage().state.self.id.name();
  if (auto wrong = refuse_other_id(options, id)) return std::unexpected(*std::move(wrong));
  const auto& outcome = repair.outcome();
  if (!outcome) {
    return with_certificates(options, std::move(directory),
                             RepairMember{*std::move(damaged), cause}, id);
  }
  if (const auto* no = std::get_if<repair::Refused>(&*outcome))
    return std::unexpected(refused(kExitStorage, refusal_of_repair(cause, *no)));
  // Without damage the disk has failed, and nothing is tried again in this process.
  if (!error.is_damage()) return std::unexpected(cannot_open(error));
  auto opened = (*damaged)->finish(directory);
  if (!opened) return std::unexpected(cannot_open(opened.error()));
  if (error.kind != Error::Kind::kTornCommit) opened->mended = cause;
  return resume_member(options, std::move(directory), *std::move(opened));
}

std::expected<StartUp, Exit> open_member(const Options& options, io::DataDirectory directory) {
  if (const auto noted = remember_force(options, directory); !noted)
    return std::unexpected(cannot_open(noted.error()));
  auto opened = io::LogStore::open(
      directory, {.expected_id = raft::ServerId(options.id), .doubts_torn_commit = true});
  if (!opened && opened.error().kind == Error::Kind::kLimit)
    return std::unexpected(cannot_open(opened.error()));
  if (!opened) return begin_repair(options, std::move(directory), opened.error());
  if (*opened) return resume_member(options, std::move(directory), std::move(**opened));
  auto beginning = begin_empty(options, directory);
  if (!beginning) return std::unexpected(beginning.error());
  const std::string id = id_of(options, *beginning);
  return with_certificates(options, std::move(directory), std::move(*beginning), id);
}

// Released versions have ignored etcd's --log-outputs, so a member only gets a warning.
std::optional<Exit> refuse_log_files(const Options& options) {
  const auto writable = check_log_files(options);
  const bool is_member =
      io::has_entry(options.dir, "raft.db") || io::has_entry(options.dir, "hardstate");
  if (writable || (options.as_etcd && is_member)) return std::nullopt;
  return refused(kExitUsage, writable.error().message);
}

std::optional<Exit> refuse_join(const Options& options) {
  const auto joins = join_with(options, {});
  return joins ? std::nullopt : std::optional(joins.error());
}

bool does_etcd_run(const Options& options) {
  const auto database = io::File::open(options.dir + "/member/snap/db", O_RDONLY | O_NONBLOCK);
  return database && !database->lock_for_reading();
}

std::optional<Exit> refuse_certificates(const Options& options, const std::string& id,
                                        std::optional<bool> accepts_hosts) {
  const auto certificates = CertificateFiles::load(options, id, accepts_hosts);
  if (certificates) return std::nullopt;
  return refused(kExitUsage, "TLS: " + certificates.error().message);
}

// A member keeps its id. Its cluster is taken to accept certificates for hosts, since only the
// whole log could say otherwise.
std::optional<Exit> refuse_identity(const Options& options) {
  const auto stored = io::HardStateCopy::read(options.dir);
  if (!stored) return refuse_certificates(options, options.id, std::nullopt);
  return refuse_certificates(options, stored->state.self.id.name(), true);
}

std::optional<Exit> refuse_resumption(const Options& options) {
  constexpr std::size_t kMostBytes = 1 << 20;
  for (const auto& [file, resume] :
       {std::pair(kFoundingFile, &resume_founding), std::pair(kJoiningFile, &resume_joining)}) {
    if (!io::has_entry(options.dir, file)) continue;
    const std::string path = std::filesystem::path(options.dir) / file;
    const auto stored = io::read_small_file(path, kMostBytes);
    if (!stored) return refused(kExitStorage, stored.error().message);
    const auto resumed = resume(options, path, Bytes::copy_of(*stored));
    return resumed ? std::nullopt : std::optional(resumed.error());
  }
  return std::nullopt;
}

std::optional<Exit> refuse_takeover(const Options& options, const TakeOver& takeover) {
  if (auto wrong = refuse_certificates(options, takeover.options.self.id.name(), true))
    return wrong;
  const EtcdHoldings& held = takeover.options.holdings;
  const auto self = std::ranges::find(held.members, held.member, &EtcdMember::id);
  if (self != held.members.end() && self->is_learner) return refuse_join(options);
  const auto outcome = Takeover(takeover.options, takeover.marked).step({}).outcome;
  const auto* refusal = outcome ? std::get_if<Takeover::Refuse>(&*outcome) : nullptr;
  if (refusal == nullptr) return std::nullopt;
  return refused(kExitStorage, "cannot take over from etcd: " + refusal->why);
}

}  // namespace

Exit exit_for(const io::DataDirectoryFailure& failure) {
  if (const auto* in_use = std::get_if<io::DirectoryInUse>(&failure))
    return refused(kExitFailed, in_use->message);
  if (const auto* unusable = std::get_if<io::UnusablePath>(&failure))
    return refused(kExitUsage, "--dir: " + unusable->message);
  return cannot_open(std::get<Error>(failure));
}

std::string with_advice(const Error& error) {
  if (error.kind == Error::Kind::kUnreadable) return error.message + kUnreadableAdvice;
  if (error.kind == Error::Kind::kLimit) return error.message + kLimitAdvice;
  const bool of_system = error.kind == Error::Kind::kSystem || error.kind == Error::Kind::kMissing;
  return error.message + (of_system ? kRestartAdvice : "");
}

std::string refusal_of_repair(const std::string& cause, const repair::Refused& refused) {
  const std::string what = cause + ". It cannot be repaired: " + refused.reason;
  using enum repair::Refused::WayOut;
  if (refused.way_out == kJoinAgain) return storage::refusal(what).error().message;
  if (refused.way_out == kRestart) return what + kRestartAdvice;
  return what +
         ". If the undamaged files still exist, put them back. Otherwise restore a backup, "
         "or save what is left with 'anchorctl recover DIR'";
}

std::expected<JoinCluster, Exit> begin_joining(const Options& options,
                                               const io::DataDirectory& directory) {
  // Never zero, which stands for a request by an operator.
  const JoinToken token{.id = raft::ServerId(options.id), .token = fresh_seed() | 1};
  auto joining = join_with(options, token);
  if (!joining) return joining;
  const auto stored =
      directory.write_file_durably(kJoiningFile, codec::encode_join_token(token).view());
  if (!stored) return std::unexpected(refused(kExitStorage, stored.error().message));
  return joining;
}

bool accepts_hosts(const raft::Recovered& recovered) {
  // All configurations of a cluster agree, except for the one that a restore has written.
  const auto accepts = [](const raft::SharedConfiguration& each) {
    return each && each->accepts_hosts;
  };
  return accepts(recovered.base_configuration) ||
         (recovered.released && accepts(recovered.released->configuration())) ||
         std::ranges::any_of(recovered.entries, [&](const raft::Entry& entry) {
           const auto* configuration = std::get_if<raft::SharedConfiguration>(&entry.payload);
           return configuration != nullptr && accepts(*configuration);
         });
}

std::expected<StartUp, Exit> start_up(const Options& options) {
  if (auto wrong = refuse_log_files(options)) return std::unexpected(*std::move(wrong));
  auto directory = io::DataDirectory::open_unchanged(options.dir);
  if (!directory) return std::unexpected(exit_for(directory.error()));
  if (const auto finished = io::finish_replacement(*directory); !finished)
    return std::unexpected(cannot_open(finished.error()));
  auto takeover = inspect_etcd_directory(options);
  if (!takeover) return std::unexpected(refused(kExitStorage, takeover.error().message));
  if (*takeover) {
    const std::string id = (*takeover)->options.self.id.name();
    return with_certificates(options, *std::move(directory), **std::move(takeover), id);
  }
  auto forced = inspect_for_force(options);
  if (const auto locked = directory->lock_file(); !locked)
    return std::unexpected(exit_for(locked.error()));
  if (!forced) return std::unexpected(refused(kExitStorage, forced.error().message));
  if (!*forced) return open_member(options, *std::move(directory));
  const std::string id = (*forced)->data->id.name();
  return with_certificates(options, *std::move(directory), **std::move(forced), id);
}

std::optional<Exit> check_start(const Options& options) {
  if (auto wrong = refuse_log_files(options)) return wrong;
  if (const auto usable = check_ports(options); !usable)
    return refused(kExitFailed, usable.error().message);
  if (const auto usable = io::DataDirectory::check_usable(options.dir); !usable)
    return exit_for(usable.error());
  // The start completes an interrupted recovery first.
  if (io::has_replacement(options.dir)) return std::nullopt;
  const auto has = std::bind_front(io::has_entry, options.dir);
  const bool is_empty =
      !has_etcd_files(options) &&
      std::ranges::none_of(std::array{"raft.db", "hardstate", "founding", "joining"}, has);
  if (auto wrong = is_empty ? refuse_first_start(options) : std::nullopt) return wrong;
  if (auto wrong = is_empty && !options.bootstrap_expect ? refuse_join(options) : std::nullopt)
    return wrong;
  if (auto wrong = has("raft.db") ? std::nullopt : refuse_resumption(options)) return wrong;
  if (!io::lock_directory(options.dir) || does_etcd_run(options)) return refuse_identity(options);
  const auto found = inspect_etcd_directory(options);
  if (!found) return refused(kExitStorage, found.error().message);
  if (*found) return refuse_takeover(options, **found);
  if (const auto forced = inspect_for_force(options); !forced)
    return refused(kExitStorage, forced.error().message);
  return refuse_identity(options);
}

Result<void> store_proposal(const io::DataDirectory& directory,
                            const std::optional<FoundingProposal>& accepted) {
  if (!accepted) return directory.remove_file(kFoundingFile);
  return directory.write_file_durably(kFoundingFile,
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
  // Servers that know only level 1 write only the first.
  auto opened = io::LogStore::create(directory, initial,
                                     std::span(entries).first(proposal.feature_level > 1 ? 2 : 1),
                                     {proposal.feature_level, raft::Index()});
  if (!opened) return opened;
  if (auto removed = directory.remove_file(kFoundingFile); !removed) {
    return std::unexpected(removed.error());
  }
  return opened;
}

Result<io::OpenedLogStore> store_joiner(const io::DataDirectory& directory, const Joined& joined) {
  auto opened = io::LogStore::create_joiner(
      directory,
      {.cluster_id = joined.cluster_id, .self = joined.self, .boot = {}, .hard_state = {}},
      *joined.configuration,
      {joined.access_index == raft::Index() ? 1 : kv::level_of(kv::Capability::kAccessControl),
       joined.access_index});
  if (!opened) return opened;
  if (auto removed = directory.remove_file(kJoiningFile); !removed) {
    return std::unexpected(removed.error());
  }
  return opened;
}

Result<void> forget_other_histories(const Options& options, io::OpenedLogStore& opened, Log& log) {
  if (!options.accept_older_copies && !options.forget_contradiction) return {};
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

void log_recovery(const io::OpenedLogStore& opened, RepairHistory& history, Log& log) {
  const auto& recovered = opened.recovered;
  Fields fields;
  fields.add("boot", recovered.boot.value());
  fields.add("term", recovered.hard_state.term.value());
  fields.add("entries", recovered.last_index() - recovered.base.index);
  if (!recovered.snapshots.empty()) {
    fields.add("snapshot", recovered.snapshots.back().position.index.value());
  }
  log.info("member of a cluster", fields);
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
  if (opened.failed_commit) {
    log.warn("the last write to raft.db before this start failed: check the disk");
  }
  if (recovered.contradicted) {
    log.error(
        "not serving: before this start, a leader's log contradicted writes that this server has "
        "committed. " +
            std::string(raft::kContradictionAdvice),
        Fields().add("event", log_event::kHistoryContradicts));
  }
}

}  // namespace anchor::server
