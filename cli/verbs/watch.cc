#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "cli/connection_options.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/event_stream.h"
#include "cli/http/verdict.h"
#include "cli/process/guarded_command.h"
#include "cli/verbs/key_list.h"
#include "cli/verbs/verbs.h"

namespace anchor::cli {
namespace {

// The position of a watch, from which it continues on a new connection. If a connection ends within
// a revision, all events of that revision are sent again.
class WatchPlace {
 public:
  explicit WatchPlace(std::uint64_t from) : next_(from) {}

  std::uint64_t next() const { return next_; }
  // Call for each new connection.
  void begin() { arrived_ = 0; }
  // Records an event of `revision`. Returns false if an earlier connection has already delivered
  // it.
  bool see(std::uint64_t revision) {
    if (revision != next_) {
      next_ = revision;
      arrived_ = seen_ = 0;
    }
    if (++arrived_ <= seen_) return false;
    seen_ = arrived_;
    return true;
  }
  // Call when all events up to and including `revision` have arrived.
  void complete(std::uint64_t revision) {
    next_ = revision + 1;
    arrived_ = seen_ = 0;
  }

 private:
  std::uint64_t next_;         // the first revision that has not arrived completely
  std::uint64_t arrived_ = 0;  // events of that revision on this connection
  std::uint64_t seen_ = 0;     // the most events of it on any connection
};

// Prints each change, or runs a command for it.
class WatchOutput {
 public:
  // `count` is the number of changes to show; nullopt for all.
  WatchOutput(const std::vector<std::string>& command, std::optional<std::uint64_t> count,
              const Context& context)
      : command_(command), left_(count), context_(context) {}

  // Returns whether the requested number of changes was shown.
  bool complete() const { return left_ == 0; }

  std::expected<void, Failure> take(const std::string& type, const Json& change) {
    const auto key = bytes_in(change, "key", "key_encoding");
    if (!key) return std::unexpected(key.error());
    const bool put = type == "put";
    const auto value = put ? bytes_in(change, "value", "encoding") : std::string();
    if (!value) return std::unexpected(value.error());
    if (left_) --*left_;
    Json json{{"type", type}};
    json.update(change);
    const std::string line = json.dump() + "\n";
    const OutputFormat format = context_.options.format;
    if (!command_.empty()) {
      return run_command(type, *key, change, format == OutputFormat::kJson ? line : *value);
    }
    std::ostream& out = context_.console.out;
    if (format == OutputFormat::kJson) {
      out << line;
    } else if (format == OutputFormat::kRaw) {
      out << *value;
    } else {
      out << number_in(change, "mod_revision") << " " << type << " " << printable(*key)
          << (put ? " " + printable(*value) : "") << "\n";
    }
    out.flush();
    if (!out) return std::unexpected(output_failed());
    return {};
  }

 private:
  std::expected<void, Failure> run_command(const std::string& type, const std::string& key,
                                           const Json& change, std::string input) {
    constexpr Duration kGrace = 5s;
    const auto child = GuardedCommand::start(
        {.command = command_,
         .variables = child_variables(
             context_.options,
             {{"ANCHOR_EVENT_TYPE", type},
              {"ANCHOR_EVENT_KEY", key},
              {"ANCHOR_EVENT_REVISION", std::to_string(number_in(change, "mod_revision"))}}),
         .input = std::move(input)},
        kGrace);
    if (!child) {
      return std::unexpected(Failure{ExitCode::kLocalFile, child.error().message,
                                     "does it exist, and is it in PATH?"});
    }
    const int code = child->wait().value_or(128 + SIGKILL);
    if (code != 0) {
      print_note("the command ended with exit code " + std::to_string(code), context_);
    }
    return {};
  }

  const std::vector<std::string>& command_;
  std::optional<std::uint64_t> left_;
  const Context& context_;
};

// Reports when the connection is lost and when it is restored, once each. The pause between
// attempts doubles each time, up to 2 s.
class WatchLink {
 public:
  explicit WatchLink(const Context& context) : context_(context) {}

  // Returns whether there has been a connection.
  bool begun() const { return begun_; }
  void heard() {
    begun_ = true;
    pause_ = kPauseBeforeRetry;
    if (std::exchange(lost_, false)) print_note("connected again", context_);
  }
  void wait(std::uint64_t next) {
    if (!std::exchange(lost_, true)) {
      print_note("connection lost; will continue from revision " + std::to_string(next), context_);
    }
    std::this_thread::sleep_for(pause_);
    pause_ = std::min<Duration>(2 * pause_, 2s);
  }

 private:
  const Context& context_;
  bool begun_ = false;
  bool lost_ = false;
  Duration pause_ = kPauseBeforeRetry;
};

class WatchVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"watch", "show changes as they happen, or run a command for each",
            "anchorctl watch config/port                until Ctrl-C\n"
            "anchorctl watch config/ --prefix -o json   a JSON object per line\n"
            "anchorctl watch config/ --prefix --rev 7   from revision 7 on\n"
            "anchorctl watch ready --count 1            until the next change\n"
            "anchorctl watch app.conf -- sh -c 'cat > app.conf; systemctl reload app'"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("key", "KEY", "the key; with --prefix, the prefix of the keys", key_).required();
    arguments.words("command", "-- COMMAND",
                    "the command to run for each change. Its standard input is the value, or with "
                    "-o json the event; its environment has ANCHOR_EVENT_TYPE, _KEY and _REVISION",
                    command_);
    arguments.flag("--prefix", "all keys that begin with KEY", prefix_);
    arguments.number("--rev", "begin with this revision (default: with the next change)",
                     {.low = 1}, from_);
    arguments.number("--count", "exit after this number of changes, with code 0", {.low = 1},
                     count_);
    arguments.flag("--prev", "JSON: include the previous value", previous_);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (key_.empty() && !prefix_) return failure("the key is empty");
    return {};
  }
  ExitCode run(const Context& context) const override;

 private:
  std::string target(std::uint64_t from) const {
    Target target("/watch");
    target.add(prefix_ ? "prefix" : "key", key_).add("from", from).add("progress", "true");
    if (previous_) target.add("prev", "true");
    return target.text();
  }

  std::string key_;
  std::vector<std::string> command_;
  bool prefix_ = false;
  bool previous_ = false;
  std::optional<std::uint64_t> from_;
  std::optional<std::uint64_t> count_;
};

// Handles an event. Returns a failure if the watch cannot continue, for example because its next
// revision was compacted.
std::optional<Failure> take_event(const StreamEvent& event, WatchPlace& place,
                                  WatchOutput& output) {
  const Json data = Json::parse(event.data, nullptr, /*allow_exceptions=*/false);
  if (!data.is_object()) return foreign_reply("event");
  if (event.type == "progress") {
    place.complete(number_in(data, "revision"));
    return std::nullopt;
  }
  if (event.type == "resync") {
    return Failure{ExitCode::kFailed,
                   "the next change was compacted: the oldest revision that can be read is " +
                       std::to_string(number_in(data, "compacted_revision")),
                   "read the keys, then watch again with --rev, from the revision after the one "
                   "that you read"};
  }
  if (place.see(number_in(data, "mod_revision"))) {
    const auto shown = output.take(event.type, data);
    if (!shown) return shown.error();
  }
  // Only the last event of a revision has an ID.
  if (!event.id.empty()) place.complete(number_in(data, "mod_revision"));
  return std::nullopt;
}

ExitCode WatchVerb::run(const Context& context) const {
  // Otherwise the client would print a note for endpoints that are down at each attempt.
  GlobalOptions options = context.options;
  options.quiet = true;
  Client client(options, context.console);
  const auto read_revision = [&] {
    // A user may have the right to read the key, but not all keys that begin with it.
    return options.security.has_credentials()
               ? ask_json(client, {.target = revision_target().text()})
               : count_keys(client, key_, {});
  };
  const auto now = from_ ? Json{{"revision", *from_ - 1}} : read_revision();
  if (!now) return report(now.error(), context);
  WatchPlace place(number_in(*now, "revision") + 1);
  WatchOutput output(command_, count_, context);
  WatchLink link(context);
  while (true) {
    std::optional<Failure> ended;
    place.begin();
    EventStream stream([&](const StreamEvent& event) {
      ended = take_event(event, place, output);
      return !ended && !output.complete();
    });
    const auto reply =
        client.send({.target = target(place.next()), .take_body = [&](std::string_view bytes) {
                       link.heard();
                       return stream.feed(bytes);
                     }});
    if (ended) return report(*ended, context);
    if (output.complete()) return ExitCode::kOk;
    const auto lasts = [](const Failure& failure) {
      return !failure.overload && failure.code != ExitCode::kNoLeader &&
             failure.code != ExitCode::kUnreachable;
    };
    // Once a watch has begun, it waits for the cluster to become available again.
    if (!reply && (!link.begun() || lasts(reply.error()))) {
      return report(reply.error(), context);
    }
    link.wait(place.next());
  }
}

}  // namespace

Verbs watch_verbs() {
  return make_verbs<WatchVerb>();
}

}  // namespace anchor::cli
