#pragma once

// Translates etcd's transactions into the store's, and the results back. Put and DeleteRange are
// transactions with one operation.

#include <expected>
#include <stop_token>

#include "core/kv/commands/command.h"
#include "server/etcd/messages/etcd_ranges.h"
#include "server/options/etcd_limits.h"

namespace anchor::etcd {

// Returns what is wrong with the request; nullopt if it is valid.
std::optional<Status> check_put(const pb::PutRequest& request);

// Returns the transaction, or what is wrong with the request.
std::expected<kv::Transaction, Status> translate(const pb::TxnRequest& request,
                                                 const server::EtcdLimits& limits = {});
// Returns whether the request may be answered from this server's state, which has `revision`. A
// later revision that the request names may exist on another server.
bool is_serializable(const pb::TxnRequest& request, kv::Revision revision);

// A transaction that has run, with all that its response needs. Any thread may encode it.
struct FinishedTransaction {
  pb::TxnRequest request;
  // The call was Put or DeleteRange: the response is that of the only operation.
  bool single = false;
  kv::TransactionDone done{};
  pb::ResponseHeader header{};
  // A request to stop ends encode() with an error.
  std::stop_source stop{std::nostopstate};

  Effort effort() const;
  std::expected<Encoded, Status> encode(Form form, SortedCount& sorted) const;
};

}  // namespace anchor::etcd
