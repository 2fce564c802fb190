#include "io/http/http_part_relay.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace anchor::io {

// --- On the main loop ---------------------------------------------------------------------------

void HttpPartRelay::respond(HttpTicket ticket, HttpResponse&& response) {
  sources_.emplace(ticket, Source{std::exchange(std::get<HttpParts>(response.body), nullptr)});
  side_.from_main().call(&HttpPartRelay::begin, this, ticket, std::move(response));
}

void HttpPartRelay::resume(HttpTicket ticket) {
  const auto found = sources_.find(ticket);
  if (found != sources_.end() && std::exchange(found->second.paused, false)) due_.push_back(ticket);
}

void HttpPartRelay::make_parts(std::size_t bytes) {
  for (std::size_t made = 0; made < bytes && !due_.empty(); due_.pop_front()) {
    const auto found = sources_.find(due_.front());
    if (found == sources_.end()) continue;
    auto& [ticket, source] = *found;
    std::optional<std::string> part = source.parts();
    made += std::max(kPartCost, part ? part->size() : 0);
    source.paused = part && part->empty();
    if (source.paused) continue;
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
    relay_.side_.to_main().call([relay = &relay_, id = ticket_] { relay->sources_.erase(id); });
  }
  Body(const Body&) = delete;
  Body& operator=(const Body&) = delete;

  std::optional<std::string> next() {
    if (!part_ || !part_->empty()) return std::exchange(part_, std::string());
    if (!std::exchange(asked_, true)) {
      relay_.side_.to_main().call([relay = &relay_, id = ticket_] { relay->due_.push_back(id); });
    }
    return std::string();
  }
  void take(std::optional<std::string>&& part) {
    part_ = std::move(part);
    asked_ = false;
  }

 private:
  HttpPartRelay& relay_;
  const HttpTicket ticket_;
  std::optional<std::string> part_ = std::string();  // the next result of HttpParts
  bool asked_ = false;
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
