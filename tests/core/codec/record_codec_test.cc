#include "core/codec/record_codec.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/raft/types/configuration.h"
#include "tests/core/codec/damaged_bytes.h"
#include "tests/core/codec/golden.h"
#include "tests/core/replica/generators.h"

namespace anchor::codec::record_codec_test {
namespace {

// The same as in fuzz/record_codec_fuzz.cc, which shares the golden files.
constexpr raft::ClusterId kClusterId{7};
constexpr raft::Index kIndex{3};

raft::Entry command_entry() {
  return {kIndex, raft::Term(2), raft::Command{Bytes::copy_of("a command")}};
}

raft::Entry configuration_entry() {
  return {kIndex, raft::Term(2),
          std::make_shared<const raft::Configuration>(raft::founding_configuration(
              {{raft::ServerId("n1"), raft::Incarnation(0), "a:1", "a:2"}}))};
}

StableState state_with_vote() {
  return {.cluster_id = kClusterId,
          .self = {raft::ServerId("n1"), raft::Incarnation(5)},
          .boot = raft::Boot(6),
          .hard_state = {.term = raft::Term(9),
                         .vote = raft::Peer{raft::ServerId("n2"), raft::Incarnation(8)}}};
}

Result<raft::Entry> decode(const Bytes& record) {
  return decode_log_record(kClusterId, kIndex, record);
}

RC_GTEST_PROP(LogRecord, RoundTrips,
              (const raft::Entry& entry, const raft::ClusterId& cluster_id)) {
  const Bytes record = encode_log_record(cluster_id, entry);
  RC_ASSERT((decode_log_record(cluster_id, entry.index, record) == entry));
}

TEST(LogRecord, MatchesGoldenFiles) {
  const raft::Entry no_op{kIndex, raft::Term(2), raft::NoOp{}};
  expect_golden("record_codec", "no_op", encode_log_record(kClusterId, no_op));
  expect_golden("record_codec", "command", encode_log_record(kClusterId, command_entry()));
  expect_golden("record_codec", "configuration",
                encode_log_record(kClusterId, configuration_entry()));
}

TEST(LogRecord, IsRefusedWhenTruncatedOrDamaged) {
  EXPECT_TRUE(refuses_all_damage(encode_log_record(kClusterId, command_entry()), decode));
  EXPECT_TRUE(refuses_all_damage(encode_log_record(kClusterId, configuration_entry()), decode));
}

TEST(LogRecord, IsRefusedInAnotherCluster) {
  const auto refused = decode(encode_log_record(raft::ClusterId(8), command_entry()));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().message, "the record belongs to another cluster");
}

TEST(LogRecord, IsRefusedAtWrongIndex) {
  const Bytes record = encode_log_record(kClusterId, command_entry());
  const auto refused = decode_log_record(kClusterId, kIndex.next(), record);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().message, "the record belongs to another index");
}

TEST(LogRecord, DecodesCommandWithoutCopying) {
  const Bytes record = encode_log_record(kClusterId, command_entry());
  const auto entry = decode(record);
  ASSERT_TRUE(entry) << entry.error().message;
  EXPECT_TRUE(is_slice_of(std::get<raft::Command>(entry->payload).payload, record));
}

// LMDB returns records at any address.
TEST(LogRecord, DecodesUnalignedBytes) {
  const Bytes record = misaligned(encode_log_record(kClusterId, command_entry()));
  EXPECT_EQ(decode(record), command_entry());
}

raft::Configuration members_told() {
  return raft::with_learner(
      raft::founding_configuration({{raft::ServerId("n1"), raft::Incarnation(0), "a:1", "a:2"}}),
      {.id = raft::ServerId("n2"),
       .incarnation = raft::Incarnation(8),
       .address = "b:1",
       .http_address = "b:2",
       .join_token = 99,
       .awaits_promotion = true});
}

Result<raft::SharedConfiguration> decode_members(const Bytes& record) {
  return decode_membership(kClusterId, record);
}

RC_GTEST_PROP(MembershipCodec, RoundTrips,
              (const raft::SharedConfiguration& members, const raft::ClusterId& cluster_id)) {
  const auto decoded = decode_membership(cluster_id, encode_membership(cluster_id, *members));
  RC_ASSERT(decoded.has_value());
  RC_ASSERT(**decoded == *members);
}

TEST(MembershipCodec, MatchesGoldenFiles) {
  expect_golden("record_codec", "membership", encode_membership(kClusterId, members_told()));
}

TEST(MembershipCodec, RefusesTruncatedAndDamagedRecords) {
  EXPECT_TRUE(refuses_all_damage(encode_membership(kClusterId, members_told()), decode_members));
}

TEST(MembershipCodec, RefusesRecordFromAnotherCluster) {
  const auto refused = decode_members(encode_membership(raft::ClusterId(8), members_told()));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().message, "the record belongs to another cluster");
}

TEST(MembershipCodec, RefusesInconsistentConfiguration) {
  raft::Configuration broken = members_told();
  broken.learners.clear();  // n2 is now a member, but neither voter nor learner
  EXPECT_FALSE(decode_members(encode_membership(kClusterId, broken)));
}

RC_GTEST_PROP(StableStateCodec, RoundTrips, (const StableState& state)) {
  RC_ASSERT((decode_stable_state(encode_stable_state(state)) == state));
}

TEST(StableStateCodec, MatchesGoldenFiles) {
  StableState state = state_with_vote();
  expect_golden("record_codec", "stable_state_with_vote", encode_stable_state(state));
  state.hard_state.vote.reset();
  expect_golden("record_codec", "stable_state", encode_stable_state(state));
}

TEST(StableStateCodec, LevelFiveMatchesGoldenFile) {
  raft::Configuration members = members_told();
  members.accepts_hosts = true;
  members.members.back().number = 77;
  members.members.back().urls = {{"https://b:1"}, {"https://b:2"}};
  StableState state = state_with_vote();
  state.hard_state.log_end_unknown = true;
  state.notes = {.features = {.level = 5, .access_index = kIndex},
                 .contradicted = true,
                 .members = std::make_shared<const raft::Configuration>(members)};
  expect_golden("record_codec", "stable_state_level_5", encode_stable_state(state));
  EXPECT_EQ(decode_stable_state(encode_stable_state(state)), state);
}

TEST(StableStateCodec, ReadsBytesOfReleases) {
  StableState state = state_with_vote();
  for (const char* name : {"stable_state_with_vote", "stable_state"}) {
    const std::vector<Bytes> released = released_bytes("record_codec", name);
    ASSERT_EQ(released.size(), 1U);
    EXPECT_EQ(decode_stable_state(released[0]), state) << name;
    state.hard_state.vote.reset();
  }
}

TEST(StableStateCodec, RefusesTruncatedAndDamagedRecords) {
  EXPECT_TRUE(refuses_all_damage(encode_stable_state(state_with_vote()), decode_stable_state));
}

TEST(StableStateCodec, RefusesStateWithoutServerName) {
  StableState state = state_with_vote();
  state.self.id = raft::ServerId();
  EXPECT_FALSE(decode_stable_state(encode_stable_state(state)));
}

}  // namespace
}  // namespace anchor::codec::record_codec_test
