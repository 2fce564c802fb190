#include <algorithm>

#include "proto/etcd.pb.h"
#include "tests/chaos/etcd_requests.h"
#include "tests/chaos/holder_calls.h"
#include "tests/chaos/lease_time.h"

namespace anchor::chaos {
namespace {

namespace pb = etcd::pb;
using io::GrpcCode;

class EtcdCalls final : public HolderCalls {
 public:
  EtcdCalls(const std::vector<cluster::Endpoint>& servers, std::uint64_t seed)
      : HolderCalls(Api::kEtcd, seed),
        clients_(servers.begin(), servers.end()),
        waiters_(servers.begin(), servers.end()) {}

  Told grant(Duration ttl, Duration patience) override {
    pb::LeaseGrantRequest request;
    request.set_ttl(std::chrono::ceil<std::chrono::seconds>(ttl).count());
    pb::LeaseResponse response;
    Told told = ask_current("/etcdserverpb.Lease/LeaseGrant", request, response, patience);
    told.lease = response.id();
    return told;
  }

  std::optional<Told> grant_with_key(const std::string& /*key*/, const std::string& /*value*/,
                                     Duration /*ttl*/, Duration /*patience*/) override {
    return std::nullopt;
  }

  Told put(const std::string& key, const std::string& value, std::uint64_t lease,
           Duration patience) override {
    pb::PutRequest request;
    request.set_key(key);
    request.set_value(value);
    request.set_lease(static_cast<std::int64_t>(lease));
    pb::PutResponse response;
    return ask_current("/etcdserverpb.KV/Put", request, response, patience);
  }

  Told read(const std::string& key, Duration patience) override {
    pb::RangeRequest request;
    request.set_key(key);
    pb::RangeResponse response;
    Told told = ask_current("/etcdserverpb.KV/Range", request, response, patience);
    if (told.done() && response.kvs().empty()) told.kind = Told::Kind::kMissing;
    if (!told.done()) return told;
    told.value = response.kvs(0).value();
    told.lease = response.kvs(0).lease();
    return told;
  }

  // A keep-alive is neither a write nor a linearizable read, so its revision may be old.
  Told keep_alive(std::uint64_t lease, Duration patience) override {
    pb::LeaseResponse response;
    Told told = ask("/etcdserverpb.Lease/LeaseKeepAlive", id_of(lease), response, patience);
    if (told.done() && response.ttl() <= 0) told.kind = Told::Kind::kMissing;
    return told;
  }

  Told revoke(std::uint64_t lease, Duration patience) override {
    pb::Response response;
    return ask_current("/etcdserverpb.Lease/LeaseRevoke", id_of(lease), response, patience);
  }

  LockAnswer lock(const LockRequest& request) override {
    const Told granted = grant(request.ttl, std::min(request.patience, request.ttl));
    LockAnswer answer{.told = granted, .sure_until = sure_end(granted.sent, request.ttl)};
    if (!granted.done()) return answer;
    answer.told = begin();
    answer.told.lease = granted.lease;
    const GrpcAnswer end = wait_for_lock(request, answer);
    pb::LockResponse response;
    complete(answer.told, end, response);
    record(kLockPath, answer.told);
    if (end.error == GrpcCode::kDeadlineExceeded) answer.told.kind = Told::Kind::kWaitEnded;
    // This is etcd's code for a key that has left the queue.
    if (end.error == GrpcCode::kUnknown) answer.told.kind = Told::Kind::kMissing;
    // The client's key was the first of the queue at this revision.
    answer.token = answer.told.revision;
    answer.handle = response.key();
    return answer;
  }

  Told unlock(const std::string& handle, Duration patience) override {
    pb::UnlockRequest request;
    request.set_key(handle);
    pb::Response response;
    return ask_current("/v3lockpb.Lock/Unlock", request, response, patience);
  }

 private:
  using Message = google::protobuf::Message;
  static constexpr const char* kLockPath = "/v3lockpb.Lock/Lock";

  static pb::LeaseId id_of(std::uint64_t lease) {
    pb::LeaseId id;
    id.set_id(static_cast<std::int64_t>(lease));
    return id;
  }

  // Calls Lock with the server and lease of `answer`, and renews that lease during the wait.
  GrpcAnswer wait_for_lock(const LockRequest& request, LockAnswer& answer) {
    pb::CampaignRequest message;
    message.set_name(std::string(kEtcdLockPrefix) + std::to_string(request.lock));
    message.set_lease(static_cast<std::int64_t>(answer.told.lease));
    const Duration interval = std::min(request.ttl / 4, request.patience);
    const TimePoint end = answer.told.sent + request.patience;
    GrpcClient& waiter = waiters_[answer.told.server];
    waiter.begin(kLockPath, interval, {{"grpc-timeout", std::to_string(request.wait / 1ms) + "m"}});
    waiter.send(message.SerializeAsString(), /*last=*/true);
    waiter.wait_for_end(interval);
    while (!waiter.ended() && std::chrono::steady_clock::now() < end) {
      const Told renewed = keep_alive(answer.told.lease, interval);
      if (renewed.done()) answer.sure_until = sure_end(renewed.sent, request.ttl);
      waiter.wait_for_end(interval);
    }
    return waiter.finish();
  }

  Told begin() {
    return {.server = static_cast<std::uint32_t>(draw(clients_.size())),
            .sent = std::chrono::steady_clock::now()};
  }

  template <typename Response>
  static void complete(Told& told, const GrpcAnswer& answer, Response& response) {
    told.answered = std::chrono::steady_clock::now();
    told.text = answer.message;
    if (!answer.error && response.ParseFromString(answer.message)) {
      told.kind = Told::Kind::kDone;
      told.text = response.ShortDebugString();
      told.revision = response.header().revision();
    } else if (!is_transient(answer)) {
      told.kind = answer.error == GrpcCode::kNotFound ? Told::Kind::kMissing : Told::Kind::kFailed;
    }
  }

  template <typename Response>
  Told ask(const char* path, const Message& request, Response& response, Duration patience) {
    Told told = begin();
    GrpcClient& client = clients_[told.server];
    complete(told, client.call({path, request.SerializeAsString()}, patience), response);
    return told;
  }

  // Makes a call whose revision must be current.
  template <typename Response>
  Told ask_current(const char* path, const Message& request, Response& response,
                   Duration patience) {
    Told told = ask(path, request, response, patience);
    record(path, told);
    return told;
  }

  std::vector<GrpcClient> clients_;
  std::vector<GrpcClient> waiters_;  // for calls of Lock
};

}  // namespace

std::unique_ptr<HolderCalls> etcd_calls(const std::vector<cluster::Endpoint>& servers,
                                        std::uint64_t seed) {
  return std::make_unique<EtcdCalls>(servers, seed);
}

}  // namespace anchor::chaos
