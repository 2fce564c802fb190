#include <fcntl.h>
#include <poll.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "cli/command/connection_options.h"
#include "cli/http/answer.h"
#include "cli/http/endpoint.h"
#include "cli/process/child_process.h"
#include "cli/process/signal_queue.h"
#include "cli/verbs/cluster_view.h"
#include "cli/verbs/verbs.h"
#include "core/base/result.h"
#include "core/base/text.h"
#include "core/base/time.h"
#include "io/net/reserved_port.h"
#include "io/storage/file.h"
#include "io/system/find_program.h"

namespace anchor::cli {
namespace {

// A new directory for temporary files. It is removed with its contents when this object is
// destroyed or this process ends, even if it is killed: a second process waits for that.
class TemporaryDirectory {
 public:
  // Requires: this process has no other threads yet.
  static Result<TemporaryDirectory> create(const std::string& name);
  TemporaryDirectory(TemporaryDirectory&& other) noexcept;
  TemporaryDirectory& operator=(TemporaryDirectory&&) = delete;
  ~TemporaryDirectory();

  const std::string& path() const { return path_; }

 private:
  TemporaryDirectory(std::string path, Descriptor alive, pid_t cleaner)
      : path_(std::move(path)), alive_(std::move(alive)), cleaner_(cleaner) {}

  std::string path_;
  Descriptor alive_;  // closed when this process ends
  pid_t cleaner_;     // the process that removes the directory; 0 if this object was moved from
};

// Repeats until the directory is gone, because servers that are being killed may still create
// files.
void remove_all(const std::string& path) {
  constexpr int kMostTries = 200;
  for (int i = 0; i < kMostTries; ++i) {
    std::error_code error;
    std::filesystem::remove_all(path, error);
    if (!error && !std::filesystem::exists(path, error)) return;
    std::this_thread::sleep_for(50ms);
  }
}

// Waits until the other process has ended, then removes the directory. Detached from the terminal
// and from the standard streams, so that it gets no signals and does not keep pipes open.
[[noreturn]] void remove_when_closed(int alive, const std::string& path) {
  ::setsid();
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) std::signal(number, SIG_IGN);
  const int nothing = ::open("/dev/null", O_RDWR | O_CLOEXEC);
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::dup2(nothing, stream);
  char byte = 0;
  while (::read(alive, &byte, 1) < 0 && errno == EINTR) {
  }
  remove_all(path);
  ::_exit(0);
}

Result<TemporaryDirectory> TemporaryDirectory::create(const std::string& name) {
  std::error_code error;
  std::string path = (std::filesystem::temp_directory_path(error) / (name + "-XXXXXX")).string();
  if (error) return failure("cannot find the directory for temporary files: " + error.message());
  std::array<int, 2> pipe{};
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) {
    return std::unexpected(io::system_error("cannot create a pipe", errno));
  }
  const Descriptor ended(pipe[0]);
  Descriptor alive(pipe[1]);
  if (::mkdtemp(path.data()) == nullptr) {
    return std::unexpected(io::system_error("cannot create " + path, errno));
  }
  const pid_t cleaner = ::fork();
  if (cleaner < 0) {
    const int reason = errno;
    ::rmdir(path.c_str());
    return std::unexpected(io::system_error("cannot start a process", reason));
  }
  if (cleaner == 0) {
    ::close(alive.number());
    remove_when_closed(ended.number(), path);
  }
  return TemporaryDirectory(std::move(path), std::move(alive), cleaner);
}

TemporaryDirectory::TemporaryDirectory(TemporaryDirectory&& other) noexcept
    : path_(std::move(other.path_)),
      alive_(std::move(other.alive_)),
      cleaner_(std::exchange(other.cleaner_, 0)) {}

TemporaryDirectory::~TemporaryDirectory() {
  if (cleaner_ == 0) return;
  alive_ = Descriptor(-1);
  while (::waitpid(cleaner_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

// A cluster of servers on free loopback ports. The servers and their data are removed when this
// object is destroyed or this process ends, even if it is killed.
class DemoCluster {
 public:
  struct Server {
    std::string id;
    io::ReservedPort peer_port;
    io::ReservedPort http_port;
    std::optional<ChildProcess> process{};  // nullopt if the server has ended

    std::string endpoint() const { return "127.0.0.1:" + std::to_string(http_port.number()); }
  };

  // Starts `size` servers. Requires: called on the process's first thread, before others are
  // started.
  static Result<DemoCluster> start(std::size_t size);
  DemoCluster(DemoCluster&&) = default;
  DemoCluster& operator=(DemoCluster&&) = delete;
  ~DemoCluster();

  std::vector<Server>& servers() { return servers_; }
  const std::string& directory() const { return directory_.path(); }
  std::vector<std::string> endpoints() const;
  std::string log_path(const Server& server) const;

 private:
  explicit DemoCluster(TemporaryDirectory directory) : directory_(std::move(directory)) {}
  Result<void> start(const std::string& program, Server& server);

  // Destroyed last, because running servers would create files in it.
  TemporaryDirectory directory_;
  std::vector<Server> servers_;
};

Result<DemoCluster> DemoCluster::start(std::size_t size) {
  const auto program = io::find_program("anchor");
  if (!program) return failure("cannot find the program 'anchor' beside anchorctl or in PATH");
  auto directory = TRY(TemporaryDirectory::create("anchor-demo"));
  DemoCluster cluster(std::move(directory));
  for (std::size_t i = 1; i <= size; ++i) {
    cluster.servers_.push_back({.id = "node" + std::to_string(i), .peer_port{}, .http_port{}});
  }
  for (Server& server : cluster.servers_) {
    TRY(cluster.start(*program, server));
  }
  return cluster;
}

Result<void> DemoCluster::start(const std::string& program, Server& server) {
  // The data is temporary and needs no disk reserve.
  std::vector<std::string> command{program,
                                   "--id",
                                   server.id,
                                   "--dir",
                                   directory() + "/" + server.id,
                                   "--port",
                                   std::to_string(server.peer_port.number()),
                                   "--http-port",
                                   std::to_string(server.http_port.number()),
                                   "--disk-reserve",
                                   "0"};
  if (servers_.size() > 1) {
    std::string peers;
    for (const Server& peer : servers_) {
      peers +=
          (peers.empty() ? "127.0.0.1:" : ",127.0.0.1:") + std::to_string(peer.peer_port.number());
    }
    command.insert(command.end(),
                   {"--bootstrap-expect", std::to_string(servers_.size()), "--peers", peers});
  }
  const auto log = TRY(io::File::open(log_path(server), O_WRONLY | O_CREAT | O_APPEND));
  auto process = TRY(ChildProcess::start_bound(std::move(command), log.descriptor()));
  server.process.emplace(std::move(process));
  return {};
}

DemoCluster::~DemoCluster() {
  // Their data is deleted, so the servers need not shut down cleanly.
  for (const Server& server : servers_) {
    if (server.process) server.process->signal(SIGKILL);
  }
  for (const Server& server : servers_) {
    if (server.process) server.process->wait();
  }
}

std::vector<std::string> DemoCluster::endpoints() const {
  std::vector<std::string> endpoints;
  for (const Server& server : servers_) endpoints.push_back(server.endpoint());
  return endpoints;
}

std::string DemoCluster::log_path(const Server& server) const {
  return directory() + "/" + server.id + ".log";
}

constexpr Duration kLookInterval = 200ms;

// The current leader, according to the servers.
struct Leadership {
  std::string leader{};  // empty if there is none
  std::uint64_t term = 0;

  friend bool operator==(const Leadership&, const Leadership&) = default;
};

Leadership leadership_of(const std::vector<NodeView>& views) {
  Leadership found;
  for (const NodeView& view : views) {
    if (!view.status || text_in(*view.status, "role") != "Leader") continue;
    const std::uint64_t term = number_in(*view.status, "term");
    // A deposed leader may not know yet that it no longer leads.
    if (term > found.term) found = {view.id, term};
  }
  return found;
}

// Returns the command that starts this program in a shell: its name if it is in PATH, otherwise its
// path.
std::string own_name() {
  const std::string name = "anchorctl";
  const char* const path = std::getenv("PATH");
  const std::string own_path = io::find_program(name).value_or(name);
  const std::string directory = own_path.substr(0, own_path.rfind('/'));
  const bool on_path =
      path != nullptr && (":" + std::string(path) + ":").contains(":" + directory + ":");
  return on_path ? name : shell_word(own_path);
}

// Reports events of the cluster, as text or as one JSON object per line.
class DemoReport {
 public:
  DemoReport(DemoCluster& cluster, const Context& context)
      : cluster_(cluster),
        context_(context),
        json_(context.options.format == OutputFormat::kJson) {}

  void began() {
    if (json_) return;
    say(std::to_string(cluster_.servers().size()) +
        " servers are starting; their data and logs are in " + cluster_.directory());
  }

  void ready(const Leadership& leadership) {
    if (json_) return print_json(ready_json(leadership), context_);
    const auto& servers = cluster_.servers();
    const auto leader = std::ranges::find(servers, leadership.leader, &DemoCluster::Server::id);
    const std::string program = own_name();
    const std::string url = "http://" + servers.back().endpoint() + "/kv/greeting";
    const Security& configured = context_.options.security;
    const std::string variables =
        joined(cluster_.endpoints(), configured.https_by_default ? "http://" : "") +
        (configured.has_credentials() ? " ANCHOR_TOKEN= ANCHOR_USER=" : "");
    std::vector<std::vector<Cell>> rows{
        {{"  export ANCHOR_ENDPOINTS=" + variables}, {""}},
        {{"  " + program + " put greeting hello"}, {""}},
        {{"  " + program + " get greeting"}, {""}},
        {{"  curl " + url}, {"# the same over HTTP"}},
        {{"  " + program + " watch greeting"}, {"# shows changes until Ctrl-C"}},
        {{"  curl -X PUT -d hi " + url}, {"# makes a change"}},
        {{"  " + program + " status"}, {"# the state of all servers"}}};
    if (servers.size() > 2 && leader != servers.end() && leader->process) {
      rows.push_back({{"  kill -9 " + std::to_string(leader->process->id())},
                      {"# kills " + leader->id + "; the others elect a new leader"}});
    }
    context_.console.out << leadership.leader
                         << " leads, and all servers are ready. Try in another terminal:\n\n";
    print_table(rows, context_);
    say("\nCtrl-C ends the servers and removes their data.\n");
  }

  void leads(const Leadership& leadership) {
    if (json_) {
      Json json{{"type", "leader"}};
      json["leader"] = leadership.leader.empty() ? Json(nullptr) : Json(leadership.leader);
      json["term"] = leadership.term;
      return print_json(json, context_);
    }
    say(leadership.leader.empty()
            ? "no leader"
            : leadership.leader + " leads, in term " + std::to_string(leadership.term));
  }

  void ended(const std::string& id, int exit_code) {
    if (json_) {
      return print_json({{"type", "ended"}, {"node", id}, {"exit_code", exit_code}}, context_);
    }
    say(id + " has ended, with exit code " + std::to_string(exit_code));
  }

 private:
  Json ready_json(const Leadership& leadership) {
    Json nodes = Json::array();
    for (const auto& server : cluster_.servers()) {
      nodes.push_back({{"id", server.id},
                       {"http_address", server.endpoint()},
                       {"process", server.process ? server.process->id() : 0}});
    }
    return {{"type", "ready"},
            {"leader", leadership.leader},
            {"term", leadership.term},
            {"directory", cluster_.directory()},
            {"nodes", std::move(nodes)}};
  }
  void say(const std::string& line) { context_.console.out << line << "\n"; }

  DemoCluster& cluster_;
  const Context& context_;
  const bool json_;
};

struct DemoVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "demo", "run a temporary cluster on this machine, and print commands to try",
      "anchorctl demo                             until Ctrl-C, which removes the data\n"
      "anchorctl demo --nodes 5"};
  void declare(Arguments& arguments) override {
    arguments.number("--nodes", "number of servers (default 3)", {.low = 1, .high = 9}, size);
  }
  bool asks_servers() const override { return false; }
  VerbResult run(const Context& context) const override;

  std::uint64_t size = 3;
};

// Waits for a signal, the end of a server, or a short time. Returns whether there was a signal.
bool wait_for_change(const SignalQueue& signals, DemoCluster& cluster, DemoReport& report) {
  std::vector<pollfd> events{{.fd = signals.descriptor(), .events = POLLIN, .revents = 0}};
  std::vector<DemoCluster::Server*> running;
  for (auto& server : cluster.servers()) {
    if (!server.process) continue;
    events.push_back({.fd = server.process->descriptor(), .events = POLLIN, .revents = 0});
    running.push_back(&server);
  }
  if (::poll(events.data(), events.size(), static_cast<int>(kLookInterval / 1ms)) <= 0) {
    return false;
  }
  for (std::size_t i = 0; i < running.size(); ++i) {
    if (events[i + 1].revents == 0) continue;
    report.ended(running[i]->id, running[i]->process->wait().code);
    running[i]->process.reset();
  }
  return events[0].revents != 0;
}

// Returns the failure for when no server runs any longer, with the last line of this server's log.
Failure all_ended(const DemoCluster& cluster, const DemoCluster::Server& server) {
  std::ifstream log(cluster.log_path(server));
  std::string last;
  for (std::string line; std::getline(log, line);) last = line;
  return {ExitCode::kFailed,
          "all servers have ended; the last log line of " + server.id + ": " + last,
          "'anchorctl demo' starts a new cluster"};
}

VerbResult DemoVerb::run(const Context& context) const {
  const SignalQueue signals;
  auto cluster = DemoCluster::start(size);
  if (!cluster) {
    return report({ExitCode::kLocalFile, cluster.error().message,
                   "keep build/anchor and build/anchorctl in the same directory"},
                  context);
  }
  DemoReport news(*cluster, context);
  news.began();
  GlobalOptions options = context.options;
  options.endpoints = cluster->endpoints();
  options.timeout = 1s;
  options.default_timeout = false;
  options.security = {};  // TLS options and credentials are meant for another cluster
  Client client(client_options(options, context.console));
  std::optional<Leadership> known;  // nullopt until all servers have been ready
  while (true) {
    if (!context.console.out.flush()) return report(output_failed(), context);
    if (wait_for_change(signals, *cluster, news)) return ExitCode::kInterrupted;
    const auto& servers = cluster->servers();
    const auto runs = [](const DemoCluster::Server& server) { return server.process.has_value(); };
    if (std::ranges::none_of(servers, runs)) {
      return report(all_ended(*cluster, servers[0]), context);
    }
    const auto views = view_cluster({options, context.console, client});
    const Leadership now = leadership_of(views);
    if (known && *known != now) {
      news.leads(now);
      known = now;
    } else if (!known && std::ranges::all_of(views, &NodeView::ready) && !now.leader.empty()) {
      news.ready(now);
      known = now;
    }
  }
}

}  // namespace

Verbs demo_verbs() {
  return make_verbs<DemoVerb>();
}

}  // namespace anchor::cli
