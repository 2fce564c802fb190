// Measures a real cluster on the loopback interface. The servers are processes of the program
// `anchor`, and store their data on the disk. `./dev bench failover`, for example, builds and runs
// this program.
#include <stdlib.h>

#include <CLI/CLI.hpp>
#include <array>
#include <filesystem>
#include <functional>
#include <iostream>

#include "core/base/text.h"
#include "tests/bench/cluster/figures.h"
#include "tests/bench/cluster/measurements.h"

namespace anchor::bench {
namespace {

class Program {
 public:
  Program() {
    app_.require_subcommand(1, 1);
    app_.add_option("--dir", directory_, "directory; the servers' data is in its folder cluster/")
        ->capture_default_str();
    add(failover_, "failover", "time without writes after the leader is killed", measure_failover)
        .count("--kills", failover_.kills, "number of times the leader is killed");
  }

  int run(int argc, char** argv) {
    CLI11_PARSE(app_, argc, argv);
    std::array<double, 1> load{};
    if (::getloadavg(load.data(), 1) == 1) {
      std::cout << "run this on an otherwise idle machine; the load average is now "
                << rounded(load[0], 1) << '\n';
    }
    std::cout << std::endl;
    const bool sound = measure_();
    if (sound) {
      std::filesystem::remove_all(cluster_directory());
    } else {
      std::cout << "data and logs are in " << cluster_directory() << '\n';
    }
    return sound ? 0 : 1;
  }

 private:
  // Adds options to a command.
  struct Verb {
    CLI::App* verb;

    Verb& count(const char* name, std::size_t& value, const char* help) {
      verb->add_option(name, value, help)->check(CLI::PositiveNumber)->capture_default_str();
      return *this;
    }
  };

  template <typename Options>
  Verb add(Options& options, const char* name, const char* help, bool (*measure)(const Options&)) {
    CLI::App* verb = app_.add_subcommand(name, help);
    verb->fallthrough();
    verb->callback([this, &options, measure] {
      measure_ = [this, &options, measure] {
        options.directory = cluster_directory();
        return measure(options);
      };
    });
    Verb added{verb};
    added.count("--clients", options.clients, "number of clients that write in a closed loop");
    return added;
  }

  std::string cluster_directory() const { return directory_ + "/cluster"; }

  CLI::App app_{"measures a cluster of anchor on the loopback"};
  std::string directory_ = "build/bench";
  FailoverOptions failover_;
  std::function<bool()> measure_;
};

}  // namespace
}  // namespace anchor::bench

int main(int argc, char** argv) {
  return anchor::bench::Program().run(argc, argv);
}
