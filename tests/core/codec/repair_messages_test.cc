#include "core/repair/repair_messages.h"

#include <gtest/gtest.h>

#include "core/raft/types/configuration.h"
#include "tests/core/codec/damaged_bytes.h"
#include "tests/core/codec/golden.h"

namespace anchor::repair::repair_messages_test {
namespace {

using raft::Index;
using raft::Term;

const raft::SnapshotFile kFile{{Index(9), Term(2)}, 1000, 77};

Question question() {
  return {.cluster_id = raft::ClusterId(7),
          .from = {raft::ServerId("n2"), raft::Incarnation(4)},
          .hole = Hole{Index(5), Index(6), true, true, {{Index(7), Term(2)}}},
          .keeps_log = true,
          .snapshot = kFile,
          .offset = 100};
}

Answer reply() {
  return {.refusal = "no",
          .members = std::make_shared<const raft::Configuration>(raft::founding_configuration(
              {{.id = raft::ServerId("n1"), .incarnation = {}, .address = "a:1"}})),
          .leads = true,
          .acknowledged = Index(8),
          .entries = {{Index(5), Term(2), raft::NoOp()},
                      {Index(6), Term(2), raft::Command{Bytes::copy_of("x")}}},
          .snapshot = kFile,
          .saves_snapshot = true,
          .chunk = Bytes::copy_of("part")};
}

TEST(RepairMessages, RoundTripAndMatchGoldenFiles) {
  EXPECT_EQ(decode_question(encode_question(question())), question());
  EXPECT_EQ(encode_answer(decode_answer(encode_answer(reply())).value()), encode_answer(reply()));
  codec::expect_golden("repair_messages", "question", encode_question(question()));
  codec::expect_golden("repair_messages", "answer", encode_answer(reply()));
}

TEST(RepairMessages, ThoseOfReleaseAreRead) {
  EXPECT_EQ(decode_question(codec::released_bytes("repair_messages", "question").at(0)),
            question());
  const auto answer = decode_answer(codec::released_bytes("repair_messages", "answer").at(0));
  EXPECT_EQ(encode_answer(answer.value()), encode_answer(reply()));
}

TEST(RepairMessages, TailsRoundTrip) {
  Question asked = question();
  asked.hole->term = Term(2);
  asked.tail = {kFile.position, Term(3)};
  EXPECT_EQ(decode_question(encode_question(asked)), asked);
  const TailReport report{asked.from, Term(4), kFile.position};
  EXPECT_EQ(decode_answer(encode_answer({.tail = report})).value().tail, report);
}

TEST(RepairMessages, RefuseDamageAndImpossibleContents) {
  EXPECT_TRUE(codec::refuses_all_damage(encode_question(question()), decode_question));
  EXPECT_TRUE(codec::refuses_all_damage(encode_answer(reply()), decode_answer));
  Question inside = question();
  inside.hole->later.front().index = Index(6);
  EXPECT_FALSE(decode_question(encode_question(inside)));
  Answer gap = reply();
  gap.entries.back().index = Index(7);
  EXPECT_FALSE(decode_answer(encode_answer(gap)));
  EXPECT_FALSE(decode_answer(encode_answer({.leads = true})));
}

}  // namespace
}  // namespace anchor::repair::repair_messages_test
