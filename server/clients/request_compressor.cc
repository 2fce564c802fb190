#include "server/clients/request_compressor.h"

#include <map>
#include <string_view>
#include <variant>

#include "core/base/crc32c.h"
#include "server/etcd/messages/etcd_transactions.h"

namespace anchor::server {
namespace {

using PutValues = std::multimap<std::string_view, ByteView>;

void add_puts(const etcd::pb::TxnRequest& transaction, PutValues& puts) {
  for (const auto* list : {&transaction.success(), &transaction.failure()}) {
    for (const etcd::pb::RequestOp& operation : *list) {
      if (operation.has_request_txn()) add_puts(operation.request_txn(), puts);
      if (operation.has_request_put())
        puts.emplace(operation.request_put().key(), as_bytes(operation.request_put().value()));
    }
  }
}

PutValues puts_of(const ParsedRequest& request) {
  PutValues puts;
  if (const auto* own = std::get_if<ReplicaRequest>(&request)) {
    if (const auto* command = std::get_if<kv::Command>(&own->body))
      kv::for_each_put(command->body,
                       [&](const auto& put) { puts.emplace(put.key, put.value.view()); });
  } else if (const auto* call = std::get_if<etcd::Request>(&request)) {
    const google::protobuf::Message* message = call->body.message.get();
    if (const auto* put = dynamic_cast<const etcd::pb::PutRequest*>(message))
      puts.emplace(put->key(), as_bytes(put->value()));
    if (const auto* transaction = dynamic_cast<const etcd::pb::TxnRequest*>(message))
      add_puts(*transaction, puts);
  }
  return puts;
}

}  // namespace

void RequestCompressor::follow(const kv::Compression& compression) {
  rules_ = compression;
  rules_.drop_all();
  compressor_.reset();
  if (compression.current()) compressor_.emplace(compression.current());
}

PreparedValues RequestCompressor::prepare(const ParsedRequest& request) {
  PreparedValues prepared;
  if (!compressor_) return prepared;
  const PutValues puts = puts_of(request);
  for (const auto& [key, plain] : puts) {
    if (!io::may_compress(plain) || plain.size() > kv::kLargeValueBytes || rules_.excludes(key) ||
        std::next(puts.lower_bound(key)) != puts.upper_bound(key)) {
      continue;
    }
    prepared.dictionary = compressor_->dictionary();
    prepared.by_key.emplace(
        key, PreparedValues::Value{plain.size(), crc32c(plain), compressor_->compress(key, plain)});
  }
  return prepared;
}

}  // namespace anchor::server
