#include "server/start/start_up.h"

#include <span>
#include <utility>

#include "core/codec/joining_codec.h"
#include "io/storage/disk_reserve.h"
#include "io/storage/split_notes.h"
#include "io/storage/state_replacement.h"
#include "io/storage/stopped_member.h"
#include "server/process/log_files.h"
#include "server/start/directory_reading.h"
#include "server/start/etcd_directory.h"
#include "server/start/member_files.h"
#include "server/start/ports.h"
#include "server/start/start_errors.h"

namespace anchor::server {
namespace {

// Released versions have ignored etcd's --log-outputs, so a member only gets a warning.
std::optional<Exit> refuse_log_files(const Options& options) {
  const auto writable = check_log_files(options);
  if (writable || (options.as_etcd && io::has_member_files(options.dir))) return std::nullopt;
  return refused_start(kExitUsage, writable.error().message);
}

// Returns the certificates with which the plan can be carried out, or why it cannot.
std::expected<CertificateFiles, Exit> admit_plan(const start::Plan& plan, const Options& options) {
  if (const auto* refusal = std::get_if<start::Refuse>(&plan.next))
    return std::unexpected(exit_for(*refusal));
  auto certificates = CertificateFiles::load(options, plan.id.name(), plan.accepts_hosts);
  if (certificates) return *std::move(certificates);
  return std::unexpected(refused_start(kExitUsage, "TLS: " + certificates.error().message));
}

Result<void> store_join_token(const io::DataDirectory& directory, const start::Plan& plan) {
  const Bytes token = codec::encode_join_token(std::get<start::Join>(plan.next).token);
  return directory.write_file_durably(io::kJoiningFile, token.view());
}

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

// Carries out plans, until one says how the server begins.
class Starter {
 public:
  Starter(const Options& options, io::DataDirectory directory)
      : options_(options),
        directory_(std::move(directory)),
        reading_(read_directory(options, DirectoryUse::kLocked)) {}

  std::expected<StartUp, Exit> run() && {
    while (true) {
      start::Plan plan = start::plan_start(reading_.contents, start_options(options_));
      const bool is_last = !std::holds_alternative<start::PlanAgain>(plan.next);
      // Joining stores the id for good, so an id that the certificate contradicts must fail before.
      if (is_last) {
        auto certificates = TRY(admit_plan(plan, options_));
        certificates_.emplace(std::move(certificates));
      }
      if (!plan.steps.empty()) io::make_room_for_start(directory_.path());
      for (const start::Step step : plan.steps) {
        if (const auto done = carry_out(step, plan); !done)
          return std::unexpected(exit_for(done.error()));
      }
      if (is_last) return begin(std::move(plan));
    }
  }

 private:
  std::expected<void, io::DataDirectoryFailure> carry_out(start::Step step,
                                                          const start::Plan& plan) {
    using enum start::Step;
    switch (step) {
      case kFinishReplacement:
        return read_again_after(io::finish_replacement(directory_), DirectoryUse::kLocked);
      case kLock:
        return directory_.lock_file();
      case kNoteForce:
      case kForgetForce:
        return remember_force(options_, directory_);
      case kCompleteCommit:
        failed_commit_ = true;
        return read_again_after(rewrite_meta_pages(), DirectoryUse::kMetaPagesRewritten);
      case kMend:
        return mend();
      case kBeginRepair:
        return reading_.damaged->allow_writes();
      case kCountStart:
        return count_start();
      case kForgetRequests:
        TRY(directory_.remove_file(io::kFoundingFile));
        return directory_.remove_file(io::kJoiningFile);
      case kStoreJoinToken:
        return store_join_token(directory_, plan);
      case kStoreAcceptsHosts:
        if (!certificates_->accepts_hosts()) return {};
        return store_accepts_hosts(member_->opened);
    }
    std::unreachable();
  }

  Result<void> read_again_after(Result<void> change, DirectoryUse use) {
    if (change) reading_ = read_directory(options_, use);
    return change;
  }

  Result<void> rewrite_meta_pages() const {
    return io::rewrite_meta_pages(directory_.path_of(io::kDatabaseFile), reading_.database);
  }

  Result<void> mend() {
    const auto damaged = std::get<start::DamagedMember>(reading_.contents.member);
    const Error& cause = damaged.cause;
    auto opened = TRY(std::exchange(reading_.damaged, nullptr)->finish(directory_));
    if (cause.kind != Error::Kind::kTornCommit) opened.mended = storage::cause_of(cause);
    reading_.contents.member = start::summary_of(opened.recovered);
    member_ = ResumeMember{std::move(opened)};
    const auto& doubt = std::get<repair::Mended>(*damaged.outcome).doubt;
    member_->has_dropped_commit = doubt && damaged.members && damaged.members->voters.size() == 1;
    return {};
  }

  Result<void> count_start() {
    // The mends were written together with the count.
    if (member_) return {};
    TRY(rewrite_meta_pages());
    auto opened = TRY(io::LogStore::count_start(directory_, *std::move(reading_.member)));
    member_ = ResumeMember{std::move(opened)};
    return {};
  }

  // If the server creates a cluster, its certificates decide what identifies the members.
  StartUp begin(start::Plan plan) {
    if (auto* create = std::get_if<start::Create>(&plan.next))
      create->options.accepts_hosts = certificates_->accepts_hosts();
    return {.directory = std::move(directory_),
            .beginning = take_beginning(plan),
            .id = plan.id.name(),
            .certificates = *std::move(certificates_),
            .member_steps = std::move(plan.member_steps),
            .failed_commit = failed_commit_};
  }

  Beginning take_beginning(const start::Plan& plan) {
    if (const auto* create = std::get_if<start::Create>(&plan.next)) return *create;
    if (const auto* join = std::get_if<start::Join>(&plan.next)) return *join;
    if (const auto* takeover = std::get_if<start::TakeOver>(&plan.next))
      return TakeOver{*takeover, std::move(reading_.etcd_data)};
    if (std::holds_alternative<start::Force>(plan.next))
      return ForceCluster{std::move(reading_.salvaged)};
    if (std::holds_alternative<start::Resume>(plan.next)) return *std::move(member_);
    if (const auto* copy = std::get_if<start::ResumeCopy>(&plan.next))
      return ResumeCopy{*copy, *std::move(member_)};
    const Error& cause = std::get<start::DamagedMember>(reading_.contents.member).cause;
    return RepairMember{std::move(reading_.damaged), storage::cause_of(cause)};
  }

  const Options& options_;
  io::DataDirectory directory_;
  DirectoryReading reading_;
  std::optional<CertificateFiles> certificates_;  // for the last plan
  std::optional<ResumeMember> member_;
  bool failed_commit_ = false;
};

}  // namespace

std::expected<StartUp, Exit> start_up(const Options& options) {
  if (auto wrong = refuse_log_files(options)) return std::unexpected(*std::move(wrong));
  auto directory = io::DataDirectory::open_unchanged(options.dir);
  if (!directory) return std::unexpected(exit_for(directory.error()));
  return Starter(options, *std::move(directory)).run();
}

std::optional<Exit> check_start(const Options& options) {
  if (auto wrong = refuse_log_files(options)) return wrong;
  if (const auto usable = check_ports(options); !usable)
    return refused_start(kExitFailed, usable.error().message);
  if (const auto usable = io::DataDirectory::check_usable(options.dir); !usable)
    return exit_for(usable.error());
  const auto lock = io::lock_directory(options.dir);
  const bool is_free = lock && !does_etcd_run(options.dir);
  const start::Plan plan = start::plan_start(
      read_directory(options, is_free ? DirectoryUse::kLocked : DirectoryUse::kByOthers).contents,
      start_options(options));
  if (const auto certificates = admit_plan(plan, options); !certificates)
    return certificates.error();
  const auto* takeover = std::get_if<start::TakeOver>(&plan.next);
  if (takeover == nullptr || !takeover->foreseen) return std::nullopt;
  return exit_for(*takeover->foreseen);
}

std::expected<start::Join, Exit> begin_joining(const Options& options,
                                               const io::DataDirectory& directory) {
  const start::Plan plan = start::plan_join(start_options(options));
  if (const auto* refusal = std::get_if<start::Refuse>(&plan.next))
    return std::unexpected(exit_for(*refusal));
  if (const auto stored = store_join_token(directory, plan); !stored)
    return std::unexpected(exit_for(stored.error()));
  return std::get<start::Join>(plan.next);
}

}  // namespace anchor::server
