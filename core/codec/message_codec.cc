#include "core/codec/message_codec.h"

#include "core/codec/admin_codec.h"
#include "core/codec/entry_codec.h"
#include "core/codec/frame.h"
#include "core/kv/users/access_codec.h"
#include "proto/message.capnp.h"

namespace anchor::codec {
namespace {

using Body = proto::Message::Body;

constexpr std::size_t kFixedBytes = 256;

std::size_t body_size_bytes(const raft::MessageBody& body) {
  std::size_t size = kFixedBytes;
  if (const auto* append = std::get_if<raft::AppendEntries>(&body)) {
    for (const raft::Entry& entry : append->entries) size += entry_size_bytes(entry);
    constexpr std::size_t kRecord = 64;
    size += kRecord * append->member_records.size();
  } else if (const auto* install = std::get_if<raft::InstallSnapshot>(&body)) {
    size += install->chunk.size();
  } else if (const auto* forward = std::get_if<raft::ForwardRequest>(&body)) {
    const auto* command = std::get_if<raft::Command>(&forward->proposal);
    if (command != nullptr) size += command->payload.size();
  } else if (const auto* reply = std::get_if<raft::ForwardReply>(&body)) {
    const auto* result = std::get_if<Bytes>(&reply->result);
    if (result != nullptr) size += result->size();
  }
  return size;
}

// Times are sent as unsigned microseconds. Decoding does not check them: the code that uses them
// must handle impossible values.
std::uint64_t to_us(Duration duration) {
  return static_cast<std::uint64_t>(duration.count());
}
std::uint64_t to_us(Instant instant) {
  return to_us(instant.time_since_epoch());
}
// Requires: `timeout` is at most a minute.
std::uint16_t to_ms(Duration timeout) {
  return static_cast<std::uint16_t>(timeout / 1ms);
}
Duration duration_of(std::uint64_t us) {
  return Duration(static_cast<Duration::rep>(us));
}

// --- To bytes -----------------------------------------------------------------------------------

struct Writer {
  Body::Builder builder;

  void operator()(const raft::RequestVote& request) {
    auto to = builder.initRequestVote();
    to.setCampaignTerm(request.campaign_term.value());
    to.setPreVote(request.pre_vote);
    to.setTransfer(request.transfer);
    to.setLastIndex(request.last.index.value());
    to.setLastTerm(request.last.term.value());
  }
  void operator()(const raft::VoteReply& reply) {
    auto to = builder.initVoteReply();
    to.setCampaignTerm(reply.campaign_term.value());
    to.setPreVote(reply.pre_vote);
    to.setGranted(reply.granted);
    to.setLogEndUnknown(reply.log_end_unknown);
  }
  void operator()(const raft::AppendEntries& request) {
    auto to = builder.initAppendEntries();
    to.setPreviousIndex(request.previous.index.value());
    to.setPreviousTerm(request.previous.term.value());
    to.setCommitIndex(request.commit_index.value());
    to.setRound(request.round.value());
    to.setTimeoutMs(to_ms(request.timeout));
    to.setAllowsShortPromise(request.allows_short_promise);
    if (request.stamp) {
      to.setDatingBoot(request.stamp->boot.value());
      to.setDatingEchoUs(to_us(request.stamp->echo));
      to.setDatingAgeUs(to_us(request.stamp->age));
    }
    auto entries = to.initEntries(static_cast<unsigned>(request.entries.size()));
    for (unsigned i = 0; i < entries.size(); ++i) write_entry(entries[i], request.entries[i]);
    if (request.member_records.empty()) return;
    write_member_records(to.initMemberRecords(static_cast<unsigned>(request.member_records.size())),
                         request.member_records);
  }
  void operator()(const raft::AppendAccepted& reply) {
    auto to = builder.initAppendAccepted();
    to.setMatchIndex(reply.match_index.value());
    to.setRound(reply.round.value());
    to.setPromiseUs(to_us(reply.promise));
    to.setSentUs(to_us(reply.sent));
    to.setSnapshotWanted(reply.snapshot_wanted.value());
    to.setShortOfDisk(reply.short_of_disk);
    to.setShortOfMemory(reply.short_of_memory);
    to.setAppliesLate(reply.applies_late);
    to.setAwaitsCommits(reply.awaits_commits);
    to.setTellsLogEnd(reply.log_end_unknown.has_value());
    to.setLogEndUnknown(reply.log_end_unknown.value_or(false));
  }
  void operator()(const raft::AppendRejected& reply) {
    auto to = builder.initAppendRejected();
    to.setPreviousIndex(reply.previous_index.value());
    to.setHintIndex(reply.hint.index.value());
    to.setHintTerm(reply.hint.term.value());
    to.setRound(reply.round.value());
    to.setPromiseUs(to_us(reply.promise));
    to.setSentUs(to_us(reply.sent));
  }
  void operator()(const raft::InstallSnapshot& request) {
    auto to = builder.initInstallSnapshot();
    to.setIndex(request.file.position.index.value());
    to.setTerm(request.file.position.term.value());
    to.setSizeBytes(request.file.size_bytes);
    to.setChecksum(request.file.checksum);
    to.setOffset(request.offset);
    to.setChunk(wire::as_data(request.chunk.view()));
  }
  void operator()(const raft::SnapshotAccepted& reply) {
    auto to = builder.initSnapshotAccepted();
    to.setIndex(reply.position.index.value());
    to.setTerm(reply.position.term.value());
    to.setReceivedBytes(reply.received_bytes);
    to.setTellsGap(reply.gap.has_value());
    to.setGap(reply.gap.value_or(false));
  }
  void operator()(const raft::Heartbeat& heartbeat) {
    auto to = builder.initHeartbeat();
    to.setRound(heartbeat.round.value());
    to.setTimeoutMs(to_ms(heartbeat.timeout));
    to.setSilenceUs(to_us(heartbeat.silence));
    to.setAllowsShortPromise(heartbeat.allows_short_promise);
  }
  void operator()(const raft::HeartbeatReply& reply) {
    auto to = builder.initHeartbeatReply();
    to.setRound(reply.round.value());
    to.setPromiseUs(to_us(reply.promise));
    to.setSentUs(to_us(reply.sent));
    to.setReceiving(reply.receiving);
  }
  void operator()(const raft::Ping& ping) { builder.initPing().setSentUs(to_us(ping.sent)); }
  void operator()(const raft::Pong& pong) {
    auto to = builder.initPong();
    to.setEchoUs(to_us(pong.echo));
    to.setPriority(pong.fitness.priority);
    to.setLagUs(to_us(pong.fitness.lag));
    to.setSyncUs(to_us(pong.fitness.sync_time));
    to.setDistanceUs(to_us(pong.fitness.distance));
    to.setRests(pong.fitness.rests);
    to.setUnreached(pong.fitness.unreached);
    to.setUnixTimeUs(to_us(pong.unix_time));
    to.setBlockedForUs(static_cast<std::uint32_t>(to_us(pong.blocked_for)));
  }
  void operator()(const raft::ReadIndexRequest& request) {
    auto to = builder.initReadIndexRequest();
    to.setContext(request.context);
    to.setLease(request.lease);
  }
  void operator()(const raft::ReadIndexReply& reply) {
    auto to = builder.initReadIndexReply();
    to.setContext(reply.context);
    to.setRequesterBoot(reply.requester_boot.value());
    to.setReadIndex(reply.read_index.value());
    to.setByLease(reply.by_lease);
  }
  void operator()(const raft::ForwardRequest& request) {
    auto to = builder.initForwardRequest();
    to.setSequence(request.sequence);
    to.setLeaderBoot(request.leader_boot.value());
    to.setLeaderTerm(request.leader_term.value());
    to.setConnection(request.connection);
    to.setWithdraws(request.withdraws);
    if (request.caller != Caller()) kv::write_caller(to.initCaller(), request.caller);
    if (const auto* command = std::get_if<raft::Command>(&request.proposal)) {
      to.getBody().setCommand(wire::as_data(command->payload.view()));
    } else if (const auto* query = std::get_if<raft::Query>(&request.proposal)) {
      to.getBody().setQuery(wire::as_data(query->payload.view()));
    } else {
      write_admin_request(to.getBody().initAdmin(), std::get<raft::AdminRequest>(request.proposal));
    }
  }
  void operator()(const raft::ForwardReply& reply) {
    auto to = builder.initForwardReply();
    to.setRequesterBoot(reply.requester_boot.value());
    to.setSequence(reply.sequence);
    to.setOutcome(outcome_of(reply.outcome));
    to.setShortOfMemory(reply.outcome == raft::ForwardOutcome::kShortOfMemory);
    if (const auto* result = std::get_if<Bytes>(&reply.result)) {
      to.getResult().setCommand(wire::as_data(result->view()));
    } else {
      write_admin_answer(to.getResult().initAdmin(), std::get<raft::AdminAnswer>(reply.result));
    }
  }
  void operator()(const raft::TimeoutNow& request) {
    builder.initTimeoutNow().setChosen(request.chosen);
  }
  void operator()(const raft::MembershipQuery&) { builder.setMembershipQuery(); }
  void operator()(const raft::NotMember& notice) {
    builder.initNotMember().setConfigurationIndex(notice.configuration_index.value());
  }

  void operator()(const raft::DigestReport& report) {
    auto to = builder.initDigestReport();
    to.setIndex(report.index.value());
    to.setDigest(report.digest);
    to.setMayBeCopy(report.may_be_copy);
  }

  static proto::ForwardOutcome outcome_of(raft::ForwardOutcome outcome) {
    switch (outcome) {
      case raft::ForwardOutcome::kApplied:
        return proto::ForwardOutcome::APPLIED;
      case raft::ForwardOutcome::kNotApplied:
        return proto::ForwardOutcome::NOT_APPLIED;
      case raft::ForwardOutcome::kOverloaded:
        return proto::ForwardOutcome::OVERLOADED;
      case raft::ForwardOutcome::kDenied:
        return proto::ForwardOutcome::DENIED;
      case raft::ForwardOutcome::kShortOfDisk:
      case raft::ForwardOutcome::kShortOfMemory:
        return proto::ForwardOutcome::SHORT_OF_DISK;
      case raft::ForwardOutcome::kUnknown:
        break;
    }
    return proto::ForwardOutcome::UNKNOWN;
  }
};

// --- From bytes ---------------------------------------------------------------------------------

Bytes slice_of(const Bytes& buffer, capnp::Data::Reader data) {
  return data.size() == 0 ? Bytes() : buffer.slice(wire::as_view(data));
}

Result<raft::MessageBody> read_append_entries(Body::AppendEntries::Reader from,
                                              const Bytes& buffer) {
  raft::AppendEntries request{.previous = {.index = raft::Index(from.getPreviousIndex()),
                                           .term = raft::Term(from.getPreviousTerm())},
                              .commit_index = raft::Index(from.getCommitIndex()),
                              .round = raft::Round(from.getRound()),
                              .entries = {},
                              .timeout = from.getTimeoutMs() * 1ms,
                              .allows_short_promise = from.getAllowsShortPromise()};
  if (from.getDatingEchoUs() != 0) {
    request.stamp = raft::FreshnessStamp{.boot = raft::Boot(from.getDatingBoot()),
                                         .echo = Instant(duration_of(from.getDatingEchoUs())),
                                         .age = duration_of(from.getDatingAgeUs())};
  }
  request.entries.reserve(from.getEntries().size());
  for (const proto::Entry::Reader reader : from.getEntries()) {
    auto entry = TRY(read_entry(reader, buffer));
    request.entries.push_back(std::move(entry));
  }
  request.member_records = TRY(read_member_records(from.getMemberRecords()));
  return request;
}

raft::AppendAccepted read_append_accepted(Body::AppendAccepted::Reader from) {
  return {.match_index = raft::Index(from.getMatchIndex()),
          .round = raft::Round(from.getRound()),
          .promise = duration_of(from.getPromiseUs()),
          .sent = Instant(duration_of(from.getSentUs())),
          .snapshot_wanted = raft::Index(from.getSnapshotWanted()),
          .short_of_disk = from.getShortOfDisk(),
          .short_of_memory = from.getShortOfMemory(),
          .log_end_unknown =
              from.getTellsLogEnd() ? std::optional(from.getLogEndUnknown()) : std::nullopt,
          .applies_late = from.getAppliesLate(),
          .awaits_commits = from.getAwaitsCommits()};
}

raft::AppendRejected read_append_rejected(Body::AppendRejected::Reader from) {
  return {
      .previous_index = raft::Index(from.getPreviousIndex()),
      .hint = {.index = raft::Index(from.getHintIndex()), .term = raft::Term(from.getHintTerm())},
      .round = raft::Round(from.getRound()),
      .promise = duration_of(from.getPromiseUs()),
      .sent = Instant(duration_of(from.getSentUs()))};
}

Result<raft::ForwardOutcome> read_outcome(Body::ForwardReply::Reader from) {
  switch (from.getOutcome()) {
    case proto::ForwardOutcome::APPLIED:
      return raft::ForwardOutcome::kApplied;
    case proto::ForwardOutcome::NOT_APPLIED:
      return raft::ForwardOutcome::kNotApplied;
    case proto::ForwardOutcome::OVERLOADED:
      return raft::ForwardOutcome::kOverloaded;
    case proto::ForwardOutcome::DENIED:
      return raft::ForwardOutcome::kDenied;
    case proto::ForwardOutcome::SHORT_OF_DISK:
      return from.getShortOfMemory() ? raft::ForwardOutcome::kShortOfMemory
                                     : raft::ForwardOutcome::kShortOfDisk;
    case proto::ForwardOutcome::UNKNOWN:
      return raft::ForwardOutcome::kUnknown;
  }
  return failure("this version does not support this kind of outcome of a forwarded request");
}

Result<raft::MessageBody> read_forward_request(Body::ForwardRequest::Reader from,
                                               const Bytes& buffer) {
  raft::ForwardRequest request{.sequence = from.getSequence(),
                               .leader_boot = raft::Boot(from.getLeaderBoot()),
                               .leader_term = raft::Term(from.getLeaderTerm()),
                               .caller = kv::read_caller(from.getCaller()),
                               .connection = from.getConnection(),
                               .withdraws = from.getWithdraws()};
  switch (from.getBody().which()) {
    case Body::ForwardRequest::Body::COMMAND:
      request.proposal = raft::Command{slice_of(buffer, from.getBody().getCommand())};
      return request;
    case Body::ForwardRequest::Body::QUERY:
      request.proposal = raft::Query{slice_of(buffer, from.getBody().getQuery())};
      return request;
    case Body::ForwardRequest::Body::ADMIN: {
      request.proposal = TRY(read_admin_request(from.getBody().getAdmin()));
      return request;
    }
  }
  return failure("this version does not support this kind of forwarded request");
}

Result<raft::MessageBody> read_forward_reply(Body::ForwardReply::Reader from, const Bytes& buffer) {
  const auto outcome = TRY(read_outcome(from));
  raft::ForwardReply reply{.requester_boot = raft::Boot(from.getRequesterBoot()),
                           .sequence = from.getSequence(),
                           .outcome = outcome};
  switch (from.getResult().which()) {
    case Body::ForwardReply::Result::COMMAND:
      reply.result = slice_of(buffer, from.getResult().getCommand());
      return reply;
    case Body::ForwardReply::Result::ADMIN: {
      reply.result = TRY(read_admin_answer(from.getResult().getAdmin()));
      return reply;
    }
  }
  return failure("this version does not support this kind of result of a forwarded request");
}

raft::InstallSnapshot read_install_snapshot(Body::InstallSnapshot::Reader from,
                                            const Bytes& buffer) {
  const raft::LogPosition position{raft::Index(from.getIndex()), raft::Term(from.getTerm())};
  return {.file = {.position = position,
                   .size_bytes = from.getSizeBytes(),
                   .checksum = from.getChecksum()},
          .offset = from.getOffset(),
          .chunk = slice_of(buffer, from.getChunk())};
}

raft::SnapshotAccepted read_snapshot_accepted(Body::SnapshotAccepted::Reader from) {
  return {.position = {.index = raft::Index(from.getIndex()), .term = raft::Term(from.getTerm())},
          .received_bytes = from.getReceivedBytes(),
          .gap = from.getTellsGap() ? std::optional(from.getGap()) : std::nullopt};
}

raft::Heartbeat read_heartbeat(Body::Heartbeat::Reader from) {
  return {.round = raft::Round(from.getRound()),
          .timeout = from.getTimeoutMs() * 1ms,
          .silence = duration_of(from.getSilenceUs()),
          .allows_short_promise = from.getAllowsShortPromise()};
}

raft::HeartbeatReply read_heartbeat_reply(Body::HeartbeatReply::Reader from) {
  return {.round = raft::Round(from.getRound()),
          .promise = duration_of(from.getPromiseUs()),
          .sent = Instant(duration_of(from.getSentUs())),
          .receiving = from.getReceiving()};
}

raft::Pong read_pong(Body::Pong::Reader from) {
  return {.echo = Instant(duration_of(from.getEchoUs())),
          .fitness = {.priority = from.getPriority(),
                      .lag = duration_of(from.getLagUs()),
                      .sync_time = duration_of(from.getSyncUs()),
                      .distance = duration_of(from.getDistanceUs()),
                      .rests = from.getRests(),
                      .unreached = from.getUnreached()},
          .unix_time = duration_of(from.getUnixTimeUs()),
          .blocked_for = duration_of(from.getBlockedForUs())};
}

raft::DigestReport read_digest_report(Body::DigestReport::Reader from) {
  return {raft::Index(from.getIndex()), from.getDigest(), from.getMayBeCopy()};
}

Result<raft::MessageBody> read_body(Body::Reader body, const Bytes& buffer) {
  switch (body.which()) {
    case Body::REQUEST_VOTE: {
      const auto from = body.getRequestVote();
      return raft::RequestVote{.campaign_term = raft::Term(from.getCampaignTerm()),
                               .pre_vote = from.getPreVote(),
                               .transfer = from.getTransfer(),
                               .last = {.index = raft::Index(from.getLastIndex()),
                                        .term = raft::Term(from.getLastTerm())}};
    }
    case Body::VOTE_REPLY: {
      const auto from = body.getVoteReply();
      return raft::VoteReply{.campaign_term = raft::Term(from.getCampaignTerm()),
                             .pre_vote = from.getPreVote(),
                             .granted = from.getGranted(),
                             .log_end_unknown = from.getLogEndUnknown()};
    }
    case Body::APPEND_ENTRIES:
      return read_append_entries(body.getAppendEntries(), buffer);
    case Body::APPEND_ACCEPTED:
      return read_append_accepted(body.getAppendAccepted());
    case Body::APPEND_REJECTED:
      return read_append_rejected(body.getAppendRejected());
    case Body::INSTALL_SNAPSHOT:
      return read_install_snapshot(body.getInstallSnapshot(), buffer);
    case Body::SNAPSHOT_ACCEPTED:
      return read_snapshot_accepted(body.getSnapshotAccepted());
    case Body::HEARTBEAT:
      return read_heartbeat(body.getHeartbeat());
    case Body::HEARTBEAT_REPLY:
      return read_heartbeat_reply(body.getHeartbeatReply());
    case Body::PING:
      return raft::Ping{Instant(duration_of(body.getPing().getSentUs()))};
    case Body::PONG:
      return read_pong(body.getPong());
    case Body::READ_INDEX_REQUEST:
      return raft::ReadIndexRequest{.context = body.getReadIndexRequest().getContext(),
                                    .lease = body.getReadIndexRequest().getLease()};
    case Body::READ_INDEX_REPLY: {
      const auto from = body.getReadIndexReply();
      return raft::ReadIndexReply{.context = from.getContext(),
                                  .requester_boot = raft::Boot(from.getRequesterBoot()),
                                  .read_index = raft::Index(from.getReadIndex()),
                                  .by_lease = from.getByLease()};
    }
    case Body::FORWARD_REQUEST:
      return read_forward_request(body.getForwardRequest(), buffer);
    case Body::FORWARD_REPLY:
      return read_forward_reply(body.getForwardReply(), buffer);
    case Body::TIMEOUT_NOW:
      return raft::TimeoutNow{body.getTimeoutNow().getChosen()};
    case Body::MEMBERSHIP_QUERY:
      return raft::MembershipQuery{};
    case Body::NOT_MEMBER:
      return raft::NotMember{raft::Index(body.getNotMember().getConfigurationIndex())};
    case Body::DIGEST_REPORT:
      return read_digest_report(body.getDigestReport());
  }
  return failure("this version does not support this kind of message");
}

}  // namespace

Bytes encode_message(raft::ClusterId cluster_id, const raft::Message& message) {
  return encode_frame<proto::Message>(body_size_bytes(message.body), [&](auto builder) {
    builder.setClusterId(cluster_id.value());
    builder.setFrom(wire::as_capnp(message.from.id.name()));
    builder.setFromIncarnation(message.from.incarnation.value());
    builder.setFromBoot(message.from_boot.value());
    builder.setTo(wire::as_capnp(message.to.id.name()));
    builder.setToIncarnation(message.to.incarnation.value());
    builder.setTerm(message.term.value());
    std::visit(Writer{builder.getBody()}, message.body);
  });
}

Result<raft::Message> decode_message(raft::ClusterId cluster_id, const Bytes& frame) {
  auto flat = TRY(open_frame(frame));
  return wire::read_flat<proto::Message>(
      std::move(flat),
      [&](proto::Message::Reader reader, const Bytes& buffer) -> Result<raft::Message> {
        if (reader.getClusterId() != cluster_id.value()) {
          return failure("the message belongs to another cluster");
        }
        auto from = TRY(read_server_id(reader.getFrom()));
        auto to = TRY(read_server_id(reader.getTo()));
        auto body = TRY(read_body(reader.getBody(), buffer));
        return raft::Message{
            .from = {.id = std::move(from),
                     .incarnation = raft::Incarnation(reader.getFromIncarnation())},
            .from_boot = raft::Boot(reader.getFromBoot()),
            .to = {.id = std::move(to),
                   .incarnation = raft::Incarnation(reader.getToIncarnation())},
            .term = raft::Term(reader.getTerm()),
            .body = std::move(body)};
      });
}

}  // namespace anchor::codec
