// Runs a Cluster for a script. Each line of standard input is a command, with tabs between its
// words. The answer is one line: "ok RESULT" or "error REASON". The servers end with the input, and
// with the script. docs/internals/testing.md lists the commands.
#include <poll.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <functional>
#include <iostream>
#include <sstream>

#include "core/base/assert.h"
#include "tests/cluster/harness/test_certificates.h"
#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster {
namespace {

using Words = std::vector<std::string>;

struct Options {
  std::string directory;
  std::size_t size = 3;
  std::string program = program_path("anchor");
  std::string prefix = "node";
  std::string network;
  std::string etcd_scheme;  // of the peer URLs; empty: the servers get anchor's own command line
  bool steady = false;
  bool tls = false;
  bool slow_disk = false;
  Words of_servers;
};

// How a server is started.
struct Launch {
  Words discovery;       // the options with which it finds the others
  bool is_etcd = false;  // the program is the real etcd
};

void append(Words& words, const Words& more) {
  words.insert(words.end(), more.begin(), more.end());
}

std::string pid_of(Node& node) {
  return node.runs() ? std::to_string(node.process().pid()) : "none";
}

// Reaps the process if it has ended.
bool is_alive(Node& node) {
  return node.runs() && !node.process().wait(0ms);
}

// Returns the exit code as a shell reports it.
std::string exit_code_of(const Ended& ended) {
  return std::to_string(ended.exit_code < 0 ? 128 + ended.signal : ended.exit_code);
}

class Launcher {
 public:
  explicit Launcher(const Options& options) : options_(options), cluster_(options.directory) {
    if (options.tls) run_cert({"ca"});
    while (cluster_.size() < options.size) add();
    for (Launch& launch : launches_) launch.discovery = founding_options();
  }

  Result<std::string> run(const Words& words) {
    if (words.size() == 1) return run_on_cluster(words[0]);
    for (std::size_t i = 0; i < cluster_.size() && !words.empty(); ++i) {
      if (words[1] != number_of(cluster_[i])) continue;
      return run_on_server(words[0], i, Words(words.begin() + 2, words.end()));
    }
    return failure("no such server");
  }

  // Reaps servers that end meanwhile, because `kill -0` takes a zombie for a running process.
  void wait_for_input() const {
    while (std::cin.rdbuf()->in_avail() == 0) {
      std::vector<pollfd> awaited{{STDIN_FILENO, POLLIN, 0}};
      for (const auto& node : cluster_.nodes()) {
        if (is_alive(*node)) awaited.push_back({node->process().descriptor(), POLLIN, 0});
      }
      ::poll(awaited.data(), awaited.size(), -1);
      if (awaited[0].revents != 0) return;
    }
  }

 private:
  Result<std::string> run_on_cluster(const std::string& command) {
    if (command == "add") return add();
    if (command == "endpoints") return list(",", [](Node& node) { return node.http_address(); });
    if (command == "pids") return list(" ", pid_of);
    if (command == "leader" && any_has_ended()) return failure("a server has ended");
    if (command == "leader") return number_of(cluster_.leader());
    if (command == "ended") return take_ended();
    if (command == "ready") return wait_until_ready();
    if (command != "up") return failure("unknown command");
    for (std::size_t i = 0; i < cluster_.size(); ++i) {
      if (!cluster_[i].runs()) start(i, {});
    }
    return wait_until_ready();
  }

  Result<std::string> run_on_server(const std::string& command, std::size_t i, const Words& more) {
    Node& node = cluster_[i];
    if (command == "http") return node.http_address();
    if (command == "peer") return node.peer_address();
    if (command == "pid") return pid_of(node);
    if (command == "stop" || command == "wait") {
      if (command == "stop" ? !is_alive(node) : !node.runs())
        return failure("the server does not run");
      const auto ended = command == "stop" ? node.terminate() : node.wait();
      if (!ended) return failure("the server does not end");
      return exit_code_of(*ended);
    }
    if (command.starts_with("start") && node.runs())
      return failure("the server is started already");
    if (command == "start") {
      start(i, more);
    } else if (command == "start-with") {
      node.start_with(more);
    } else if (command == "program" && more.size() == 1) {
      set_program(i, more[0]);
    } else if (command == "env") {
      node.set_variables(more);
    } else if (command == "kill") {
      node.kill();
    } else if (command == "delay-syncs" && more.size() == 1 && options_.slow_disk) {
      node.disk().delay_syncs(std::chrono::milliseconds(std::stoi(more[0])));
    } else {
      return failure("unknown command");
    }
    return "";
  }

  std::string add() {
    std::string number = std::to_string(cluster_.size() + 1);
    launches_.push_back({as_etcd() ? Words() : Words{"--peers", cluster_.peers()}});
    Node& node =
        cluster_.add(options_.prefix + number,
                     {.host = options_.network.empty() ? "" : options_.network + "." + number,
                      .test_options = false,
                      .slow_disk = options_.slow_disk});
    set_program(cluster_.size() - 1, options_.program);
    node.wipe();
    if (options_.tls) certify(node);
    return number;
  }

  // Uses anchorctl, so that other programs' tests see the certificates that users have.
  void run_cert(Words words) const {
    words.insert(words.begin(), "cert");
    words.insert(words.end(), {"--force", "--dir", options_.directory});
    Process process(words, cluster_.path_of("cert.log"), {.program = program_path("anchorctl")});
    const std::optional<Ended> ended = process.wait();
    ANCHOR_ASSERT(ended && ended->exit_code == 0, "anchorctl cert has failed; see cert.log");
  }

  void certify(Node& node) const {
    // The files in server/deploy/proxies expect the second name.
    run_cert({"server", node.id(), "--host", node.http().address + ",anchor.internal"});
    const std::string authority = file_text(cluster_.path_of("ca.crt"));
    replace_file(node.data_directory() + ".ca", authority);
    node.access().tls = client_context(authority);
  }

  void set_program(std::size_t i, const std::string& path) {
    cluster_[i].set_program(path);
    launches_[i].is_etcd = path.ends_with("/etcd");
  }

  bool as_etcd() const { return !options_.etcd_scheme.empty(); }

  std::string peer_url(const Node& node) const {
    return options_.etcd_scheme + "://" + node.peer_address();
  }

  Words founding_options() const {
    if (cluster_.size() == 1) return {};
    if (!as_etcd()) return cluster_.founding_options();
    return {"--initial-cluster",
            list(",", [&](const Node& node) { return node.id() + "=" + peer_url(node); })};
  }

  void start(std::size_t i, const Words& more) {
    Node& node = cluster_[i];
    Words all = launches_[i].discovery;
    append(all, options_.of_servers);
    append(all, more);
    const auto sets_timeout = [](const auto& word) {
      return word.starts_with("--election-timeout");
    };
    if (options_.steady && std::ranges::none_of(all, sets_timeout))
      append(all, {"--election-timeout", as_etcd() ? "1000" : "1s"});
    if (as_etcd()) return node.start_with(etcd_arguments(i, all));
    node.start(options_.tls ? tls_options(node, all) : all);
  }

  // A flag in `more` replaces an earlier one of the same name.
  Words etcd_arguments(std::size_t i, const Words& more) const {
    const Node& node = cluster_[i];
    Words all = launches_[i].is_etcd ? Words() : Words{"etcd"};
    append(all, {"--name", node.id(), "--data-dir", node.data_directory()});
    for (const char* flag : {"--listen-peer-urls", "--initial-advertise-peer-urls"})
      append(all, {flag, peer_url(node)});
    for (const char* flag : {"--listen-client-urls", "--advertise-client-urls"})
      append(all, {flag, "http://" + node.http_address()});
    append(all, more);
    return all;
  }

  bool any_has_ended() const {
    return std::ranges::any_of(cluster_.nodes(),
                               [](const auto& node) { return node->runs() && !is_alive(*node); });
  }

  // Unlike Cluster::wait_until_ready(), needs no credentials, and notices a server that has ended.
  Result<std::string> wait_until_ready() {
    const auto is_ready = [](const auto& node) { return !node->runs() || node->is_ready(); };
    bool ready = false;
    eventually([&] {
      if (any_has_ended()) return true;
      ready = std::ranges::all_of(cluster_.nodes(), is_ready);
      return ready;
    });
    if (ready) return "";
    for (const auto& node : cluster_.nodes()) {
      const std::string log = node->output();
      std::cerr << node->id() << ": " << log.substr(std::max(log.size(), 1000UZ) - 1000) << '\n';
    }
    return failure("a server has ended or is not ready");
  }

  std::string take_ended() {
    for (const auto& node : cluster_.nodes()) {
      const auto ended = node->runs() ? node->wait(0ms) : std::nullopt;
      if (ended) return number_of(*node) + " " + exit_code_of(*ended);
    }
    return "";
  }

  std::string list(const char* separator, const std::function<std::string(Node&)>& describe) const {
    std::string text;
    for (const auto& node : cluster_.nodes())
      text += (text.empty() ? "" : separator) + describe(*node);
    return text;
  }

  std::string number_of(const Node& node) const { return node.id().substr(options_.prefix.size()); }

  const Options options_;
  Cluster cluster_;
  std::vector<Launch> launches_;  // of each server
};

}  // namespace
}  // namespace anchor::cluster

int main(int argc, char** argv) {
  // Other children of the script may keep the input open.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  std::ios::sync_with_stdio(false);  // for in_avail()
  CLI::App app{"runs a cluster for a script, which sends commands to standard input"};
  anchor::cluster::Options options;
  app.add_option("directory", options.directory, "gets ID/, which is emptied, and ID.log")
      ->required();
  app.add_option("options", options.of_servers, "options for all servers, after --");
  app.add_option("--size", options.size, "number of servers")->capture_default_str();
  app.add_option("--program", options.program, "the path of another anchor, or of etcd");
  app.add_option("--prefix", options.prefix, "server N has the id PREFIXN")->capture_default_str();
  app.add_option("--network", options.network, "server N is at NETWORK.N, ports 8001 and 9001");
  app.add_option("--etcd-flags", options.etcd_scheme,
                 "use etcd's command line, and this scheme for peers");
  app.add_flag("--steady", options.steady, "election timeout of 1 s, unless a server gets another");
  app.add_flag("--tls", options.tls, "create ca.crt, ID.crt and their keys, and use them")
      ->excludes("--etcd-flags");
  app.add_flag("--slow-disk", options.slow_disk, "enable the command delay-syncs");
  CLI11_PARSE(app, argc, argv);

  anchor::cluster::Launcher launcher(options);
  for (std::string line; std::getline(std::cin, line) && line != "quit";) {
    std::vector<std::string> words;
    std::istringstream stream(line);
    for (std::string word; std::getline(stream, word, '\t');) words.push_back(word);
    const auto answer = launcher.run(words);
    std::cout << (answer ? "ok " + *answer : "error " + answer.error().message) << std::endl;
    launcher.wait_for_input();
  }
}
