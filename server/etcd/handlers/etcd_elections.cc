#include <memory>
#include <utility>

#include "core/etcd/observer.h"
#include "server/etcd/handlers/etcd_handlers.h"
#include "server/etcd/handlers/etcd_queues.h"

// The methods for locks and elections that do not wait in a queue (etcd_queues.h).
namespace anchor::etcd {
namespace {

pb::LeaderResponse leader_response(Calls& calls, const kv::Item& leader, kv::Revision revision) {
  pb::LeaderResponse response;
  *response.mutable_header() = calls.header(revision);
  set_key_value(*response.mutable_kv(), leader);
  return response;
}

class ObserveStream final : public Stream {
 public:
  ObserveStream(Streams& streams, WatchPump& pump, const Call& call, bool needs_leader,
                std::string name)
      : Stream(streams, call, needs_leader),
        observer_(calls_.backend(), pump, {std::move(name), call.caller}, [this] { wake(); }) {}

 private:
  std::optional<StreamResponse> next_response() override {
    const std::optional<Observer::Response> next = observer_.next();
    if (!next) return std::nullopt;
    if (!std::holds_alternative<kv::ItemRef>(*next)) {
      const auto* denied = std::get_if<kv::Denied>(&*next);
      denied != nullptr ? deny(*denied) : fail(queue_too_long());
      return std::nullopt;
    }
    const kv::Item& leader = *std::get<kv::ItemRef>(*next);
    StreamResponse response = response_of(leader_response(calls_, leader, leader.mod_revision()));
    response.size_bytes += leader.value_size();
    return response;
  }
  bool done() const override { return false; }

  Observer observer_;
};

}  // namespace

void unlock(Calls& calls, const Call& call, const Request& request) {
  pb::UnlockRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  if (!kv::valid_key(asked.key())) return calls.fail(call, invalid("key is not provided"));
  calls.submit<kv::DeleteDone>(
      call, kv::Command(kv::Delete{asked.key(), kv::Always{}}),
      [&calls, call](const kv::DeleteDone& done) { calls.answer(call, done.revision); });
}

void act_as_leader(Calls& calls, const Call& call, const Request& request) {
  pb::ProclaimRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  const pb::LeaderKey& leader = asked.leader();
  if (!kv::valid_key(leader.key()))
    return calls.fail(call, {Code::kUnknown, R"("leader" field must be provided)"});
  if (asked.value().size() > kv::kValueBytes) return calls.fail(call, request_too_large());
  const bool resigns = request.method == Method::kResign;
  const LeaderKey key{leader.key(), kv::Revision(leader.rev()),
                      kv::lease_of_etcd_id(leader.lease())};
  kv::Transaction change =
      resigns ? resignation(key) : proclamation(key, Bytes::copy_of(asked.value()));
  calls.submit<kv::TransactionDone>(call, kv::Command(std::move(change)),
                                    [&calls, call, resigns](const kv::TransactionDone& done) {
                                      if (done.succeeded || resigns)
                                        return calls.answer(call, done.revision);
                                      calls.fail(call, {Code::kUnknown, "election: not leader"});
                                    });
}

void election_leader(Calls& calls, const Call& call, const Request& request) {
  pb::CampaignRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  calls.submit<RangeRead>(call, Read{.of = queue_of(asked.name()), .examined_keys = kQueueKeys},
                          [&calls, call](const RangeRead& read) {
                            if (read.view.count() > kQueueKeys)
                              return calls.fail(call, queue_too_long());
                            const kv::ItemRef leader = first_in(read.view);
                            if (!leader)
                              return calls.fail(call, {Code::kUnknown, "election: no leader"});
                            calls.answer(call, leader_response(calls, *leader, read.revision));
                          });
}

void observe(Calls& calls, Streams& streams, WatchPump& pump, const Call& call,
             const Request& request) {
  pb::CampaignRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  if (asked.name().size() > kv::kKeyBytes) return calls.fail(call, request_too_large());
  const auto stream =
      std::make_shared<ObserveStream>(streams, pump, call, request.needs_leader, asked.name());
  streams.open(stream, request);
}

}  // namespace anchor::etcd
