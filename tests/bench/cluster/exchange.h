#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "tests/cluster/harness/http_client.h"

namespace anchor::bench {

struct Exchange {
  // These functions are called from several threads, with the number of a request. Calls for the
  // same request never overlap.
  std::function<std::string(std::size_t)> target;
  // Returns the body of a PUT. If there is no function, the requests are GETs.
  std::function<std::string(std::size_t)> body{};
  // Processes an answer. Returns false if the request must be sent again later.
  std::function<bool(std::size_t, const cluster::HttpAnswer&)> take;
};

// Sends `count` requests to one server, many at a time over a few connections. Ends the program if
// the server does not answer.
void exchange(std::uint16_t port, std::size_t count, const Exchange& requests);

// Return the key of 32 bytes with this number, and the value that is stored under a key.
std::string numbered_key(std::size_t number);
std::string value_of(const std::string& key, std::size_t bytes);

// Writes the first `count` of the numbered keys.
void fill(std::uint16_t port, std::size_t count, std::size_t value_bytes);
// Returns how many of these keys are missing or have another value.
std::size_t count_wrong(std::uint16_t port, std::size_t count, std::size_t value_bytes);

}  // namespace anchor::bench
