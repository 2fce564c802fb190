#include "tests/chaos/etcd_requests.h"

#include <algorithm>

#include "proto/etcd.pb.h"

namespace anchor::chaos {
namespace {

namespace pb = etcd::pb;
using io::GrpcCode;
using Kind = Operation::Kind;
using Outcome = Operation::Outcome;

// In etcd's API only a transaction can have a condition.
bool needs_txn(const Request& request) {
  return request.form == Request::Form::kTransaction || request.parts.front().condition.has_value();
}

// --- To a server --------------------------------------------------------------------------------

pb::RangeRequest range_of(const Request& request) {
  const bool list = request.form == Request::Form::kList;
  pb::RangeRequest range;
  range.set_key(list ? "k" : key_name(request.parts.front().key));
  if (list) range.set_range_end("l");
  range.set_revision(static_cast<std::int64_t>(request.at.value_or(0)));
  range.set_serializable(request.parts.front().kind == Kind::kStaleRead && !request.at);
  return range;
}

pb::PutRequest put_of(const Operation& operation) {
  pb::PutRequest put;
  put.set_key(key_name(operation.key));
  put.set_value(std::to_string(operation.value));
  return put;
}

pb::DeleteRangeRequest delete_of(const Request& request) {
  pb::DeleteRangeRequest erase;
  erase.set_key(key_name(request.parts.front().key));
  if (request.form == Request::Form::kRange) {
    erase.set_range_end(key_name(request.parts.back().key) + "0");
  }
  erase.set_prev_kv(true);
  return erase;
}

// If a condition fails, the answer shows each key instead.
pb::TxnRequest txn_of(const Request& request) {
  pb::TxnRequest txn;
  for (const Operation& part : request.parts) {
    const std::string key = key_name(part.key);
    if (part.condition) {
      pb::Compare& compare = *txn.add_compare();
      compare.set_key(key);
      compare.set_target(pb::Compare::MOD);
      compare.set_mod_revision(static_cast<std::int64_t>(*part.condition));
    }
    if (part.kind == Kind::kPut) {
      *txn.add_success()->mutable_request_put() = put_of(part);
    } else {
      txn.add_success()->mutable_request_delete_range()->set_key(key);
    }
    txn.add_failure()->mutable_request_range()->set_key(key);
  }
  return txn;
}

// --- From a server ------------------------------------------------------------------------------

void take_found(const pb::RangeResponse& response, Operation& part) {
  for (const pb::KeyValue& found : response.kvs()) {
    if (found.key() != key_name(part.key)) continue;
    part.key_revision = found.mod_revision();
    // A put that did not happen keeps the value that it would have written.
    if (part.kind != Kind::kPut) part.value = number_in(found.value());
  }
}

void take_written(Operation& put) {
  put.effective = true;
  put.key_revision = put.revision;
}

bool take_response(const pb::RangeResponse& response, Request& request) {
  if (request.at) request.present = std::exchange(request.parts.front().revision, *request.at);
  for (Operation& part : request.parts) take_found(response, part);
  return response.count() == response.kvs_size();
}

bool take_response(const pb::PutResponse& /*response*/, Request& request) {
  take_written(request.parts.front());
  return true;
}

bool take_response(const pb::DeleteRangeResponse& response, Request& request) {
  for (Operation& part : request.parts) {
    for (const pb::KeyValue& deleted : response.prev_kvs()) {
      part.effective |= deleted.key() == key_name(part.key);
    }
  }
  return response.deleted() == std::ranges::count_if(request.parts, &Operation::effective);
}

bool take_response(const pb::TxnResponse& response, Request& request) {
  if (response.responses_size() != std::ssize(request.parts)) return false;
  for (int i = 0; i < response.responses_size(); ++i) {
    Operation& part = request.parts[i];
    if (!response.succeeded()) {
      part.outcome = Outcome::kConditionFailed;
      take_found(response.responses(i).response_range(), part);
    } else if (part.kind == Kind::kPut) {
      take_written(part);
    } else {
      part.effective = response.responses(i).response_delete_range().deleted() == 1;
    }
  }
  return true;
}

template <typename Response>
bool take_as(const GrpcAnswer& answer, Request& request) {
  Response response;
  if (!response.ParseFromString(answer.message)) return false;
  for (Operation& part : request.parts) {
    part.outcome = Outcome::kDone;
    part.revision = response.header().revision();
  }
  return take_response(response, request);
}

// In etcd's protocol only the text tells "no leader" from an unknown outcome.
bool take_error(const GrpcAnswer& answer, Request& request) {
  if (answer.error == GrpcCode::kResourceExhausted || answer.message == "etcdserver: no leader") {
    for (Operation& part : request.parts) part.outcome = Outcome::kRefused;
  }
  return is_transient(answer) || (request.at && answer.error == GrpcCode::kOutOfRange);
}

}  // namespace

GrpcRequest to_grpc(const Request& request) {
  const std::string service = "/etcdserverpb.KV/";
  const Operation& first = request.parts.front();
  if (!request.writes()) return {service + "Range", range_of(request).SerializeAsString()};
  if (needs_txn(request)) return {service + "Txn", txn_of(request).SerializeAsString()};
  if (first.kind == Kind::kPut) return {service + "Put", put_of(first).SerializeAsString()};
  return {service + "DeleteRange", delete_of(request).SerializeAsString()};
}

bool take(const GrpcAnswer& answer, Request& request) {
  if (answer.error) return take_error(answer, request);
  if (!request.writes()) return take_as<pb::RangeResponse>(answer, request);
  if (needs_txn(request)) return take_as<pb::TxnResponse>(answer, request);
  if (request.parts.front().kind == Kind::kPut) return take_as<pb::PutResponse>(answer, request);
  return take_as<pb::DeleteRangeResponse>(answer, request);
}

bool is_transient(const GrpcAnswer& answer) {
  return answer.error == GrpcCode::kUnavailable || answer.error == GrpcCode::kResourceExhausted;
}

}  // namespace anchor::chaos
