#include <algorithm>
#include <string>
#include <utility>

#include "core/base/text.h"
#include "core/raft/waits.h"
#include "io/net/url.h"
#include "server/etcd/handlers/etcd_handlers.h"
#include "server/process/system.h"

// The methods of etcd's service Cluster, and MoveLeader.
namespace anchor::etcd {
namespace {

using Members = google::protobuf::RepeatedPtrField<pb::Member>;
using Chosen = std::expected<raft::AdminRequest, Status>;

std::unexpected<Status> unmet(std::string_view text) {
  return std::unexpected(etcd_error(Code::kFailedPrecondition, text));
}

Status member_not_found() {
  return etcd_error(Code::kNotFound, "member not found");
}

constexpr std::string_view kUrlTaken = "Peer URLs already exists";
constexpr std::string_view kNotInSync =
    "can only promote a learner member which is in sync with leader";

// --- Lists --------------------------------------------------------------------------------------

void list_members(Calls& calls, const Call& call, const raft::Configuration& configuration,
                  Members& list) {
  const io::HttpPeer* client = calls.http().peer_of(call.ticket.connection);
  const auto add = [](auto& to, const std::vector<std::string>& urls, bool tls,
                      const std::string& address) {
    to.Add(urls.begin(), urls.end());
    // A member that has not started yet has no address for clients.
    if (urls.empty() && !address.empty()) to.Add((tls ? "https://" : "http://") + address);
  };
  for (const raft::Member& member : configuration.members) {
    pb::Member& to = *list.Add();
    to.set_id(member_id_of(member));
    if (!member.is_unnamed()) to.set_name(member.id.name());
    add(*to.mutable_peerurls(), member.urls.peer, calls.node().peers().transport().uses_tls(),
        member.address);
    add(*to.mutable_clienturls(), member.urls.client, client != nullptr && client->uses_tls,
        member.http_address);
    // Tools that have added a voter do not expect a learner, and it needs no MemberPromote.
    const bool added_as_voter = member.number != 0 && member.awaits_promotion;
    to.set_islearner(!configuration.is_voter(member.id) && !added_as_voter);
  }
  std::ranges::sort(list.pointer_begin(), list.pointer_end(), {}, &pb::Member::id);
}

void answer_members(Calls& calls, const Call& call, const raft::Configuration& configuration) {
  pb::MemberListResponse response;
  *response.mutable_header() = calls.header({});
  list_members(calls, call, configuration, *response.mutable_members());
  calls.answer(call, std::move(response));
}

// --- Changes ------------------------------------------------------------------------------------

Status status_of_refusal(const raft::AdminRequest& request, const raft::AdminRefused& refused) {
  const bool promotes = std::holds_alternative<raft::PromoteServer>(request);
  switch (refused.reason) {
    case raft::AdminRefusal::kNotFound:
      return member_not_found();
    case raft::AdminRefusal::kIdentityTaken:
      return unmet(kUrlTaken).error();
    case raft::AdminRefusal::kQuorumAtRisk:
      return unmet("re-configuration failed due to not enough started members").error();
    case raft::AdminRefusal::kChangeInProgress:
    case raft::AdminRefusal::kNotReady:
      break;
  }
  return promotes ? unmet(kNotInSync).error() : Status{Code::kUnavailable, refused.message};
}

void answer_change(Calls& calls, const Call& call, const raft::AdminRequest& request,
                   const raft::Configuration& configuration) {
  const auto* add = std::get_if<raft::AddServer>(&request);
  if (add == nullptr) return answer_members(calls, call, configuration);
  pb::MemberAddResponse response;
  *response.mutable_header() = calls.header({});
  list_members(calls, call, configuration, *response.mutable_members());
  for (const pb::Member& member : response.members()) {
    if (member.id() == add->number) *response.mutable_member() = member;
  }
  calls.answer(call, std::move(response));
}

// etcd's tools do not repeat a change, so one that only has to wait for another is repeated here.
void administer(Calls& calls, const Call& call, const raft::AdminRequest& request, Instant until) {
  calls.submit<AdminDone>(call, request, [&calls, call, request, until](const AdminDone& done) {
    if (const auto* changed = std::get_if<raft::ConfigurationChanged>(&done.answer)) {
      const auto answer = [&calls, call, request, members = changed->configuration](bool) {
        answer_change(calls, call, request, *members);
      };
      // The client's next list on this server must show the change.
      const bool shown = calls.node().raft().log().configuration_index() >= changed->index ||
                         !changed->configuration->has(calls.node().raft().state().self);
      return shown ? answer(true) : calls.backend().catch_up({}, answer);
    }
    const auto* refused = std::get_if<raft::AdminRefused>(&done.answer);
    if (refused == nullptr) return calls.answer(call, calls.backend().known_revision());
    const bool passing = refused->reason == raft::AdminRefusal::kChangeInProgress ||
                         refused->reason == raft::AdminRefusal::kNotReady;
    if (!passing || server::boottime_now() >= until)
      return calls.fail(call, status_of_refusal(request, *refused));
    calls.backend().later(
        [&calls, call, request, until] { administer(calls, call, request, until); });
  });
}

// Calls `choose` with the current members, and carries out the request that it returns.
void change_members(Calls& calls, const Call& call,
                    std::function<Chosen(const raft::Configuration&)> choose) {
  static constexpr Duration kPatience = 1s;
  calls.backend().catch_up(
      call.caller.sender, [&calls, call, choose = std::move(choose)](bool caught_up) {
        if (!caught_up) return calls.fail(call, no_leader());
        const Chosen request = choose(calls.node().raft().configuration());
        if (!request) return calls.fail(call, request.error());
        const Duration patience = kPatience + raft::wait_for_change(calls.node().raft().state());
        administer(calls, call, *request, server::boottime_now() + patience);
      });
}

const raft::Member* member_with(const raft::Configuration& configuration, std::uint64_t id) {
  const auto found = std::ranges::find_if(
      configuration.members, [id](const raft::Member& each) { return member_id_of(each) == id; });
  return found == configuration.members.end() ? nullptr : &*found;
}

// Returns the address for a member with these URLs. `moving` is null for a new member.
std::expected<std::string, Status> address_for(const Calls& calls,
                                               const std::vector<std::string>& texts,
                                               const raft::Member* moving) {
  const auto urls = io::parse_urls(texts);
  if (!urls) return std::unexpected(invalid("given member URLs are invalid"));
  for (const io::Url& url : *urls) {
    if (!url.socket_path.empty() && url.address.port == 0)
      return std::unexpected(invalid("given member URLs are invalid"));
  }
  for (const raft::Member& other : calls.node().raft().configuration().members) {
    const auto taken = [&other](const io::Url& url) {
      return io::to_text(url.address) == other.address ||
             std::ranges::count(other.urls.peer, url.text) > 0;
    };
    if (&other != moving && std::ranges::any_of(*urls, taken)) return unmet(kUrlTaken);
  }
  return io::dialled_address_of(*urls);
}

// Returns the URLs as members record them. Requires: address_for() has accepted them.
std::vector<std::string> recorded_urls(const std::vector<std::string>& texts) {
  return io::texts_of(*io::parse_urls(texts));
}

Chosen change_of(const Calls& calls, Method method, const raft::Member& member,
                 const std::vector<std::string>& urls) {
  if (method == Method::kMemberRemove) return raft::RemoveServer{member.id};
  if (method == Method::kMemberPromote) {
    if (calls.node().raft().configuration().is_voter(member.id))
      return unmet("can only promote a learner member");
    if (member.is_unnamed()) return unmet(kNotInSync);
    return raft::PromoteServer{member.id};
  }
  const auto address = TRY(address_for(calls, urls, &member));
  return raft::MoveServer{.member = member.peer(),
                          .address = address,
                          .http_address = member.http_address,
                          .urls = {.peer = recorded_urls(urls)}};
}

}  // namespace

void member_list(Calls& calls, const Call& call, const Request& request) {
  pb::MemberListRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  const auto answer = [&calls, call](bool current) {
    if (!current) return calls.fail(call, no_leader());
    answer_members(calls, call, calls.node().raft().configuration());
  };
  asked.linearizable() ? calls.backend().catch_up(call.caller.sender, answer) : answer(true);
}

void member_add(Calls& calls, const Call& call, const Request& request) {
  pb::MemberAddRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  const std::vector<std::string> urls(asked.peerurls().begin(), asked.peerurls().end());
  change_members(calls, call, [&calls, urls, learner = asked.islearner()](const auto&) -> Chosen {
    const auto address = TRY(address_for(calls, urls, nullptr));
    // Ids that follow from names are odd.
    const std::uint64_t number = (server::fresh_seed() | 3) - 1;
    return raft::AddServer{.id = raft::ServerId("unstarted-" + hex16(number)),
                           .address = address,
                           .http_address = {},
                           .learner = learner,
                           .number = number,
                           .urls = {.peer = recorded_urls(urls)}};
  });
}

void member_change(Calls& calls, const Call& call, const Request& request) {
  pb::MemberRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  change_members(calls, call, [&calls, asked, method = request.method](const auto& all) -> Chosen {
    const raft::Member* member = member_with(all, asked.id());
    if (member == nullptr) return std::unexpected(member_not_found());
    return change_of(calls, method, *member, {asked.peerurls().begin(), asked.peerurls().end()});
  });
}

void move_leader(Calls& calls, const Call& call, const Request& request) {
  pb::MoveLeaderRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  if (!calls.node().raft().is_leader()) return calls.fail(call, unmet("not leader").error());
  change_members(calls, call, [id = asked.targetid()](const raft::Configuration& all) -> Chosen {
    const raft::Member* member = member_with(all, id);
    if (member == nullptr || !all.is_voter(member->id)) return unmet("bad leader transferee");
    return raft::TransferLeadership{member->id};
  });
}

}  // namespace anchor::etcd
