#include "io/serving/http_part_relay.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "io/loop/ring_queue.h"

namespace anchor::io {
namespace {

// Returns a section for each part, which is made when its section is taken.
HttpSections sections_of(HttpParts parts) {
  return [parts = std::move(parts)]() mutable -> std::optional<HttpSection> {
    std::optional<std::string> part = parts();
    if (!part) return std::nullopt;
    return section_of(*std::move(part));
  };
}

}  // namespace

// --- On the main loop ---------------------------------------------------------------------------

void HttpPartRelay::respond(HttpTicket ticket, HttpResponse&& response, std::uint64_t client) {
  HttpSections body = sections_of(std::exchange(std::get<HttpParts>(response.body), nullptr));
  respond(ticket, std::move(response), std::move(body), client);
}

void HttpPartRelay::respond(HttpTicket ticket, HttpResponse&& head, HttpSections&& body,
                            std::uint64_t client) {
  sources_.emplace(ticket,
                   Source{std::move(body), !head.parts_bytes && !head.keeps_parts_apart, client});
  side_.from_main().call(&HttpPartRelay::begin, this, ticket, std::move(head));
}

void HttpPartRelay::resume(HttpTicket ticket) {
  wake(ticket, Source::State::kPaused);
}

void HttpPartRelay::wake(HttpTicket ticket, Source::State from) {
  const auto found = sources_.find(ticket);
  if (found == sources_.end() || found->second.state != from) return;
  found->second.state = Source::State::kDue;
  due_.push({found->second.client, ticket.connection}, found->second.part_cost, ticket);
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
  for (std::size_t made = 0; made < bytes && !due_.empty();) {
    const auto found = sources_.find(due_.pop());
    if (found == sources_.end()) continue;
    auto& [ticket, source] = *found;
    const bool has_room =
        source.runs_ahead && source.unsent_bytes < kAheadBytes && unsent_bytes_ < kAllAheadBytes;
    if (source.unsent_bytes > 0 && !has_room) {
      source.state = Source::State::kAwaitsClient;
      continue;
    }
    std::optional<HttpSection> section = source.sections();
    source.part_cost = std::max(kPartCost, section ? section->size_bytes : 0);
    made += source.part_cost;
    if (!section) {
      source.state = Source::State::kEnded;
    } else if (!section->parts) {
      source.state = Source::State::kPaused;
      continue;
    } else {
      source.unsent_bytes += section->size_bytes;
      unsent_bytes_ += section->size_bytes;
      due_.push({source.client, ticket.connection}, source.part_cost, ticket);
    }
    side_.from_main().call(&HttpPartRelay::deliver, this, ticket, std::move(section));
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
    if (!std::exchange(begun_, true) || finished_bytes_ > 0) report_sent();
    // Small parts are joined. Those that must stay apart never arrive together.
    std::string text;
    while (!sections_.empty() && text.size() < kPartBytes) {
      if (std::optional<std::string> part = sections_.front().parts()) {
        text = text.empty() ? *std::move(part) : std::move(text) + *part;
      } else {
        finished_bytes_ += sections_.front().size_bytes;
        sections_.pop_front();
      }
    }
    if (!text.empty()) return text;
    if (finished_bytes_ > 0) report_sent();
    return ended_ ? std::nullopt : std::optional(std::string());
  }
  void take(std::optional<HttpSection>&& section) {
    ended_ = !section;
    if (section) sections_.push_back(*std::move(section));
  }

 private:
  void report_sent() {
    relay_.side_.to_main().call(&HttpPartRelay::sent, &relay_, ticket_,
                                std::exchange(finished_bytes_, 0));
  }

  HttpPartRelay& relay_;
  const HttpTicket ticket_;
  RingQueue<HttpSection> sections_;
  std::size_t finished_bytes_ = 0;  // of sections that have ended since the last report
  bool begun_ = false;
  bool ended_ = false;
};

void HttpPartRelay::begin(HttpTicket ticket, HttpResponse&& head) {
  head.body = [body = std::make_unique<Body>(*this, ticket)] { return body->next(); };
  http_.respond(ticket, std::move(head));
}

void HttpPartRelay::deliver(HttpTicket ticket, std::optional<HttpSection>&& section) {
  const auto found = bodies_.find(ticket);
  if (found == bodies_.end()) return;
  found->second->take(std::move(section));
  http_.resume(ticket);
}

}  // namespace anchor::io
