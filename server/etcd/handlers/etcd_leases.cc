#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "core/etcd/renewal_queue.h"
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
  void take(Decoded message) override {
    const auto* request = message_of<pb::LeaseId>(message);
    if (request == nullptr) return;
    renewals_.add(kv::lease_of_etcd_id(request->id()));
    send_waiting();
  }

  void send_waiting() {
    while (renewals_.has_query_due() && !failed() && window_.enter()) {
      const kv::LeaseId id = renewals_.begin_query();
      calls_.backend().call(kv::LeaseQuery{id, true}, call_.caller,
                            [this, id, alive = weak_from_this()](const Outcome& outcome) {
                              if (!alive.expired()) answered(id, outcome);
                            });
    }
  }

  void answered(kv::LeaseId id, const Outcome& outcome) {
    window_.leave();
    const auto* done = std::get_if<LeaseQueryDone>(&outcome);
    if (done == nullptr) {
      const kv::Denied* denied = denial_in(outcome);
      return denied != nullptr ? deny(*denied)
                               : fail(worth_repeating(calls_.status_of(call_, outcome)));
    }
    renewals_.end_query({id, done->answer ? whole_seconds(done->answer->ttl) : 0});
    send_waiting();
    wake();
  }

  std::optional<StreamResponse> next_response() override {
    const auto answer = renewals_.take_answer();
    if (!answer) return std::nullopt;
    taken();
    return response_of(lease_response(calls_, answer->id, answer->ttl));
  }

  bool done() const override { return renewals_.empty(); }

  RenewalQueue renewals_;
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
