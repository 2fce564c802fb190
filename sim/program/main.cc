// anchor-sim: runs simulated clusters of production replicas, and records, replays and shows them.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <functional>
#include <iostream>
#include <map>
#include <string>
#include <thread>

#include "core/base/program_version.h"
#include "sim/actors/profile.h"
#include "sim/program/sim_commands.h"
#include "sim/program/try_command.h"
#include "sim/trace/words.h"

namespace anchor::sim {
namespace {

// Replaces CLI11's names of C++ types in the help.
void name_type(CLI::Option& option) {
  static const std::map<std::string, std::string> kOfTexts{
      {"--profile", "NAME"},    {"--seeds", "N|FIRST..LAST"},
      {"--until", "LINE|TIME"}, {"--loss", "PERCENT"},
      {"-o", "FORMAT"},         {"--trace", "FILE"},
      {"--output", "FILE"},     {"file", "FILE"},
      {"--bandwidth", "RATE"},  {"--disk-rate", "SIZE"},
      {"--value-size", "SIZE"}, {"--data", "SIZE"},
      {"directory", "DIR"},     {"--traces", "DIR"}};
  const std::string type = option.get_type_name();
  if (type == "UINT" || type == "FLOAT") option.type_name("N");
  if (type == "TEXT")
    option.type_name(kOfTexts.contains(option.get_name()) ? kOfTexts.at(option.get_name())
                                                          : "TIME");
}

std::string version_text() {
  const std::string text = "anchor-sim " + std::string(program_version());
  return program_commit().empty() ? text : text + "\ncommit " + std::string(program_commit());
}

class CommandLine {
 public:
  CommandLine() {
    app_.require_subcommand(1);
    app_.set_version_flag("--version", version_text());
    app_.footer(
        "Exit codes: 0 held; 1 usage; 2 a safety invariant; 3 not linearizable; 4 liveness;\n5 a "
        "crash or failed assertion; 6 not deterministic; 7 an excuse above its ceiling.");
    add_lessons();
    add_seed_commands();
    add_trace_commands();
    add_try();
    for (CLI::App* command : app_.get_subcommands(nullptr)) {
      for (CLI::Option* option : command->get_options()) name_type(*option);
    }
  }

  int run(int argc, char** argv) {
    try {
      app_.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
      return app_.exit(error) == 0 ? 0 : static_cast<int>(ExitCode::kUsage);
    }
    arguments_.program = *argv;
    const Exit exit = commands_.at(app_.get_subcommands().front()->get_name())(arguments_);
    if (!exit) std::cerr << "anchor-sim: " << harmless(exit.error().message) << '\n';
    return static_cast<int>(exit.value_or(ExitCode::kUsage));
  }

 private:
  CLI::App& add(const char* name, const char* description,
                std::function<Exit(const Arguments&)> command) {
    commands_[name] = std::move(command);
    return *app_.add_subcommand(name, description)->footer("");
  }

  std::vector<CLI::Option*> add_simulation_options(CLI::App& app, const char* time) {
    return {app.add_option("--nodes,--servers", arguments_.nodes,
                           "number of nodes (default: chosen by the seed)")
                ->check(CLI::Range(1, 9).description("")),
            app.add_option(
                   "--time", arguments_.time,
                   "simulated time with faults; up to 12s more and a check of the recovery follow")
                ->default_str(time),
            app.add_option("--events", arguments_.events, "end the faults after this many events"),
            app.add_option("--profile", arguments_.profile,
                           "profile of faults; 'anchor-sim profiles' lists them")
                ->capture_default_str()};
  }

  static void add_format(CLI::App& app, std::string& format) {
    app.add_option("-o", format, "output format: text or json")
        ->check(CLI::IsMember({"text", "json"}).description(""));
  }

  void add_lessons() {
    add("lessons", "write short stories about Raft, as pages to play", lessons_command)
        .add_option("directory", arguments_.output, "for the pages and their traces")
        ->default_str("lessons");
  }

  void add_search_options(CLI::App& app) {
    arguments_.jobs = std::max(1U, std::thread::hardware_concurrency());
    app.add_option("--jobs", arguments_.jobs, "number of parallel processes")
        ->check(CLI::Range(1, 1024).description(""));
    app.add_flag("--keep-going", arguments_.keep_going, "continue after a violation");
    add_format(app, arguments_.format);
    add_simulation_options(app, "20s");
    app.get_option("--profile")
        ->description("profile of faults, or 'all'; with a budget, 'default' also means all");
  }

  void add_seed_commands() {
    CLI::App& one =
        add("run", "run one seed, and say which faults the cluster survived", run_command);
    one.add_option("--seed", arguments_.seed, "determines the whole run")->required();
    one.add_option("--trace", arguments_.output, "write the run to this file, as a trace");
    one.add_flag("-v", arguments_.verbose, "log all events to stderr");
    add_simulation_options(one, "60s");

    CLI::App& many = add("swarm", "run many seeds and print totals", swarm_command);
    many.add_option("--seeds", arguments_.seeds, "number or range of seeds to run");
    many.add_option("--budget", arguments_.budget, "run new seeds for this long, for example 60s");
    many.add_flag("--ceilings", arguments_.ceilings, "fail if the checks excuse too much");
    add_search_options(many);

    CLI::App& explore = add("explore", "run new seeds, and try other futures from rare situations",
                            explore_command);
    explore.add_option("--budget", arguments_.budget, "search for this long")->default_str("60s");
    explore.add_option("--traces", arguments_.output, "write each finding into this directory")
        ->default_str(".");
    add_search_options(explore);

    add("profiles", "list the profiles of faults", [](const Arguments& /*arguments*/) {
      for (const Profile& profile : profiles())
        std::cout << profile.name << '\t' << profile.description << '\n';
      return ExitCode::kHeld;
    });
  }

  CLI::Option* add_until(CLI::App& app) {
    return app.add_option("--until", arguments_.until,
                          "stop after this line of the trace, or at this time");
  }

  void add_source(CLI::App& app) {
    CLI::Option* file = app.add_option("file", arguments_.file, "a trace; - is the standard input");
    CLI::Option* seed =
        app.add_option("--seed", arguments_.seed, "run this seed, or the trace with this seed");
    add_until(app)->needs(file);
    for (CLI::Option* option : add_simulation_options(app, "60s"))
      option->needs(seed)->excludes(file);
  }

  void add_trace_commands() {
    CLI::App& replay = add("replay", "run a trace and print one line", replay_command);
    replay.add_option("file", arguments_.file, "the trace; - is the standard input")->required();
    CLI::Option* until = add_until(replay);
    CLI::Option* verbose =
        replay.add_flag("-v", arguments_.verbose, "log all events and answers to stderr");
    CLI::Option* seed = replay.add_option("--seed", arguments_.seed, "replaces the trace's seed");
    replay.add_option("--seeds", arguments_.seeds, "run with each of these seeds and print totals")
        ->excludes(seed, until, verbose);

    CLI::App& shrink = add("shrink", "make a failing trace as short as possible", shrink_command);
    shrink.add_option("file", arguments_.file, "the trace")->required();
    shrink.add_option("-o,--output", arguments_.output, "the file for the short trace")->required();
    shrink.add_option("--budget", arguments_.budget, "search at most this long")
        ->default_str("100s");

    add_source(add("explain", "tell what happened in a run, on one page", explain_command));

    CLI::App& report = add("report", "draw a run as one HTML page", report_command);
    add_source(report);
    report.add_option("-o,--output", arguments_.output, "the file for the page")->required();
  }

  void add_try() {
    CLI::App& app = add("try", "measure what clients notice of a fault, over many seeds",
                        [this](const Arguments& /*arguments*/) { return try_command(try_); });
    const auto option = [&](const char* name, auto& value, const char* description) {
      return app.add_option(name, value, description)->capture_default_str();
    };
    option("--nodes,--servers", try_.nodes, "number of servers")
        ->check(CLI::Range(1, 9).description(""));
    option("--election-timeout", try_.election_timeout, "as the server's option");
    option("--heartbeat-interval", try_.heartbeat_interval, "as the server's option");
    option("--rtt", try_.rtt, "round-trip time between servers");
    option("--jitter", try_.jitter, "a message takes up to this much longer");
    option("--loss", try_.loss, "share of packets that TCP must send again");
    option("--bandwidth", try_.bandwidth, "of each link, in each direction, such as 20Mbit");
    option("--queue", try_.queue, "longest wait of a packet before a busy link");
    app.add_option("--link", try_.links, "links that differ, such as n1,n2:n3=130ms/100Mbit")
        ->type_name("SERVERS:SERVERS=RTT[/RATE]");
    app.add_option("--priority", try_.priorities, "a server's --leader-priority, such as n1=10")
        ->type_name("SERVER=N");
    option("--disk", try_.disk, "average time of a sync; a write needs one, and a vote up to four");
    option("--disk-rate", try_.disk_rate, "bytes that a disk writes in a second");
    const auto fault = [&](const char* name, std::vector<std::string>& texts,
                           const char* description) {
      app.add_option(name, texts, description)->type_name("SERVERS@TIME[+FOR]");
    };
    fault("--kill,--crash", try_.kill,
          "end a process, such as leader@10s, follower@5s or n1,n2@10s+3s");
    fault("--power-off", try_.power_off, "stop a machine, without closing its connections");
    fault("--pause", try_.pause, "freeze a process");
    fault("--starve", try_.starve, "let a process run for only 10ms in every 100ms");
    fault("--isolate,--cut", try_.isolate,
          "cut a server from the others, but not from its clients");
    app.add_option("--line", try_.lines,
                   "a setting or step of a trace, such as '3s slow-disk n1 1s'")
        ->type_name("LINE");
    app.add_option("--time", try_.time,
                   "simulated time (default: until well after the last fault)");
    option("--rate", try_.rate, "writes a second")->type_name("N");
    option("--value-size", try_.value_size, "size of each value, after compression");
    option("--data", try_.data,
           "data that a server gets as a snapshot if it was down from the start");
    option("--seeds", try_.seeds, "number or range of seeds");
    app.add_option("--trace", try_.trace, "write the worst seed's run to this file");
    add_format(app, try_.format);
  }

  CLI::App app_{"Runs simulated anchor clusters with faults and checks their invariants.",
                "anchor-sim"};
  std::map<std::string, std::function<Exit(const Arguments&)>> commands_;
  Arguments arguments_;
  TryArguments try_;
};

}  // namespace
}  // namespace anchor::sim

int main(int argc, char** argv) {
  anchor::sim::throw_on_assertions();
  return anchor::sim::CommandLine().run(argc, argv);
}
