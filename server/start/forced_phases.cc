#include "server/start/forced_phases.h"

#include <set>
#include <string>
#include <utility>

#include "core/raft/types/successor.h"
#include "io/storage/offline_directory.h"
#include "io/storage/split_notes.h"
#include "io/storage/state_replacement.h"
#include "server/process/exit_codes.h"
#include "server/process/system.h"
#include "server/start/directory_reading.h"
#include "server/start/start_errors.h"

namespace anchor::server {
namespace {

constexpr Duration kInquiryCallTimeout = 3s;
constexpr Duration kInquiryRoundInterval = 250ms;

// Sets `old_files` to the folder to which they have moved.
Result<io::OpenedLogStore> recover_in_place(const Options& options,
                                            const io::DataDirectory& directory,
                                            std::unique_ptr<storage::Salvaged> data,
                                            std::string& old_files) {
  const raft::Configuration& old = *data->log.configuration();
  raft::Member self{.address = options.advertise, .http_address = options.http_advertise};
  // The member keeps its id and its URLs in etcd's API.
  if (const raft::Member* listed = old.find(data->id)) self = *listed;
  self.id = data->id;
  self.incarnation = {};
  self.awaits_promotion = false;
  data->state.raise_to_lowest_level();
  data->state.skip_ahead(io::kRecoveryGap);
  const auto kept = io::replace_state(directory, [&](const std::string& path) {
    const Result<void> written =
        io::write_data_directory(path, recovered_id(data->cluster_id, fresh_seed()), self,
                                 std::move(data->state), old.accepts_hosts);
    return written ? io::replace_file(path, io::kForcedFile, {}) : written;
  });
  if (!kept) return std::unexpected(kept.error());
  auto opened = TRY(io::LogStore::open(directory, {.expected_id = self.id}));
  if (!opened) return failure("the recovered files have vanished from " + directory.path());
  old_files = *kept;
  return *std::move(opened);
}

}  // namespace

Instant OldMemberInquiry::patience_ends(const Options& options) {
  return boottime_now() + 4 * options.election_timeout;
}

OldMemberInquiry::OldMemberInquiry(start::ForcedStart decision, Texts texts,
                                   const PhaseContext& context, std::function<void()> permitted)
    : decision_(std::move(decision)),
      texts_(std::move(texts)),
      server_(context),
      permitted_(std::move(permitted)),
      timer_(context.loop, [this] { ask_all(); }) {}

void OldMemberInquiry::ask_all() {
  const std::set<std::string>& addresses = decision_.begin_round();
  open_calls_ = addresses.size();
  if (addresses.empty()) return permitted_();
  for (const std::string& address : addresses) {
    server_.transport.call_standing(
        address, kInquiryCallTimeout,
        std::bind_front(&OldMemberInquiry::take_standing, this, address));
  }
}

void OldMemberInquiry::take_standing(const std::string& address, const Result<Standing>& standing) {
  if (stopped_) return;
  if (standing) {
    if (const auto objection = decision_.take(address, *standing)) refuse(address, *objection);
  } else if (standing.error().kind == Error::Kind::kTlsFailed) {
    refuse(address, "runs, and its cluster may still work, but TLS has failed (" +
                        standing.error().message +
                        "). Correct the certificates, or stop that server. " + texts_.despite_tls);
  }
  if (--open_calls_ > 0) return;
  if (!decision_.may_act(boottime_now())) return timer_.start(kInquiryRoundInterval);
  for (const std::string& running : decision_.running()) {
    server_.log.warn("an old member still runs, without a leader, at " + running +
                     ": stop it; its directory may have newer writes");
  }
  permitted_();
}

void OldMemberInquiry::refuse(const std::string& address, const std::string& objection) {
  exit_with(server_.log, kExitIdentity,
            texts_.refusal + ": the server at " + address + " " + objection);
}

void OldMemberInquiry::stop() {
  stopped_ = true;
  timer_.stop();
}

FirstStart::FirstStart(ResumeCopy beginning, const PhaseContext& context)
    : Phase(context),
      member_(std::move(beginning.member)),
      inquiry_(start::ForcedStart(beginning.old, start_options(context.options),
                                  OldMemberInquiry::patience_ends(context.options)),
               {.refusal = "the first start of the new cluster in " + context.options.dir +
                           " is refused, and its data is unchanged",
                .despite_tls = "If its cluster is certainly lost, delete " +
                               context.directory.path_of(io::kOldMembersFile)},
               context, [this] { is_permitted_ = true; }) {}

std::optional<Beginning> FirstStart::take_next() {
  if (!is_permitted_) return std::nullopt;
  return std::move(member_);
}

void FirstStart::close(std::function<void()> closed) {
  inquiry_.stop();
  closed();
}

Phase::Status FirstStart::status() const {
  return {.why_not_ready = "asking the old members whether their cluster still works",
          .is_new = false,
          .withholds_rights = member_.opened.recovered.features.access_index != raft::Index()};
}

ForcedRecovery::ForcedRecovery(ForceCluster beginning, const PhaseContext& context)
    : Phase(context),
      data_(std::move(beginning.data)),
      inquiry_(start::ForcedStart(*data_, start_options(context.options),
                                  OldMemberInquiry::patience_ends(context.options)),
               {.refusal = "--force-new-cluster is refused, and nothing was changed",
                .despite_tls = "If its cluster is certainly lost, use 'anchorctl recover " +
                               context.options.dir + "'"},
               context, [this] { recover(); }),
      opener_(context.loop, log()) {}

void ForcedRecovery::recover() {
  for (const std::string& damage : data_->damage)
    log().warn("--force-new-cluster: the directory is damaged: " + damage);
  auto kept = std::make_shared<std::string>();
  opener_.open(
      [this, kept] {
        return recover_in_place(server().options, server().directory, std::move(data_), *kept);
      },
      [this, kept](const io::OpenedLogStore&) {
        log().warn(
            "--force-new-cluster: this server is now the only member of a new cluster. Writes that "
            "only other members held are lost. Add members with 'etcdctl member add' and empty "
            "directories. The old files are in " +
            *kept + "; delete them when they are no longer needed");
      });
}

void ForcedRecovery::close(std::function<void()> closed) {
  inquiry_.stop();
  opener_.lane().stop(std::move(closed));
}

}  // namespace anchor::server
