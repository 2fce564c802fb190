#include "server/etcd/handlers/etcd_queues.h"

#include <optional>
#include <utility>

#include "server/process/system.h"

namespace anchor::etcd {
namespace {

bool is_older(const kv::Item& a, const kv::Item& b) {
  return std::pair(a.create_revision(), a.key()) < std::pair(b.create_revision(), b.key());
}

// Deletes the key of a call that has given up, unless a later call has written it again. The lease
// may never expire, so the delete is retried while there is no leader.
void leave_queue(Calls& calls, const kv::Delete& erase, int attempts_left) {
  calls.node().submit(
      kv::Command(erase), Caller::server(), [&calls, erase, attempts_left](const Outcome& outcome) {
        if (attempts_left == 0 || !server::has_no_result(outcome)) return;
        calls.later(
            [&calls, erase, attempts_left] { leave_queue(calls, erase, attempts_left - 1); });
      });
}

}  // namespace

kv::KeyRange queue_of(const std::string& name) {
  return kv::KeyRange::of_prefix(name + "/");
}

std::expected<kv::ItemRef, Status> find_in_queue(const kv::RangeView& queue,
                                                 const kv::Item* before) {
  constexpr std::size_t kMostKeys = 65'536;
  if (queue.count() > kMostKeys)
    return std::unexpected(
        Status{Code::kResourceExhausted, "more than 65,536 keys begin with this name"});
  const kv::ItemRef* found = nullptr;
  for (kv::RangeView::Reader reader(queue); reader.peek();) {
    const kv::ItemRef& item = reader.next();
    if (before != nullptr && !is_older(*item, *before)) continue;
    if (found == nullptr || is_older(*item, **found) == (before == nullptr)) found = &item;
  }
  return found != nullptr ? *found : kv::ItemRef();
}

// Has at most one request to the replica, or one watch, at a time.
class Queues::Waiter final : public std::enable_shared_from_this<Waiter>,
                             private server::WatchPump::Reader {
 public:
  Waiter(Queues& owner, const Call& call, const Request& request, pb::CampaignRequest asked)
      : needs_leader(request.needs_leader),
        deadline(
            request.timeout.transform([](Duration time) { return server::boottime_now() + time; })),
        owner_(owner),
        calls_(owner.calls_),
        call_(call),
        locks_(request.method == Method::kLock),
        asked_(std::move(asked)) {}

  // As in etcd, a call without a lease gets one of a minute.
  void begin() {
    if (asked_.lease() != 0) return put_key();
    ask(kv::Command(kv::GrantLease{60s}), [this](const Outcome& outcome) {
      const auto* granted = result_in<kv::LeaseGranted>(outcome);
      if (granted == nullptr) return fail(calls_.status_of(call_, outcome));
      asked_.set_lease(kv::etcd_id_of(granted->id));
      if (!answered_) put_key();
    });
  }

  void look() {
    watch_.reset();
    if (answered_) return;
    ask(Read{.of = queue_of(asked_.name())}, [this](const Outcome& outcome) {
      if (answered_) return;
      if (const auto* read = std::get_if<RangeRead>(&outcome)) return judge(*read);
      if (!server::has_no_result(outcome)) return fail(calls_.status_of(call_, outcome));
      calls_.later([self = shared_from_this()] { self->look(); });
    });
  }

  void fail(const Status& status) {
    if (answered_) return;
    const auto self = end();
    calls_.fail(call_, status);
    leave();
  }

  const bool needs_leader;
  const std::optional<Instant> deadline;

 private:
  template <typename Wanted>
  static const Wanted* result_in(const Outcome& outcome) {
    const auto* applied = std::get_if<WriteApplied>(&outcome);
    return applied != nullptr ? std::get_if<Wanted>(&applied->result) : nullptr;
  }
  void ask(RequestBody body, std::function<void(const Outcome&)> answered) {
    calls_.node().submit(std::move(body), call_.caller,
                         [self = shared_from_this(), answered = std::move(answered)](
                             const Outcome& outcome) { answered(outcome); });
  }
  std::string key() const { return kv::key_in_queue(asked_.name(), asked_.lease()); }

  // A key that exists keeps its place.
  void put_key() {
    const kv::Put put{.key = key(),
                      .value = Bytes::copy_of(locks_ ? "" : asked_.value()),
                      .condition = kv::Always{},
                      .want_previous = true,
                      .lease = kv::lease_of_etcd_id(asked_.lease())};
    ask(kv::Command(put), [this](const Outcome& outcome) {
      const auto* done = result_in<kv::PutDone>(outcome);
      if (done == nullptr) return fail(calls_.status_of(call_, outcome));
      written_ = done->revision;
      may_hold_ = static_cast<bool>(done->previous);
      answered_ ? leave() : look();
    });
  }

  void judge(const RangeRead& read) {
    const auto first = find_in_queue(read.view);
    if (!first) return fail(first.error());
    const std::string own_key = key();
    kv::RangeView::Reader reader(read.view);
    while (reader.peek() && reader.peek()->key() != own_key) reader.next();
    const kv::ItemRef own = reader.peek();
    if (!own) {
      return fail(
          {Code::kUnknown, locks_ ? "mutex: session is expired" : "election: the lease has ended"});
    }
    const kv::ItemRef before = *find_in_queue(read.view, own.get());
    if (!before) return own->mod_revision() == written_ ? succeed(*own, read.revision) : claim(own);
    may_hold_ = false;
    watch_.emplace(
        owner_.pump_,
        owner_.pump_.open({.keys = {.key = std::string(before->key()), .shows_puts = false},
                           .from = read.revision.next(),
                           .caller = call_.caller,
                           .reads_ahead = true},
                          *this));
  }

  // Another call with the same lease has written the key last, and would delete it when it gives
  // up.
  void claim(const kv::ItemRef& own) {
    may_hold_ = true;
    const kv::Put put{.key = key(),
                      .value = Bytes::copy_of(own->value()),
                      .condition = kv::IfModRevision{own->mod_revision()},
                      .lease = own->lease()};
    ask(kv::Command(put), [this, own](const Outcome& outcome) {
      if (answered_) return;
      if (const auto* done = result_in<kv::PutDone>(outcome)) return succeed(*own, done->revision);
      if (result_in<kv::ConditionFailed>(outcome) == nullptr && !server::has_no_result(outcome))
        return fail(calls_.status_of(call_, outcome));
      calls_.later([self = shared_from_this()] { self->look(); });
    });
  }

  void succeed(const kv::Item& own, kv::Revision revision) {
    const auto self = end();
    if (locks_) {
      pb::LockResponse response;
      *response.mutable_header() = calls_.header(revision);
      response.set_key(key());
      return calls_.answer(call_, std::move(response));
    }
    pb::CampaignResponse response;
    *response.mutable_header() = calls_.header(revision);
    pb::LeaderKey& leader = *response.mutable_leader();
    leader.set_name(asked_.name());
    leader.set_key(key());
    leader.set_rev(static_cast<std::int64_t>(own.create_revision().value()));
    leader.set_lease(asked_.lease());
    calls_.answer(call_, std::move(response));
  }

  // Removes this object from its owner. The result keeps it alive.
  std::shared_ptr<Waiter> end() {
    answered_ = true;
    watch_.reset();
    if (deadline) owner_.deadlines_.erase({*deadline, call_.ticket});
    if (--owner_.counts_[call_.ticket.connection] == 0)
      owner_.counts_.erase(call_.ticket.connection);
    return std::move(owner_.waiters_.extract(call_.ticket).mapped());
  }
  void leave() {
    constexpr int kAttempts = 100;
    if (written_ != kv::Revision() && !may_hold_)
      leave_queue(calls_, {key(), kv::IfModRevision{written_}}, kAttempts);
  }
  void changed(WatchId /*id*/, server::WatchPump::State /*from*/,
               server::WatchPump::State to) override {
    if (to == server::WatchPump::State::kReady) owner_.due_.insert(call_.ticket);
  }

  Queues& owner_;
  Calls& calls_;
  const Call call_;
  const bool locks_;
  pb::CampaignRequest asked_;
  kv::Revision written_;   // zero until the key is in the queue
  bool may_hold_ = false;  // an earlier call has written the key, and may have succeeded
  std::optional<ScopedWatch> watch_;
  bool answered_ = false;
};

void Queues::enter(const Call& call, const Request& request) {
  // A connection's other calls, such as Unlock, wait while 1,024 have no answer.
  constexpr std::size_t kMostOfConnection = 512;
  pb::CampaignRequest asked;
  if (!calls_.take_message(call, request, asked)) return;
  if (kv::key_in_queue(asked.name(), INT64_MIN).size() > kv::kKeyBytes ||
      asked.value().size() > kv::kValueBytes) {
    return calls_.fail(call, request_too_large());
  }
  std::size_t& count = counts_[call.ticket.connection];
  if (count == kMostOfConnection) return calls_.fail(call, too_many_requests());
  ++count;
  const auto waiter = std::make_shared<Waiter>(*this, call, request, std::move(asked));
  waiters_.emplace(call.ticket, waiter);
  if (waiter->deadline) deadlines_.emplace(*waiter->deadline, call.ticket);
  waiter->begin();
}

void Queues::abandon(io::HttpTicket ticket) {
  const auto found = waiters_.find(ticket);
  if (found != waiters_.end()) found->second->fail({Code::kUnknown, "context canceled"});
}

void Queues::fail_all(const Status& status, bool only_if_leader_needed) {
  for (const auto& [ticket, waiter] : Waiters(waiters_)) {
    if (waiter->needs_leader || !only_if_leader_needed) waiter->fail(status);
  }
}

void Queues::turn() {
  for (const io::HttpTicket ticket : std::exchange(due_, {})) {
    if (const auto found = waiters_.find(ticket); found != waiters_.end()) found->second->look();
  }
}

void Queues::tick(Instant now) {
  while (!deadlines_.empty() && deadlines_.begin()->first <= now)
    waiters_.at(deadlines_.begin()->second)->fail(deadline_exceeded());
}

}  // namespace anchor::etcd
