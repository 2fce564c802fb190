#pragma once

#include <uv.h>

#include <atomic>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "io/serving/http_server.h"

namespace anchor::cli {

// An HTTP server on a free loopback port, in its own thread, that gives the answers that a test
// chooses. Requests that a client sends by itself before and after a write are answered without the
// test, and `requests()` leaves them out.
class FakeNode final : public io::HttpHandler {
 public:
  // Called on the server's thread. If it returns nullopt, the request is never answered.
  using Answer = std::function<std::optional<io::HttpResponse>(const io::HttpRequest&)>;

  // Makes `answer` answer GET /status, too. By default, a fixed answer is given.
  struct Server {
    Answer answer;
  };

  explicit FakeNode(Answer answer) : FakeNode(std::move(answer), /*is_server=*/false) {}
  explicit FakeNode(Server server) : FakeNode(std::move(server.answer), /*is_server=*/true) {}
  // Gives the same response to every request.
  explicit FakeNode(const io::HttpResponse& response)
      : FakeNode([status = response.status, lines = response.header_lines,
                  text = std::get<std::string>(response.body)](const io::HttpRequest&) {
          return io::HttpResponse{.status = status, .header_lines = lines, .body = text};
        }) {}

  ~FakeNode() override {
    uv_async_send(&stop_);
    thread_.join();
    server_.reset();
    const int closed = uv_loop_close(&loop_);
    ANCHOR_ASSERT(closed == 0);
  }

  std::string endpoint() const { return "127.0.0.1:" + std::to_string(server_->port()); }

  // From now on, refuses requests for the members, and does not list them.
  void hide_members() { hides_members_ = true; }

  // Returns requests such as "PUT /kv/a If-Match: "3" [the body]", in the order of arrival.
  std::vector<std::string> requests() const {
    const std::lock_guard lock(mutex_);
    return requests_;
  }
  // Returns session and sequence number of each write in a session: "1/2" for the second write in
  // session 1.
  std::vector<std::string> numbers() const {
    const std::lock_guard lock(mutex_);
    return numbers_;
  }

 private:
  FakeNode(Answer answer, bool is_server) : answer_(std::move(answer)), is_server_(is_server) {
    uv_loop_init(&loop_);
    server_ = std::make_unique<io::HttpServer>(&loop_, io::HttpServerOptions{}, *this);
    const auto listening = server_->listen("127.0.0.1", 0);
    ANCHOR_ASSERT(listening.has_value());
    stop_.data = this;
    uv_async_init(&loop_, &stop_, [](uv_async_t* stop) {
      static_cast<FakeNode*>(stop->data)->server_->close([] {});
      uv_close(reinterpret_cast<uv_handle_t*>(stop), nullptr);
    });
    thread_ = std::thread([this] { uv_run(&loop_, UV_RUN_DEFAULT); });
  }

  // Returns the answer to a request that clients send by themselves: for the cluster's ID or a
  // session.
  std::optional<io::HttpResponse> answer_unasked(const io::HttpRequest& request) const {
    if (request.target == "/livez") {
      return io::HttpResponse{
          .status = 200, .header_lines = "Anchor-Cluster-Id: 00000000000000ff\r\n", .body = ""};
    }
    if (request.target == "/session") {
      return io::HttpResponse{.status = 200, .body = R"({"id":1,"ttl_ms":600000})"};
    }
    if (request.target == "/session/1" || (request.target == "/members" && hides_members_))
      return io::HttpResponse{.status = 404, .body = ""};
    if (request.target != "/status" || is_server_) return std::nullopt;
    return io::HttpResponse{.status = 200, .body = R"({"node_id":"n1"})"};
  }

  void handle(const io::HttpRequest& request, io::HttpTicket ticket) override {
    if (auto response = answer_unasked(request)) {
      server_->respond(ticket, std::move(*response));
      return;
    }
    std::string text = std::string(io::method_name(request.method)) + " ";
    text += request.target;
    for (const char* name : {"If-Match", "If-None-Match"}) {
      if (const auto value = request.header(name)) {
        text += " " + std::string(name) + ": " + std::string(*value);
      }
    }
    const auto session = request.header("Anchor-Session");
    const auto sequence = request.header("Anchor-Sequence");
    if (!request.body.empty()) text += " [" + std::string(request.body.text()) + "]";
    {
      const std::lock_guard lock(mutex_);
      requests_.push_back(std::move(text));
      if (session) numbers_.push_back(std::string(*session) + "/" + std::string(*sequence));
    }
    if (auto response = answer_(request)) server_->respond(ticket, std::move(*response));
  }
  io::HttpResponse refuse(const io::HttpRefusal& refusal, const io::HttpRequest*) override {
    return {.status = refusal.status, .body = std::string(refusal.message)};
  }

  Answer answer_;
  bool is_server_;
  uv_loop_t loop_{};
  uv_async_t stop_{};
  std::unique_ptr<io::HttpServer> server_;
  std::thread thread_;
  mutable std::mutex mutex_;
  std::atomic<bool> hides_members_ = false;
  std::vector<std::string> requests_;
  std::vector<std::string> numbers_;
};

inline io::HttpResponse response(
    int status, std::string body,
    const std::vector<std::pair<std::string, std::string>>& headers = {}) {
  io::HttpResponse made{.status = status, .body = std::move(body)};
  for (const auto& [name, value] : headers) made.add_header(name, value);
  return made;
}

// Returns an error in the format of the HTTP API.
inline io::HttpResponse error_response(int status, const std::string& code,
                                       const std::string& outcome = "not_applied") {
  return response(status, R"({"error":"because of )" + code + R"(","code":")" + code +
                              R"(","outcome":")" + outcome +
                              R"(","leader":null,"retry_after_ms":20})");
}

// Returns an endpoint at which no program listens.
inline std::string dead_endpoint() {
  return FakeNode(io::HttpResponse{}).endpoint();
}

}  // namespace anchor::cli
