#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "io/http/http_client_codec.h"
#include "tests/cluster/harness/connection.h"

namespace anchor::cluster {

struct HttpAnswer {
  int status = 0;
  std::vector<std::pair<std::string, std::string>> headers{};
  std::string body{};

  // Returns the first header with this name, in any case; empty if there is none.
  std::string header(std::string_view name) const;
};

// Optional parts of a request.
struct HttpExtra {
  std::string header_lines{};  // whole lines, each with its CRLF
  std::string body{};
};

// How a client connects and authenticates.
struct ClientAccess {
  std::optional<io::TlsContext> tls{};  // nullopt: plain HTTP
  std::string authorization{};          // the value of this header; empty: no header
};

// A client of one server. It sends one request at a time and keeps its connection.
class HttpClient {
 public:
  explicit HttpClient(std::uint16_t port) : HttpClient(Endpoint{.port = port}) {}
  HttpClient(std::uint16_t port, ClientAccess access)
      : HttpClient(Endpoint{.port = port}, kPatience, std::move(access)) {}
  // `patience` is the longest time to wait for the server.
  explicit HttpClient(Endpoint endpoint, Duration patience = kPatience, ClientAccess access = {})
      : endpoint_(std::move(endpoint)), patience_(patience), access_(std::move(access)) {}

  void set_patience(Duration patience) { patience_ = patience; }

  // Returns an error if there is no answer.
  Result<HttpAnswer> request(io::HttpMethod method, std::string_view target,
                             const HttpExtra& extra = {});
  Result<HttpAnswer> get(std::string_view target) { return request(io::HttpMethod::kGet, target); }
  Result<HttpAnswer> put(std::string_view target, std::string body) {
    return request(io::HttpMethod::kPut, target, {.body = std::move(body)});
  }

  // The two halves of request(). receive() requires a preceding send().
  Result<void> send(io::HttpMethod method, std::string_view target, const HttpExtra& extra = {});
  Result<HttpAnswer> receive();
  // Reads a stream of events until it contains `wanted`, and returns it as if it had ended there.
  // Closes the connection.
  Result<HttpAnswer> receive_until(std::string_view wanted);
  // Waits until the received bytes contain `wanted`, and returns them. They remain for receive().
  Result<std::string> peek_until(std::string_view wanted);
  // Sends these bytes instead of a request with this method.
  Result<void> send_bytes(io::HttpMethod method, std::string_view bytes);

 private:
  struct Session {
    Session(Connection opened, std::string host)
        : connection(std::move(opened)), codec(std::move(host)) {}

    Connection connection;
    io::HttpClientCodec codec;
    std::string unparsed{};
  };

  Result<void> connect();
  Result<void> send_to_session(std::string_view bytes);

  Endpoint endpoint_;
  Duration patience_;
  ClientAccess access_;
  std::unique_ptr<Session> session_;
};

// Repeats the request for some seconds while the leader is not ready, as right after its election.
Result<HttpAnswer> post_json(HttpClient server, std::string_view path, const nlohmann::json& body);
// Returns nullopt if the server does not answer.
std::optional<nlohmann::json> status_of(HttpClient server);
bool is_ready(HttpClient server);

}  // namespace anchor::cluster
