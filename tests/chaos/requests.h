#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/http/http_message.h"
#include "tests/chaos/chaos_history.h"
#include "tests/cluster/harness/http_client.h"

namespace anchor::chaos {

// One request of a client: for one key; for several keys in a transaction, which then share a
// revision; for a list of all keys; or to delete a range of keys.
struct Request {
  enum class Form : std::uint8_t { kKey, kTransaction, kList, kRange };

  Form form = Form::kKey;
  std::vector<Operation> parts{};
  bool by_lease = false;
  // For a read of one key: the past revision to read.
  std::optional<Revision> at{};
  // The store's revision in etcd's answer to such a read.
  std::optional<Revision> present{};
  // Whether the request has the next number of the client's session, so that it may be sent again.
  bool in_session = false;

  bool writes() const;
  // The parts are answered together.
  Operation::Outcome outcome() const { return parts.front().outcome; }
  bool served() const { return answered(parts.front()); }
};

struct Sent {
  io::HttpMethod method{};
  std::string target{};
  std::string body{};
};
Sent to_http(const Request& request);

// Stores the answer in each part. An answer that does not fit the request leaves the outcome
// unknown.
void take(const cluster::HttpAnswer& answer, Request& request);

std::string key_name(std::uint32_t key);

// Returns the number at the beginning of the text; zero if there is none.
std::uint64_t number_in(std::string_view text);

}  // namespace anchor::chaos
