#include <nlohmann/json.hpp>

#include "tests/chaos/holder_calls.h"
#include "tests/chaos/lease_time.h"
#include "tests/chaos/requests.h"

namespace anchor::chaos {
namespace {

using io::HttpMethod;
using Json = nlohmann::json;

class NativeCalls final : public HolderCalls {
 public:
  NativeCalls(const std::vector<cluster::Endpoint>& servers, std::uint64_t seed)
      : HolderCalls(Api::kNative, seed), clients_(servers.begin(), servers.end()) {}

  Told grant(Duration ttl, Duration patience) override {
    Told told = ask(HttpMethod::kPost, "/lease?ttl=" + text_of(ttl), patience);
    if (told.done()) told.lease = Json::parse(told.value).at("id");
    return told;
  }

  std::optional<Told> grant_with_key(const std::string& key, const std::string& value, Duration ttl,
                                     Duration patience) override {
    return write(key + "?ttl=" + text_of(ttl), value, patience);
  }

  Told put(const std::string& key, const std::string& value, std::uint64_t lease,
           Duration patience) override {
    return write(key + "?lease=" + std::to_string(lease), value, patience);
  }

  Told read(const std::string& key, Duration patience) override {
    const char* options = draw(4) == 0 ? "?consistency=lease" : "";
    Told told = ask(HttpMethod::kGet, "/kv/" + key + options, patience);
    record("GET /kv", told);
    return told;
  }

  Told keep_alive(std::uint64_t lease, Duration patience) override {
    return ask(HttpMethod::kPost, "/lease/" + std::to_string(lease) + "/keepalive", patience);
  }

  Told revoke(std::uint64_t lease, Duration patience) override {
    Told told = ask(HttpMethod::kDelete, "/lease/" + std::to_string(lease), patience);
    if (told.done()) told.deleted = Json::parse(told.value).at("deleted").get<int>();
    return told;
  }

  LockAnswer lock(const LockRequest& request) override {
    const std::string path = "/lock/l" + std::to_string(request.lock);
    const std::string options = "?ttl=" + text_of(request.ttl) + "&wait=" + text_of(request.wait);
    LockAnswer answer{.told = ask(HttpMethod::kPost, path + options, request.patience)};
    // The server grants the lease after the request was sent, and renews it during the wait.
    answer.sure_until = sure_end(answer.told.sent, request.ttl);
    if (answer.told.missing()) answer.told.kind = Told::Kind::kFailed;
    if (!answer.told.done()) return answer;
    const Json json = Json::parse(answer.told.value);
    answer.told.lease = json.at("lease");
    answer.token = json.at("token");
    answer.handle = path + "?token=" + std::to_string(answer.token);
    return answer;
  }

  Told unlock(const std::string& handle, Duration patience) override {
    return ask(HttpMethod::kDelete, handle, patience);
  }

 private:
  static std::string text_of(Duration time) { return std::to_string(time / 1ms) + "ms"; }

  static Told::Kind kind_of(int status) {
    if (status == 200) return Told::Kind::kDone;
    if (status == 404) return Told::Kind::kMissing;
    if (status == 409) return Told::Kind::kWaitEnded;
    return status == 503 || status == 504 ? Told::Kind::kNotServed : Told::Kind::kFailed;
  }

  Told write(const std::string& target, const std::string& value, Duration patience) {
    Told told = ask(HttpMethod::kPut, "/kv/" + target, patience, value);
    record("PUT /kv", told);
    return told;
  }

  Told ask(HttpMethod method, const std::string& target, Duration patience,
           const std::string& body = "") {
    Told told{.server = static_cast<std::uint32_t>(draw(clients_.size())),
              .sent = std::chrono::steady_clock::now()};
    clients_[told.server].set_patience(patience);
    const auto answer = clients_[told.server].request(method, target, {.body = body});
    told.answered = std::chrono::steady_clock::now();
    told.text = answer ? std::to_string(answer->status) + ", " + answer->body : "no answer";
    if (!answer) return told;
    told.kind = kind_of(answer->status);
    told.revision = number_in(answer->header("Anchor-Revision"));
    told.lease = number_in(answer->header("Anchor-Lease"));
    told.value = answer->body;
    return told;
  }

  std::vector<cluster::HttpClient> clients_;
};

}  // namespace

std::unique_ptr<HolderCalls> native_calls(const std::vector<cluster::Endpoint>& servers,
                                          std::uint64_t seed) {
  return std::make_unique<NativeCalls>(servers, seed);
}

}  // namespace anchor::chaos
