#include "server/etcd/etcd_streams.h"

#include <utility>

namespace anchor::etcd {

Stream::Stream(Streams& streams, const Call& call, bool needs_leader)
    : calls_(streams.calls_), call_(call), streams_(streams), needs_leader_(needs_leader) {
  streams_.open_.emplace(call_.ticket, this);
}

Stream::~Stream() {
  streams_.open_.erase(call_.ticket);
}

void Stream::fail(const Status& status) {
  if (failure_ || ended_) return;
  failure_ = status;
  calls_.http().set_status(call_.ticket, render_status(status, Form::kGrpc).grpc_status);
  wake();
}

void Stream::wake() {
  if (std::exchange(paused_, false)) calls_.http().resume(call_.ticket);
}

void Stream::taken() {
  if (call_.form == Form::kGrpc) calls_.http().message_taken(call_.ticket);
}

bool Stream::decode(const Bytes& message, Message& request) {
  const std::optional<Status> fault = etcd::decode(message.text(), call_.form, request);
  if (fault) fail(*fault);
  return !fault;
}

// Some clients of the gateway parse each chunk of the body as one response.
std::optional<std::string> Stream::next_part() {
  if (ended_) return std::nullopt;
  paused_ = false;
  constexpr std::size_t kChunkBytes = 64 << 20;
  const bool json = call_.form == Form::kJson;
  std::string part;
  while (json ? part.empty() : part.size() < io::kPartBytes) {
    if (!sending_ && !failure_) sending_ = next_response();
    if (!sending_) break;
    sending_->take(part, json ? kChunkBytes : io::kPartBytes);
    if (sending_->empty()) sending_.reset();
  }
  if (!part.empty()) return part;
  ended_ = failure_ || (input_ended_ && done());
  paused_ = !ended_;
  if (paused_) return part;
  return failure_ && json ? std::optional(json_stream_error(*failure_)) : std::nullopt;
}

void Streams::open(std::shared_ptr<Stream> stream, const Bytes& body) {
  // As many as a gRPC client may send ahead.
  constexpr std::size_t kJsonMessages = 256;
  const Call call = stream->call_;
  io::HttpResponse response;
  if (call.form == Form::kJson) {
    std::vector<Bytes> messages = split_json_objects(body);
    if (messages.size() > kJsonMessages) {
      return calls_.fail(call, {Code::kInvalidArgument, "a body has at most 256 requests"});
    }
    if (messages.empty()) messages.emplace_back();
    for (Bytes& message : messages) take(call.ticket, std::move(message));
    end_input(call.ticket);
    response.add_header("Content-Type", "application/json");
    response.idle_part = "\n";
    response.keeps_parts_apart = true;
  }
  response.body = [stream = std::move(stream)] { return stream->next_part(); };
  calls_.http().respond(call.ticket, std::move(response));
}

void Streams::take(io::HttpTicket ticket, Bytes message) {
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
    if (denied && !stream->failed()) stream->fail(calls_.status_of(stream->call_, *denied));
  }
}

void Streams::fail_all(const Status& status, bool only_if_leader_needed) {
  for (const auto& [ticket, stream] : open_) {
    if (stream->needs_leader_ || !only_if_leader_needed) stream->fail(status);
  }
}

}  // namespace anchor::etcd
