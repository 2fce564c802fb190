#include "core/codec/record_codec.h"

#include "core/base/assert.h"
#include "core/codec/entry_codec.h"
#include "core/codec/frame.h"
#include "proto/record.capnp.h"

namespace anchor::codec {

namespace {

// Longer than any election timeout. A server waits for its longest promise at every start.
constexpr Duration kLongestPromise = std::chrono::hours(24);

void write_notes(proto::DatabaseNotes::Builder builder, const StableState& state) {
  builder.setLevel(state.notes.features.level);
  builder.setAccessIndex(state.notes.features.access_index.value());
  builder.setContradicted(state.notes.contradicted);
  builder.setLogEndUnknown(state.hard_state.log_end_unknown);
  builder.setMayBeCopy(state.hard_state.may_be_copy);
  if (state.notes.members) write_configuration(builder.initMembers(), *state.notes.members);
}

Result<void> read_notes(proto::DatabaseNotes::Reader reader, StableState& state) {
  state.notes.features = {reader.getLevel(), raft::Index(reader.getAccessIndex())};
  if (!state.notes.kept()) return failure("notes of a feature level that has none");
  state.notes.contradicted = reader.getContradicted();
  state.hard_state.log_end_unknown = reader.getLogEndUnknown();
  state.hard_state.may_be_copy = reader.getMayBeCopy();
  if (!reader.hasMembers()) return {};
  state.notes.members = TRY(read_configuration(reader.getMembers()));
  return {};
}

}  // namespace

Bytes encode_log_record(raft::ClusterId cluster_id, const raft::Entry& entry) {
  constexpr std::size_t kFixed = 32;
  return encode_frame<proto::LogRecord>(kFixed + entry_size_bytes(entry), [&](auto builder) {
    builder.setClusterId(cluster_id.value());
    write_entry(builder.initEntry(), entry);
  });
}

Result<raft::Entry> decode_log_record(raft::ClusterId cluster_id, raft::Index index,
                                      const Bytes& record) {
  auto message = TRY(open_frame(record));
  return wire::read_flat<proto::LogRecord>(
      std::move(message),
      [&](proto::LogRecord::Reader reader, const Bytes& buffer) -> Result<raft::Entry> {
        if (reader.getClusterId() != cluster_id.value()) {
          return failure("the record belongs to another cluster");
        }
        auto entry = read_entry(reader.getEntry(), buffer);
        if (entry && entry->index != index) return failure("the record belongs to another index");
        return entry;
      });
}

Bytes encode_membership(raft::ClusterId cluster_id, const raft::Configuration& configuration) {
  constexpr std::size_t kMember = 64;
  const std::size_t body_bytes = kMember * (1 + configuration.members.size());
  return encode_frame<proto::Membership>(body_bytes, [&](auto builder) {
    builder.setClusterId(cluster_id.value());
    write_configuration(builder.initConfiguration(), configuration);
  });
}

Result<raft::SharedConfiguration> decode_membership(raft::ClusterId cluster_id,
                                                    const Bytes& record) {
  auto flat = TRY(open_frame(record));
  return wire::read_flat<proto::Membership>(
      std::move(flat),
      [&](proto::Membership::Reader reader, const Bytes&) -> Result<raft::SharedConfiguration> {
        if (reader.getClusterId() != cluster_id.value()) {
          return failure("the record belongs to another cluster");
        }
        return read_configuration(reader.getConfiguration());
      });
}

Bytes encode_member_records(raft::ClusterId cluster_id,
                            const std::vector<raft::MemberRecord>& records) {
  constexpr std::size_t kRecord = 64;
  return encode_frame<proto::MemberRecords>(kRecord * (1 + records.size()), [&](auto builder) {
    builder.setClusterId(cluster_id.value());
    write_member_records(builder.initRecords(static_cast<unsigned>(records.size())), records);
  });
}

Result<std::vector<raft::MemberRecord>> decode_member_records(raft::ClusterId cluster_id,
                                                              const Bytes& record) {
  auto flat = TRY(open_frame(record));
  return wire::read_flat<proto::MemberRecords>(
      std::move(flat),
      [&](proto::MemberRecords::Reader reader,
          const Bytes&) -> Result<std::vector<raft::MemberRecord>> {
        if (reader.getClusterId() != cluster_id.value()) {
          return failure("the record belongs to another cluster");
        }
        return read_member_records(reader.getRecords());
      });
}

void StableState::update(const raft::PersistBatch& batch) {
  if (batch.hard_state) hard_state = *batch.hard_state;
  if (batch.features && DatabaseNotes{*batch.features}.kept()) notes.features = *batch.features;
  if (!notes.kept()) return;
  if (batch.contradicted) notes.contradicted = *batch.contradicted;
  if (batch.members) notes.members = batch.members;
}

Bytes encode_stable_state(const StableState& state) {
  ANCHOR_ASSERT(state.notes.kept() || !state.hard_state.log_end_unknown);
  constexpr std::size_t kFixed = 96;
  const std::size_t body_bytes = kFixed + 2 * state.self.id.name().size();
  Bytes frame = encode_frame<proto::HardState>(body_bytes, [&](auto builder) {
    builder.setClusterId(state.cluster_id.value());
    builder.setServerId(wire::as_capnp(state.self.id.name()));
    builder.setIncarnation(state.self.incarnation.value());
    builder.setBoot(state.boot.value());
    builder.setTerm(state.hard_state.term.value());
    const Duration promise = state.hard_state.longest_promise;
    builder.setLongestPromiseUs(static_cast<std::uint64_t>(promise.count()));
    builder.setDistrusted(state.hard_state.distrusted.value());
    if (state.notes.kept()) write_notes(builder.initNotes(), state);
    if (!state.hard_state.vote) return;
    builder.setVotedFor(wire::as_capnp(state.hard_state.vote->id.name()));
    builder.setVotedForIncarnation(state.hard_state.vote->incarnation.value());
  });
  if (frame.size() <= kStableStateBytesMost || !state.notes.members) return frame;
  StableState smaller = state;
  smaller.notes.members.reset();
  return encode_stable_state(smaller);
}

Result<StableState> decode_stable_state(const Bytes& record) {
  auto message = TRY(open_frame(record));
  return wire::read_flat<proto::HardState>(
      std::move(message), [](proto::HardState::Reader reader, const Bytes&) -> Result<StableState> {
        auto id = TRY(read_server_id(reader.getServerId()));
        StableState state{.cluster_id = raft::ClusterId(reader.getClusterId()),
                          .self = {.id = std::move(id),
                                   .incarnation = raft::Incarnation(reader.getIncarnation())},
                          .boot = raft::Boot(reader.getBoot()),
                          .hard_state = {.term = raft::Term(reader.getTerm()), .vote = {}}};
        const Duration promise(static_cast<Duration::rep>(reader.getLongestPromiseUs()));
        if (promise < Duration() || promise > kLongestPromise) {
          return failure("invalid promise of " + std::to_string(reader.getLongestPromiseUs()) +
                         " us");
        }
        state.hard_state.longest_promise = promise;
        state.hard_state.distrusted = raft::Index(reader.getDistrusted());
        TRY(reader.hasNotes() ? read_notes(reader.getNotes(), state) : Result<void>());
        if (reader.getVotedFor().size() == 0) return state;
        auto vote = TRY(read_server_id(reader.getVotedFor()));
        state.hard_state.vote =
            raft::Peer{std::move(vote), raft::Incarnation(reader.getVotedForIncarnation())};
        return state;
      });
}

}  // namespace anchor::codec
