// Runs real servers, each in a network namespace of its own, under kills, pauses, partitions of
// every kind, a bad network, slow disks, transfers of leadership and changes of the members. The
// histories of clients, watchers and holders of leases and locks are checked from outside. ./dev
// check chaos MINUTES builds and runs this program.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <filesystem>
#include <iostream>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "tests/chaos/chaos_watchers.h"
#include "tests/chaos/clients.h"
#include "tests/chaos/counts.h"
#include "tests/chaos/holders.h"
#include "tests/chaos/nemesis.h"
#include "tests/cluster/harness/test_cluster.h"

namespace anchor::chaos {
namespace {

// The exit code that tells ctest that a test was skipped.
constexpr int kSkipped = 77;
constexpr Duration kRound = 20s;
// Timeout for requests that are not part of the load. An isolated server does not answer.
constexpr Duration kMachinePatience = 2s;
// Maximum rounds after the requested time, for cases that have not occurred yet.
constexpr int kExtraRounds = 6;
// A short history, so that watches fall behind it now and then.
constexpr auto kSettings = R"({"history_revisions": 500})";

struct Options {
  double minutes = 1;
  std::uint64_t seed = 0;
  std::size_t servers = 5;
  std::size_t watchers = 6;
  bool slow_links = false;
  ClientsOptions clients{};
  HoldersOptions holders{};
  std::string directory = "build/chaos-data";
};

class Run {
 public:
  explicit Run(const Options& options)
      : options_(options),
        wire_(options.servers + 1, options.seed),
        cluster_(options.directory),
        nemesis_(wire_, cluster_.nodes(), options.seed) {
    const relay::Host& here = wire_.host(options_.servers);
    here.enter();
    if (options_.slow_links) slow_links_down();
    std::vector<cluster::Endpoint> endpoints;
    for (std::size_t i = 0; i < options_.servers; ++i) {
      const cluster::NodeSetup setup{.host = wire_.host(i).address(),
                                     .network_namespace = wire_.host(i).network_namespace(),
                                     .patience = kMachinePatience,
                                     .test_options = false};
      endpoints.push_back(cluster_.add("n" + std::to_string(i + 1), setup).http());
    }
    if (!cluster_.start(server_options("--feature-level", "6"))) {
      violations_.push_back("the cluster did not start: " + nemesis_.mend());
    }
    if (violations_.empty()) keep_little_of_the_past(endpoints.front());
    if (violations_.empty()) raise_feature_level(endpoints.front());
    ClientsOptions clients = options_.clients;
    clients.seed = options_.seed;
    clients_.emplace(clients, here, endpoints);
    watchers_.emplace(options_.watchers, options_.seed, here, endpoints);
    HoldersOptions holders = options_.holders;
    holders.seed = options_.seed;
    holders_.emplace(holders, here, std::move(endpoints));
  }

  bool run() {
    const auto end =
        Clock::now() + std::chrono::duration_cast<Duration>(
                           std::chrono::duration<double, std::ratio<60>>(options_.minutes));
    int round = 1;
    for (; violations_.empty() && Clock::now() < end; ++round) {
      nemesis_.disturb(
          std::min<Duration>(kRound, std::chrono::duration_cast<Duration>(end - Clock::now())));
      require_service(round);
    }
    for (int extra = 0; extra < kExtraRounds; ++extra) {
      if (!violations_.empty() || find_untested(joined_counts()).empty()) break;
      nemesis_.disturb(kRound);
      require_service(round + extra);
    }
    clients_->stop();
    holders_->stop();
    if (violations_.empty()) look_at_the_end();
    watchers_->stop();
    add(clients_->violations());
    add(watchers_->violations());
    add(holders_->violations());
    std::vector<ReportedRevision> revisions = holders_->revisions();
    revisions.insert(revisions.end(), clients_->revisions().begin(), clients_->revisions().end());
    add(find_violations(clients_->history(), revisions));
    add(find_watch_violations(clients_->history(), watchers_->connections()));
    add(find_lock_violations(holders_->holdings()));
    print_faults(nemesis_.counts(), wire_.counts());
    print_events(options_.directory);
    const ByApi<NamedCounts> counts = joined_counts();
    for (const Api api : kApis) {
      print_operations(api, clients_->history());
      print_all(counts[api]);
    }
    if (violations_.empty()) add(find_untested(counts));
    return report();
  }

 private:
  void slow_links_down() {
    constexpr std::array kRoundTrips{20ms, 70ms, 150ms, 300ms};
    constexpr std::array<std::uint64_t, 3> kMegabits{10, 20, 100};
    std::mt19937_64 random(options_.seed);
    for (std::size_t one = 0; one < options_.servers; ++one) {
      for (std::size_t other = 0; other < one; ++other) {
        const relay::Speed speed{kRoundTrips.at(random() % kRoundTrips.size()) / 2,
                                 kMegabits.at(random() % kMegabits.size())};
        wire_.set_speed(one, other, speed);
        wire_.set_speed(other, one, speed);
      }
    }
  }

  // Repairs everything. After that, clients must be served soon.
  void require_service(int round) {
    const auto mended = Clock::now();
    if (std::string wrong = nemesis_.mend(); !wrong.empty()) return violations_.push_back(wrong);
    constexpr std::uint64_t kEnough = 20;
    std::uint64_t all_writes = 0;
    std::uint64_t all_reads = 0;
    for (const Api api : kApis) {
      const ClientCounts& counts = clients_->counts(api);
      const auto writes = counts.writes + kEnough;
      const auto reads = counts.reads + kEnough;
      const auto served = [&] { return counts.writes >= writes && counts.reads >= reads; };
      if (!cluster::eventually(served, 20s)) {
        violations_.push_back(describe(api) + " is not served although all faults are repaired");
      }
      all_writes += counts.writes;
      all_reads += counts.reads;
    }
    const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - mended);
    std::cout << "round " << round << ": " << all_writes << " writes and " << all_reads
              << " reads served so far; recovered after " << took.count() << " ms" << std::endl;
  }

  void keep_little_of_the_past(const cluster::Endpoint& server) {
    const auto answer = cluster::HttpClient(server).put("/settings", kSettings);
    if (!answer || answer->status != 200) violations_.push_back("the settings cannot be changed");
  }

  // Two thirds of the seeds test the newest formats. The others stay at level 6.
  void raise_feature_level(const cluster::Endpoint& server) {
    if (options_.seed % 3 == 0) return;
    std::cout << "feature level 8" << std::endl;
    const bool raised = cluster::eventually([&] {
      const auto answer = cluster::HttpClient(server).put("/settings", R"({"feature_level": 8})");
      return answer && answer->status == 200;
    });
    if (!raised) violations_.push_back("the feature level cannot be raised");
  }

  // Checks the final state. Clients no longer send requests, and nothing is broken.
  void look_at_the_end() {
    watchers_->stay();
    Revision last = 0;
    for (const auto& machine : cluster_.nodes()) {
      const auto status = machine->status();
      if (status) last = std::max<Revision>(last, status->at("revision"));
    }
    add(holders_->see_all_end());
    if (!cluster_.wait_until_equal()) violations_.push_back("the servers' data still differs");
    add(watchers_->hear_all(last));
    add(clients_->read_everything());
  }

  void add(const std::vector<std::string>& found) {
    violations_.insert(violations_.end(), found.begin(), found.end());
  }

  ByApi<NamedCounts> joined_counts() const {
    ByApi<NamedCounts> all;
    for (const Api api : kApis) {
      for (const NamedCounts& some :
           {counts_of(api, clients_->counts(api)), counts_of(api, watchers_->counts(api)),
            counts_of(api, holders_->lease_counts(api), holders_->lock_counts(api))}) {
        all[api].insert(all[api].end(), some.begin(), some.end());
      }
    }
    return all;
  }

  bool report() const {
    for (std::size_t i = 0; i < std::min<std::size_t>(violations_.size(), 20); ++i) {
      std::cout << "VIOLATION: " << violations_[i] << '\n';
    }
    std::cout << (violations_.empty() ? "held" : "VIOLATED") << ": seed " << options_.seed << ", "
              << clients_->history().size() << " operations, " << violations_.size()
              << " violations\n";
    return violations_.empty();
  }

  const Options options_;
  relay::Wire wire_;
  cluster::Cluster cluster_;
  Nemesis nemesis_;
  std::optional<Clients> clients_;
  std::optional<Watchers> watchers_;
  std::optional<Holders> holders_;
  std::vector<std::string> violations_;
};

int main(int argc, char** argv) {
  CLI::App app{"tests a cluster of real servers under faults"};
  Options options;
  options.seed = std::random_device()();
  app.add_option("minutes", options.minutes, "duration")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--seed", options.seed, "selects the faults, but not their exact times");
  app.add_option("--servers", options.servers)->check(CLI::Range(1, 9))->capture_default_str();
  const CLI::Range for_both_apis(2, 10000);
  app.add_option("--clients", options.clients.clients)->check(for_both_apis)->capture_default_str();
  app.add_option("--watchers", options.watchers)->check(for_both_apis)->capture_default_str();
  app.add_flag("--slow-links", options.slow_links,
               "links between servers have 10 to 100 Mbit/s and round trips of up to 300 ms");
  app.add_option("--dir", options.directory, "directory for data and logs; its content is deleted")
      ->capture_default_str();
  CLI11_PARSE(app, argc, argv);
  if (!anchor::relay::may_make_hosts()) {
    std::cout << "skipped: this test needs /dev/net/tun, and root or a user namespace\n";
    return kSkipped;
  }
  std::cout << "chaos: " << options.minutes << " minutes, " << options.servers << " servers, "
            << options.clients.clients << " clients, seed " << options.seed << std::endl;
  std::filesystem::remove_all(options.directory);
  const bool held = Run(options).run();
  if (!held) std::cout << "data and logs are in " << options.directory << '\n';
  return held ? 0 : 1;
}

}  // namespace
}  // namespace anchor::chaos

int main(int argc, char** argv) {
  return anchor::chaos::main(argc, argv);
}
