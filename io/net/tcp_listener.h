#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/loop/uv_support.h"

namespace anchor::io {

// Attaches the waiting connection to an unused handle. Returns zero, or libuv's error.
using TcpAccept = std::function<int(uv_tcp_t&)>;

// Listens on a TCP port or a Unix socket until it is destroyed. Does not use uv_listen, which may
// retry endlessly when no more files can be opened, and block the loop.
class TcpListener {
 public:
  struct Handlers {
    // A connection waits. It is closed if the handler does not accept it during the call.
    std::function<void(const TcpAccept&)> waiting{};
    // A connection could not be accepted, most likely because this process has too many open files.
    // The connection keeps waiting, and the listener soon tries again.
    std::function<void(const Error&)> failed;
    // If set, this is called instead of `waiting`, and owns the connection's socket.
    std::function<void(int socket)> accepted{};
    // Connections keep waiting while this returns false. May be empty.
    std::function<bool()> has_room{};
  };

  // Listens at every address of `host`, on one port; port 0 picks a free port. `open_handles`
  // counts the handles that the loop holds.
  static Result<std::unique_ptr<TcpListener>> listen(uv_loop_t* loop, HandleCount& open_handles,
                                                     const std::string& host, std::uint16_t port,
                                                     Handlers handlers);
  // Listens on a Unix socket, whose file it removes at the end.
  static Result<std::unique_ptr<TcpListener>> listen_at(uv_loop_t* loop, HandleCount& open_handles,
                                                        const std::string& path, Handlers handlers);
  // Returns why listen() would fail, unless the cause is that the port is in use.
  static Result<void> check(uv_loop_t* loop, const std::string& host, std::uint16_t port);

  TcpListener(const TcpListener&) = delete;
  TcpListener& operator=(const TcpListener&) = delete;
  ~TcpListener();

  std::uint16_t port() const;

  // Accepts all connections that wait, also those that the loop has not seen yet. Destroying the
  // listener would reset them.
  void accept_waiting(std::size_t most = SIZE_MAX);

 private:
  template <typename UvHandle>
  struct Handle {
    uv_handle_t* uv_handle() { return as_uv_handle(handle); }

    HandleCount& open_handles;
    TcpListener* listener;
    UvHandle handle{};
  };
  template <typename UvHandle>
  using HandlePointer = std::unique_ptr<Handle<UvHandle>, CloseHandle<Handle<UvHandle>>>;

  // One for each address.
  struct Socket {
    int descriptor;
    HandlePointer<uv_poll_t> poll;
  };

  TcpListener(uv_loop_t* loop, HandleCount& open_handles, const std::vector<int>& sockets,
              Handlers handlers);
  void start();
  void pause(std::uint64_t milliseconds);
  // Accepts the waiting connections. Returns zero, or libuv's error.
  int accept_from(int socket, std::size_t most);
  void hand_on(int connection);

  const Handlers handlers_;
  std::vector<Socket> sockets_;
  std::string path_;  // of a Unix socket
  HandlePointer<uv_timer_t> pause_;
};

}  // namespace anchor::io
