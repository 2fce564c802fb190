// The program of measure/failover.go, which describes the measurement.
#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <deque>
#include <iostream>
#include <mutex>
#include <thread>
#include <vector>

#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster {
namespace {

using Clock = std::chrono::steady_clock;

constexpr int kAcknowledged = 200;
constexpr int kRefused = 503;
constexpr int kUnknown = 504;  // also if the connection ended after the request was sent

struct Write {
  std::string key;
  bool is_probe = false;
  int status = kRefused;
  Clock::time_point begin = Clock::now();
  Clock::time_point end{};
};

struct Kill {
  Clock::time_point begin;
  Clock::time_point gone;  // when the leader's process had ended
};

// Ends the program without destructors, because other threads are still running.
void require(bool condition, const std::string& otherwise) {
  if (condition) return;
  std::cerr << "bench: " << otherwise << '\n';
  std::_Exit(1);
}

std::string value_of(std::string key) {
  key.resize(256, '.');
  return key;
}

void read_by_lease(const Cluster& cluster, const std::stop_token& stop) {
  std::vector<HttpClient> servers;
  for (const auto& node : cluster.nodes()) servers.push_back(node->client());
  for (std::size_t turn = 0; !stop.stop_requested(); ++turn) {
    static_cast<void>(servers[turn % servers.size()].get("/kv/setting?consistency=lease"));
    std::this_thread::sleep_for(10ms);
  }
}

// Creates keys from any number of threads, and records the answers.
class Writer {
 public:
  // Writes in a closed loop, on all servers in turn.
  void run(const Cluster& cluster, std::size_t turn, const std::stop_token& stop) {
    std::vector<HttpClient> servers;
    for (const auto& node : cluster.nodes()) servers.push_back(node->client());
    while (!stop.stop_requested()) {
      if (write(servers[turn++ % servers.size()], false) == kRefused) {
        std::this_thread::sleep_for(1ms);
      }
    }
  }

  void probe(HttpClient server) { write(server, true); }

  void wait_for_acknowledged(std::size_t more) const {
    const std::size_t wanted = acknowledged_ + more;
    require(eventually([&] { return acknowledged_ >= wanted; }), "writes are not acknowledged");
  }

  // Returns whether a write was acknowledged that began at this time or later.
  bool acknowledged_since(Clock::time_point begin) {
    const std::scoped_lock lock(mutex_);
    return newest_begin_ >= begin;
  }

  // The writes in the order in which they ended. Requires: no thread writes.
  const std::deque<Write>& writes() const { return writes_; }

 private:
  int write(HttpClient& server, bool is_probe) {
    Write put{.key = "key" + std::to_string(++keys_), .is_probe = is_probe};
    const std::string target = "/kv/" + put.key + "?cas=0";
    // The kernel accepts a small request completely or not at all.
    if (!server.send(io::HttpMethod::kPut, target, {.body = value_of(put.key)})) return kRefused;
    const auto answer = server.receive();
    put.status = answer ? answer->status : kUnknown;
    const std::scoped_lock lock(mutex_);
    put.end = Clock::now();
    writes_.push_back(put);
    if (put.status == kAcknowledged) {
      ++acknowledged_;
      newest_begin_ = std::max(newest_begin_, put.begin);
    }
    return put.status;
  }

  std::atomic<std::size_t> keys_ = 0;
  std::atomic<std::size_t> acknowledged_ = 0;
  std::mutex mutex_;
  Clock::time_point newest_begin_;  // of all acknowledged writes
  std::deque<Write> writes_;
};

Kill kill_leader(const Cluster& cluster, const std::vector<std::string>& options, Writer& writer) {
  writer.wait_for_acknowledged(100);
  Node& leader = cluster.leader();
  const std::vector<Node*> others = cluster.others(leader);
  const auto begin = Clock::now();
  leader.kill();
  const auto gone = Clock::now();
  std::vector<std::jthread> probes;
  while (!writer.acknowledged_since(gone)) {
    require(Clock::now() < gone + kPatience, "no write was acknowledged after a kill");
    const Node* server = others[probes.size() % others.size()];
    probes.emplace_back([&writer, server] { writer.probe(server->client()); });
    std::this_thread::sleep_for(10ms);
  }
  writer.wait_for_acknowledged(100);
  leader.start(options);
  require(cluster.wait_until_ready(), "not all servers became ready again");
  // A server votes only an election timeout after its start, since it may have made a promise.
  std::this_thread::sleep_for(1s);
  return {begin, gone};
}

// Counts only writes that began after the leader was gone, because its last answers may arrive
// after the kill.
void print_outages(const std::deque<Write>& writes, const std::vector<Kill>& kills,
                   bool with_probes) {
  std::vector<Clock::duration> outages;
  for (const Kill& kill : kills) {
    const auto first = std::ranges::find_if(writes, [&](const Write& put) {
      return put.status == kAcknowledged && put.begin >= kill.gone &&
             (with_probes || !put.is_probe);
    });
    require(first != writes.end(), "no write was acknowledged after a kill");
    outages.push_back(first->end - kill.begin);
  }
  std::ranges::sort(outages);
  const auto percentile = [&](std::size_t percent) {
    return outages[(outages.size() * percent + 99) / 100 - 1] / 1ms;
  };
  std::cout << (with_probes ? "any client" : "clients that wait for their answers") << ": least "
            << outages.front() / 1ms << " ms, median " << percentile(50) << " ms, p90 "
            << percentile(90) << " ms, most " << percentile(100) << " ms" << std::endl;
}

void check_write(const Write& put, const HttpAnswer& stored) {
  const std::string wrong = "WRONG: " + put.key + " got " + std::to_string(put.status);
  require(put.status == kAcknowledged || put.status == kRefused || put.status == kUnknown, wrong);
  if (stored.status == 404) {
    require(put.status != kAcknowledged, wrong + ", but is lost");
    return;
  }
  require(put.status != kRefused, wrong + ", but was applied");
  require(stored.body == value_of(put.key), wrong + ", and has another value");
  require(stored.header("Anchor-Version") == "1", wrong + ", and was applied twice");
}

// Reads all keys, with 64 requests in flight.
void check_writes(const Node& server, const std::deque<Write>& writes) {
  HttpClient client = server.client();
  std::size_t sent = 0;
  for (std::size_t i = 0; i < writes.size(); ++i) {
    for (; sent < std::min(i + 64, writes.size()); ++sent) {
      require(client.send(io::HttpMethod::kGet, "/kv/" + writes[sent].key).has_value(),
              "a read could not be sent");
    }
    auto stored = client.receive();
    require(stored.has_value(), "a read got no answer");
    const bool answered = eventually([&] {
      if (stored && (stored->status == 200 || stored->status == 404)) return true;
      stored = server.get("/kv/" + writes[i].key);
      return false;
    });
    require(answered, "cannot read " + writes[i].key);
    check_write(writes[i], *stored);
  }
}

void measure(const std::vector<std::string>& arguments) {
  require(arguments.size() >= 5,
          "expected DIRECTORY PROGRAM KILLS CLIENTS READERS [SERVER_OPTION...]");
  const std::vector<std::string> options(arguments.begin() + 5, arguments.end());
  std::vector<Kill> kills(std::stoul(arguments[2]));
  require(!kills.empty(), "KILLS must be at least 1");
  Cluster cluster(arguments[0]);
  for (const char* id : {"n1", "n2", "n3"}) {
    cluster.add(id, {.test_options = false, .slow_disk = false}).set_program(arguments[1]);
  }
  require(cluster.start(options), "the servers did not start; the logs are in " + arguments[0]);

  Writer writer;
  std::vector<std::jthread> clients(std::stoul(arguments[3]));
  for (std::size_t i = 0; i < clients.size(); ++i) {
    clients[i] =
        std::jthread([&, i](const std::stop_token& stop) { writer.run(cluster, i, stop); });
  }
  for (std::size_t i = std::stoul(arguments[4]); i > 0; --i)
    clients.emplace_back([&](const std::stop_token& stop) { read_by_lease(cluster, stop); });
  for (Kill& kill : kills) kill = kill_leader(cluster, options, writer);
  clients.clear();

  std::cout << "from kill -9 of the leader to the next acknowledged write of\n";
  print_outages(writer.writes(), kills, true);
  print_outages(writer.writes(), kills, false);
  require(cluster.wait_until_equal(), "WRONG: the servers' data differs");
  check_writes(cluster[0], writer.writes());
  std::cout << "none of " << writer.writes().size() << " writes was lost or applied twice\n";
  for (const auto& node : cluster.nodes()) {
    node->kill();
    node->wipe();
  }
}

}  // namespace
}  // namespace anchor::cluster

int main(int argc, char** argv) {
  anchor::cluster::measure(std::vector<std::string>(argv + 1, argv + argc));
}
