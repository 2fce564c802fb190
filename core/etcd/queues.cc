#include "core/etcd/queues.h"

#include <utility>

namespace anchor::etcd {

// Has at most one request to the replica, or one watch, at a time.
class Queues::Waiter final : public std::enable_shared_from_this<Waiter>,
                             private WatchPump::Reader {
 public:
  Waiter(Queues& owner, CallId id, Entry entry, Answered answer)
      : owner_(owner),
        backend_(owner.backend_),
        id_(id),
        entry_(std::move(entry)),
        answer_(std::move(answer)) {}

  bool needs_leader() const { return entry_.needs_leader; }

  void begin() {
    if (entry_.lease != kv::LeaseId()) return put_key();
    ask(kv::Command(kv::GrantLease{60s}), [this](const Outcome& outcome) {
      const auto* granted = result_in<kv::LeaseGranted>(outcome);
      if (granted == nullptr) return fail(outcome);
      entry_.lease = granted->id;
      if (!answered_) put_key();
    });
  }

  void look() {
    watch_.reset();
    if (answered_) return;
    ask(Read{.of = queue_of(entry_.name), .examined_keys = owner_.limits_.keys},
        [this](const Outcome& outcome) {
          if (answered_) return;
          if (const auto* read = std::get_if<RangeRead>(&outcome)) return judge(*read);
          has_no_result(outcome) ? look_later() : fail(outcome);
        });
  }

  void fail(const Answer& failure) {
    if (answered_) return;
    const auto self = end();
    leave();
    answer_(failure);
  }

 private:
  RequestId ask(RequestBody body, std::function<void(const Outcome&)> answered) {
    return backend_.submit(std::move(body), entry_.caller,
                           [self = shared_from_this(), answered = std::move(answered)](
                               const Outcome& outcome) { answered(outcome); });
  }
  void look_later() {
    backend_.later([self = shared_from_this()] { self->look(); }, entry_.caller.sender);
  }
  std::string key() const { return kv::key_in_queue(entry_.name, kv::etcd_id_of(entry_.lease)); }

  // The view tells whether the key existed. It also makes the transaction an extended one, which
  // has a kv::Origin, by which this server recognizes it in the log.
  kv::Command put_command() const {
    kv::Transaction put;
    put.success.emplace_back(kv::ViewOperation{kv::KeyRange::of_key(key())});
    put.success.emplace_back(
        kv::PutOperation{.key = key(), .value = entry_.value, .lease = entry_.lease});
    return put;
  }

  // A key that exists keeps its place.
  void put_key() {
    put_ = ask(put_command(), [this](const Outcome& outcome) {
      owner_.cleanup_.put_answered(put_, outcome);
      const auto* done = result_in<kv::TransactionDone>(outcome);
      if (done == nullptr || done->results.empty()) return fail(outcome);
      const auto* before = std::get_if<kv::ViewResult>(&done->results.front());
      entered(done->revision, before == nullptr || before->view.count() > 0);
    });
    owner_.cleanup_.put_submitted(put_, key());
  }

  void entered(kv::Revision revision, bool existed) {
    written_ = revision;
    may_be_held_ = existed;
    answered_ ? leave() : look();
  }

  void judge(const RangeRead& read) {
    if (read.view.count() > owner_.limits_.keys) return fail(Failure::kTooManyKeys);
    const std::string own_key = key();
    kv::RangeView::Reader reader(read.view);
    while (reader.peek() && reader.peek()->key() != own_key) reader.next();
    const kv::ItemRef own = reader.peek();
    if (!own) return fail(Failure::kKeyGone);
    const kv::ItemRef before = predecessor_in(read.view, *own);
    if (!before) return own->mod_revision() == written_ ? succeed(*own, read.revision) : claim(own);
    may_be_held_ = false;
    watch_.emplace(
        owner_.pump_,
        owner_.pump_.open({.keys = {.key = std::string(before->key()), .shows_puts = false},
                           .from = read.revision.next(),
                           .caller = entry_.caller,
                           .reads_ahead = true},
                          *this));
  }

  // Another call with the same lease has written the key last, and would delete it when it gives
  // up.
  void claim(const kv::ItemRef& own) {
    const kv::Put put{.key = key(),
                      .value = Bytes::copy_of(own->copy_of_value()),
                      .condition = kv::IfModRevision{own->mod_revision()},
                      .lease = own->lease()};
    ask(kv::Command(put), [this, own](const Outcome& outcome) {
      if (answered_) return;
      if (const auto* done = result_in<kv::PutDone>(outcome)) return succeed(*own, done->revision);
      const bool overtaken = result_in<kv::ConditionFailed>(outcome) != nullptr;
      overtaken || has_no_result(outcome) ? look_later() : fail(outcome);
    });
  }

  void succeed(const kv::Item& own, kv::Revision revision) {
    const auto self = end();
    answer_(Acquired{{key(), own.create_revision(), entry_.lease}, revision});
  }

  // Removes this object from its owner. The result keeps it alive.
  std::shared_ptr<Waiter> end() {
    answered_ = true;
    watch_.reset();
    owner_.due_.erase(id_);
    if (entry_.deadline) owner_.deadlines_.erase({*entry_.deadline, id_});
    if (--owner_.counts_[id_.connection] == 0) owner_.counts_.erase(id_.connection);
    return std::move(owner_.waiters_.extract(id_).mapped());
  }
  void leave() {
    if (written_ != kv::Revision() && !may_be_held_) owner_.cleanup_.remove(key(), written_);
  }
  void changed(WatchId /*id*/, WatchPump::State /*from*/, WatchPump::State to) override {
    if (to == WatchPump::State::kReady) owner_.due_.insert(id_);
  }

  Queues& owner_;
  Backend& backend_;
  const CallId id_;
  Entry entry_;
  const Answered answer_;
  RequestId put_;
  kv::Revision written_;      // zero until the key is in the queue
  bool may_be_held_ = false;  // an earlier call has written the key, and may have succeeded
  std::optional<ScopedWatch> watch_;
  bool answered_ = false;
};

void Queues::enter(CallId id, Entry entry, Answered answered) {
  std::size_t& count = counts_[id.connection];
  if (count == limits_.calls_of_connection) return answered(Failure::kTooManyCalls);
  ++count;
  if (entry.deadline) deadlines_.emplace(*entry.deadline, id);
  const auto waiter = std::make_shared<Waiter>(*this, id, std::move(entry), std::move(answered));
  waiters_.emplace(id, waiter);
  waiter->begin();
}

void Queues::abandon(CallId id) {
  const auto found = waiters_.find(id);
  if (found != waiters_.end()) found->second->fail(Failure::kAbandoned);
}

void Queues::dismiss(bool only_if_leader_needed) {
  for (const auto& [id, waiter] : Waiters(waiters_)) {
    if (waiter->needs_leader() || !only_if_leader_needed) waiter->fail(Failure::kDismissed);
  }
}

void Queues::turn() {
  cleanup_.turn();
  for (const CallId id : std::exchange(due_, {})) waiters_.at(id)->look();
}

void Queues::tick(Instant now) {
  while (!deadlines_.empty() && deadlines_.begin()->first <= now)
    waiters_.at(deadlines_.begin()->second)->fail(Failure::kDeadline);
}

}  // namespace anchor::etcd
