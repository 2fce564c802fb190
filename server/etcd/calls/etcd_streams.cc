#include "server/etcd/calls/etcd_streams.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/process/system.h"

namespace anchor::etcd {
namespace {

// Encodes the responses as the client reads them. Requires: for JSON there is only one.
io::HttpParts encode_in_parts(std::vector<StreamResponse> responses, Form form) {
  const bool as_one_chunk = form == Form::kJson && !responses.front().prepared;
  const std::size_t part_bytes = as_one_chunk ? kJsonChunkBytes : io::kPartBytes;
  return [responses = std::move(responses), part_bytes, next = std::size_t{0},
          sending = std::optional<Encoded>()]() mutable -> std::optional<std::string> {
    std::string part;
    while (part.size() < part_bytes && (sending || next < responses.size())) {
      if (!sending) sending = std::exchange(responses[next++].encode, nullptr)();
      sending->take(part, part_bytes);
      if (sending->empty()) sending.reset();
    }
    if (part.empty()) return std::nullopt;
    return part;
  };
}

}  // namespace

Stream::Stream(Streams& streams, const Call& call, bool needs_leader)
    : calls_(streams.calls_), call_(call), streams_(streams), needs_leader_(needs_leader) {
  streams_.open_.emplace(call_.ticket, this);
}

Stream::~Stream() {
  streams_.open_.erase(call_.ticket);
  streams_.deadlines_.erase(this);
}

void Stream::fail(const Status& status) {
  if (failure_ || ended_) return;
  failure_ = status;
  calls_.http().set_status(call_.ticket, render_status(status, Form::kGrpc).grpc_status);
  wake();
}

// Clients open a stream again only after Unavailable, and log in before they do. If they have no
// valid credentials, the new stream is refused for good.
void Stream::deny(const kv::Denied& denied) {
  if (failed()) return;
  const Status status = calls_.status_of(call_, denied);
  if (denied.right != kv::Right::kUser || call_.form != Form::kGrpc) return fail(status);
  fail({Code::kUnavailable,
        "the stream has no valid credentials any more; log in, and open it again"});
}

void Stream::wake() {
  if (std::exchange(paused_, false)) calls_.http().resume(call_.ticket);
}

void Stream::taken() {
  if (call_.form == Form::kGrpc) calls_.http().message_taken(call_.ticket);
}

std::optional<io::HttpSection> Stream::next_section() {
  if (ended_) return std::nullopt;
  paused_ = false;
  const bool json = call_.form == Form::kJson;
  std::vector<StreamResponse> responses;
  std::size_t bytes = 0;
  while (!failure_ && (json ? responses.empty() : bytes < io::kPartBytes)) {
    std::optional<StreamResponse> response = next_response();
    if (!response) break;
    bytes += response->size_bytes;
    responses.push_back(*std::move(response));
  }
  if (!responses.empty()) {
    const bool large = std::ranges::any_of(responses, &StreamResponse::prepared);
    return io::HttpSection{encode_in_parts(std::move(responses), call_.form), bytes, large};
  }
  ended_ = failure_ || (input_ended_ && done());
  paused_ = !ended_;
  if (paused_) return io::HttpSection();
  if (failure_ && json) return io::section_of(json_stream_error(*failure_));
  return std::nullopt;
}

void Streams::open(std::shared_ptr<Stream> stream, const Request& request) {
  const Call call = stream->call_;
  if (request.body.fault) return calls_.fail(call, *request.body.fault);
  if (request.timeout) deadlines_[stream.get()] = server::boottime_now() + *request.timeout;
  // The call may have been admitted before the last change of the users.
  const auto denied = calls_.store().access().check(call.caller, kv::Right::kUser);
  if (denied && stream->needs_user()) stream->deny(*denied);
  stream->input_ended_ = !request.client_streams;
  io::HttpResponse head;
  if (stream->holds_view()) head.parts_hold_bytes = io::kPartBytes;
  if (call.form == Form::kJson) {
    for (const Decoded& message : request.messages) take(call.ticket, message);
    end_input(call.ticket);
    head.add_header("Content-Type", "application/json");
    head.idle_part = "\n";
    head.keeps_parts_apart = true;
  }
  calls_.http().respond(call.ticket, std::move(head),
                        [stream = std::move(stream)] { return stream->next_section(); });
}

void Streams::take(io::HttpTicket ticket, Decoded message) {
  const auto found = open_.find(ticket);
  if (found != open_.end() && !found->second->failed()) found->second->take(std::move(message));
}

void Streams::end_input(io::HttpTicket ticket) {
  const auto found = open_.find(ticket);
  if (found == open_.end()) return;
  found->second->input_ended_ = true;
  found->second->wake();
}

void Streams::check_callers() {
  const kv::Access& access = calls_.store().access();
  if (std::exchange(checked_access_version_, access.version()) == access.version()) return;
  for (const auto& [ticket, stream] : open_) {
    const auto denied = access.check(stream->call_.caller, kv::Right::kUser);
    if (denied && stream->needs_user()) stream->deny(*denied);
  }
}

void Streams::fail_late_streams() {
  const Instant now = server::boottime_now();
  for (const auto& [stream, deadline] : deadlines_) {
    if (deadline <= now) stream->fail(deadline_exceeded());
  }
}

void Streams::fail_all(const Status& status, bool only_if_leader_needed) {
  for (const auto& [ticket, stream] : open_) {
    if (stream->needs_leader_ || !only_if_leader_needed) stream->fail(status);
  }
}

}  // namespace anchor::etcd
