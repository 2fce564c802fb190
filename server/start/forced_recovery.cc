#include "server/start/forced_recovery.h"

#include <set>
#include <utility>

#include "core/codec/founding_codec.h"
#include "core/raft/types/successor.h"
#include "io/storage/offline_directory.h"
#include "io/storage/state_replacement.h"
#include "server/process/system.h"
#include "server/start/directory_reading.h"
#include "server/start/start_errors.h"

namespace anchor::server {
namespace {

constexpr Duration kForceCallTimeout = 3s;
constexpr Duration kForceRoundInterval = 250ms;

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
  data->state.skip_ahead(io::kRecoveryGap);
  const auto kept = io::replace_state(directory, [&](const std::string& path) {
    const Result<void> written =
        io::write_data_directory(path, successor_id(data->cluster_id, fresh_seed()), self,
                                 std::move(data->state), old.accepts_hosts);
    return written ? io::replace_file(path, io::kForcedFile, {}) : written;
  });
  if (!kept) return std::unexpected(kept.error());
  auto opened = io::LogStore::open(directory, {.expected_id = self.id});
  if (!opened) return std::unexpected(opened.error());
  if (!*opened) return failure("the recovered files have vanished from " + directory.path());
  old_files = *kept;
  return **std::move(opened);
}

}  // namespace

ForcedRecovery::ForcedRecovery(ForceCluster beginning, const PhaseContext& context)
    : Phase(context),
      data_(std::move(beginning.data)),
      force_(*data_, start_options(context.options),
             boottime_now() + 4 * context.options.election_timeout),
      opener_(context.loop, log()),
      timer_(context.loop, [this] { ask_all(); }) {}

void ForcedRecovery::ask_all() {
  const std::set<std::string>& addresses = force_.begin_round();
  open_calls_ = addresses.size();
  if (addresses.empty()) return recover();
  // This object outlives its calls: it has a result only when none is open.
  for (const std::string& address : addresses) {
    server().transport.call_standing(
        address, kForceCallTimeout, std::bind_front(&ForcedRecovery::take_standing, this, address));
  }
}

void ForcedRecovery::take_standing(const std::string& address, const Result<Standing>& standing) {
  if (closed_) return;
  if (!standing) {
    refuse_if_tls_failed(address, standing.error());
    return ask_older_server(address);
  }
  if (const auto objection = force_.take(address, *standing)) refuse(address, *objection);
  end_call();
}

// A released server can only say to which cluster it belongs.
void ForcedRecovery::ask_older_server(const std::string& address) {
  const auto answered = [this, address](const Result<Bytes>& answer) {
    if (closed_) return;
    if (!answer) refuse_if_tls_failed(address, answer.error());
    const auto reply =
        answer ? codec::decode_founding_reply(*answer) : std::unexpected(answer.error());
    const auto* outcome = reply ? std::get_if<OutcomeAnswer>(&*reply) : nullptr;
    const bool is_member = outcome != nullptr && outcome->outcome == ProposalOutcome::kCommitted;
    if (is_member || (reply && std::holds_alternative<AlreadyMember>(*reply)))
      refuse(address, "runs, but does not say whether it knows a leader. Stop it first");
    end_call();
  };
  server().transport.call_found(address,
                                codec::encode_founding_request(OutcomeQuery{data_->cluster_id}),
                                kForceCallTimeout, answered);
}

void ForcedRecovery::refuse_if_tls_failed(const std::string& address, const Error& error) {
  if (error.kind != Error::Kind::kTlsFailed) return;
  refuse(address, "runs, and its cluster may still work, but TLS has failed (" + error.message +
                      "). Correct the certificates, or stop that server. If its cluster is "
                      "certainly lost, use 'anchorctl recover " +
                      server().options.dir + "'");
}

void ForcedRecovery::end_call() {
  if (--open_calls_ > 0) return;
  if (!force_.may_act(boottime_now())) return timer_.start(kForceRoundInterval);
  for (const std::string& address : force_.running()) {
    log().warn("an old member still runs, without a leader, at " + address +
               ": stop it; its directory may have newer writes");
  }
  recover();
}

void ForcedRecovery::refuse(const std::string& address, const std::string& objection) {
  exit_with(log(), kExitIdentity,
            "--force-new-cluster is refused, and nothing was changed: the server at " + address +
                " " + objection);
}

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
  closed_ = true;
  timer_.stop();
  opener_.lane().stop(std::move(closed));
}

}  // namespace anchor::server
