#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "io/net/socket_address.h"
#include "io/net/tcp_listener.h"
#include "io/peer/kj_stream.h"
#include "io/peer/tcp_dialer.h"
#include "tests/io/kj_loop.h"

namespace anchor::io {

// Both ends of a connection.
class ConnectedStreams : public KjLoop {
 protected:
  ~ConnectedStreams() noexcept override = default;

  void SetUp() override {
    auto listener = TcpListener::listen(
        &loop_, open_handles_, "127.0.0.1", 0,
        {.waiting =
             [this](const TcpAccept& into) {
               server_ = kj::heap<KjStream>(*port_, accept_socket(&loop_, into, open_handles_));
             },
         .failed = [](const Error& error) { ADD_FAILURE() << error.message; }});
    ASSERT_TRUE(listener);
    listener_ = std::move(*listener);
    auto dialled = dial_tcp(*port_, open_handles_, "peer:1",
                            {*numeric_address({"127.0.0.1", listener_->port()})})
                       .then([this](kj::Own<KjStream>&& stream) { client_ = kj::mv(stream); })
                       .eagerlyEvaluate(nullptr);
    ASSERT_TRUE(run_until([&] { return client_.get() != nullptr && server_.get() != nullptr; }));
  }
  void TearDown() override {
    client_ = nullptr;
    server_ = nullptr;
    listener_ = nullptr;
    EXPECT_TRUE(run_until([&] { return open_handles_.none(); }));
  }

  // Returns the next `size` bytes, or those before the end; nullopt if the connection is broken.
  std::optional<std::string> read(KjStream& stream, std::size_t size) {
    std::string buffer(size, '\0');
    std::optional<std::string> result;
    bool done = false;
    auto reading = stream.read(buffer)
                       .then(
                           [&](std::size_t filled) {
                             result = buffer.substr(0, filled);
                             done = true;
                           },
                           [&](kj::Exception&&) { done = true; })
                       .eagerlyEvaluate(nullptr);
    EXPECT_TRUE(run_until([&] { return done; }));
    return result;
  }
  static void queue(KjStream& stream, std::string_view text) {
    const auto piece = kj::arrayPtr(text.data(), text.size()).asBytes();
    stream.write({&piece, 1});
  }
  void write(KjStream& stream, std::string_view text) {
    queue(stream, text);
    port_->drain();
  }

  HandleCount open_handles_;
  std::unique_ptr<TcpListener> listener_;
  kj::Own<KjStream> client_;
  kj::Own<KjStream> server_;
};

}  // namespace anchor::io
