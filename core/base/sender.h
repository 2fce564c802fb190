#pragma once

#include <cstdint>

namespace anchor {

// Who has sent a request to this server. It decides only whose turn it is. All fields are zero for
// the server's own requests.
struct Sender {
  std::uint64_t client = 0;
  std::uint64_t connection = 0;
  std::uint64_t call = 0;  // on that connection
  // Its protocol promises no order of calls, as in gRPC.
  bool unordered = false;
};

}  // namespace anchor
