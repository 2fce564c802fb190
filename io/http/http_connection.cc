#include "io/http/http_connection.h"

#include <utility>

#include "core/base/assert.h"

namespace anchor::io {
namespace {

// A request is assumed to arrive within this time after it was sent.
constexpr Duration kOnItsWay = 1s;

std::size_t body_bytes(const HttpResponse& response) {
  if (const auto* text = std::get_if<std::string>(&response.body)) return text->size();
  const auto* item = std::get_if<kv::ItemRef>(&response.body);
  return item != nullptr && *item ? (*item)->value_size() : response.parts_hold_bytes;
}

// Replaces the parts by the whole body, for a client that does not know chunks.
void make_whole(HttpResponse& response) {
  auto* parts = std::get_if<HttpParts>(&response.body);
  if (parts == nullptr || response.parts_bytes) return;
  std::string whole;
  while (const auto part = (*parts)()) {
    ANCHOR_ASSERT(!part->empty(), "an answer without chunks must not pause between its parts");
    whole += *part;
  }
  response.body = std::move(whole);
}

}  // namespace

HttpConnection::HttpConnection(std::uint64_t id, const HttpLimits& limits,
                               const std::string& common_lines, HttpHandler& handler, Instant now)
    : id_(id),
      limits_(limits),
      common_lines_(common_lines),
      handler_(handler),
      codec_(limits),
      since_(now) {}

void HttpConnection::receive(Instant now, std::string_view bytes) {
  if (!accepts_) return;
  if (next_ || !unparsed_.empty()) {
    unparsed_.append(bytes);
    return;
  }
  if (!codec_.in_request()) since_ = now;
  take_requests(now, bytes);
  if (accepts_) unparsed_ = bytes;
}

void HttpConnection::end_of_input() {
  ANCHOR_ASSERT(!next_ && unparsed_.empty());
  abandon();
  if (!slots_.empty() && slots_.front().begun && !slots_.front().response->idle_part.empty()) {
    append_chunk(std::string(slots_.front().response->idle_part), output_);
  }
  if (!accepts_) return;
  if (codec_.in_request()) {
    take(HttpRefusal{400, "bad_request", "the request is incomplete: the client stopped sending"});
    serialise();
  }
  accepts_ = false;
}

void HttpConnection::proceed(Instant now) {
  awaits_admission_ = false;
  take_waiting(now);
}

void HttpConnection::reject(const HttpRefusal& refusal) {
  take(refusal);
  serialise();
}

// The handler may answer at once only a request that overlaps no other: an answer moves the slots.
void HttpConnection::abandon() {
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    if (!slots_[i].interim && !slots_[i].response) handler_.abandoned({id_, first_sequence_ + i});
  }
}

HttpAnswered HttpConnection::respond(std::uint64_t sequence, HttpResponse&& response) {
  ANCHOR_ASSERT(sequence >= first_sequence_ && sequence - first_sequence_ < slots_.size());
  Slot& slot = slots_[sequence - first_sequence_];
  ANCHOR_ASSERT(!slot.interim && !slot.response, "a request is answered once");
  --unanswered_;
  HttpAnswered answered = slot.asked;
  answered.status = response.status;
  if (slot.framing.version_1_0) make_whole(response);
  const bool is_due = sequence == first_sequence_ && output_.size_bytes() < limits_.output_bytes;
  if (is_due && !std::holds_alternative<HttpParts>(response.body)) {
    append_response(response, slot.framing, common_lines_, output_);
    drop_first_slot();
  } else {
    held_bytes_ -= slot.held_bytes;
    // An item's value counts too: it may have been overwritten, and exist only for this answer.
    slot.held_bytes = body_bytes(response);
    held_bytes_ += slot.held_bytes;
    slot.response = std::move(response);
  }
  serialise();
  return answered;
}

void HttpConnection::drain(Instant now) {
  draining_since_ = now;
  const bool arriving = codec_.in_request() || next_ || !unparsed_.empty();
  if (arriving || slots_.empty()) return;
  accepts_ = false;
  slots_.back().framing.keep_alive = false;
}

bool HttpConnection::reads() const {
  return !accepts_ || (!next_ && unparsed_.empty() && !full());
}

bool HttpConnection::idle() const {
  return accepts_ && slots_.empty() && !next_ && unparsed_.empty() && output_.empty() &&
         !write_began_ && !codec_.in_request();
}

void HttpConnection::take_output(Instant now, HttpOutput& output) {
  ANCHOR_ASSERT(output.empty() && !write_began_);
  std::swap(output_, output);
  write_began_ = now;
}

void HttpConnection::written(Instant now) {
  write_began_.reset();
  serialise();
  const bool in_parts = !slots_.empty() && slots_.front().begun;
  if (in_parts && output_.empty()) part_due_ = true;
  take_waiting(now);
  // The client may not have been able to send until now.
  since_ = now;
}

void HttpConnection::take_waiting(Instant now) {
  if (full() || (next_ ? next_waits() : unparsed_.empty())) return;
  std::string bytes = std::exchange(unparsed_, {});
  std::string_view input = bytes;
  take_requests(now, input);
  if (accepts_) unparsed_ = input;
}

bool HttpConnection::expire(Instant now) {
  slots_.trim();
  if (write_began_) return now - *write_began_ >= limits_.write_timeout;
  if (finished()) {
    if (!finished_since_) finished_since_ = now;
    return now - *finished_since_ >= limits_.linger_timeout;
  }
  if (!accepts_ || !reads()) return false;
  if (draining_since_ && codec_.in_request() && now - *draining_since_ >= limits_.drain_timeout) {
    take(HttpRefusal{503, "not_ready", "this node is shutting down; the request was not applied"});
    serialise();
    return false;
  }
  if (codec_.in_request()) {
    const Duration timeout = codec_.in_body() ? limits_.request_timeout : limits_.head_timeout;
    if (now - since_ < timeout) return false;
    take(HttpRefusal{408, "bad_request", "the request took too long to arrive"});
    serialise();
    return false;
  }
  // A surplus connection must send a request within the time limit for a head. Any other is kept
  // for longer than the client was told, so that a request on its way is still answered.
  const Duration idle_timeout = surplus_ ? limits_.head_timeout : limits_.idle_timeout + kOnItsWay;
  return slots_.empty() && output_.empty() && now - since_ >= idle_timeout;
}

void HttpConnection::take_requests(Instant now, std::string_view& input) {
  while (accepts_ && !full()) {
    if (next_) {
      if (next_waits()) break;
      if (!offered_) offered_ = now;
      awaits_admission_ = !handler_.admit(*next_, id_);
      if (awaits_admission_) break;
      take(*std::exchange(offered_, std::nullopt), *std::exchange(next_, std::nullopt));
      since_ = now;
      serialise();
      continue;
    }
    if (input.empty()) break;
    HttpParsed parsed = codec_.parse(input);
    if (surplus_ && is_too_many(parsed)) {
      take(HttpRefusal{503, "overloaded", "too many connections; the request was not applied"});
    } else if (std::holds_alternative<HttpNeedsMore>(parsed)) {
      break;
    } else if (std::holds_alternative<HttpExpectsContinue>(parsed)) {
      slots_.push_back({.interim = true});
    } else if (auto* request = std::get_if<HttpRequest>(&parsed)) {
      request->kind = handler_.kind_of(*request);
      next_ = std::move(*request);
      continue;
    } else {
      take(std::get<HttpRefusal>(parsed));
    }
    serialise();
  }
}

bool HttpConnection::next_waits() const {
  if (awaits_admission_) return true;
  if (unanswered_ == 0) return false;
  const HttpOverlap overlap = handler_.overlap_of(*next_);
  return overlap == HttpOverlap::kNone || overlap != overlap_;
}

// No request with a body is answered when full, so the rest of a body need not be awaited.
bool HttpConnection::is_too_many(const HttpParsed& parsed) const {
  const auto* request = std::get_if<HttpRequest>(&parsed);
  return request != nullptr ? !handler_.answers_when_full(*request) : codec_.in_body();
}

void HttpConnection::take(Instant now, const HttpRequest& request) {
  const bool keep_alive = request.keep_alive && !draining_since_ && !surplus_ && !one_request_;
  slots_.push_back(
      {.framing = {.head = request.method == HttpMethod::kHead,
                   .version_1_0 = request.version_1_0,
                   .keep_alive = keep_alive,
                   .idle_timeout = std::chrono::floor<std::chrono::seconds>(limits_.idle_timeout),
                   .header_lines = handler_.header_lines_for(request)},
       .asked = {.kind = *request.kind,
                 .arrived = now,
                 .connection = id_,
                 .trace = TraceParent::find(request.headers)},
       .held_bytes = request.body.size()});
  held_bytes_ += request.body.size();
  accepts_ = keep_alive;
  ++unanswered_;
  overlap_ = handler_.overlap_of(request);
  handler_.handle(request, {id_, first_sequence_ + slots_.size() - 1});
}

void HttpConnection::take(const HttpRefusal& refusal) {
  const HttpRequest* partial = codec_.partial();
  const bool head = partial != nullptr && partial->method == HttpMethod::kHead;
  slots_.push_back(
      {.framing = {.head = head,
                   .keep_alive = false,
                   .header_lines =
                       partial == nullptr ? std::string() : handler_.header_lines_for(*partial)},
       .response = handler_.refuse(refusal, partial)});
  accepts_ = false;
}

void HttpConnection::serialise() {
  while (!slots_.empty() && output_.size_bytes() < limits_.output_bytes) {
    Slot& slot = slots_.front();
    if (slot.interim) {
      append_continue(output_);
    } else if (!slot.response || slot.begun || !serialise(slot)) {
      return;
    }
    drop_first_slot();
  }
}

bool HttpConnection::serialise(Slot& slot) {
  append_response(*slot.response, slot.framing, common_lines_, output_);
  const bool in_parts = std::holds_alternative<HttpParts>(slot.response->body);
  if (!in_parts || slot.framing.head || slot.response->status == 304) return true;
  slot.begun = part_due_ = true;
  return false;
}

void HttpConnection::make_part() {
  ANCHOR_ASSERT(part_due_ && slots_.front().begun);
  part_due_ = false;
  HttpResponse& response = *slots_.front().response;
  auto part = std::get<HttpParts>(response.body)();
  if (response.parts_bytes) {
    broken_ = !part;
    if (!part) return;
    ANCHOR_ASSERT(part->size() <= *response.parts_bytes);
    output_.append(*part);
    *response.parts_bytes -= part->size();
    if (*response.parts_bytes > 0) return;
  } else if (part) {
    if (!part->empty()) append_chunk(*std::move(part), output_);
    return;
  } else {
    append_last_chunk(output_);
  }
  drop_first_slot();
  serialise();
}

// During a write this does nothing: the end of the write requests the next part anyway.
void HttpConnection::resume(std::uint64_t sequence) {
  const bool waits = sequence == first_sequence_ && !slots_.empty() && slots_.front().begun;
  if (waits && output_.empty() && !write_began_) part_due_ = true;
}

void HttpConnection::drop_first_slot() {
  held_bytes_ -= slots_.front().held_bytes;
  slots_.pop_front();
  ++first_sequence_;
}

}  // namespace anchor::io
