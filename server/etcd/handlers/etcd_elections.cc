#include <deque>
#include <memory>
#include <utility>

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

// Sends each value that a leader proclaims. Follows the leader's key, or while there is none the
// whole queue.
class ObserveStream final : public Stream, private server::WatchPump::Reader {
 public:
  ObserveStream(Streams& streams, server::WatchPump& pump, const Call& call, bool needs_leader,
                std::string name)
      : Stream(streams, call, needs_leader), pump_(pump), name_(std::move(name)) {}

  void look() {
    watch_.reset();
    calls_.node().submit(Read{.of = queue_of(name_)}, call_.caller,
                         [this, alive = weak_from_this()](const Outcome& outcome) {
                           if (!alive.expired()) take_queue(outcome);
                         });
  }

 private:
  void take_queue(const Outcome& outcome) {
    if (const kv::Denied* denied = denial_in(outcome)) return deny(*denied);
    const auto* read = std::get_if<RangeRead>(&outcome);
    if (read == nullptr) {
      return calls_.later([this, alive = weak_from_this()] {
        if (!alive.expired() && !failed()) look();
      });
    }
    const auto leader = find_in_queue(read->view);
    if (!leader) return fail(leader.error());
    has_leader_ = static_cast<bool>(*leader);
    if (has_leader_) show(*leader);
    const WatchedKeys keys{has_leader_ ? std::string((*leader)->key()) : name_ + "/", !has_leader_};
    watch_.emplace(pump_, pump_.open({keys, read->revision.next(), call_.caller, true}, *this));
    wake();
  }

  void take_events() {
    const auto taken = pump_.take(watch_->id, io::kPartBytes, false);
    if (const auto* denied = std::get_if<kv::Denied>(&taken)) return deny(*denied);
    const auto* read = std::get_if<Watches::Events>(&taken);
    if (read == nullptr) return look();
    for (const Watches::Event& event : read->events) {
      if (!has_leader_ || !event.change.after) return look();
      show(event.change.after);
    }
  }

  void show(const kv::ItemRef& leader) {
    if (std::exchange(shown_, leader->mod_revision()) != leader->mod_revision())
      unsent_.push_back(leader);
  }

  std::optional<StreamResponse> next_response() override {
    while (unsent_.empty() && watch_ && !failed() &&
           pump_.state(watch_->id) == server::WatchPump::State::kReady) {
      take_events();
    }
    if (unsent_.empty()) return std::nullopt;
    const kv::ItemRef leader = std::move(unsent_.front());
    unsent_.pop_front();
    StreamResponse response = response_of(leader_response(calls_, *leader, leader->mod_revision()));
    response.size_bytes += leader->value().size();
    return response;
  }
  bool done() const override { return false; }

  void changed(WatchId /*id*/, server::WatchPump::State /*from*/,
               server::WatchPump::State to) override {
    if (to == server::WatchPump::State::kReady) wake();
  }

  server::WatchPump& pump_;
  const std::string name_;
  std::optional<ScopedWatch> watch_;
  bool has_leader_ = false;
  kv::Revision shown_;
  std::deque<kv::ItemRef> unsent_;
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
  if (!kv::valid_key(leader.key()) || leader.rev() <= 0)
    return calls.fail(call, {Code::kUnknown, R"("leader" field must be provided)"});
  if (asked.value().size() > kv::kValueBytes) return calls.fail(call, request_too_large());
  const bool resigns = request.method == Method::kResign;
  kv::Transaction change;
  change.compare.push_back({.key = leader.key(),
                            .target = kv::CompareTarget::kCreateRevision,
                            .with = static_cast<std::uint64_t>(leader.rev())});
  if (resigns) {
    change.success.emplace_back(kv::DeleteOperation{kv::KeyRange::of_key(leader.key())});
  } else {
    change.success.emplace_back(kv::PutOperation{leader.key(), Bytes::copy_of(asked.value()), false,
                                                 kv::lease_of_etcd_id(leader.lease()), false,
                                                 /*keeps_lease=*/leader.lease() == 0});
  }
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
  calls.submit<RangeRead>(call, Read{.of = queue_of(asked.name())},
                          [&calls, call](const RangeRead& read) {
                            const auto leader = find_in_queue(read.view);
                            if (!leader) return calls.fail(call, leader.error());
                            if (!*leader)
                              return calls.fail(call, {Code::kUnknown, "election: no leader"});
                            calls.answer(call, leader_response(calls, **leader, read.revision));
                          });
}

void observe(Calls& calls, Streams& streams, server::WatchPump& pump, const Call& call,
             const Request& request) {
  pb::CampaignRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  if (asked.name().size() > kv::kKeyBytes) return calls.fail(call, request_too_large());
  const auto stream =
      std::make_shared<ObserveStream>(streams, pump, call, request.needs_leader, asked.name());
  stream->look();
  streams.open(stream, request);
}

}  // namespace anchor::etcd
