#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "tests/chaos/chaos_history.h"
#include "tests/cluster/harness/connection.h"

namespace anchor::chaos {

// The answer to a holder's request, and when the request was sent and answered.
struct Told {
  enum class Kind : std::uint8_t {
    kDone,
    kMissing,    // the key, lease or lock does not exist
    kWaitEnded,  // the lock was not acquired in time
    kNotServed,  // perhaps carried out, perhaps later
    kFailed,     // no server should answer so
  };

  Kind kind = Kind::kNotServed;
  std::uint32_t server = 0;
  TimePoint sent{};
  TimePoint answered{};
  std::string text{};  // for messages
  // Each of these is set if the answer has it.
  Revision revision = 0;
  std::uint64_t lease = 0;
  std::string value{};
  std::optional<int> deleted{};

  bool done() const { return kind == Kind::kDone; }
  bool missing() const { return kind == Kind::kMissing; }
  bool served() const { return kind != Kind::kNotServed; }
};

// The keys of etcd's locks begin with this.
inline constexpr std::string_view kEtcdLockPrefix = "mutex/";

struct LockRequest {
  std::uint32_t lock = 0;
  Duration ttl{};
  Duration wait{};  // as announced to the server
  Duration patience{};
};

struct LockAnswer {
  Told told{};
  std::uint64_t token = 0;
  // The lock's lease certainly lasts until then.
  TimePoint sure_until{};
  // The argument of unlock().
  std::string handle{};
};

// The requests of a holder of leases or locks in one API. Each goes to any server.
class HolderCalls {
 public:
  HolderCalls(Api api, std::uint64_t seed) : api_(api), random_(seed) {}
  virtual ~HolderCalls() = default;

  virtual Told grant(Duration ttl, Duration patience) = 0;
  // Grants a lease and puts a key in one request. Returns nullopt if the API cannot do that.
  virtual std::optional<Told> grant_with_key(const std::string& key, const std::string& value,
                                             Duration ttl, Duration patience) = 0;
  virtual Told put(const std::string& key, const std::string& value, std::uint64_t lease,
                   Duration patience) = 0;
  virtual Told read(const std::string& key, Duration patience) = 0;
  virtual Told keep_alive(std::uint64_t lease, Duration patience) = 0;
  virtual Told revoke(std::uint64_t lease, Duration patience) = 0;
  // Acquires the lock with a new lease.
  virtual LockAnswer lock(const LockRequest& request) = 0;
  virtual Told unlock(const std::string& handle, Duration patience) = 0;

  Api api() const { return api_; }
  std::uint64_t draw(std::uint64_t bound) { return random_() % bound; }
  const std::vector<ReportedRevision>& revisions() const { return revisions_; }

 protected:
  // Records the revision of a successful answer as one that must be current.
  void record(const char* call, const Told& told) {
    if (!told.done()) return;
    revisions_.push_back({call, api_, told.server, told.sent, told.answered, told.revision});
  }

 private:
  Api api_;
  std::minstd_rand random_;
  std::vector<ReportedRevision> revisions_;
};

std::unique_ptr<HolderCalls> native_calls(const std::vector<cluster::Endpoint>& servers,
                                          std::uint64_t seed);
std::unique_ptr<HolderCalls> etcd_calls(const std::vector<cluster::Endpoint>& servers,
                                        std::uint64_t seed);

}  // namespace anchor::chaos
