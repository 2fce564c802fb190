#include <algorithm>
#include <string>

#include "io/tls/secrets.h"
#include "server/access/credentials.h"
#include "server/access/login_times.h"
#include "server/etcd/handlers/etcd_handlers.h"
#include "server/etcd/handlers/etcd_probes.h"
#include "server/options/version.h"
#include "server/process/system.h"

// The methods of etcd's services Maintenance and Health that report on one server, and its logins.
namespace anchor::etcd {
namespace {

// Sends one status. The stream ends with an error when the server no longer serves.
class HealthStream final : public Stream {
 public:
  HealthStream(Streams& streams, const Call& call, pb::HealthCheckResponse status)
      : Stream(streams, call, false), status_(std::move(status)) {}

 private:
  std::optional<StreamResponse> next_response() override {
    if (std::exchange(sent_, true)) return std::nullopt;
    return response_of(status_);
  }
  bool done() const override { return false; }
  bool needs_user() const override { return false; }

  const pb::HealthCheckResponse status_;
  bool sent_ = false;
};

}  // namespace

void status(Calls& calls, const Call& call) {
  const raft::Raft& raft = calls.node().raft();
  pb::StatusResponse response;
  *response.mutable_header() = calls.header();
  response.set_version(server::kEtcdVersion);
  response.set_storageversion(server::kEtcdClusterVersion);
  response.set_dbsizequota(static_cast<std::int64_t>(calls.store().settings().quota_bytes));
  response.mutable_downgradeinfo();
  response.set_dbsize(static_cast<std::int64_t>(calls.store().plain_snapshot_bytes()));
  response.set_dbsizeinuse(response.dbsize());
  response.set_raftindex(raft.commit_index().value());
  response.set_raftterm(raft.term().value());
  response.set_raftappliedindex(calls.node().replica().applied_index().value());
  response.set_islearner(!raft.state().is_voter());
  if (const auto leader = raft.leader()) {
    response.set_leader(member_id_of(calls.node(), leader->peer.id));
  } else {
    response.add_errors(no_leader().message);
  }
  if (out_of_space(calls.node())) {
    response.add_errors("memberID:" + std::to_string(response.header().member_id()) +
                        " alarm:NOSPACE ");
  }
  calls.answer(call, std::move(response));
}

// The files shrink in the background, so the answer does not wait.
void defragment(Calls& calls, const Call& call) {
  calls.node().shrinker().hurry(server::boottime_now());
  calls.answer(call, calls.backend().known_revision());
}

// The alarm follows the state, so there is nothing to deactivate.
void alarm(Calls& calls, const Call& call, const Request& request) {
  pb::AlarmRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  if (asked.action() == pb::AlarmRequest::ACTIVATE) {
    return calls.fail(call, {Code::kUnimplemented, "anchor raises its alarms by itself"});
  }
  pb::AlarmResponse response;
  *response.mutable_header() = calls.header();
  const bool wanted = asked.action() == pb::AlarmRequest::GET && asked.alarm() != pb::CORRUPT;
  if (wanted && out_of_space(calls.node())) {
    auto& raised = *response.add_alarms();
    raised.set_memberid(response.header().member_id());
    raised.set_alarm(pb::NOSPACE);
  }
  calls.answer(call, std::move(response));
}

void authenticate(Calls& calls, const Call& call,
                  const std::function<void(const std::string&)>& limit_reached) {
  const kv::Access& access = calls.store().access();
  if (!access.enabled() && access.user_of(call.caller) == nullptr) {
    return calls.fail(call, etcd_error(Code::kFailedPrecondition, "authentication is not enabled"));
  }
  const std::string secret = io::new_token();
  const server::NodeClock::Time time = calls.node().clock().cluster_time();
  const kv::LogIn login{io::sha256(secret), time.reached_s,
                        server::LoginTimes(calls.limits()).end(time.now_s)};
  calls.backend().call(
      kv::Command(login), call.caller,
      [&calls, &limit_reached, call, secret](const Outcome& outcome) {
        const auto* done = result_in<kv::LoggedIn>(outcome);
        if (done == nullptr) {
          const Status status = calls.status_of(call, outcome);
          return calls.fail(call, call.form == Form::kGrpc ? worth_repeating(status) : status);
        }
        if (calls.store().logins().table().size() == kv::Logins::kMaxCount) {
          limit_reached(
              "the cluster has 65,536 logins, so each new one ends another; its client must log in "
              "again");
        }
        pb::AuthenticateResponse response;
        *response.mutable_header() = calls.header();
        response.set_token(server::LoginToken{secret, done->number}.text());
        calls.answer(call, std::move(response));
      });
}

void auth_status(Calls& calls, const Call& call) {
  pb::AuthStatusResponse response;
  *response.mutable_header() = calls.header();
  response.set_enabled(calls.store().access().enabled());
  response.set_authrevision(calls.store().access().version() + 1);
  calls.answer(call, std::move(response));
}

// As in etcd, only the server as a whole has a status.
void check_health(Streams& streams, Calls& calls, const Call& call, const Request& request) {
  pb::HealthCheckRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  pb::HealthCheckResponse response;
  response.set_status(asked.service().empty() ? pb::HealthCheckResponse::SERVING
                                              : pb::HealthCheckResponse::SERVICE_UNKNOWN);
  if (request.method == Method::kHealthWatch)
    return streams.open(std::make_shared<HealthStream>(streams, call, response), request);
  if (!asked.service().empty()) return calls.fail(call, {Code::kNotFound, "unknown service"});
  calls.answer(call, std::move(response));
}

}  // namespace anchor::etcd
