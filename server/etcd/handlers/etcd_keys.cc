#include <algorithm>
#include <memory>
#include <utility>

#include "server/etcd/handlers/etcd_handlers.h"
#include "server/etcd/messages/etcd_transactions.h"

// The methods of etcd's service KV.
namespace anchor::etcd {
namespace {

// While clients read their answers too slowly, only requests for many keys are refused.
bool returns_many(const pb::RangeRequest& request) {
  return !request.range_end().empty() && !request.count_only() && request.limit() != 1;
}
bool returns_many(const pb::TxnRequest& request) {
  const auto many = [](const pb::RequestOp& operation) {
    const pb::DeleteRangeRequest& erase = operation.request_delete_range();
    return returns_many(operation.request_range()) ||
           (erase.prev_kv() && !erase.range_end().empty()) ||
           (operation.has_request_txn() && returns_many(operation.request_txn()));
  };
  return std::ranges::any_of(request.success(), many) ||
         std::ranges::any_of(request.failure(), many);
}

// Runs `finished->request`, and fills in the rest of `finished`.
void run_transaction(Calls& calls, const Call& call,
                     const std::shared_ptr<FinishedTransaction>& finished,
                     const server::PreparedValues& values) {
  auto translated = translate(finished->request, calls.limits());
  if (!translated) return calls.fail(call, translated.error());
  kv::Transaction& transaction = *translated;
  if (calls.http().crowded(call.caller) && returns_many(finished->request)) {
    return calls.fail(call, too_many_requests());
  }
  auto answer = [&calls, call, finished](const kv::TransactionDone& done) {
    finished->done = done;
    finished->header = calls.header_for(done);
    const Effort effort = finished->effort();
    if (effort.exceeds_limit()) finished->stop = std::stop_source();
    auto encode = [finished, form = call.form](SortedCount& sorted) {
      return finished->encode(form, sorted);
    };
    calls.answer(call, effort, std::move(encode), finished->stop);
  };
  if (kv::returns_items(transaction)) calls.read_begun(call);
  if (!kv::only_reads(transaction))
    return calls.write<kv::TransactionDone>(call, std::move(transaction), values,
                                            std::move(answer));
  Read read =
      calls.backend().read_of(std::make_shared<const kv::Transaction>(std::move(transaction)),
                              is_serializable(finished->request, calls.store().revision()));
  calls.submit<kv::TransactionDone>(call, std::move(read), std::move(answer));
}

std::shared_ptr<FinishedTransaction> single_operation() {
  auto finished = std::make_shared<FinishedTransaction>();
  finished->single = true;
  finished->request.add_success();
  return finished;
}

}  // namespace

void range(Calls& calls, const Call& call, const Request& request) {
  const auto asked = std::make_shared<pb::RangeRequest>();
  if (!calls.take_message(call, request, *asked)) return;
  if (const auto fault = check_range(*asked)) return calls.fail(call, *fault);
  if (calls.http().crowded(call.caller) && returns_many(*asked)) {
    return calls.fail(call, too_many_requests());
  }
  Read read =
      calls.backend().read_of(range_of(asked->key(), asked->range_end()), asked->serializable());
  if (asked->revision() > 0) read.at_revision = kv::Revision(asked->revision());
  read.examined_keys = std::min<std::uint64_t>(examined_keys_of(*asked), kv::Work::kViewedKeysMost);
  if (!asked->range_end().empty()) calls.read_begun(call);
  calls.submit<RangeRead>(call, std::move(read), [&calls, call, asked](const RangeRead& found) {
    Effort effort;
    if (!asked->range_end().empty()) effort.add(found.view, *asked);
    pb::Response head;
    *head.mutable_header() = calls.header_for(found);
    calls.answer(call, effort,
                 [asked, view = found.view, head = std::move(head),
                  form = call.form](SortedCount& sorted) -> std::expected<Encoded, Status> {
                   Encoder encoder(form, false);
                   encoder.add(head);
                   if (add_range(encoder, *asked, view, sorted)) return encoder.finish();
                   return std::unexpected(too_many_requests());
                 });
  });
}

void put(Calls& calls, const Call& call, const Request& request,
         const server::PreparedValues& values) {
  pb::PutRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  if (const auto fault = check_put(asked)) return calls.fail(call, *fault);
  if (asked.ByteSizeLong() > calls.limits().request_bytes)
    return calls.fail(call, request_too_large());
  if (asked.ignore_value() || asked.ignore_lease() || asked.value().size() > kv::kValueBytes) {
    const auto finished = single_operation();
    finished->request.mutable_success(0)->mutable_request_put()->Swap(&asked);
    return run_transaction(calls, call, finished, values);
  }
  kv::Put command{.key = std::move(*asked.mutable_key()),
                  .value = Bytes::copy_of(asked.value()),
                  .condition = kv::Always{},
                  .want_previous = asked.prev_kv(),
                  .lease = kv::lease_of_etcd_id(asked.lease())};
  calls.write<kv::PutDone>(call, std::move(command), values,
                           [&calls, call](const kv::PutDone& done) {
                             pb::PutResponse response;
                             *response.mutable_header() = calls.header_for(done);
                             if (done.previous)
                               set_key_value(*response.mutable_prev_kv(), *done.previous);
                             calls.answer(call, std::move(response));
                           });
}

void delete_range(Calls& calls, const Call& call, const Request& request) {
  const auto finished = single_operation();
  pb::RequestOp& operation = *finished->request.mutable_success(0);
  if (calls.take_message(call, request, *operation.mutable_request_delete_range())) {
    run_transaction(calls, call, finished, {});
  }
}

void txn(Calls& calls, const Call& call, const Request& request,
         const server::PreparedValues& values) {
  const auto finished = std::make_shared<FinishedTransaction>();
  if (calls.take_message(call, request, finished->request))
    run_transaction(calls, call, finished, values);
}

// The history is in memory, so every compaction is physical.
void compact(Calls& calls, const Call& call, const Request& request) {
  pb::CompactionRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  if (asked.revision() < 0) return calls.fail(call, revision_compacted());
  calls.submit<kv::CompactionDone>(
      call, kv::Command(kv::Compact{kv::Revision(asked.revision())}),
      [&calls, call](const kv::CompactionDone& done) { calls.answer(call, done.revision); });
}

}  // namespace anchor::etcd
