#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/random.h"
#include "core/base/time.h"
#include "io/http/http_client_codec.h"

namespace anchor::cli {

struct BenchPlan {
  // kTransaction: a transaction checks whether a key exists, then puts it and another one. kList:
  // lists 1,000 keys. kGrant: grants a lease. kKeepAlive: renews one of `keys` leases.
  enum class Mode : std::uint8_t { kPut, kGet, kMixed, kTransaction, kList, kGrant, kKeepAlive };
  struct NamedMode {
    std::string_view name;
    Mode mode;
  };
  static constexpr auto kModes = std::to_array<NamedMode>({{"put", Mode::kPut},
                                                           {"get", Mode::kGet},
                                                           {"mixed", Mode::kMixed},
                                                           {"txn", Mode::kTransaction},
                                                           {"list", Mode::kList},
                                                           {"grant", Mode::kGrant},
                                                           {"keepalive", Mode::kKeepAlive}});

  Mode mode = Mode::kPut;
  std::uint64_t clients = 64;
  std::uint64_t connections = 64;
  // Requests per second. If nullopt, the load is a closed loop: each client sends its next request
  // when the last one is answered.
  std::optional<std::uint64_t> rate{};
  std::uint64_t value_bytes = 256;
  std::uint64_t keys = 10'000;
  Duration duration = 10s;
  Duration warmup = 2s;
  // For kMixed: the share of reads, in parts per million.
  std::uint32_t read_ppm = 500'000;
  std::string consistency = "linearizable";
};

// Tells when requests are due at a steady rate, whether or not earlier ones have been answered (an
// open loop). Latencies are measured from the due time. So a stall counts for every request that
// was due during it, not only for those in flight.
class BenchSchedule {
 public:
  // Requires: per_second > 0.
  explicit BenchSchedule(std::uint64_t per_second) : per_second_(per_second) {}

  void begin(Instant now) {
    began_ = now;
    taken_ = 0;
  }
  // Takes the next request and returns its due time; nullopt if that is later than `now`.
  std::optional<Instant> take(Instant now) {
    const Instant due =
        began_ + Duration(static_cast<Duration::rep>(taken_ * 1'000'000 / per_second_));
    if (due > now) return std::nullopt;
    ++taken_;
    return due;
  }

 private:
  std::uint64_t per_second_;
  std::uint64_t taken_ = 0;
  Instant began_{};
};

struct BenchRequest {
  enum class Kind : std::uint8_t { kGet, kPut, kTransaction, kList, kGrant, kKeepAlive };

  std::uint64_t key = 0;  // for kList, the first key
  Kind kind = Kind::kGet;

  bool writes() const {
    return kind == Kind::kPut || kind == Kind::kTransaction || kind == Kind::kGrant;
  }
};

// Generates random requests and serializes them without an allocation for each.
class BenchWorkload {
 public:
  // `headers` has the lines for all requests, each with its end.
  BenchWorkload(const BenchPlan& plan, std::string headers);

  // Returns whether keys or leases must be created before the measurement. If so, fill() returns
  // the request that creates one, and filled() must be called with each successful reply.
  bool needs_filling() const;
  BenchRequest fill(std::uint64_t key) const;
  void filled(const BenchRequest& request, const io::HttpReply& reply);

  // Returns the next request of an endless random sequence, which is the same in every run.
  BenchRequest draw();

  // Appends the serialized request to `output`. Requires: request.key is less than the plan's
  // number of keys.
  void append(const BenchRequest& request, io::HttpClientCodec& codec, std::string& output);

 private:
  const BenchPlan plan_;
  Random random_;
  const std::string headers_;
  const std::string json_headers_;
  // Templates with a key such as "bench-000000000042", whose digits are overwritten for each
  // request.
  std::string write_target_;
  std::string read_target_;
  std::string list_target_;
  std::string transaction_;
  std::string value_;
  // The leases to renew in mode kKeepAlive, by key number.
  std::vector<std::uint64_t> leases_;
};

}  // namespace anchor::cli
