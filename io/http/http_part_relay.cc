#include "io/http/http_part_relay.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace anchor::io {

// --- On the main loop ---------------------------------------------------------------------------

void HttpPartRelay::respond(HttpTicket ticket, HttpResponse&& response) {
  sources_.emplace(ticket, Source{std::exchange(std::get<HttpParts>(response.body), nullptr),
                                  !response.parts_bytes && !response.keeps_parts_apart});
  side_.from_main().call(&HttpPartRelay::begin, this, ticket, std::move(response));
}

void HttpPartRelay::resume(HttpTicket ticket) {
  wake(ticket, Source::State::kPaused);
}

void HttpPartRelay::wake(HttpTicket ticket, Source::State from) {
  const auto found = sources_.find(ticket);
  if (found == sources_.end() || found->second.state != from) return;
  found->second.state = Source::State::kDue;
  due_.push_back(ticket);
}

void HttpPartRelay::sent(HttpTicket ticket, std::size_t bytes) {
  sources_.at(ticket).unsent_bytes -= bytes;
  unsent_bytes_ -= bytes;
  wake(ticket, Source::State::kAwaitsClient);
}

void HttpPartRelay::forget(HttpTicket ticket) {
  unsent_bytes_ -= sources_.at(ticket).unsent_bytes;
  sources_.erase(ticket);
}

void HttpPartRelay::make_parts(std::size_t bytes) {
  constexpr std::size_t kAheadBytes = 256 << 10;
  constexpr std::size_t kAllAheadBytes = 16 << 20;
  for (std::size_t made = 0; made < bytes && !due_.empty(); due_.pop_front()) {
    const auto found = sources_.find(due_.front());
    if (found == sources_.end()) continue;
    auto& [ticket, source] = *found;
    const bool has_room =
        source.runs_ahead && source.unsent_bytes < kAheadBytes && unsent_bytes_ < kAllAheadBytes;
    if (source.unsent_bytes > 0 && !has_room) {
      source.state = Source::State::kAwaitsClient;
      continue;
    }
    std::optional<std::string> part = source.parts();
    made += std::max(kPartCost, part ? part->size() : 0);
    if (!part) {
      source.state = Source::State::kEnded;
    } else if (part->empty()) {
      source.state = Source::State::kPaused;
      continue;
    } else {
      source.unsent_bytes += part->size();
      unsent_bytes_ += part->size();
      due_.push_back(ticket);
    }
    side_.from_main().call(&HttpPartRelay::deliver, this, ticket, std::move(part));
  }
}

// --- On the side loop ---------------------------------------------------------------------------

class HttpPartRelay::Body {
 public:
  Body(HttpPartRelay& relay, HttpTicket ticket) : relay_(relay), ticket_(ticket) {
    relay_.bodies_.emplace(ticket_, this);
  }
  ~Body() {
    relay_.bodies_.erase(ticket_);
    relay_.side_.to_main().call(&HttpPartRelay::forget, &relay_, ticket_);
  }
  Body(const Body&) = delete;
  Body& operator=(const Body&) = delete;

  // Is called when the answer begins, and when the socket has taken the previous part.
  std::optional<std::string> next() {
    if (!std::exchange(begun_, true) || previous_bytes_ > 0) {
      relay_.side_.to_main().call(&HttpPartRelay::sent, &relay_, ticket_, previous_bytes_);
    }
    previous_bytes_ = text_.size();
    if (ended_ && text_.empty()) return std::nullopt;
    return std::exchange(text_, std::string());
  }
  void take(std::optional<std::string>&& part) {
    ended_ = !part;
    if (part) text_ = text_.empty() ? *std::move(part) : std::move(text_) + *part;
  }

 private:
  HttpPartRelay& relay_;
  const HttpTicket ticket_;
  std::string text_;  // the parts that have arrived since the last next()
  std::size_t previous_bytes_ = 0;
  bool begun_ = false;
  bool ended_ = false;
};

void HttpPartRelay::begin(HttpTicket ticket, HttpResponse&& head) {
  head.body = [body = std::make_unique<Body>(*this, ticket)] { return body->next(); };
  http_.respond(ticket, std::move(head));
}

void HttpPartRelay::deliver(HttpTicket ticket, std::optional<std::string>&& part) {
  const auto found = bodies_.find(ticket);
  if (found == bodies_.end()) return;
  found->second->take(std::move(part));
  http_.resume(ticket);
}

}  // namespace anchor::io
