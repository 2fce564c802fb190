#include "tests/chaos/grpc_client.h"

#include <chrono>

namespace anchor::chaos {

GrpcAnswer GrpcClient::call(const GrpcRequest& request, Duration patience) {
  begin(request.path, patience);
  send(request.message, /*last=*/true);
  wait_for_end(patience);
  return finish();
}

void GrpcClient::begin(const std::string& path, Duration patience,
                       const io::http2::Fields& metadata) {
  if (!connection_) {
    if (auto opened = cluster::Connection::open(server_, patience))
      connection_ = *std::move(opened);
    peer_ = std::make_unique<io::http2::Peer>();
    peer_->open_windows();
  }
  peer_->streams.clear();
  stream_ = peer_->open(io::http2::call_fields(path, metadata));
}

void GrpcClient::send(std::string_view message, bool last) {
  peer_->send(stream_, io::http2::framed(message), last);
  flush();
}

void GrpcClient::flush() {
  if (connection_ && !connection_->send(std::exchange(peer_->output, {}))) connection_.reset();
}

void GrpcClient::receive(Duration patience) {
  if (ended()) return;
  const auto bytes = connection_->receive(patience);
  if (!bytes) return;
  if (bytes->empty()) return connection_.reset();
  peer_->receive(*bytes);
  for (; !peer_->pings.empty(); peer_->pings.pop_back()) peer_->answer_ping();
  flush();
}

void GrpcClient::wait_for_end(Duration patience) {
  auto now = std::chrono::steady_clock::now();
  for (const auto end = now + patience; !ended() && now < end;) {
    receive(std::chrono::ceil<std::chrono::milliseconds>(end - now));
    now = std::chrono::steady_clock::now();
  }
}

std::optional<std::string> GrpcClient::next_message() {
  std::string& data = peer_->streams.at(stream_).data;
  if (data.size() < io::kGrpcPrefixBytes) return std::nullopt;
  const std::size_t size = io::http2::number_in(data.substr(1, io::kGrpcPrefixBytes - 1));
  if (data.size() < io::kGrpcPrefixBytes + size) return std::nullopt;
  std::string message = data.substr(io::kGrpcPrefixBytes, size);
  data.erase(0, io::kGrpcPrefixBytes + size);
  return message;
}

bool GrpcClient::ended() const {
  const auto& stream = peer_->streams.at(stream_);
  return !connection_ || stream.ended || stream.reset.has_value();
}

GrpcAnswer GrpcClient::finish() {
  const auto& stream = peer_->streams.at(stream_);
  if (!stream.ended || !peer_->go_aways.empty()) connection_.reset();
  if (!stream.ended) return {};
  if (stream.status() == "none") return {io::GrpcCode::kInternal, "the answer has no status"};
  if (const int code = std::stoi(stream.status()); code != 0) {
    return {static_cast<io::GrpcCode>(code), stream.field("grpc-message")};
  }
  if (auto message = next_message()) return {std::nullopt, *std::move(message)};
  return {io::GrpcCode::kInternal, "the call has ended without a response"};
}

}  // namespace anchor::chaos
