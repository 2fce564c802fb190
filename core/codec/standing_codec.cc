#include "core/codec/standing_codec.h"

#include <algorithm>
#include <utility>

#include "core/codec/entry_codec.h"
#include "core/codec/frame.h"
#include "proto/standing.capnp.h"

namespace anchor::codec {
namespace {

// --- To bytes -----------------------------------------------------------------------------------

void write_holdings(proto::EtcdHoldings::Builder to, const EtcdHoldings& holdings) {
  to.setCluster(holdings.cluster);
  to.setMember(holdings.member);
  auto members = to.initMembers(static_cast<unsigned>(holdings.members.size()));
  for (unsigned i = 0; i < members.size(); ++i) {
    const EtcdMember& member = holdings.members[i];
    members[i].setId(member.id);
    members[i].setName(wire::as_capnp(member.name));
    members[i].setAddress(wire::as_capnp(member.address));
    write_urls(members[i].initUrls(), member.urls);
    members[i].setIsLearner(member.is_learner);
  }
  to.setConsistentIndex(holdings.consistent_index);
  to.setAppliedIndex(holdings.applied_index);
  to.setLastWrite(holdings.last_write);
  to.setLastMemberChange(holdings.last_member_change);
  to.setIsRestored(holdings.restored_digest.has_value());
  to.setRestoredDigest(holdings.restored_digest.value_or(0));
  to.setPlainBytes(holdings.size.plain_bytes);
  to.setStoredBytes(holdings.size.stored_bytes);
  if (!holdings.log_end) return;
  const std::vector<std::uint64_t>& revocations = holdings.log_end->revocations;
  auto end = to.initLogEnd();
  end.setCommitIndex(holdings.log_end->commit_index);
  end.setLastIndex(holdings.log_end->last_index);
  end.setLastOtherWrite(holdings.log_end->last_other_write);
  end.setRevocations(kj::arrayPtr(revocations.data(), revocations.size()));
}

void write_room(proto::TakeoverRoom::Builder to, const DataRoom& room) {
  to.setMemoryBytes(room.memory_bytes);
  to.setFreeDiskBytes(room.free_disk_bytes);
  to.setReserveBytes(room.reserve_bytes);
  to.setQuotaBytes(room.quota_bytes);
}

void write_plan(proto::TakeoverPlan::Builder to, const TakeoverPlan& plan) {
  to.setClusterId(plan.cluster_id.value());
  to.setSource(plan.source);
  write_configuration(to.initMembers(), plan.members);
  auto fingerprints = to.initFingerprints(static_cast<unsigned>(plan.fingerprints.size()));
  for (unsigned i = 0; i < fingerprints.size(); ++i) fingerprints.set(i, plan.fingerprints[i]);
  to.setHasAccessControl(plan.has_access_control);
}

struct StandingWriter {
  proto::Standing::Builder to;

  void operator()(const EtcdStanding& standing) {
    auto group = to.initEtcd();
    group.setId(wire::as_capnp(standing.self.id.name()));
    group.setAddress(wire::as_capnp(standing.self.address));
    group.setHttpAddress(wire::as_capnp(standing.self.http_address));
    write_holdings(group.initHoldings(), standing.holdings);
    group.setFeatureLevel(static_cast<std::uint8_t>(standing.feature_level));
    if (standing.plan) write_plan(group.initPlan(), *standing.plan);
    if (standing.room) write_room(group.initRoom(), *standing.room);
  }
  void operator()(const MemberStanding& standing) {
    auto group = to.initMember();
    group.setClusterId(standing.cluster_id.value());
    write_configuration(group.initMembers(), standing.members);
    if (standing.leader) group.setLeader(wire::as_capnp(standing.leader->name()));
  }
  void operator()(OtherStanding standing) {
    if (standing == OtherStanding::kDamaged) to.setDamaged();
    if (standing == OtherStanding::kForcing) to.setForcing();
  }
};

// --- From bytes ---------------------------------------------------------------------------------

EtcdHoldings read_holdings(proto::EtcdHoldings::Reader from) {
  EtcdHoldings holdings{.cluster = from.getCluster(),
                        .member = from.getMember(),
                        .consistent_index = from.getConsistentIndex(),
                        .applied_index = from.getAppliedIndex(),
                        .last_write = from.getLastWrite(),
                        .last_member_change = from.getLastMemberChange(),
                        .size = {from.getPlainBytes(), from.getStoredBytes()}};
  if (from.getIsRestored()) holdings.restored_digest = from.getRestoredDigest();
  if (from.hasLogEnd()) {
    const auto end = from.getLogEnd();
    holdings.log_end = {end.getCommitIndex(), end.getLastIndex(), end.getLastOtherWrite()};
    for (const std::uint64_t index : end.getRevocations())
      holdings.log_end->revocations.push_back(index);
  }
  for (const proto::EtcdMember::Reader member : from.getMembers()) {
    holdings.members.push_back({.id = member.getId(),
                                .name = std::string(wire::as_text(member.getName())),
                                .address = std::string(wire::as_text(member.getAddress())),
                                .urls = read_urls(member.getUrls()),
                                .is_learner = member.getIsLearner()});
  }
  return holdings;
}

// `holder` is a message with a field "plan".
template <typename Holder>
Result<std::optional<TakeoverPlan>> read_plan_of(Holder holder) {
  if (!holder.hasPlan()) return std::nullopt;
  const proto::TakeoverPlan::Reader from = holder.getPlan();
  const auto members = TRY(read_configuration(from.getMembers()));
  TakeoverPlan plan{.cluster_id = raft::ClusterId(from.getClusterId()),
                    .source = from.getSource(),
                    .members = *members,
                    .has_access_control = from.getHasAccessControl()};
  for (const std::uint64_t each : from.getFingerprints()) plan.fingerprints.push_back(each);
  if (plan.cluster_id == raft::ClusterId() || plan.members.joint() ||
      std::ranges::count(plan.members.members, plan.source, &raft::Member::number) != 1 ||
      !plan.members.is_voter(plan.find(plan.source)->id)) {
    return failure("the plan of a takeover is inconsistent");
  }
  return plan;
}

std::optional<DataRoom> read_room_of(proto::Standing::Etcd::Reader holder) {
  if (!holder.hasRoom()) return std::nullopt;
  const proto::TakeoverRoom::Reader from = holder.getRoom();
  return DataRoom{from.getMemoryBytes(), from.getFreeDiskBytes(), from.getReserveBytes(),
                  from.getQuotaBytes()};
}

Result<Standing> read_etcd_standing(proto::Standing::Etcd::Reader from) {
  auto id = TRY(read_server_id(from.getId()));
  auto plan = TRY(read_plan_of(from));
  return EtcdStanding{.self = {.id = std::move(id),
                               .address = std::string(wire::as_text(from.getAddress())),
                               .http_address = std::string(wire::as_text(from.getHttpAddress()))},
                      .holdings = read_holdings(from.getHoldings()),
                      .plan = std::move(plan),
                      .room = read_room_of(from),
                      .feature_level = from.getFeatureLevel()};
}

Result<Standing> read_member_standing(proto::Standing::Member::Reader from) {
  const auto members = TRY(read_configuration(from.getMembers()));
  MemberStanding standing{.cluster_id = raft::ClusterId(from.getClusterId()), .members = *members};
  if (from.getLeader().size() == 0) return standing;
  standing.leader = TRY(read_server_id(from.getLeader()));
  return standing;
}

Result<Standing> read_standing(proto::Standing::Reader from) {
  switch (from.which()) {
    case proto::Standing::EMPTY:
      return OtherStanding::kEmpty;
    case proto::Standing::DAMAGED:
      return OtherStanding::kDamaged;
    case proto::Standing::FORCING:
      return OtherStanding::kForcing;
    case proto::Standing::ETCD:
      return read_etcd_standing(from.getEtcd());
    case proto::Standing::MEMBER:
      return read_member_standing(from.getMember());
  }
  return failure("this version does not support this kind of standing");
}

}  // namespace

Bytes encode_standing(const Standing& standing) {
  return encode_frame<proto::Standing>(kSmallBodyBytes,
                                       [&](auto to) { std::visit(StandingWriter{to}, standing); });
}

Result<Standing> decode_standing(const Bytes& frame) {
  return decode_frame<proto::Standing>(frame, read_standing);
}

Bytes encode_takeover_mark(const TakeoverMark& mark) {
  return encode_frame<proto::TakeoverMark>(kSmallBodyBytes, [&](auto to) {
    to.setConsistentIndex(mark.consistent_index);
    if (mark.plan) write_plan(to.initPlan(), *mark.plan);
  });
}

Result<TakeoverMark> decode_takeover_mark(const Bytes& frame) {
  return decode_frame<proto::TakeoverMark>(
      frame, [](proto::TakeoverMark::Reader from) -> Result<TakeoverMark> {
        auto plan = TRY(read_plan_of(from));
        return TakeoverMark{from.getConsistentIndex(), std::move(plan)};
      });
}

}  // namespace anchor::codec
