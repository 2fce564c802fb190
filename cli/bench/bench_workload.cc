#include "cli/bench/bench_workload.h"

#include <string_view>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "io/compression/value_compressor.h"

namespace anchor::cli {
namespace {

// All keys have the same length, so that all requests have, too.
constexpr std::size_t kKeyDigits = 12;
constexpr std::uint64_t kSeed = 1;
constexpr std::string_view kJson = "Content-Type: application/json\r\n";

// Writes the key's number after each "bench-" in the text.
void write_key(std::uint64_t key, std::string& text) {
  constexpr std::string_view kName = "bench-";
  for (std::size_t at = text.find(kName); at != std::string::npos;) {
    at += kName.size();
    std::uint64_t left = key;
    for (std::size_t i = kKeyDigits; i-- > 0; left /= 10) {
      text[at + i] = static_cast<char>('0' + left % 10);
    }
    at = text.find(kName, at + kKeyDigits);
  }
}

}  // namespace

BenchWorkload::BenchWorkload(const BenchPlan& plan, std::string headers)
    : plan_(plan),
      random_(kSeed),
      headers_(std::move(headers)),
      json_headers_(headers_ + std::string(kJson)) {
  if (plan.mode == BenchPlan::Mode::kKeepAlive) leases_.resize(plan.keys);
  const std::string key = "bench-" + std::string(kKeyDigits, '0');
  const std::string consistency =
      plan.consistency == "linearizable" ? "" : "consistency=" + plan.consistency;
  write_target_ = "/kv/" + key;
  read_target_ = write_target_ + (consistency.empty() ? "" : "?" + consistency);
  list_target_ = "/kv/?limit=1000&start=" + key + "&end=bench." +
                 (consistency.empty() ? "" : "&" + consistency);
  // All keys get the same value, which servers must not compress. They leave small values and
  // random bytes alone.
  const bool is_text = plan.value_bytes < io::kLeastCompressedBytes;
  for (std::size_t i = 0; i < plan.value_bytes; ++i) {
    value_.push_back(static_cast<char>(is_text ? 'a' + random_.below(26) : random_.below(256)));
  }
  const std::string put = std::string(is_text ? "{" : R"({"encoding":"base64",)") +
                          R"("op":"put","value":")" +
                          (is_text ? value_ : base64(as_bytes(value_))) + R"(","key":")";
  transaction_ = R"({"compare":[{"key":")" + key +
                 R"(","target":"exists","op":"=","value":true}],"success":[)" + put + key +
                 R"("},)" + put + key + R"(-other"}],"failure":[]})";
}

bool BenchWorkload::needs_filling() const {
  return plan_.mode != BenchPlan::Mode::kPut && plan_.mode != BenchPlan::Mode::kGrant;
}

BenchRequest BenchWorkload::fill(std::uint64_t key) const {
  const bool leases = plan_.mode == BenchPlan::Mode::kKeepAlive;
  return {.key = key, .kind = leases ? BenchRequest::Kind::kGrant : BenchRequest::Kind::kPut};
}

// The reply to a granted lease is {"id":77,...}.
void BenchWorkload::filled(const BenchRequest& request, const io::HttpReply& reply) {
  if (request.kind != BenchRequest::Kind::kGrant) return;
  const std::string_view text = reply.body.text();
  const std::size_t begin = text.find(':') + 1;
  const auto id = parse_number(text.substr(begin, text.find_first_of(",}") - begin));
  leases_[request.key] = id.value_or(0);
}

BenchRequest BenchWorkload::draw() {
  using Kind = BenchRequest::Kind;
  BenchRequest request{.key = random_.below(plan_.keys)};
  switch (plan_.mode) {
    case BenchPlan::Mode::kPut:
      request.kind = Kind::kPut;
      break;
    case BenchPlan::Mode::kGet:
      break;
    case BenchPlan::Mode::kMixed:
      request.kind = random_.chance(plan_.read_ppm) ? Kind::kGet : Kind::kPut;
      break;
    case BenchPlan::Mode::kTransaction:
      request.kind = Kind::kTransaction;
      break;
    case BenchPlan::Mode::kGrant:
      request.kind = Kind::kGrant;
      break;
    case BenchPlan::Mode::kKeepAlive:
      request.kind = Kind::kKeepAlive;
      break;
    case BenchPlan::Mode::kList:
      // Begin early enough that each list has 1,000 keys, if there are that many.
      constexpr std::uint64_t kListed = 1000;
      request.kind = Kind::kList;
      request.key = plan_.keys <= kListed ? 0 : request.key % (plan_.keys - kListed);
      break;
  }
  return request;
}

void BenchWorkload::append(const BenchRequest& request, io::HttpClientCodec& codec,
                           std::string& output) {
  ANCHOR_ASSERT(request.key < plan_.keys);
  const auto with_key = [&](std::string& text) -> const std::string& {
    write_key(request.key, text);
    return text;
  };
  switch (request.kind) {
    case BenchRequest::Kind::kGet:
      return codec.append_request(io::HttpMethod::kGet, with_key(read_target_), headers_, {},
                                  output);
    case BenchRequest::Kind::kPut:
      return codec.append_request(io::HttpMethod::kPut, with_key(write_target_), headers_,
                                  as_bytes(value_), output);
    case BenchRequest::Kind::kTransaction:
      return codec.append_request(io::HttpMethod::kPost, "/txn", json_headers_,
                                  as_bytes(with_key(transaction_)), output);
    case BenchRequest::Kind::kList:
      return codec.append_request(io::HttpMethod::kGet, with_key(list_target_), headers_, {},
                                  output);
    case BenchRequest::Kind::kGrant:
      return codec.append_request(io::HttpMethod::kPost, "/lease?ttl=10m", headers_, {}, output);
    case BenchRequest::Kind::kKeepAlive:
      return codec.append_request(io::HttpMethod::kPost,
                                  "/lease/" + std::to_string(leases_[request.key]) + "/keepalive",
                                  headers_, {}, output);
  }
}

}  // namespace anchor::cli
