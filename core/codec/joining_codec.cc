#include "core/codec/joining_codec.h"

#include <string>
#include <utility>

#include "core/codec/admin_codec.h"
#include "core/codec/entry_codec.h"
#include "core/codec/frame.h"
#include "proto/joining.capnp.h"

namespace anchor::codec {
namespace {

Result<JoinRequest> read_join_request(proto::JoinRequest::Reader from) {
  auto request = TRY(read_admin_request(from.getRequest()));
  // A server that is not a member yet must not remove members, and must not act as an operator,
  // whose requests have no token.
  const auto* add = std::get_if<raft::AddServer>(&request);
  if (add != nullptr && add->join_token == 0) return failure("a request to join has no token");
  if (add == nullptr && !std::holds_alternative<raft::MoveServer>(request)) {
    return failure("a request to join contains another kind of request");
  }
  return JoinRequest{raft::ClusterId(from.getClusterId()), std::move(request),
                     from.getFeatureLevel()};
}

Result<JoinReply> read_join_reply(proto::JoinReply::Reader from) {
  JoinReply reply{.cluster_id = raft::ClusterId(from.getClusterId()),
                  .answer = {},
                  .access_control = from.getAccessControl()};
  switch (from.which()) {
    case proto::JoinReply::ANSWER: {
      reply.answer = TRY(read_admin_answer(from.getAnswer()));
      return reply;
    }
    case proto::JoinReply::NOT_NOW:
      reply.answer = NotNow{std::string(wire::as_text(from.getNotNow()))};
      return reply;
  }
  return failure("this version does not support this kind of answer to a joining server");
}

Result<JoinToken> read_token(proto::JoinToken::Reader from) {
  auto id = TRY(read_server_id(from.getServerId()));
  // Token zero marks a member that an operator added, and any server may claim that member.
  if (from.getToken() == 0) return failure("the token is zero");
  return JoinToken{std::move(id), from.getToken()};
}

}  // namespace

Bytes encode_join_request(const JoinRequest& request) {
  return encode_frame<proto::JoinRequest>(kSmallBodyBytes, [&](auto to) {
    to.setClusterId(request.cluster_id.value());
    to.setFeatureLevel(request.feature_level);
    write_admin_request(to.initRequest(), request.request);
  });
}

Result<JoinRequest> decode_join_request(const Bytes& frame) {
  return decode_frame<proto::JoinRequest>(frame, read_join_request);
}

Bytes encode_join_reply(const JoinReply& reply) {
  return encode_frame<proto::JoinReply>(kSmallBodyBytes, [&](auto to) {
    to.setClusterId(reply.cluster_id.value());
    to.setAccessControl(reply.access_control);
    if (const auto* answer = std::get_if<raft::AdminAnswer>(&reply.answer)) {
      write_admin_answer(to.initAnswer(), *answer);
    } else {
      to.setNotNow(wire::as_capnp(std::get<NotNow>(reply.answer).reason));
    }
  });
}

Result<JoinReply> decode_join_reply(const Bytes& frame) {
  return decode_frame<proto::JoinReply>(frame, read_join_reply);
}

Bytes encode_join_token(const JoinToken& token) {
  return encode_frame<proto::JoinToken>(kSmallBodyBytes, [&](auto to) {
    to.setServerId(wire::as_capnp(token.id.name()));
    to.setToken(token.token);
  });
}

Result<JoinToken> decode_join_token(const Bytes& frame) {
  return decode_frame<proto::JoinToken>(frame, read_token);
}

}  // namespace anchor::codec
