#include "core/codec/joining_codec.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/raft/types/configuration.h"
#include "tests/core/codec/damaged_bytes.h"
#include "tests/core/codec/golden.h"

namespace anchor::codec::joining_codec_test {
namespace {

using raft::ClusterId;
using raft::ServerId;

struct Request {
  std::string name;
  JoinRequest request;
};
std::vector<Request> requests() {
  return {
      {"request_add", {{}, raft::AddServer{ServerId("n4"), "d:1", "d:2", /*join_token=*/99, true}}},
      {"request_level_2", {{}, raft::AddServer{ServerId("n4"), "d:1", "d:2", 99}, 2}},
      {"request_move",
       {ClusterId(7), raft::MoveServer{{ServerId("n4"), raft::Incarnation(12)}, "d:3", "d:4"}}}};
}

raft::SharedConfiguration configuration() {
  const raft::Member n1{
      .id = ServerId("n1"), .incarnation = {}, .address = "a:1", .http_address = "a:2"};
  raft::Member n4 = n1;
  n4.id = ServerId("n4");
  n4.incarnation = raft::Incarnation(12);
  n4.join_token = 99;
  return std::make_shared<const raft::Configuration>(
      raft::with_learner(raft::founding_configuration({n1}), n4));
}

struct Reply {
  std::string name;
  JoinReply reply;
};
std::vector<Reply> replies() {
  return {{"reply_changed",
           {ClusterId(7), raft::ConfigurationChanged{raft::Index(12), configuration()}}},
          {"reply_access_control",
           {ClusterId(7), raft::ConfigurationChanged{raft::Index(12), configuration()}, true}},
          {"reply_refused",
           {ClusterId(7), raft::AdminRefused{raft::AdminRefusal::kIdentityTaken, "taken"}}},
          {"reply_not_now", {ClusterId(7), NotNow{"no leader"}}}};
}

const JoinToken kToken{ServerId("n4"), 99};

TEST(JoiningCodec, RoundTrips) {
  for (const Request& example : requests()) {
    EXPECT_EQ(decode_join_request(encode_join_request(example.request)), example.request)
        << example.name;
  }
  for (const Reply& example : replies()) {
    EXPECT_EQ(decode_join_reply(encode_join_reply(example.reply)), example.reply) << example.name;
  }
  EXPECT_EQ(decode_join_token(encode_join_token(kToken)), kToken);
}

TEST(JoiningCodec, ReadsFramesOfReleasedVersions) {
  std::size_t count = 0;
  for (const Request& example : requests()) {
    for (const Bytes& released : released_bytes("joining_codec", example.name)) {
      ++count;
      EXPECT_EQ(decode_join_request(released), example.request) << example.name;
    }
  }
  EXPECT_GT(count, 0U);
}

TEST(JoiningCodec, MatchesGoldenFiles) {
  for (const Request& example : requests()) {
    expect_golden("joining_codec", example.name, encode_join_request(example.request));
  }
  for (const Reply& example : replies()) {
    expect_golden("joining_codec", example.name, encode_join_reply(example.reply));
  }
  expect_golden("joining_codec", "token", encode_join_token(kToken));
}

TEST(JoiningCodec, RefusesTruncatedAndDamagedFrames) {
  for (const Request& example : requests()) {
    EXPECT_TRUE(refuses_all_damage(encode_join_request(example.request), decode_join_request))
        << example.name;
  }
  for (const Reply& example : replies()) {
    EXPECT_TRUE(refuses_all_damage(encode_join_reply(example.reply), decode_join_reply))
        << example.name;
  }
  EXPECT_TRUE(refuses_all_damage(encode_join_token(kToken), decode_join_token));
}

// A server that has not joined yet must not be able to remove a member.
TEST(JoiningCodec, RefusesOtherAdministrativeRequests) {
  EXPECT_FALSE(decode_join_request(encode_join_request({{}, raft::RemoveServer{ServerId("n1")}})));
  EXPECT_FALSE(
      decode_join_request(encode_join_request({{}, raft::TransferLeadership{ServerId("n1")}})));
}

// A request without a token comes from an operator, not from a joining server.
TEST(JoiningCodec, RefusesRequestWithoutToken) {
  EXPECT_FALSE(decode_join_request(
      encode_join_request({{}, raft::AddServer{ServerId("n4"), "a:1", "a:2"}})));
}

TEST(JoiningCodec, RefusesServersWithoutNameAndEmptyTokens) {
  EXPECT_FALSE(decode_join_request(
      encode_join_request({{}, raft::AddServer{ServerId(), "a:1", "a:2", 99}})));
  EXPECT_FALSE(decode_join_token(encode_join_token({ServerId(), 99})));
  EXPECT_FALSE(decode_join_token(encode_join_token({ServerId("n4"), 0})));
}

}  // namespace
}  // namespace anchor::codec::joining_codec_test
