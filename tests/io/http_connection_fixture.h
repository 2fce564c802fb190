#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/http/http_connection.h"
#include "tests/io/http_requests.h"

namespace anchor::io {

inline kv::ItemRef item_with(std::string_view value) {
  return kv::Item::create("k", as_bytes(value), kv::Item::Fields{});
}

// Records the requests, and leaves the answers to the test.
class Asked : public HttpHandler {
 public:
  struct Request {
    std::string target;
    Bytes body;
    std::uint64_t sequence = 0;
  };

  bool admit(const HttpRequest& request, std::uint64_t /*connection*/) override {
    return request.target != held_target;
  }
  void handle(const HttpRequest& request, HttpTicket ticket) override {
    EXPECT_EQ(ticket.connection, 7U);
    requests.push_back({std::string(request.target), request.body, ticket.sequence});
    if (answer_immediately != nullptr)
      answer_immediately->respond(ticket.sequence, {.body = "now"});
  }
  HttpResponse refuse(const HttpRefusal& refusal, const HttpRequest*) override {
    return {.status = refusal.status, .body = std::string(refusal.code)};
  }

  HttpOverlap overlap_of(const HttpRequest& request) override {
    if (request.target == "/alone") return HttpOverlap::kNone;
    return request.method == HttpMethod::kPut ? HttpOverlap::kWrites : HttpOverlap::kReads;
  }
  void abandoned(HttpTicket ticket) override { gone.push_back(ticket.sequence); }
  std::string header_lines_for(const HttpRequest&) override { return lines; }
  bool answers_when_full(const HttpRequest& request) override { return request.target == "/vital"; }

  std::vector<Request> requests;
  std::vector<std::uint64_t> gone;
  HttpConnection* answer_immediately = nullptr;
  std::string lines;
  std::string held_target;
};

class HttpConnectionTest : public testing::Test {
 protected:
  // Returns everything that a socket would have received since the last call.
  std::string written() {
    std::string text;
    while (connection_.has_output()) {
      HttpOutput output;
      std::vector<ByteView> pieces;
      connection_.take_output(now_, output);
      output.collect(0, pieces);
      for (const ByteView piece : pieces) text += as_text(piece);
      connection_.written(now_);
    }
    return text;
  }
  void receive(std::string_view bytes) { connection_.receive(now_, bytes); }
  void answer(std::size_t request, std::string body) {
    connection_.respond(asked_.requests.at(request).sequence, {.body = std::move(body)});
  }
  // The header lines of each answer after which the connection stays open.
  static constexpr std::string_view kKept = "Connection: keep-alive\r\nKeep-Alive: timeout=120\r\n";
  static std::string ok_with(std::string_view more_lines) {
    return "HTTP/1.1 200 OK\r\nX: y\r\n" + std::string(kKept) + std::string(more_lines) +
           "\r\n\r\n";
  }
  static std::string ok(std::string_view body) {
    return ok_with("Content-Length: " + std::to_string(body.size())) + std::string(body);
  }
  static std::string last(std::string_view body) {
    return "HTTP/1.1 200 OK\r\nX: y\r\nConnection: close\r\nContent-Length: " +
           std::to_string(body.size()) + "\r\n\r\n" + std::string(body);
  }

  Instant now_{Duration(1)};
  HttpLimits limits_{};
  std::string common_lines_ = "X: y\r\n";
  Asked asked_;
  HttpConnection connection_{7, limits_, common_lines_, asked_, now_};
};

}  // namespace anchor::io
