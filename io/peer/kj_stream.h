#pragma once

#include <kj/async.h>
#include <uv.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "io/loop/uv_support.h"
#include "io/net/tcp_listener.h"
#include "io/peer/kj_event_port.h"
#include "io/tls/tls_engine.h"

namespace anchor::io {

class KjStream;

// A TCP socket, with the memory that libuv may use until it has closed the socket.
struct UvSocket {
  UvSocket(uv_loop_t* loop, HandleCount& count);
  uv_handle_t* uv_handle() { return as_uv_handle(tcp); }

  HandleCount& open_handles;
  uv_tcp_t tcp{};
  uv_connect_t connect_request{};
  std::function<void(int status)> on_connect;
  KjStream* stream = nullptr;  // null after the stream is destroyed
  uv_write_t write_request{};
  uv_shutdown_t shutdown_request{};
  std::string writing;  // empty unless a write is in flight
};
using UvSocketPointer = std::unique_ptr<UvSocket, CloseHandle<UvSocket>>;

// Accepts the connection that waits at a listener. Returns null if that fails.
UvSocketPointer accept_socket(uv_loop_t* loop, const TcpAccept& accept, HandleCount& open_handles);

// A connected TCP socket, with reads that are KJ's promises. All output of a turn of the loop
// leaves in one write at its end. Its many fields are the state of both directions, which TLS
// couples.
class KjStream final : private Flushable {
 public:
  // Requires: the socket is connected.
  KjStream(KjEventPort& port, UvSocketPointer socket);
  // Tries once to write the remaining output.
  ~KjStream() noexcept(false) override;

  // Lets the first byte that arrives decide whether the connection uses TLS, and breaks it off if
  // the policy does not allow that. Call this or connect_tls() before anything else.
  void detect_tls(const TlsPolicy& policy) { undecided_ = policy; }
  // Call instead on an outgoing plain connection. `answered_with_tls` is called before the
  // connection is broken off for that reason.
  void connect_plain(std::function<void()> answered_with_tls);
  // Makes a TLS handshake with the server at `host`. The result is false if the server has closed
  // the connection without a TLS answer. Any other failure rejects the promise.
  kj::Promise<bool> connect_tls(const TlsContext& context, const std::string& host);
  // `answered` is called if bytes arrive on a connection on which either side uses TLS.
  void on_tls_answer(std::function<void()> answered) { on_tls_answer_ = std::move(answered); }
  // Returns null for a plain connection.
  const TlsEngine* tls() const { return tls_.get(); }
  // Returns the other side's verified certificate; null if there is none.
  const Certificate* certificate() const {
    return tls_ && tls_->certificate() ? &*tls_->certificate() : nullptr;
  }
  // Returns why the connection was broken off because of TLS; empty if it was not.
  const std::string& tls_problem() const { return tls_problem_; }
  // `answered` is called before the connection is broken off because the other side speaks HTTP.
  void on_http_answer(std::function<void()> answered) { on_http_answer_ = std::move(answered); }

  // Breaks the connection off if more than `bytes` arrive before the limit is lifted.
  void limit_input(std::size_t bytes) { input_limit_bytes_ = bytes; }
  void lift_input_limit() { input_limit_bytes_ = kNoLimit; }
  // Returns whether the other side closed or broke the connection.
  bool ended_by_peer() const { return input_ended_ || socket_error_ != 0; }
  std::uint64_t received_bytes() const { return received_bytes_; }
  // Returns whether the kernel has given the connection up, because its data did not get through.
  bool timed_out() const { return socket_error_ == UV_ETIMEDOUT; }
  // From now on, a write of fewer than `bytes` leaves only with a later, larger one.
  void hold_writes_below(std::size_t bytes) { least_write_bytes_ = bytes; }
  // Discards the output that is not written yet, and all later output.
  void mute();
  // Returns the address of the other side, for people to read.
  std::string peer_name() const;

  // Moves bytes that have already arrived to the start of `to`, and returns their number.
  std::size_t take(std::span<char> to);
  // Fills `to`, and returns the number of bytes, which is smaller only at the end of the input. The
  // promise is rejected if the connection is broken. Requires: no other read waits.
  kj::Promise<std::size_t> read(std::span<char> to);
  // Queues the bytes, however many wait already. If they cannot be sent, read() fails.
  void write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces);
  // Ends the output after the bytes that wait.
  void shut_down();

 private:
  class Read;
  static constexpr std::size_t kBufferBytes = 64 << 10;
  // Minimum free space in the buffer for a read.
  static constexpr std::size_t kLeastRoomBytes = 8 << 10;
  // The memory for output is kept up to this size.
  static constexpr std::size_t kOutputBytes = 1 << 20;
  static constexpr std::size_t kNoLimit = std::numeric_limits<std::size_t>::max();

  void flush() override;
  void start_reading();
  void stop_reading();
  bool has_room() const { return end_ - begin_ + kLeastRoomBytes <= kBufferBytes; }
  uv_buf_t room();
  void received(ssize_t size_or_error, const uv_buf_t& where);
  bool check_first_byte(char first);
  void refuse_http_answer();
  void decrypt(std::string_view bytes);
  void encrypt_output();
  void end_handshake_unless_established();
  void fail_tls(const std::string& problem, std::string alert);
  std::size_t write_directly(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces);
  void write_rest(std::size_t written_bytes);
  void write_done(int status);
  void shut_down_if_flushed();
  void socket_failed(int error);
  void break_off(kj::Exception&& reason);

  UvSocketPointer socket_;

  std::optional<TlsPolicy> undecided_;
  std::function<void()> answered_with_tls_;
  std::function<void()> on_tls_answer_;
  std::function<void()> on_http_answer_;
  std::unique_ptr<TlsEngine> tls_;
  kj::Own<kj::PromiseFulfiller<bool>> handshake_;  // null unless connect_tls() waits
  std::uint64_t received_bytes_ = 0;
  bool received_any_ = false;
  bool received_content_ = false;  // with TLS: any decrypted bytes
  std::string tls_problem_;

  // Bytes that arrived and were not read yet: [begin_, end_) of `buffer_`, or with TLS, of
  // `decrypted_`.
  std::array<char, kBufferBytes> buffer_;
  std::string decrypted_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  bool reading_ = false;
  bool input_ended_ = false;
  std::size_t input_limit_bytes_ = kNoLimit;
  Read* read_ = nullptr;  // the read that waits, or null

  std::string output_;
  std::size_t least_write_bytes_ = 0;
  bool muted_ = false;
  bool shut_down_wanted_ = false;

  kj::Maybe<kj::Exception> broken_;
  int socket_error_ = 0;  // the first one, as a code of libuv
};

}  // namespace anchor::io
