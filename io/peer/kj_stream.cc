#include "io/peer/kj_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "io/net/socket_address.h"

namespace anchor::io {
namespace {

// Approximate time until the loss of the other side is noticed: by probes while the connection is
// idle, and otherwise by data that stays unacknowledged.
constexpr unsigned kKeepAliveSeconds = 5;
constexpr unsigned kUnacknowledgedMs = 5000;

kj::Exception disconnected(kj::StringPtr what) {
  return kj::Exception(kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__, kj::str(what));
}

void configure(uv_tcp_t& tcp) {
  // The connection also works without these options, so errors are ignored.
  uv_tcp_nodelay(&tcp, 1);
  uv_tcp_keepalive(&tcp, 1, kKeepAliveSeconds);
#ifdef TCP_USER_TIMEOUT
  uv_os_fd_t socket = -1;
  if (uv_fileno(as_uv_handle(tcp), &socket) == 0) {
    ::setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &kUnacknowledgedMs,
                 sizeof(kUnacknowledgedMs));
    // With any limit, Linux spreads a window over the round trip. Otherwise each large value leaves
    // as a burst that overflows the queue of a thin link, and the losses keep the window small.
    constexpr unsigned kHighestRate = std::numeric_limits<unsigned>::max() - 1;
    ::setsockopt(socket, SOL_SOCKET, SO_MAX_PACING_RATE, &kHighestRate, sizeof(kHighestRate));
  }
#endif
}

}  // namespace

UvSocket::UvSocket(uv_loop_t* loop, HandleCount& count) : open_handles(count) {
  uv_tcp_init(loop, &tcp);
  tcp.data = connect_request.data = write_request.data = shutdown_request.data = this;
  open_handles.add();
}

UvSocketPointer accept_socket(uv_loop_t* loop, const TcpAccept& accept, HandleCount& open_handles) {
  UvSocketPointer socket(new UvSocket(loop, open_handles));
  if (accept(socket->tcp) != 0) return nullptr;
  return socket;
}

// A read that waits for bytes. It is destroyed when it is done or cancelled; after that its buffer
// must not be used.
class KjStream::Read {
 public:
  Read(kj::PromiseFulfiller<size_t>& fulfiller, KjStream& stream, std::span<char> buffer,
       std::size_t filled_bytes)
      : fulfiller_(fulfiller), stream_(&stream), buffer_(buffer), filled_bytes_(filled_bytes) {
    stream_->read_ = this;
  }
  ~Read() noexcept(false) { release(); }
  Read(const Read&) = delete;
  Read& operator=(const Read&) = delete;

  void release() {
    if (stream_ != nullptr && stream_->read_ == this) stream_->read_ = nullptr;
    stream_ = nullptr;
  }
  std::span<char> room() const { return buffer_.subspan(filled_bytes_); }
  // Call when `size` more bytes are in the buffer.
  void filled(std::size_t size) {
    filled_bytes_ += size;
    if (filled_bytes_ == buffer_.size()) finish();
  }
  void finish() {
    release();
    fulfiller_.fulfill(kj::cp(filled_bytes_));
  }
  void reject(kj::Exception&& reason) {
    release();
    fulfiller_.reject(kj::mv(reason));
  }

 private:
  kj::PromiseFulfiller<size_t>& fulfiller_;
  KjStream* stream_;
  std::span<char> buffer_;
  std::size_t filled_bytes_;
};

KjStream::KjStream(KjEventPort& port, UvSocketPointer socket)
    : Flushable(port), socket_(std::move(socket)) {
  socket_->stream = this;
  configure(socket_->tcp);
  // Reads always, so that the end of the connection is noticed, but not more than the buffer holds.
  start_reading();
}

KjStream::~KjStream() noexcept(false) {
  if (read_ != nullptr) read_->release();
  if (!output_.empty() && socket_->writing.empty() && broken_ == nullptr) {
    encrypt_output();
    uv_buf_t buffer = uv_buf_init(output_.data(), static_cast<unsigned>(output_.size()));
    uv_try_write(as_uv_stream(socket_->tcp), &buffer, 1);
  }
  socket_->stream = nullptr;
}

// --- Reading ----------------------------------------------------------------------------------

void KjStream::start_reading() {
  if (reading_ || input_ended_ || broken_ != nullptr) return;
  const int error = uv_read_start(
      as_uv_stream(socket_->tcp),
      [](uv_handle_t* handle, std::size_t, uv_buf_t* buffer) {
        *buffer = static_cast<UvSocket*>(handle->data)->stream->room();
      },
      [](uv_stream_t* handle, ssize_t size_or_error, const uv_buf_t* buffer) {
        static_cast<UvSocket*>(handle->data)->stream->received(size_or_error, *buffer);
      });
  if (error != 0) {
    return socket_failed(error);
  }
  reading_ = true;
}

void KjStream::stop_reading() {
  if (!reading_) return;
  reading_ = false;
  uv_read_stop(as_uv_stream(socket_->tcp));
}

uv_buf_t KjStream::room() {
  if (tls_) return uv_buf_init(buffer_.data(), kBufferBytes);
  // A large message is read directly into its own memory. The first byte never is, because it may
  // begin TLS.
  if (received_any_ && read_ != nullptr && read_->room().size() >= kBufferBytes)
    return uv_buf_init(read_->room().data(), static_cast<unsigned>(read_->room().size()));
  // Moves the rest to the front; otherwise reads would shrink to the space at the buffer's end.
  if (begin_ == end_ || kBufferBytes - end_ < kLeastRoomBytes) {
    std::copy(buffer_.data() + begin_, buffer_.data() + end_, buffer_.data());
    end_ -= std::exchange(begin_, 0);
  }
  return uv_buf_init(buffer_.data() + end_, static_cast<unsigned>(kBufferBytes - end_));
}

void KjStream::received(ssize_t size_or_error, const uv_buf_t& where) {
  if (size_or_error == 0) return;
  if (size_or_error == UV_EOF) {
    input_ended_ = true;
    end_handshake_unless_established();
    stop_reading();
    if (read_ != nullptr) read_->finish();
    return;
  }
  if (size_or_error < 0) {
    return socket_failed(static_cast<int>(size_or_error));
  }
  const auto size = static_cast<std::size_t>(size_or_error);
  if (size > input_limit_bytes_) return break_off(disconnected("received more bytes than allowed"));
  received_bytes_ += size;
  if (input_limit_bytes_ != kNoLimit) input_limit_bytes_ -= size;

  const bool direct = where.base < buffer_.data() || where.base >= buffer_.data() + kBufferBytes;
  if (direct) return read_->filled(size);
  if (!received_any_ && !check_first_byte(*where.base)) return;
  received_any_ = true;
  if (tls_) {
    decrypt({where.base, size});
  } else {
    end_ += size;
  }
  if (end_ > begin_ && !std::exchange(received_content_, true)) refuse_http_answer();
  if (read_ != nullptr) read_->filled(take(read_->room()));
  if (!has_room()) stop_reading();
}

std::size_t KjStream::take(std::span<char> to) {
  const std::size_t size = std::min(to.size(), end_ - begin_);
  std::copy_n((tls_ ? decrypted_.data() : buffer_.data()) + begin_, size, to.data());
  begin_ += size;
  if (has_room()) start_reading();
  return size;
}

kj::Promise<std::size_t> KjStream::read(std::span<char> to) {
  ANCHOR_ASSERT(read_ == nullptr, "one read at a time");
  const std::size_t taken = take(to);
  if (taken == to.size() || input_ended_) return taken;
  KJ_IF_MAYBE (reason, broken_) {
    return kj::cp(*reason);
  }
  return kj::newAdaptedPromise<size_t, Read>(*this, to, taken);
}

// --- Writing ----------------------------------------------------------------------------------

void KjStream::write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) {
  if (muted_ || broken_ != nullptr) return;
  std::size_t bytes = 0;
  for (const auto& piece : pieces) bytes += piece.size();
  if (bytes >= least_write_bytes_ || output_.size() >= kBufferBytes) mark_dirty();
  // Copying a large message costs more than a system call.
  const bool is_direct = bytes >= kBufferBytes && !tls_ && socket_->writing.empty();
  std::size_t written = is_direct ? write_directly(pieces) : 0;
  for (const auto& piece : pieces) {
    const std::size_t skipped = std::min(written, piece.size());
    written -= skipped;
    output_.append(piece.asChars().begin() + skipped, piece.size() - skipped);
  }
}

// Writes the output and then the pieces, as far as the socket takes them. Returns the number of
// bytes of the pieces that it has taken. flush() meets an error again, and handles it.
std::size_t KjStream::write_directly(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) {
  std::vector buffers{uv_buf_init(output_.data(), static_cast<unsigned>(output_.size()))};
  for (const auto& piece : pieces) {
    buffers.push_back(uv_buf_init(const_cast<char*>(piece.asChars().begin()),
                                  static_cast<unsigned>(piece.size())));
  }
  const int result = uv_try_write(as_uv_stream(socket_->tcp), buffers.data(),
                                  static_cast<unsigned>(buffers.size()));
  // The kernel reports a timeout only once.
  if (result < 0 && result != UV_EAGAIN && socket_error_ == 0) socket_error_ = result;
  const auto written = static_cast<std::size_t>(std::max(result, 0));
  const std::size_t of_output = std::min(written, output_.size());
  output_.erase(0, of_output);
  return written - of_output;
}

void KjStream::flush() {
  if (broken_ != nullptr || !socket_->writing.empty()) return;
  encrypt_output();
  if (!output_.empty()) {
    uv_buf_t buffer = uv_buf_init(output_.data(), static_cast<unsigned>(output_.size()));
    const int written = uv_try_write(as_uv_stream(socket_->tcp), &buffer, 1);
    if (written < 0 && written != UV_EAGAIN) {
      return socket_failed(written);
    }
    write_rest(written < 0 ? 0 : static_cast<std::size_t>(written));
  }
  shut_down_if_flushed();
}

void KjStream::write_rest(std::size_t written_bytes) {
  std::string& writing = socket_->writing;
  if (written_bytes == output_.size()) {
    output_.clear();
    // Frees the memory of a large message.
    if (output_.capacity() > kOutputBytes) output_.shrink_to_fit();
    return;
  }
  writing = std::exchange(output_, {});
  uv_buf_t buffer = uv_buf_init(writing.data() + written_bytes,
                                static_cast<unsigned>(writing.size() - written_bytes));
  const int error = uv_write(&socket_->write_request, as_uv_stream(socket_->tcp), &buffer, 1,
                             [](uv_write_t* request, int status) {
                               auto& socket = *static_cast<UvSocket*>(request->data);
                               std::string().swap(socket.writing);
                               if (socket.stream != nullptr) socket.stream->write_done(status);
                             });
  if (error != 0) {
    writing.clear();
    socket_failed(error);
  }
}

void KjStream::write_done(int status) {
  if (status != 0) {
    return socket_failed(status);
  }
  if (!output_.empty() || (tls_ && !tls_->output().empty())) mark_dirty();
  shut_down_if_flushed();
}

void KjStream::socket_failed(int error) {
  if (socket_error_ == 0) socket_error_ = error;
  break_off(disconnected(uv_strerror(error)));
}

void KjStream::shut_down() {
  shut_down_wanted_ = true;
  mark_dirty();
}

void KjStream::shut_down_if_flushed() {
  if (!shut_down_wanted_ || !output_.empty() || broken_ != nullptr) return;
  shut_down_wanted_ = false;
  // uv_shutdown waits for a write in flight. If it fails, a read reports the broken connection.
  uv_shutdown(&socket_->shutdown_request, as_uv_stream(socket_->tcp), [](uv_shutdown_t*, int) {});
}

void KjStream::mute() {
  muted_ = true;
  output_.clear();
}

void KjStream::break_off(kj::Exception&& reason) {
  if (broken_ != nullptr) return;
  stop_reading();
  output_.clear();
  broken_ = kj::cp(reason);
  end_handshake_unless_established();
  if (read_ != nullptr) read_->reject(kj::cp(reason));
}

std::string KjStream::peer_name() const {
  return peer_address(socket_->tcp);
}

// --- TLS --------------------------------------------------------------------------------------

void KjStream::connect_plain(std::function<void()> answered_with_tls) {
  undecided_.emplace();
  answered_with_tls_ = std::move(answered_with_tls);
}

kj::Promise<bool> KjStream::connect_tls(const TlsContext& context, const std::string& host) {
  tls_ = std::make_unique<TlsEngine>(context, host);
  mark_dirty();
  auto pair = kj::newPromiseAndFulfiller<bool>();
  handshake_ = kj::mv(pair.fulfiller);
  return kj::mv(pair.promise);
}

// Returns whether the connection may continue.
bool KjStream::check_first_byte(char first) {
  using std::string_literals::operator""s;
  const std::optional<TlsPolicy> policy = std::exchange(undecided_, std::nullopt);
  if (on_tls_answer_ && (tls_ || begins_tls(first))) on_tls_answer_();
  if (tls_ && !begins_tls(first)) {
    fail_tls("the other side does not use TLS", {});
  } else if (policy && begins_tls(first) && policy->context) {
    tls_ = std::make_unique<TlsEngine>(*policy->context);
  } else if (policy && begins_tls(first)) {
    if (answered_with_tls_) answered_with_tls_();
    fail_tls(
        "TLS handshake on a plain connection: the other side uses TLS; this server needs "
        "--tls-cert, --tls-key and --tls-ca for that. With etcd's command line, the member's "
        "recorded peer URL and its --listen-peer-urls must both be http or both https",
        {});
  } else if (policy && !policy->allows_plain) {
    // The alert "unexpected message" (RFC 8446, section 6) shows that this port uses TLS.
    fail_tls("plain connection to a port that requires TLS", "\x15\x03\x03\x00\x02\x02\x0a"s);
  }
  return broken_ == nullptr;
}

// Cap'n Proto would only say that the message is too large. Call for the first bytes of content.
void KjStream::refuse_http_answer() {
  const std::string_view content(tls_ ? decrypted_.data() : buffer_.data(), end_);
  if (!content.substr(begin_).starts_with("HTTP")) return;
  end_ = begin_;
  if (on_http_answer_) on_http_answer_();
  break_off(disconnected(
      "that is an HTTP port; name the port for other servers (--port, 9001 by default). If it is "
      "the peer port of an etcd: a cluster cannot mix etcd and anchor"));
}

void KjStream::decrypt(std::string_view bytes) {
  decrypted_.erase(0, std::exchange(begin_, 0));
  const Result<void> received = tls_->receive(bytes, decrypted_);
  end_ = decrypted_.size();
  if (!received) return fail_tls("TLS: " + received.error().message, tls_->output());
  if (!tls_->output().empty()) mark_dirty();
  if (handshake_.get() != nullptr && tls_->established())
    std::exchange(handshake_, nullptr)->fulfill(true);
}

// Replaces the output by its encrypted form, which the caller must then write completely.
void KjStream::encrypt_output() {
  if (!tls_) return;
  tls_->send(output_);
  output_.clear();
  output_.swap(tls_->output());
}

// Call when the connection has ended.
void KjStream::end_handshake_unless_established() {
  auto waiting = std::exchange(handshake_, nullptr);
  if (waiting.get() == nullptr) return;
  if (!received_any_) return waiting->fulfill(false);
  waiting->reject(disconnected(tls_problem_.empty()
                                   ? "the connection ended during the TLS handshake"
                                   : tls_problem_.c_str()));
}

void KjStream::fail_tls(const std::string& problem, std::string alert) {
  tls_problem_ = problem;
  const uv_buf_t buffer = uv_buf_init(alert.data(), static_cast<unsigned>(alert.size()));
  if (!alert.empty()) uv_try_write(as_uv_stream(socket_->tcp), &buffer, 1);
  break_off(disconnected(problem.c_str()));
}

}  // namespace anchor::io
