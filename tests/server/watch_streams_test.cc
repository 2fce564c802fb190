#include "server/api/watch_streams.h"

#include <gtest/gtest.h>

#include <optional>
#include <utility>

#include "tests/io/kj_loop.h"

namespace anchor::server::watch_streams_test {
namespace {

struct Client final : io::HttpResponder {
  void respond(io::HttpTicket /*ticket*/, io::HttpResponse&& response) override {
    next_part = std::get<io::HttpParts>(std::move(response.body));
  }
  void resume(io::HttpTicket /*ticket*/) override {}

  io::HttpParts next_part;
};

using WatchStream = io::KjLoop;

// Without the position, a browser would begin a new watch and miss the changes in between.
TEST_F(WatchStream, SendsItsPositionEvenIfItEndsBeforeFirstPart) {
  const kv::Store store;
  WatchPump pump(store);
  Client client;
  WatchStreams streams(&loop_, pump, client);
  streams.open({.keys = {.key = "a"}}, kv::Revision(8), {}, {});
  io::HttpParts next_part = std::move(client.next_part);
  streams.end();
  EXPECT_EQ(next_part(), "id: 7\n\n");
  EXPECT_EQ(next_part(), std::nullopt);
}

}  // namespace
}  // namespace anchor::server::watch_streams_test
