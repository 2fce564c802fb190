#include <gtest/gtest.h>
#include <unistd.h>

#include <nlohmann/json.hpp>
#include <string>
#include <thread>
#include <vector>

#include "tests/cluster/harness/eventually.h"
#include "tests/cluster/harness/http_client.h"
#include "tests/cluster/harness/process.h"
#include "tests/io/temporary_directory.h"
#include "tests/relay/wire.h"

// Clients whose machine loses power or its network: no packet closes their connections.
namespace anchor::cluster::lost_power_test {
namespace {

using io::HttpMethod;

void cut(relay::Wire& wire) {
  wire.set_link(0, 1, {.cut = true});
  wire.set_link(1, 0, {.cut = true});
}

class LostPower : public testing::Test {
 protected:
  void SetUp() override {
    if (::geteuid() != 0 || !relay::may_make_hosts()) GTEST_SKIP() << "requires root for networks";
  }

  // Runs `test` on the server's machine, whose ports cannot be reached from this machine.
  void run(void (*test)(relay::Wire& wire, const relay::Host& other)) {
    relay::Wire wire(2, /*seed=*/0);
    const relay::Host& machine = wire.host(0);
    const io::TemporaryDirectory temporary;
    const Process server({"--id", "n1", "--dir", temporary.path_of("n1"), "--port", "9001",
                          "--http-port", "8001", "--http-listen", "0.0.0.0", "--http-advertise",
                          machine.address() + ":8001", "--disk-reserve", "1MiB"},
                         temporary.path_of("log"),
                         {.network_namespace = machine.network_namespace()});
    std::thread([&] {
      machine.enter();
      ASSERT_TRUE(eventually([] { return is_ready(HttpClient(8001)); }));
      test(wire, wire.host(1));
    }).join();
  }

  // Sends a request from the other machine, and does not wait for the answer.
  static HttpClient ask_from(const relay::Host& other, HttpMethod method,
                             const std::string& target) {
    HttpClient client(Endpoint{.port = 8001, .address = "10.77.0.1"});
    std::thread([&] {
      other.enter();
      EXPECT_TRUE(client.send(method, target));
    }).join();
    return client;
  }
  static int count_in_line() {
    const auto line = HttpClient(8001).get("/kv/?count=true&prefix=lock/a/");
    return line ? nlohmann::json::parse(line->body).at("count").get<int>() : -1;
  }
  static bool has_watchers(int count) {
    const auto metrics = HttpClient(8001).get("/metrics");
    return metrics && metrics->body.contains("\nanchor_watchers " + std::to_string(count) + "\n");
  }
};

TEST_F(LostPower, WaitingClientIsRemovedFromLockQueue) {
  run([](relay::Wire& wire, const relay::Host& other) {
    ASSERT_EQ(HttpClient(8001).request(HttpMethod::kPost, "/lock/a?ttl=1h")->status, 200);
    const HttpClient waiter = ask_from(other, HttpMethod::kPost, "/lock/a?ttl=1h&wait=1h");
    ASSERT_TRUE(eventually([] { return count_in_line() == 2; }));
    cut(wire);
    EXPECT_TRUE(eventually([] { return count_in_line() == 1; }));
  });
}

// The lock becomes free before the server knows that the first client in the queue is gone.
TEST_F(LostPower, LockGoesToNextClientThatIsConnected) {
  run([](relay::Wire& wire, const relay::Host& other) {
    ASSERT_EQ(HttpClient(8001).request(HttpMethod::kPost, "/lock/a?ttl=10s")->status, 200);
    const HttpClient waiter = ask_from(other, HttpMethod::kPost, "/lock/a?ttl=1h&wait=1h");
    ASSERT_TRUE(eventually([] { return count_in_line() == 2; }));
    cut(wire);
    const auto next = HttpClient(8001).request(HttpMethod::kPost, "/lock/a?ttl=1h&wait=1h");
    ASSERT_TRUE(next) << next.error().message;
    EXPECT_EQ(next->status, 200) << next->body;
  });
}

// An unacknowledged event or heartbeat is always in flight, and the kernel sends no probes
// meanwhile.
TEST_F(LostPower, WatchEnds) {
  run([](relay::Wire& wire, const relay::Host& other) {
    const HttpClient watcher = ask_from(other, HttpMethod::kGet, "/watch?key=a");
    ASSERT_TRUE(eventually([] { return has_watchers(1); }));
    cut(wire);
    ASSERT_EQ(HttpClient(8001).put("/kv/a", "unheard")->status, 200);
    EXPECT_TRUE(eventually([] { return has_watchers(0); }));
  });
}

}  // namespace
}  // namespace anchor::cluster::lost_power_test
