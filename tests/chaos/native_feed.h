#pragma once

#include <optional>
#include <string>

#include "tests/chaos/chaos_event_stream.h"
#include "tests/chaos/watch_feed.h"
#include "tests/cluster/harness/connection.h"

namespace anchor::chaos {

// A watch through GET /watch.
class NativeFeed final : public WatchFeed {
 public:
  NativeFeed(const cluster::Endpoint& server, Revision from)
      : connection_(cluster::Connection::open(server, kConnectPatience)) {
    // The parameter `from` only matters to a client that has no ID yet.
    std::string request =
        "GET /watch?prefix=k&prev=true&progress=true&from=1 HTTP/1.1\r\nHost: anchor\r\n";
    if (from > 1) request += "Last-Event-ID: " + std::to_string(from - 1) + "\r\n";
    closed_ = !connection_ || !connection_->send(request + "\r\n");
  }

  bool receive(Duration patience) override {
    if (closed_) return false;
    const auto received = connection_->receive(patience);
    if (!received) return false;
    closed_ = received->empty();
    stream_.take(*received);
    return true;
  }
  std::optional<Shown> next() override { return stream_.next(); }

  bool accepted() const override { return stream_.status() == 200; }
  bool ended() const override { return closed_ || refused() || stream_.ended(); }
  std::string fault() const override {
    if (stream_.status() == 0 || accepted() || refused()) return stream_.fault();
    return "status " + std::to_string(stream_.status());
  }

 private:
  bool refused() const { return stream_.status() == 503 || stream_.status() == 504; }

  Result<cluster::Connection> connection_;
  bool closed_ = false;
  EventStream stream_;
};

}  // namespace anchor::chaos
