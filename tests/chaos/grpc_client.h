#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "io/grpc/grpc_codec.h"
#include "tests/cluster/harness/connection.h"
#include "tests/io/http2_peer.h"

namespace anchor::chaos {

struct GrpcRequest {
  std::string path{};
  std::string message{};
};

// How a call has ended. As in gRPC's libraries, a call without an answer is kUnavailable.
struct GrpcAnswer {
  std::optional<io::GrpcCode> error = io::GrpcCode::kUnavailable;
  // The text of the error, or the encoded response.
  std::string message = "no answer";
};

// A blocking gRPC client of one server. It has one call at a time and keeps its connection.
class GrpcClient {
 public:
  explicit GrpcClient(cluster::Endpoint server) : server_(std::move(server)) {}

  // Makes a call with one request and one response.
  GrpcAnswer call(const GrpcRequest& request, Duration patience);

  // The steps of a call. If the server cannot be reached within `patience`, the call has ended.
  void begin(const std::string& path, Duration patience, const io::http2::Fields& metadata = {});
  void send(std::string_view message, bool last);
  // Waits for more data of the connection, or for the end of the call.
  void receive(Duration patience);
  void wait_for_end(Duration patience);
  // Returns nullopt unless a further response has arrived completely.
  std::optional<std::string> next_message();
  bool ended() const;
  // Returns the call's status with its next response. Closes the connection if there is no status.
  GrpcAnswer finish();

 private:
  void flush();

  cluster::Endpoint server_;
  std::optional<cluster::Connection> connection_;
  std::unique_ptr<io::http2::Peer> peer_;  // null before the first call
  std::uint32_t stream_ = 0;
};

}  // namespace anchor::chaos
