#include "core/repair/repair_messages.h"

#include <utility>

#include "core/codec/entry_codec.h"
#include "core/codec/frame.h"
#include "proto/repair.capnp.h"

namespace anchor::repair {
namespace {

void write_position(proto::RepairPosition::Builder to, raft::LogPosition position) {
  to.setIndex(position.index.value());
  to.setTerm(position.term.value());
}

raft::LogPosition read_position(proto::RepairPosition::Reader from) {
  return {raft::Index(from.getIndex()), raft::Term(from.getTerm())};
}

void write_file(proto::RepairSnapshot::Builder to, const raft::SnapshotFile& file) {
  write_position(to.initPosition(), file.position);
  to.setSizeBytes(file.size_bytes);
  to.setChecksum(file.checksum);
}

raft::SnapshotFile read_file(proto::RepairSnapshot::Reader from) {
  return {read_position(from.getPosition()), from.getSizeBytes(), from.getChecksum()};
}

void write_hole(proto::RepairHole::Builder to, const Hole& hole) {
  to.setFirst(hole.first.value());
  to.setLast(hole.last.value());
  to.setCommitted(hole.committed);
  to.setNeedsSnapshot(hole.needs_snapshot);
  to.setTerm(hole.term.value());
  auto later = to.initLater(static_cast<unsigned>(hole.later.size()));
  for (unsigned i = 0; i < later.size(); ++i) write_position(later[i], hole.later[i]);
}

Result<Hole> read_hole(proto::RepairHole::Reader from) {
  Hole hole{raft::Index(from.getFirst()), raft::Index(from.getLast()), from.getCommitted(),
            from.getNeedsSnapshot()};
  hole.term = raft::Term(from.getTerm());
  if (hole.first == raft::Index() || hole.first > hole.last || hole.last.value() == UINT64_MAX ||
      from.getLater().size() > Hole::kLaterMost) {
    return failure("the hole is invalid");
  }
  for (const auto position : from.getLater()) {
    hole.later.push_back(read_position(position));
    if (hole.later.back().index <= hole.last) return failure("a later entry is in the hole");
  }
  return hole;
}

Result<Question> read_question(proto::RepairQuestion::Reader from) {
  auto id = TRY(codec::read_server_id(from.getServerId()));
  Question question{.cluster_id = raft::ClusterId(from.getClusterId()),
                    .from = {std::move(id), raft::Incarnation(from.getIncarnation())},
                    .keeps_log = from.getKeepsLog(),
                    .offset = from.getOffset()};
  if (from.hasSnapshot()) question.snapshot = read_file(from.getSnapshot());
  if (from.hasTail()) {
    question.tail = {read_position(from.getTail().getAfter()),
                     raft::Term(from.getTail().getTerm())};
    if (question.tail->after.index.value() == UINT64_MAX) return failure("the tail is invalid");
  }
  if (!from.hasHole()) return question;
  question.hole = TRY(read_hole(from.getHole()));
  return question;
}

Result<Answer> read_answer(proto::RepairAnswer::Reader from, const Bytes& buffer) {
  Answer answer{.refusal = std::string(wire::as_text(from.getRefusal())),
                .leads = from.getLeads(),
                .acknowledged = raft::Index(from.getAcknowledged()),
                .saves_snapshot = from.getSavesSnapshot(),
                .chunk = Bytes::copy_of(wire::as_view(from.getChunk()))};
  if (from.hasSnapshot()) answer.snapshot = read_file(from.getSnapshot());
  if (from.hasMembers()) {
    answer.members = TRY(codec::read_configuration(from.getMembers()));
  }
  if (from.hasTail()) {
    const auto tail = from.getTail();
    auto id = TRY(codec::read_server_id(tail.getServerId()));
    answer.tail = {{std::move(id), raft::Incarnation(tail.getIncarnation())},
                   raft::Term(tail.getTerm()),
                   read_position(tail.getEnd())};
  }
  if (answer.leads && !answer.members) return failure("a leader has no members");
  for (const auto each : from.getEntries()) {
    auto entry = TRY(codec::read_entry(each, buffer));
    if (!answer.entries.empty() && entry.index.previous() != answer.entries.back().index)
      return failure("the entries are not consecutive");
    answer.entries.push_back(std::move(entry));
  }
  return answer;
}

}  // namespace

Bytes encode_question(const Question& question) {
  return codec::encode_frame<proto::RepairQuestion>(codec::kSmallBodyBytes, [&](auto to) {
    to.setClusterId(question.cluster_id.value());
    to.setServerId(wire::as_capnp(question.from.id.name()));
    to.setIncarnation(question.from.incarnation.value());
    if (question.hole) write_hole(to.initHole(), *question.hole);
    to.setKeepsLog(question.keeps_log);
    if (question.snapshot) write_file(to.initSnapshot(), *question.snapshot);
    to.setOffset(question.offset);
    if (!question.tail) return;
    auto tail = to.initTail();
    write_position(tail.initAfter(), question.tail->after);
    tail.setTerm(question.tail->term.value());
  });
}

Result<Question> decode_question(const Bytes& frame) {
  return codec::decode_frame<proto::RepairQuestion>(frame, read_question);
}

Bytes encode_answer(const Answer& answer) {
  std::size_t body_bytes = codec::kSmallBodyBytes + answer.chunk.size();
  for (const raft::Entry& entry : answer.entries) body_bytes += codec::entry_size_bytes(entry);
  return codec::encode_frame<proto::RepairAnswer>(body_bytes, [&](auto to) {
    to.setRefusal(wire::as_capnp(answer.refusal));
    if (answer.members) codec::write_configuration(to.initMembers(), *answer.members);
    to.setLeads(answer.leads);
    to.setAcknowledged(answer.acknowledged.value());
    auto entries = to.initEntries(static_cast<unsigned>(answer.entries.size()));
    for (unsigned i = 0; i < entries.size(); ++i) codec::write_entry(entries[i], answer.entries[i]);
    if (answer.snapshot) write_file(to.initSnapshot(), *answer.snapshot);
    to.setSavesSnapshot(answer.saves_snapshot);
    to.setChunk(wire::as_data(answer.chunk.view()));
    if (!answer.tail) return;
    auto tail = to.initTail();
    tail.setServerId(wire::as_capnp(answer.tail->from.id.name()));
    tail.setIncarnation(answer.tail->from.incarnation.value());
    tail.setTerm(answer.tail->term.value());
    write_position(tail.initEnd(), answer.tail->end);
  });
}

Result<Answer> decode_answer(const Bytes& frame) {
  auto message = TRY(codec::open_frame(frame));
  return wire::read_flat<proto::RepairAnswer>(std::move(message), read_answer);
}

}  // namespace anchor::repair
