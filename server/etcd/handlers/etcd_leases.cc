#include <algorithm>
#include <chrono>
#include <deque>
#include <memory>
#include <utility>

#include "server/etcd/handlers/etcd_handlers.h"

// The methods of etcd's service Lease.
namespace anchor::etcd {
namespace {

std::int64_t whole_seconds(Duration duration) {
  return std::chrono::floor<std::chrono::seconds>(duration).count();
}

pb::LeaseResponse lease_response(Calls& calls, kv::LeaseId id, std::int64_t ttl) {
  pb::LeaseResponse response;
  *response.mutable_header() = calls.header();
  response.set_id(kv::etcd_id_of(id));
  response.set_ttl(ttl);
  return response;
}

// Renews a lease for each message, and answers in the order of the messages.
class KeepAliveStream final : public Stream {
 public:
  KeepAliveStream(Streams& streams, const Call& call, bool needs_leader)
      : Stream(streams, call, needs_leader), window_(streams.room_for_renewals()) {}

 private:
  struct Renewal {
    kv::LeaseId id;
    std::optional<std::int64_t> ttl{};  // zero if there is no such lease; nullopt until it is known
  };

  void take(Decoded message) override {
    const auto* request = message_of<pb::LeaseId>(message);
    if (request == nullptr) return;
    renewals_.emplace_back(kv::lease_of_etcd_id(request->id()));
    ++unsent_;
    send_waiting();
  }

  void send_waiting() {
    while (unsent_ > 0 && !failed() && window_.enter())
      send(renewals_[renewals_.size() - unsent_--]);
  }

  void send(Renewal& renewal) {
    // The deque keeps the renewal in its place until it has a TTL.
    calls_.backend().call(kv::LeaseQuery{renewal.id, true}, call_.caller,
                          [this, &renewal, alive = weak_from_this()](const Outcome& outcome) {
                            if (!alive.expired()) answered(renewal, outcome);
                          });
  }

  void answered(Renewal& renewal, const Outcome& outcome) {
    window_.leave();
    const auto* done = std::get_if<LeaseQueryDone>(&outcome);
    if (done == nullptr) {
      const kv::Denied* denied = denial_in(outcome);
      return denied != nullptr ? deny(*denied)
                               : fail(worth_repeating(calls_.status_of(call_, outcome)));
    }
    renewal.ttl = done->answer ? whole_seconds(done->answer->ttl) : 0;
    send_waiting();
    wake();
  }

  std::optional<StreamResponse> next_response() override {
    if (renewals_.empty() || !renewals_.front().ttl) return std::nullopt;
    const Renewal renewal = renewals_.front();
    renewals_.pop_front();
    taken();
    return response_of(lease_response(calls_, renewal.id, *renewal.ttl));
  }

  bool done() const override { return renewals_.empty(); }

  std::deque<Renewal> renewals_;
  std::size_t unsent_ = 0;  // the last of `renewals_`
  RenewalWindow window_;
};

// The leader names only the first keys of a lease. This server's own state has all.
void answer_with_all_keys(Calls& calls, const Call& call, kv::LeaseId id, pb::LeaseResponse head) {
  calls.read_begun(call);
  calls.submit<LeasesRead>(
      call, Read{.of = AllLeases{}},
      [&calls, call, id, head = std::move(head)](const LeasesRead& read) {
        calls.answer(call, Effort::of_list(read.leases.key_count(id)),
                     [call, id, response = head, leases = read.leases,
                      access = calls.store().access()](SortedCount& /*sorted*/) mutable {
                       for (std::string& key : leases.keys(id)) {
                         if (access.check(call.caller, kv::Right::kRead, key)) continue;
                         response.add_keys(std::move(key));
                       }
                       Encoder encoder(call.form, false);
                       encoder.add(response);
                       return encoder.finish();
                     });
      });
}

Elements ids_of(const LeasesRead& read) {
  const auto leases = std::make_shared<const kv::Tree>(read.leases.table().tree());
  return [leases, at = leases->begin(), owner = read.owner,
          element = pb::LeaseId()](ValuePart /*part*/) mutable -> const Message* {
    while (at.valid()) {
      const kv::Lease lease = *kv::Leases::lease_of(*at.item());
      at.next();
      if (owner && lease.owner != *owner) continue;
      element.set_id(kv::etcd_id_of(lease.id));
      return &element;
    }
    return nullptr;
  };
}

}  // namespace

void lease_grant(Calls& calls, const Call& call, const Request& request) {
  // etcd's own limits.
  constexpr std::int64_t kLeastTtl = 2;
  constexpr std::int64_t kRefusedAbove = 9'000'000'000;
  pb::LeaseGrantRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  if (asked.ttl() > kRefusedAbove) {
    return calls.fail(call, etcd_error(Code::kOutOfRange, "too large lease TTL"));
  }
  const std::chrono::seconds ttl(
      std::clamp(asked.ttl(), kLeastTtl, whole_seconds(kv::kLeaseTtlMost)));
  calls.submit<kv::LeaseGranted>(
      call, kv::Command(kv::GrantLease{ttl, kv::lease_of_etcd_id(asked.id())}),
      [&calls, call](const kv::LeaseGranted& granted) {
        calls.answer(call, lease_response(calls, granted.id, whole_seconds(granted.ttl)));
      });
}

void lease_revoke(Calls& calls, const Call& call, const Request& request) {
  pb::LeaseId asked;
  if (!calls.take_message(call, request, asked)) return;
  calls.submit<kv::LeaseRevoked>(
      call, kv::Command(kv::RevokeLease{kv::lease_of_etcd_id(asked.id())}),
      [&calls, call](const kv::LeaseRevoked& revoked) { calls.answer(call, revoked.revision); });
}

void lease_keep_alive(Streams& streams, const Call& call, const Request& request) {
  streams.open(std::make_shared<KeepAliveStream>(streams, call, request.needs_leader), request);
}

void lease_time_to_live(Calls& calls, const Call& call, const Request& request) {
  pb::LeaseTimeToLiveRequest asked;
  if (!calls.take_message(call, request, asked)) return;
  const kv::LeaseId id = kv::lease_of_etcd_id(asked.id());
  calls.submit<LeaseQueryDone>(
      call, kv::LeaseQuery{id},
      [&calls, call, id, keys = asked.keys()](const LeaseQueryDone& done) {
        if (!done.answer) return calls.answer(call, lease_response(calls, id, -1));
        const kv::LeaseStatus& lease = *done.answer;
        pb::LeaseResponse response = lease_response(calls, id, whole_seconds(lease.remaining));
        response.set_grantedttl(whole_seconds(lease.ttl));
        if (keys && lease.more_keys)
          return answer_with_all_keys(calls, call, id, std::move(response));
        if (keys) response.mutable_keys()->Add(lease.keys.begin(), lease.keys.end());
        calls.answer(call, std::move(response));
      });
}

void lease_leases(Calls& calls, const Call& call) {
  calls.read_begun(call);
  calls.submit<LeasesRead>(call, Read{.of = AllLeases{}}, [&calls, call](const LeasesRead& read) {
    pb::Response head;
    *head.mutable_header() = calls.header_for(read);
    calls.answer(call, Effort::of_list(read.leases.size()),
                 [head, ids = ids_of(read), form = call.form](SortedCount& /*sorted*/) {
                   Encoder encoder(form, false);
                   encoder.add(head);
                   encoder.add_list({pb::LeaseLeasesResponse::kLeasesFieldNumber, "leases", true},
                                    ids);
                   return encoder.finish();
                 });
  });
}

}  // namespace anchor::etcd
