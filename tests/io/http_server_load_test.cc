#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "core/base/hash.h"
#include "tests/cluster/harness/eventually.h"
#include "tests/io/http_server_fixture.h"

// The server under load: many clients, long pipelines, and clients that do not read their answers.
namespace anchor::io::http_server_load_test {
namespace {

using HttpServerLoad = HttpServerTest;

std::string many_large(int count) {
  std::string requests;
  for (int i = 0; i < count; ++i) requests += get("/large");
  return requests;
}

// Sends up to 40 MB of requests for 1 TB of answers. Expects that the server stops reading them,
// then closes the connection.
void expect_cut_off(Client& client) {
  const std::string requests = many_large(1000);
  bool taken = true;
  for (int i = 0; taken && i < 1000; ++i) taken = client.send(requests);
  EXPECT_FALSE(taken);
}

TEST_F(HttpServerLoad, AnswersPipelineThatExceedsItsBuffers) {
  run([](std::uint16_t port) {
    Client client(port);
    std::string requests;
    for (int i = 0; i < 3000; ++i) requests += get("/later") + get("/now");
    std::thread sender([&] { client.send(requests + get("/last")); });
    const std::string all = client.receive_until("</last>");
    sender.join();
    std::size_t count = 0;
    for (std::size_t at = 0; (at = all.find("HTTP/1.1 200", at)) != all.npos; ++at) ++count;
    EXPECT_EQ(count, 6001U);
  });
}

TEST_F(HttpServerLoad, AcceptsRequestsWhileSendingAnswerInParts) {
  const auto clients = [](std::uint16_t port) {
    std::vector<std::unique_ptr<Client>> clients_of;
    for (int i = 0; i < 10; ++i) {
      clients_of.push_back(std::make_unique<Client>(port));
      clients_of.back()->send(get("/parts") + get("/later1"));
    }
    // Sends the next requests while parts are made and written.
    for (const auto& client : clients_of) client->receive_until("#");
    for (const auto& client : clients_of) client->send(get("/2") + get("/later3"));
    for (const auto& client : clients_of) client->send(get("/end"));
    for (const auto& client : clients_of) {
      const std::string all = client->receive_until("</end>");
      EXPECT_EQ(std::count(all.begin(), all.end(), '#'), 190'000);
      EXPECT_LT(all.find("</later1>"), all.find("</2>"));
      EXPECT_LT(all.find("</2>"), all.find("</later3>"));
      EXPECT_LT(all.find("</later3>"), all.find("</end>"));
    }
  };
  run(clients);
  run(clients, {.turn_bytes = 1});
}

TEST_F(HttpServerLoad, InterleavesPartsOfManyAnswers) {
  run(
      [](std::uint16_t port) {
        std::vector<std::unique_ptr<Client>> clients;
        for (int i = 0; i < 20; ++i) {
          clients.push_back(std::make_unique<Client>(port));
          clients.back()->send(get("/parts") + get("/end"));
        }
        clients.erase(clients.begin());  // disconnects during its answer
        for (const auto& client : clients) {
          const std::string all = client->receive_until("</end>");
          EXPECT_EQ(std::count(all.begin(), all.end(), '#'), 190'000);
          EXPECT_EQ(std::count(all.begin(), all.end(), '!'), 10'000);
        }
      },
      {.turn_bytes = 1});
}

TEST_F(HttpServerLoad, RefusesConnectionsAboveLimit) {
  HttpServerOptions options;
  options.connection_count = 1;
  run(
      [](std::uint16_t port) {
        Client first(port);
        first.send(get("/1"));
        first.receive_until("</1>");
        Client second(port);
        // The server must read the request: closing a socket with unread data resets the
        // connection.
        second.send(get("/2"));
        second.stop_sending();
        EXPECT_TRUE(second.receive_all().starts_with("HTTP/1.1 503 "));
        first.send(get("/2"));
        EXPECT_TRUE(first.receive_until("</2>").ends_with("</2>"));
      },
      options);
}

TEST_F(HttpServerLoad, AnswersVitalRequestsWhileAllConnectionsAreInUse) {
  std::atomic<int> told = 0;
  HttpServerOptions options;
  options.connection_count = 8;
  options.full = [&] { ++told; };
  run(
      [](std::uint16_t port) {
        // Half of these clients send a request. None of them reads an answer.
        std::vector<std::unique_ptr<Client>> crowd;
        for (int i = 0; i < 50; ++i) {
          crowd.push_back(std::make_unique<Client>(port));
          if (i % 2 == 0) crowd.back()->send(get("/1"));
        }
        for (int i = 0; i < 20; ++i) {
          Client check(port);
          check.send(get("/vital"));
          EXPECT_TRUE(check.receive_all().ends_with("</vital>"));
        }
        crowd.clear();
        // The server accepts requests again once it has noticed that these clients have
        // disconnected.
        EXPECT_TRUE(cluster::eventually([&] {
          Client client(port);
          client.send(get("/1") + get("/2"));
          return client.receive_until("</2>").ends_with("</2>");
        }));
      },
      options);
  EXPECT_GE(told, 42);
}

TEST_F(HttpServerLoad, ContinuesInNextTurnWhenTurnIsUsedUp) {
  const auto clients = [](std::uint16_t port) {
    Client client(port);
    std::string requests;
    for (int i = 1; i <= 500; ++i) requests += get("/" + std::to_string(i));
    client.send(requests);
    EXPECT_TRUE(client.receive_until("</500>").contains("</1>"));
  };
  run(clients, {.turn_bytes = 1});
}

TEST_F(HttpServerLoad, CutsOffClientThatNeverReads) {
  HttpServerOptions options;
  options.limits.write_timeout = 600ms;
  run(
      [](std::uint16_t port) {
        Client client(port);
        expect_cut_off(client);
      },
      options);
  EXPECT_LT(handled_, 1000U);
}

TEST_F(HttpServerLoad, IsCrowdedForClientThatDoesNotReadAnswers) {
  HttpServerGroup group;
  run(
      [&](std::uint16_t port) {
        const std::uint64_t client = hash_bytes(as_bytes("127.0.0.1"));
        {
          Client never_reads(port);
          never_reads.send(many_large(100));
          EXPECT_TRUE(cluster::eventually([&] {
            const std::size_t limit = group.held_bytes;
            return limit > (4 << 20) && group.is_crowded_for(client, limit) &&
                   !group.is_crowded_for(client + 1, limit);
          }));
        }
        EXPECT_TRUE(cluster::eventually([&] { return !group.is_crowded_for(client, 1 << 20); }));
      },
      {.group = &group});
}

TEST_F(HttpServerLoad, ServesEverythingInSlicesIfThereIsNoOtherTime) {
  run(
      [](std::uint16_t port) {
        Client client(port);
        std::string requests;
        for (int i = 0; i < 1000; ++i)
          requests += get((i % 7 == 0 ? "/later" : "/") + std::to_string(i));
        client.send(requests + get("/parts") + get("/large") + get("/last"));
        client.stop_sending();
        const std::string answers = client.receive_all();
        EXPECT_TRUE(answers.contains("!!!") && answers.ends_with("</last>"));
      },
      {.turn_time = 0ms, .turn_bytes = 1});
  EXPECT_EQ(handled_, 1003U);
}

TEST_F(HttpServerLoad, PauseOfServerIsNotChargedToConnection) {
  run(
      [](std::uint16_t port) {
        constexpr int kRequests = 5000;
        std::string requests;
        for (int i = 0; i < kRequests; ++i) requests += get("/");
        Client unlucky(port);
        Client busy(port);
        unlucky.send(get("/pause") + get("/count") + get("/end"));
        std::thread sender([&] { busy.send(requests + get("/end")); });
        busy.receive_until("</end>");
        sender.join();
        const std::string answers = unlucky.receive_until("</end>");
        const std::string_view label = "<count ";
        ASSERT_TRUE(answers.contains(label));
        const int handled = std::stoi(answers.substr(answers.find(label) + label.size()));
        EXPECT_LT(handled, kRequests / 2);
      },
      {.turn_time = 0ms});
}

TEST_F(HttpServerLoad, CutsOffClientThatNeverReadsWhenMemoryLimitIsExceeded) {
  HttpServerOptions options;
  options.held_bytes = 1 << 20;
  options.limits.write_timeout = std::chrono::hours(1);
  run(
      [](std::uint16_t port) {
        Client client(port);
        expect_cut_off(client);
        Client other(port);
        other.send(get("/large") + get("/1"));
        EXPECT_TRUE(other.receive_until("</1>").ends_with("</1>"));
      },
      options);
  EXPECT_LT(handled_, 1000U);
}

}  // namespace
}  // namespace anchor::io::http_server_load_test
