#include "server/etcd/etcd_cluster.h"

#include <algorithm>
#include <string>

#include "io/tls/secrets.h"
#include "server/access/credentials.h"
#include "server/process/system.h"

namespace anchor::etcd {
namespace {

// Clients choose their features by this version. Kubernetes requests progress from 3.5.13 on.
constexpr const char* kEtcdVersion = "3.5.21";

io::HttpResponse plain_json(int status, const nlohmann::ordered_json& body) {
  io::HttpResponse response{.status = status, .body = body.dump()};
  response.add_header("Content-Type", "application/json");
  return response;
}

// A write is refused before the quota is reached exactly, so the last percent counts as reached.
bool out_of_space(const Calls& calls) {
  const std::uint64_t quota = calls.store().settings().quota_bytes;
  const std::uint64_t margin = std::min<std::uint64_t>(quota / 100, kv::kLargeValueBytes);
  const raft::Raft& raft = calls.node().raft();
  return calls.store().size_bytes() + margin >= quota || raft.quorum_short_of_disk() ||
         raft.quorum_short_of_memory();
}

void answer_members(Calls& calls, const Call& call, const std::string& scheme) {
  std::vector<server::ClusterMembers::Member> members = server::members_of(calls.node()).members;
  std::ranges::sort(members, {}, [](const auto& member) { return member_id_of(member.id); });
  pb::MemberListResponse response;
  *response.mutable_header() = calls.header({});
  for (const auto& member : members) {
    auto& to = *response.add_members();
    to.set_id(member_id_of(member.id));
    to.set_name(member.id);
    to.add_peerurls(scheme + member.address);
    // A member that has not started yet has none.
    if (!member.http_address.empty()) to.add_clienturls(scheme + member.http_address);
    to.set_islearner(member.learner);
  }
  calls.answer(call, std::move(response));
}

// Says that access control is off. The client then goes on without a token, so this server must not
// just be behind.
void refuse_login(Calls& calls, const Call& call) {
  const auto answer = [&calls, call](bool /*caught_up*/) {
    calls.fail(call,
               calls.store().access().enabled()
                   ? Status{Code::kUnavailable, "access control was just switched on; try again"}
                   : etcd_error(Code::kFailedPrecondition, "authentication is not enabled"));
  };
  calls.node().leader() ? calls.node().catch_up(answer) : answer(false);
}

}  // namespace

void member_list(Calls& calls, const Call& call, const Request& request) {
  pb::MemberListRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  const io::HttpPeer* client = calls.http().peer_of(call.ticket.connection);
  const std::string scheme = client != nullptr && client->uses_tls ? "https://" : "http://";
  if (!asked.linearizable()) return answer_members(calls, call, scheme);
  calls.node().catch_up([&calls, call, scheme](bool caught_up) {
    if (!caught_up) return calls.fail(call, no_leader());
    answer_members(calls, call, scheme);
  });
}

void status(Calls& calls, const Call& call) {
  const raft::Raft& raft = calls.node().raft();
  pb::StatusResponse response;
  *response.mutable_header() = calls.header();
  response.set_version(kEtcdVersion);
  response.set_dbsize(static_cast<std::int64_t>(calls.store().snapshot_bytes()));
  response.set_dbsizeinuse(response.dbsize());
  response.set_raftindex(raft.commit_index().value());
  response.set_raftterm(raft.term().value());
  response.set_raftappliedindex(calls.node().replica().applied_index().value());
  response.set_islearner(!raft.state().is_voter());
  if (const auto leader = raft.leader()) {
    response.set_leader(member_id_of(leader->peer.id.name()));
  } else {
    response.add_errors(no_leader().message);
  }
  if (out_of_space(calls)) {
    response.add_errors("memberID:" + std::to_string(response.header().member_id()) +
                        " alarm:NOSPACE ");
  }
  calls.answer(call, std::move(response));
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
  if (wanted && out_of_space(calls)) {
    auto& raised = *response.add_alarms();
    raised.set_memberid(response.header().member_id());
    raised.set_alarm(pb::NOSPACE);
  }
  calls.answer(call, std::move(response));
}

void authenticate(Calls& calls, const Call& call,
                  const std::function<void(const std::string&)>& limit_reached) {
  // Go's client 3.4 never sends a token unless its first login succeeds. So a correct password gets
  // one even before access control is switched on.
  const kv::Store& store = calls.store();
  const bool early = store.settings().has(kv::Capability::kRenewedLogins) &&
                     store.access().user_of(call.caller) != nullptr;
  if (!store.access().enabled() && !early) return refuse_login(calls, call);
  const std::string secret = io::new_token();
  const std::uint64_t now = server::unix_seconds();
  const kv::LogIn login{io::sha256(secret), now, now + server::LoginToken::kLifetimeSeconds};
  calls.node().submit(
      kv::Command(login), call.caller,
      [&calls, &limit_reached, call, secret](const Outcome& outcome) {
        const auto* applied = std::get_if<WriteApplied>(&outcome);
        const auto* done =
            applied != nullptr ? std::get_if<kv::LoggedIn>(&applied->result) : nullptr;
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

io::HttpResponse render_version() {
  return plain_json(200, {{"etcdserver", kEtcdVersion}, {"etcdcluster", "3.5.0"}});
}

io::HttpResponse render_health(const std::vector<server::HealthCheck>& checks) {
  const auto failed = std::ranges::find_if(
      checks, [](const server::HealthCheck& check) { return check.failure && !check.bearable; });
  if (failed == checks.end()) return plain_json(200, {{"health", "true"}, {"reason", ""}});
  return plain_json(503, {{"health", "false"}, {"reason", *failed->failure}});
}

}  // namespace anchor::etcd
