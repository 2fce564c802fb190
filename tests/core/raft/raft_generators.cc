#include "tests/core/raft/raft_generators.h"

namespace rc {

Gen<anchor::raft::ServerId> Arbitrary<anchor::raft::ServerId>::arbitrary() {
  return gen::map(gen::nonEmpty(gen::arbitrary<std::string>()),
                  [](std::string name) { return anchor::raft::ServerId(std::move(name)); });
}

Gen<anchor::raft::Peer> Arbitrary<anchor::raft::Peer>::arbitrary() {
  using anchor::raft::Peer;
  return anchor::build<Peer>(anchor::field(&Peer::id), anchor::field(&Peer::incarnation));
}

Gen<anchor::raft::LogPosition> Arbitrary<anchor::raft::LogPosition>::arbitrary() {
  using anchor::raft::LogPosition;
  return anchor::build<LogPosition>(anchor::field(&LogPosition::index),
                                    anchor::field(&LogPosition::term));
}

Gen<anchor::raft::HardState> Arbitrary<anchor::raft::HardState>::arbitrary() {
  using anchor::raft::HardState;
  const auto vote = anchor::any_optional<anchor::raft::Peer>();
  return anchor::build<HardState>(
      anchor::field(&HardState::term), anchor::field(&HardState::vote, vote),
      anchor::field(&HardState::longest_promise, anchor::any_duration(std::chrono::hours(24))),
      anchor::field(&HardState::distrusted));
}

Gen<anchor::raft::Member> Arbitrary<anchor::raft::Member>::arbitrary() {
  using anchor::raft::Member;
  return anchor::build<Member>(
      anchor::field(&Member::id), anchor::field(&Member::incarnation),
      anchor::field(&Member::address), anchor::field(&Member::http_address),
      anchor::field(&Member::join_token), anchor::field(&Member::awaits_promotion));
}

Gen<anchor::raft::SharedConfiguration> Arbitrary<anchor::raft::SharedConfiguration>::arbitrary() {
  using anchor::raft::Configuration;
  using anchor::raft::Member;
  const auto members = gen::nonEmpty(gen::uniqueBy<std::vector<Member>>(
      gen::arbitrary<Member>(), [](const Member& member) { return member.id; }));
  return gen::map(gen::pair(members, gen::arbitrary<std::uint64_t>()),
                  [](std::pair<std::vector<Member>, std::uint64_t> drawn) {
                    auto& [all, parts] = drawn;
                    std::ranges::sort(all, {}, &Member::id);
                    Configuration configuration{.members = std::move(all)};
                    for (const Member& member : configuration.members) {
                      const std::uint64_t part = configuration.voters.empty() ? 0 : parts % 4;
                      parts /= 4;
                      if (part == 0 || part == 2) configuration.voters.push_back(member.id);
                      if (part == 1 || part == 2)
                        configuration.outgoing_voters.push_back(member.id);
                      if (part == 3) configuration.learners.push_back(member.id);
                    }
                    return std::make_shared<const Configuration>(std::move(configuration));
                  });
}

Gen<anchor::raft::Entry> Arbitrary<anchor::raft::Entry>::arbitrary() {
  using anchor::raft::Entry;
  using Payload = decltype(Entry::payload);
  const auto command = gen::map(gen::arbitrary<anchor::Bytes>(), [](anchor::Bytes bytes) {
    return Payload(anchor::raft::Command{std::move(bytes)});
  });
  const auto configuration =
      gen::map(gen::arbitrary<anchor::raft::SharedConfiguration>(),
               [](anchor::raft::SharedConfiguration shared) { return Payload(shared); });
  const auto no_op = gen::just(Payload(anchor::raft::NoOp{}));
  return anchor::build<Entry>(
      anchor::field(&Entry::index), anchor::field(&Entry::term),
      anchor::field(&Entry::payload, gen::oneOf(no_op, command, configuration)));
}

Gen<anchor::raft::AddServer> Arbitrary<anchor::raft::AddServer>::arbitrary() {
  using anchor::raft::AddServer;
  return anchor::build<AddServer>(anchor::field(&AddServer::id), anchor::field(&AddServer::address),
                                  anchor::field(&AddServer::http_address),
                                  anchor::field(&AddServer::join_token),
                                  anchor::field(&AddServer::learner));
}

Gen<anchor::raft::MoveServer> Arbitrary<anchor::raft::MoveServer>::arbitrary() {
  using anchor::raft::MoveServer;
  return anchor::build<MoveServer>(anchor::field(&MoveServer::member),
                                   anchor::field(&MoveServer::address),
                                   anchor::field(&MoveServer::http_address));
}

Gen<anchor::raft::RemoveServer> Arbitrary<anchor::raft::RemoveServer>::arbitrary() {
  using anchor::raft::RemoveServer;
  return anchor::build<RemoveServer>(anchor::field(&RemoveServer::id),
                                     anchor::field(&RemoveServer::force));
}

Gen<anchor::raft::PromoteServer> Arbitrary<anchor::raft::PromoteServer>::arbitrary() {
  using anchor::raft::PromoteServer;
  return anchor::build<PromoteServer>(anchor::field(&PromoteServer::id));
}

Gen<anchor::raft::TransferLeadership> Arbitrary<anchor::raft::TransferLeadership>::arbitrary() {
  using anchor::raft::TransferLeadership;
  const auto named = gen::map(gen::arbitrary<anchor::raft::ServerId>(),
                              [](const anchor::raft::ServerId& id) { return std::optional(id); });
  const auto target = gen::oneOf(gen::just(std::optional<anchor::raft::ServerId>()), named);
  return anchor::build<TransferLeadership>(anchor::field(&TransferLeadership::target, target));
}

Gen<anchor::raft::AdminRequest> Arbitrary<anchor::raft::AdminRequest>::arbitrary() {
  namespace raft = anchor::raft;
  return anchor::any_of_kinds<raft::AdminRequest, raft::AddServer, raft::MoveServer,
                              raft::RemoveServer, raft::PromoteServer, raft::TransferLeadership>();
}

Gen<anchor::raft::ConfigurationChanged> Arbitrary<anchor::raft::ConfigurationChanged>::arbitrary() {
  using anchor::raft::ConfigurationChanged;
  return anchor::build<ConfigurationChanged>(anchor::field(&ConfigurationChanged::index),
                                             anchor::field(&ConfigurationChanged::configuration));
}

Gen<anchor::raft::LeadershipTransferred>
Arbitrary<anchor::raft::LeadershipTransferred>::arbitrary() {
  using anchor::raft::LeadershipTransferred;
  return anchor::build<LeadershipTransferred>(anchor::field(&LeadershipTransferred::leader));
}

Gen<anchor::raft::AdminRefused> Arbitrary<anchor::raft::AdminRefused>::arbitrary() {
  using anchor::raft::AdminRefusal;
  using anchor::raft::AdminRefused;
  const auto reason = gen::element(AdminRefusal::kChangeInProgress, AdminRefusal::kNotReady,
                                   AdminRefusal::kNotFound, AdminRefusal::kQuorumAtRisk,
                                   AdminRefusal::kIdentityTaken);
  return anchor::build<AdminRefused>(anchor::field(&AdminRefused::reason, reason),
                                     anchor::field(&AdminRefused::message));
}

Gen<anchor::raft::AdminAnswer> Arbitrary<anchor::raft::AdminAnswer>::arbitrary() {
  namespace raft = anchor::raft;
  return anchor::any_of_kinds<raft::AdminAnswer, raft::ConfigurationChanged,
                              raft::LeadershipTransferred, raft::AdminRefused>();
}

Gen<anchor::raft::RequestVote> Arbitrary<anchor::raft::RequestVote>::arbitrary() {
  using anchor::raft::RequestVote;
  return anchor::build<RequestVote>(
      anchor::field(&RequestVote::campaign_term), anchor::field(&RequestVote::pre_vote),
      anchor::field(&RequestVote::transfer), anchor::field(&RequestVote::last));
}

Gen<anchor::raft::VoteReply> Arbitrary<anchor::raft::VoteReply>::arbitrary() {
  using anchor::raft::VoteReply;
  return anchor::build<VoteReply>(anchor::field(&VoteReply::campaign_term),
                                  anchor::field(&VoteReply::pre_vote),
                                  anchor::field(&VoteReply::granted));
}

Gen<anchor::raft::FreshnessStamp> Arbitrary<anchor::raft::FreshnessStamp>::arbitrary() {
  using anchor::raft::FreshnessStamp;
  return anchor::build<FreshnessStamp>(anchor::field(&FreshnessStamp::boot),
                                       anchor::field(&FreshnessStamp::echo, anchor::any_instant()),
                                       anchor::field(&FreshnessStamp::age, anchor::any_duration()));
}

Gen<anchor::raft::AppendEntries> Arbitrary<anchor::raft::AppendEntries>::arbitrary() {
  using anchor::raft::AppendEntries;
  return anchor::build<AppendEntries>(
      anchor::field(&AppendEntries::previous), anchor::field(&AppendEntries::commit_index),
      anchor::field(&AppendEntries::round), anchor::field(&AppendEntries::entries),
      anchor::field(&AppendEntries::stamp, anchor::any_optional<anchor::raft::FreshnessStamp>()));
}

Gen<anchor::raft::AppendAccepted> Arbitrary<anchor::raft::AppendAccepted>::arbitrary() {
  using anchor::raft::AppendAccepted;
  return anchor::build<AppendAccepted>(
      anchor::field(&AppendAccepted::match_index), anchor::field(&AppendAccepted::round),
      anchor::field(&AppendAccepted::promise, anchor::any_duration()),
      anchor::field(&AppendAccepted::sent, anchor::any_instant()),
      anchor::field(&AppendAccepted::snapshot_wanted),
      anchor::field(&AppendAccepted::short_of_disk));
}

Gen<anchor::raft::AppendRejected> Arbitrary<anchor::raft::AppendRejected>::arbitrary() {
  using anchor::raft::AppendRejected;
  return anchor::build<AppendRejected>(
      anchor::field(&AppendRejected::previous_index), anchor::field(&AppendRejected::hint),
      anchor::field(&AppendRejected::round),
      anchor::field(&AppendRejected::promise, anchor::any_duration()),
      anchor::field(&AppendRejected::sent, anchor::any_instant()));
}

Gen<anchor::raft::ReadIndexRequest> Arbitrary<anchor::raft::ReadIndexRequest>::arbitrary() {
  using anchor::raft::ReadIndexRequest;
  return anchor::build<ReadIndexRequest>(anchor::field(&ReadIndexRequest::context),
                                         anchor::field(&ReadIndexRequest::lease));
}

Gen<anchor::raft::ReadIndexReply> Arbitrary<anchor::raft::ReadIndexReply>::arbitrary() {
  using anchor::raft::ReadIndexReply;
  return anchor::build<ReadIndexReply>(
      anchor::field(&ReadIndexReply::context), anchor::field(&ReadIndexReply::requester_boot),
      anchor::field(&ReadIndexReply::read_index), anchor::field(&ReadIndexReply::by_lease));
}

Gen<anchor::raft::SnapshotFile> Arbitrary<anchor::raft::SnapshotFile>::arbitrary() {
  using anchor::raft::SnapshotFile;
  return anchor::build<SnapshotFile>(anchor::field(&SnapshotFile::position),
                                     anchor::field(&SnapshotFile::size_bytes),
                                     anchor::field(&SnapshotFile::checksum));
}

Gen<anchor::raft::InstallSnapshot> Arbitrary<anchor::raft::InstallSnapshot>::arbitrary() {
  using anchor::raft::InstallSnapshot;
  return anchor::build<InstallSnapshot>(anchor::field(&InstallSnapshot::file),
                                        anchor::field(&InstallSnapshot::offset),
                                        anchor::field(&InstallSnapshot::chunk));
}

Gen<anchor::raft::SnapshotAccepted> Arbitrary<anchor::raft::SnapshotAccepted>::arbitrary() {
  using anchor::raft::SnapshotAccepted;
  return anchor::build<SnapshotAccepted>(anchor::field(&SnapshotAccepted::position),
                                         anchor::field(&SnapshotAccepted::received_bytes));
}

Gen<anchor::raft::MembershipQuery> Arbitrary<anchor::raft::MembershipQuery>::arbitrary() {
  return gen::just(anchor::raft::MembershipQuery{});
}

Gen<anchor::raft::NotMember> Arbitrary<anchor::raft::NotMember>::arbitrary() {
  using anchor::raft::NotMember;
  return anchor::build<NotMember>(anchor::field(&NotMember::configuration_index));
}

Gen<anchor::raft::ForwardRequest> Arbitrary<anchor::raft::ForwardRequest>::arbitrary() {
  namespace raft = anchor::raft;
  const auto command_or_query = gen::apply(
      [](anchor::Bytes bytes, bool command) {
        return command ? raft::Proposal(raft::Command{std::move(bytes)})
                       : raft::Proposal(raft::Query{std::move(bytes)});
      },
      gen::arbitrary<anchor::Bytes>(), gen::arbitrary<bool>());
  const auto admin = gen::map(gen::arbitrary<raft::AdminRequest>(), [](raft::AdminRequest request) {
    return raft::Proposal(std::move(request));
  });
  return anchor::build<raft::ForwardRequest>(
      anchor::field(&raft::ForwardRequest::sequence),
      anchor::field(&raft::ForwardRequest::connection),
      anchor::field(&raft::ForwardRequest::withdraws),
      anchor::field(&raft::ForwardRequest::leader_boot),
      anchor::field(&raft::ForwardRequest::leader_term),
      anchor::field(&raft::ForwardRequest::caller, anchor::any_caller()),
      anchor::field(&raft::ForwardRequest::proposal, gen::oneOf(command_or_query, admin)));
}

Gen<anchor::raft::ForwardReply> Arbitrary<anchor::raft::ForwardReply>::arbitrary() {
  using anchor::raft::ForwardOutcome;
  using anchor::raft::ForwardReply;
  using Result = decltype(ForwardReply::result);
  const auto outcome = gen::element(ForwardOutcome::kApplied, ForwardOutcome::kNotApplied,
                                    ForwardOutcome::kOverloaded, ForwardOutcome::kShortOfDisk,
                                    ForwardOutcome::kUnknown, ForwardOutcome::kDenied);
  return anchor::build<ForwardReply>(
      anchor::field(&ForwardReply::requester_boot), anchor::field(&ForwardReply::sequence),
      anchor::field(&ForwardReply::outcome, outcome),
      anchor::field(&ForwardReply::result,
                    anchor::any_of_kinds<Result, anchor::Bytes, anchor::raft::AdminAnswer>()));
}

Gen<anchor::raft::Message> Arbitrary<anchor::raft::Message>::arbitrary() {
  namespace raft = anchor::raft;
  using raft::Message;
  const auto body =
      anchor::any_of_kinds<raft::MessageBody, raft::RequestVote, raft::VoteReply,
                           raft::AppendEntries, raft::AppendAccepted, raft::AppendRejected,
                           raft::InstallSnapshot, raft::SnapshotAccepted, raft::ReadIndexRequest,
                           raft::ReadIndexReply, raft::TimeoutNow, raft::MembershipQuery,
                           raft::NotMember, raft::ForwardRequest, raft::ForwardReply>();
  return anchor::build<Message>(anchor::field(&Message::from), anchor::field(&Message::from_boot),
                                anchor::field(&Message::to), anchor::field(&Message::term),
                                anchor::field(&Message::body, body));
}

}  // namespace rc
