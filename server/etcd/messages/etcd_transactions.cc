#include "server/etcd/messages/etcd_transactions.h"

#include <algorithm>
#include <utility>

namespace anchor::etcd {
namespace {

using Operations = google::protobuf::RepeatedPtrField<pb::RequestOp>;

// --- Checks -------------------------------------------------------------------------------------

std::optional<Status> check_transaction(const pb::TxnRequest& request, int length_limit);

std::optional<Status> check_operation(const pb::RequestOp& operation, int length_limit) {
  switch (operation.request_case()) {
    case pb::RequestOp::kRequestRange:
      return check_range(operation.request_range());
    case pb::RequestOp::kRequestPut:
      return check_put(operation.request_put());
    case pb::RequestOp::kRequestDeleteRange:
      if (!operation.request_delete_range().key().empty()) return std::nullopt;
      return invalid("key is not provided");
    case pb::RequestOp::kRequestTxn:
      return check_transaction(operation.request_txn(), length_limit);
    case pb::RequestOp::REQUEST_NOT_SET:
      break;
  }
  return invalid("key not found");
}

// A nested transaction may have as many elements in a list as its parent's longest list leaves.
std::optional<Status> check_transaction(const pb::TxnRequest& request, int length_limit) {
  length_limit -=
      std::max({request.compare_size(), request.success_size(), request.failure_size()});
  if (length_limit < 0) return invalid("too many operations in txn request");
  for (const pb::Compare& compare : request.compare()) {
    if (compare.key().empty()) return invalid("key is not provided");
    if (!pb::Compare::Result_IsValid(compare.result()) ||
        !pb::Compare::Target_IsValid(compare.target())) {
      return Status{Code::kInvalidArgument, "a comparison has an unknown result or target"};
    }
  }
  for (const Operations* list : {&request.success(), &request.failure()}) {
    for (const pb::RequestOp& operation : *list) {
      if (auto fault = check_operation(operation, length_limit)) return fault;
    }
  }
  return std::nullopt;
}

// --- Requests -----------------------------------------------------------------------------------

kv::CompareOperator operator_of(pb::Compare::Result result) {
  switch (result) {
    case pb::Compare::GREATER:
      return kv::CompareOperator::kGreater;
    case pb::Compare::LESS:
      return kv::CompareOperator::kLess;
    case pb::Compare::NOT_EQUAL:
      return kv::CompareOperator::kNotEqual;
    default:
      return kv::CompareOperator::kEqual;
  }
}

kv::Compare compare_of(const pb::Compare& from) {
  using enum kv::CompareOperator;
  kv::Compare compare{.key = from.key(), .compare = operator_of(from.result())};
  if (!from.range_end().empty())
    compare.range = range_of(std::exchange(compare.key, {}), from.range_end());
  const auto set_number = [&](kv::CompareTarget target, std::int64_t number) {
    compare.target = target;
    compare.with = static_cast<std::uint64_t>(number);
    // A negative number is below all of the store's numbers, but above them once it is unsigned.
    if (number < 0 && compare.compare == kLess) {
      compare.compare = kGreater;
    } else if (number < 0 && compare.compare == kGreater) {
      compare.compare = kLess;
    }
  };
  if (from.target() == pb::Compare::VALUE) {
    compare.target = kv::CompareTarget::kValue;
    compare.with = Bytes::copy_of(from.value());
  } else if (from.target() == pb::Compare::VERSION) {
    set_number(kv::CompareTarget::kVersion, from.version());
  } else if (from.target() == pb::Compare::CREATE) {
    set_number(kv::CompareTarget::kCreateRevision, from.create_revision());
  } else if (from.target() == pb::Compare::MOD) {
    set_number(kv::CompareTarget::kModRevision, from.mod_revision());
  } else if (compare.compare == kEqual || compare.compare == kNotEqual) {
    compare.target = kv::CompareTarget::kLease;
    compare.with = kv::lease_of_etcd_id(from.lease()).value();
  } else {
    compare.target = kv::CompareTarget::kEtcdLease;
    compare.with = static_cast<std::uint64_t>(from.lease());
  }
  return compare;
}

kv::Transaction transaction_of(const pb::TxnRequest& request);

// Previous values are a view that precedes the write.
void append_operations(std::vector<kv::Operation>& list, const pb::RequestOp& from) {
  if (from.has_request_txn()) {
    list.emplace_back(transaction_of(from.request_txn()));
  } else if (from.has_request_put()) {
    const pb::PutRequest& put = from.request_put();
    if (put.prev_kv()) list.emplace_back(kv::ViewOperation{range_of(put.key(), "")});
    list.emplace_back(kv::PutOperation{.key = put.key(),
                                       .value = Bytes::copy_of(put.value()),
                                       .lease = kv::lease_of_etcd_id(put.lease()),
                                       .keeps_value = put.ignore_value(),
                                       .keeps_lease = put.ignore_lease()});
  } else if (from.has_request_delete_range()) {
    const pb::DeleteRangeRequest& erase = from.request_delete_range();
    kv::KeyRange range = range_of(erase.key(), erase.range_end());
    if (erase.prev_kv()) list.emplace_back(kv::ViewOperation{range});
    list.emplace_back(kv::DeleteOperation{std::move(range)});
  } else {
    const pb::RangeRequest& range = from.request_range();
    list.emplace_back(kv::ViewOperation{range_of(range.key(), range.range_end()),
                                        kv::Revision(std::max<std::int64_t>(range.revision(), 0))});
  }
}

kv::Transaction transaction_of(const pb::TxnRequest& request) {
  kv::Transaction transaction;
  for (const pb::Compare& each : request.compare()) transaction.compare.push_back(compare_of(each));
  for (const auto& each : request.success()) append_operations(transaction.success, each);
  for (const auto& each : request.failure()) append_operations(transaction.failure, each);
  return transaction;
}

// --- Responses ----------------------------------------------------------------------------------

constexpr Field kResponses{pb::TxnResponse::kResponsesFieldNumber, "responses", true};
constexpr Field kPreviousList{pb::DeleteRangeResponse::kPrevKvsFieldNumber, "prev_kvs", true};

Field response_field_of(const pb::RequestOp& operation) {
  using Op = pb::ResponseOp;
  if (operation.has_request_range()) return {Op::kResponseRangeFieldNumber, "response_range"};
  if (operation.has_request_put()) return {Op::kResponsePutFieldNumber, "response_put"};
  if (operation.has_request_txn()) return {Op::kResponseTxnFieldNumber, "response_txn"};
  return {Op::kResponseDeleteRangeFieldNumber, "response_delete_range"};
}

bool changes_keys(const kv::OperationResult& result) {
  const auto* erase = std::get_if<kv::DeleteResult>(&result);
  return erase != nullptr ? erase->deleted > 0 : std::holds_alternative<kv::PutResult>(result);
}

// Walks a request and its results together.
class ResponseWriter {
 public:
  ResponseWriter(const FinishedTransaction& finished, Form form, SortedCount& sorted)
      : finished_(finished),
        results_(finished.done.results),
        sorted_(sorted),
        encoder_(form, false),
        revision_(finished.header.revision() - std::ranges::any_of(results_, changes_keys)) {}

  std::expected<Encoded, Status> write() {
    if (finished_.single) {
      write(finished_.request.success(0));
    } else {
      write(finished_.request, finished_.done.succeeded, finished_.header);
    }
    if (error_) return std::unexpected(*error_);
    return encoder_.finish();
  }

 private:
  // Returns the next result; null if it is of another kind, which only a faulty leader would send.
  template <typename Result>
  const Result* take() {
    const Result* result = at_ < results_.size() ? std::get_if<Result>(&results_[at_]) : nullptr;
    if (result == nullptr) {
      error_ = Status{Code::kInternal, "the store's answer does not fit the request"};
    } else if (changes_keys(results_[at_++])) {
      revision_ = finished_.header.revision();
    }
    return result;
  }

  // The header of an operation in a transaction has only the revision that the operation has seen.
  void set_header(pb::ResponseHeader& header) const {
    if (finished_.single) header = finished_.header;
    header.set_revision(revision_);
  }

  void write(const pb::TxnRequest& request, bool succeeded, const pb::ResponseHeader& header) {
    pb::TxnResponse head;
    *head.mutable_header() = header;
    head.set_succeeded(succeeded);
    encoder_.add(head);
    for (const pb::RequestOp& operation : succeeded ? request.success() : request.failure()) {
      encoder_.begin(kResponses);
      encoder_.begin(response_field_of(operation));
      write(operation);
      encoder_.end();
      encoder_.end();
    }
  }

  void write(const pb::RequestOp& operation) {
    if (finished_.stop.stop_requested()) error_ = answer_dropped();
    if (error_) return;
    if (operation.has_request_range()) return write(operation.request_range());
    if (operation.has_request_put()) return write(operation.request_put());
    if (operation.has_request_delete_range()) return write(operation.request_delete_range());
    const auto* nested = take<kv::NestedResult>();
    if (nested != nullptr) write(operation.request_txn(), nested->succeeded, {});
  }

  void write(const pb::RangeRequest& request) {
    pb::Response head;
    set_header(*head.mutable_header());
    encoder_.add(head);
    const auto* viewed = take<kv::ViewResult>();
    if (viewed != nullptr && !add_range(encoder_, request, viewed->view, sorted_))
      error_ = answer_dropped();
  }

  void write(const pb::PutRequest& request) {
    const auto* before = request.prev_kv() ? take<kv::ViewResult>() : nullptr;
    if (take<kv::PutResult>() == nullptr) return;
    const kv::ItemRef previous =
        before != nullptr ? kv::RangeView::Reader(before->view).peek() : kv::ItemRef();
    pb::PutResponse response;
    set_header(*response.mutable_header());
    if (previous) set_key_value(*response.mutable_prev_kv(), *previous);
    encoder_.add(response);
  }

  void write(const pb::DeleteRangeRequest& request) {
    const auto* before = request.prev_kv() ? take<kv::ViewResult>() : nullptr;
    const auto* erase = take<kv::DeleteResult>();
    if (erase == nullptr) return;
    pb::DeleteRangeResponse head;
    set_header(*head.mutable_header());
    head.set_deleted(static_cast<std::int64_t>(erase->deleted));
    encoder_.add(head);
    if (before != nullptr) encoder_.add_list(kPreviousList, elements_of(before->view));
  }

  const FinishedTransaction& finished_;
  const std::vector<kv::OperationResult>& results_;
  SortedCount& sorted_;
  Encoder encoder_;
  std::size_t at_ = 0;
  std::int64_t revision_;  // after the results before `at_`
  std::optional<Status> error_;
};

}  // namespace

std::optional<Status> check_put(const pb::PutRequest& request) {
  if (request.key().empty()) return invalid("key is not provided");
  if (request.ignore_value() && !request.value().empty()) return invalid("value is provided");
  if (request.ignore_lease() && request.lease() != 0) return invalid("lease is provided");
  if (request.key().size() > kv::kKeyBytes) {
    return Status{Code::kInvalidArgument, "a key has at most 4096 bytes in anchor"};
  }
  return std::nullopt;
}

std::expected<kv::Transaction, Status> translate(const pb::TxnRequest& request,
                                                 const server::EtcdLimits& limits) {
  // Ranges and previous values repeat their keys, so a command may be larger than its request.
  constexpr std::size_t kCommandBytes = 2 * kv::kLargeValueBytes;
  if (auto fault = check_transaction(request, static_cast<int>(limits.transaction_operations))) {
    return std::unexpected(*std::move(fault));
  }
  kv::Transaction transaction = transaction_of(request);
  if (request.ByteSizeLong() > limits.request_bytes ||
      kv::command_bytes(transaction) > kCommandBytes) {
    return std::unexpected(request_too_large());
  }
  if (std::string fault = kv::fault_in(transaction, kv::kFeatureLevel); !fault.empty()) {
    if (kv::may_write_twice(transaction)) {
      return std::unexpected(invalid("duplicate key given in txn request"));
    }
    return std::unexpected(Status{Code::kInvalidArgument, std::move(fault)});
  }
  return transaction;
}

bool is_serializable(const pb::TxnRequest& request, kv::Revision revision) {
  const auto stale = [revision](const pb::RequestOp& each) {
    const pb::RangeRequest& range = each.request_range();
    return range.serializable() && std::cmp_less_equal(range.revision(), revision.value());
  };
  return request.success_size() + request.failure_size() > 0 &&
         std::ranges::all_of(request.success(), stale) &&
         std::ranges::all_of(request.failure(), stale);
}

Effort FinishedTransaction::effort() const {
  Effort effort;
  for (const kv::OperationResult& result : done.results) {
    if (const auto* viewed = std::get_if<kv::ViewResult>(&result)) effort.add(viewed->view);
  }
  return effort;
}

std::expected<Encoded, Status> FinishedTransaction::encode(Form form, SortedCount& sorted) const {
  return ResponseWriter(*this, form, sorted).write();
}

}  // namespace anchor::etcd
