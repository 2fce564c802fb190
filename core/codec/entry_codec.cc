#include "core/codec/entry_codec.h"

#include <capnp/any.h>

#include <algorithm>

#include "core/wire/flat_message.h"

namespace anchor::codec {
namespace {

using Ids = std::vector<raft::ServerId>;

constexpr std::size_t kServerIdBytes = 255;

template <typename Builder>
void write_short_member(Builder to, const raft::Member& member) {
  to.setId(wire::as_capnp(member.id.name()));
  to.setIncarnation(member.incarnation.value());
  to.setAddress(wire::as_capnp(member.address));
  to.setHttpAddress(wire::as_capnp(member.http_address));
  to.setJoinToken(member.join_token);
  to.setAwaitsPromotion(member.awaits_promotion);
}

void write_members(proto::Configuration::Builder to, const raft::Configuration& configuration) {
  const std::vector<raft::Member>& all = configuration.members;
  const auto count = static_cast<unsigned>(all.size());
  const auto is_short = [](const raft::Member& member) {
    return member.number == 0 && member.urls == raft::MemberUrls();
  };
  if (!configuration.accepts_hosts && std::ranges::all_of(all, is_short)) {
    auto members = capnp::AnyStruct::Builder(kj::mv(to))
                       .getPointerSection()[0]
                       .initAs<capnp::List<proto::ShortMember>>(count);
    for (unsigned i = 0; i < count; ++i) write_short_member(members[i], all[i]);
    return;
  }
  auto members = to.initMembers(count);
  for (unsigned i = 0; i < count; ++i) {
    write_short_member(members[i], all[i]);
    members[i].setAcceptsHosts(configuration.accepts_hosts);
    members[i].setNumber(all[i].number);
    write_urls(members[i].initUrls(), all[i].urls);
  }
}

}  // namespace

Result<raft::ServerId> read_server_id(capnp::Text::Reader text) {
  if (text.size() == 0 || text.size() > kServerIdBytes) return failure("a server has no valid id");
  return raft::ServerId(std::string(wire::as_text(text)));
}

void write_ids(capnp::List<capnp::Text>::Builder builder, const Ids& ids) {
  for (unsigned i = 0; i < builder.size(); ++i) builder.set(i, wire::as_capnp(ids[i].name()));
}

Result<Ids> read_ids(capnp::List<capnp::Text>::Reader reader) {
  Ids ids;
  for (const capnp::Text::Reader text : reader) {
    auto id = TRY(read_server_id(text));
    ids.push_back(std::move(id));
  }
  return ids;
}

void write_member_records(capnp::List<proto::MemberRecord>::Builder builder,
                          const std::vector<raft::MemberRecord>& records) {
  for (unsigned i = 0; i < builder.size(); ++i) {
    const raft::MemberRecord& record = records[i];
    builder[i].setId(wire::as_capnp(record.peer.id.name()));
    builder[i].setIncarnation(record.peer.incarnation.value());
    builder[i].setBoot(record.boot.value());
    builder[i].setStartNumber(record.start_number);
    builder[i].setTerm(record.term.value());
    builder[i].setIndex(record.index.value());
  }
}

Result<std::vector<raft::MemberRecord>> read_member_records(
    capnp::List<proto::MemberRecord>::Reader reader) {
  std::vector<raft::MemberRecord> records;
  for (const proto::MemberRecord::Reader record : reader) {
    auto id = TRY(read_server_id(record.getId()));
    records.push_back(
        {.peer = {.id = std::move(id), .incarnation = raft::Incarnation(record.getIncarnation())},
         .boot = raft::Boot(record.getBoot()),
         .start_number = record.getStartNumber(),
         .term = raft::Term(record.getTerm()),
         .index = raft::Index(record.getIndex())});
  }
  return records;
}

void write_urls(proto::MemberUrls::Builder builder, const raft::MemberUrls& urls) {
  const auto write = [](capnp::List<capnp::Text>::Builder to, const std::vector<std::string>& all) {
    for (unsigned i = 0; i < to.size(); ++i) to.set(i, wire::as_capnp(all[i]));
  };
  write(builder.initPeer(static_cast<unsigned>(urls.peer.size())), urls.peer);
  write(builder.initClient(static_cast<unsigned>(urls.client.size())), urls.client);
}

raft::MemberUrls read_urls(proto::MemberUrls::Reader reader) {
  raft::MemberUrls urls;
  for (const auto url : reader.getPeer()) urls.peer.emplace_back(wire::as_text(url));
  for (const auto url : reader.getClient()) urls.client.emplace_back(wire::as_text(url));
  return urls;
}

void write_configuration(proto::Configuration::Builder builder,
                         const raft::Configuration& configuration) {
  const auto count = [](const auto& list) { return static_cast<unsigned>(list.size()); };
  write_members(builder, configuration);
  write_ids(builder.initVoters(count(configuration.voters)), configuration.voters);
  write_ids(builder.initOutgoingVoters(count(configuration.outgoing_voters)),
            configuration.outgoing_voters);
  write_ids(builder.initLearners(count(configuration.learners)), configuration.learners);
}

Result<raft::SharedConfiguration> read_configuration(proto::Configuration::Reader reader) {
  raft::Configuration configuration;
  for (const proto::Member::Reader member : reader.getMembers()) {
    auto id = TRY(read_server_id(member.getId()));
    configuration.members.push_back(
        {.id = std::move(id),
         .incarnation = raft::Incarnation(member.getIncarnation()),
         .address = std::string(wire::as_text(member.getAddress())),
         .http_address = std::string(wire::as_text(member.getHttpAddress())),
         .join_token = member.getJoinToken(),
         .awaits_promotion = member.getAwaitsPromotion(),
         .number = member.getNumber(),
         .urls = read_urls(member.getUrls())});
    configuration.accepts_hosts = member.getAcceptsHosts();
  }
  const auto assign = [](Ids& to, Result<Ids> ids) {
    if (ids) to = std::move(*ids);
    return ids.has_value();
  };
  if (!assign(configuration.voters, read_ids(reader.getVoters())) ||
      !assign(configuration.outgoing_voters, read_ids(reader.getOutgoingVoters())) ||
      !assign(configuration.learners, read_ids(reader.getLearners())) ||
      !raft::valid(configuration)) {
    return failure("a configuration is inconsistent");
  }
  return std::make_shared<const raft::Configuration>(std::move(configuration));
}

std::size_t entry_size_bytes(const raft::Entry& entry) {
  constexpr std::size_t kFixed = 48;
  return kFixed + raft::entry_bytes(entry);
}

void write_entry(proto::Entry::Builder builder, const raft::Entry& entry) {
  builder.setIndex(entry.index.value());
  builder.setTerm(entry.term.value());
  auto payload = builder.getPayload();
  if (const auto* command = std::get_if<raft::Command>(&entry.payload)) {
    payload.setCommand(wire::as_data(command->payload.view()));
  } else if (const auto* shared = std::get_if<raft::SharedConfiguration>(&entry.payload)) {
    write_configuration(payload.initConfiguration(), **shared);
  } else {
    payload.setNoOp();
  }
}

Result<raft::Entry> read_entry(proto::Entry::Reader reader, const Bytes& buffer) {
  raft::Entry entry{
      .index = raft::Index(reader.getIndex()), .term = raft::Term(reader.getTerm()), .payload = {}};
  const auto payload = reader.getPayload();
  switch (payload.which()) {
    case proto::Entry::Payload::NO_OP:
      return entry;
    case proto::Entry::Payload::COMMAND: {
      const ByteView command = wire::as_view(payload.getCommand());
      entry.payload = raft::Command{command.empty() ? Bytes() : buffer.slice(command)};
      return entry;
    }
    case proto::Entry::Payload::CONFIGURATION: {
      entry.payload = TRY(read_configuration(payload.getConfiguration()));
      return entry;
    }
  }
  return failure("this version does not support this kind of entry");
}

}  // namespace anchor::codec
