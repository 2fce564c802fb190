#include <algorithm>
#include <chrono>
#include <future>
#include <iterator>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "cli/backup/typed_time.h"
#include "cli/command/allowance.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/event_stream.h"
#include "cli/http/http_exchange.h"
#include "cli/http/reply_verdict.h"
#include "cli/verbs/event_lists.h"
#include "cli/verbs/event_merger.h"
#include "cli/verbs/verbs.h"
#include "io/system/wall_clock.h"

namespace anchor::cli {
namespace {

// Returns "reason=timeout". Text that is empty or has spaces, '"' or '=' is quoted.
std::string field_text(const std::string& name, const Json& value) {
  if (!value.is_string()) return name + "=" + value.dump();
  const std::string text = printable(value.get<std::string>());
  const bool word = !text.empty() && text.find_first_of(" \"=") == std::string::npos;
  return name + "=" + (word ? text : Json(text).dump());
}

void print_event(const Json& event, const Context& context) {
  if (context.options.format == OutputFormat::kJson) {
    print_json(event, context);
  } else {
    std::string level = text_in(event, "level");
    const Color color = level == "error"  ? Color::kRed
                        : level == "warn" ? Color::kYellow
                                          : Color::kNone;
    level.resize(std::max<std::size_t>(level.size(), 5), ' ');
    std::string fields;
    for (const auto& [name, value] : event.items()) {
      const auto is = [&](const char* shown) { return name == shown; };
      if (is("id") || is("time") || is("level") || is("node") || is("message")) continue;
      fields += (fields.empty() ? "" : " ") + field_text(printable(name), value);
    }
    print_table({{{printable(text_in(event, "time"))},
                  {printable(level), color},
                  {printable(text_in(event, "node"))},
                  {printable(text_in(event, "message"))},
                  {fields}}},
                context);
  }
  context.console.out.flush();
}

Result<std::uint64_t> parse_events_since(const std::string& text) {
  const std::uint64_t now_ms = io::unix_now_ms();
  if (auto ago = backup::parse_typed_time(text + " ago", now_ms)) return ago;
  return backup::parse_typed_time(text, now_ms);
}

struct EventsVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "events", "show the logs of the servers, merged by time",
      "anchorctl events --endpoints db1:10001,db2:10001,db3:10001\n"
      "anchorctl events --since 12h               reads the servers' records\n"
      "anchorctl events -f                        continues with new lines, until Ctrl-C\n"
      "anchorctl events -o json | jq 'select(.level != \"info\")'"};
  void declare(Arguments& arguments) override {
    arguments.flag("-f,--follow", "continue with new lines, also from a server that was down",
                   follow);
    arguments.number("--from",
                     "begin with the event of this id on each server (default: all events)",
                     {.low = 1}, wish.from);
    arguments
        .parsed("--since", "TIME",
                "begin at this time, also before a restart: 12h, '2026-03-01 14:30'",
                parse_events_since, wish.since_ms)
        .excludes("--from");
    allow_partial.declare(arguments, "accept that an endpoint does not answer, or lacks events");
  }
  VerbResult run(const Context& context) const override;

  bool follow = false;
  EventWish wish;
  Allowance allow_partial = Allowance::partial();
};

// Forwards the events of one node to the merger until the merger is closed. Reconnects when the
// connection ends.
class Follower {
 public:
  // Begins with the event whose ID is `next`.
  Follower(std::string endpoint, std::uint64_t next, EventMerger& merger, const Context& context)
      : endpoint_(std::move(endpoint)), next_(next), merger_(merger), context_(context) {}

  void run() {
    while (!merger_.closed()) {
      EventStream stream([this](const StreamEvent& event) { return take(event); });
      const HttpRequestOut request{.target = Target("/events").add("from", next_).text(),
                                   .take_body = [&](std::string_view bytes) {
                                     return !merger_.closed() && stream.feed(bytes);
                                   }};
      // An outage is not reported: 'anchorctl status' shows a node's state better.
      const Duration timeout = context_.options.timeout;
      const auto reply = context_.client.ask(endpoint_, request, {timeout, timeout});
      if (stream.has_overflowed()) return merger_.fail(foreign_reply("event"));
      if (auto denial = reply ? denial_in(endpoint_, *reply) : std::nullopt)
        return merger_.fail(*std::move(denial));
      if (!reply && reply.error().other_cluster != raft::ClusterId()) {
        return merger_.fail({ExitCode::kUnreachable, endpoint_ + ": " + reply.error().cause,
                             "if that cluster is meant, start the command again"});
      }
      std::this_thread::sleep_for(kPauseBeforeRetry);
    }
  }

 private:
  bool take(const StreamEvent& stream_event) {
    Json event = Json::parse(stream_event.data, nullptr, /*allow_exceptions=*/false);
    if (!event.is_object()) return false;
    next_ = number_in(event, "id") + 1;
    const std::string time = text_in(event, "time");
    merger_.add(time, std::move(event));
    return true;
  }
  const std::string endpoint_;
  std::uint64_t next_;
  EventMerger& merger_;
  const Context& context_;
};

VerbResult EventsVerb::run(const Context& context) const {
  std::vector<std::future<std::expected<EventList, Failure>>> answers;
  for (const std::string& endpoint : context.options.endpoints) {
    answers.push_back(
        std::async(std::launch::async, [&] { return list_events(endpoint, wish, context); }));
  }
  std::vector<EventList> lists;
  std::vector<Json> events;
  std::vector<std::uint64_t> next_ids;
  std::vector<Failure> failures;
  for (auto& answer : answers) {
    auto found = answer.get();
    next_ids.push_back(found ? found->next_id : wish.from);
    if (!found) {
      failures.push_back(found.error());
      continue;
    }
    std::ranges::move(std::exchange(found->events, {}), std::back_inserter(events));
    lists.push_back(*std::move(found));
  }
  std::ranges::stable_sort(events, {}, [](const Json& event) { return text_in(event, "time"); });
  for (const Json& event : events) print_event(event, context);
  if (failures.size() == answers.size()) {
    const auto denial = std::ranges::find(failures, ExitCode::kDenied, &Failure::code);
    return std::unexpected(denial == failures.end() ? failures[0] : *denial);
  }
  if (const std::string absent = absent_members_text(lists, answers.size()); !absent.empty())
    print_note(absent, context);
  // The other nodes' events were printed all the same: they are most useful when a node is down.
  std::string lack;
  const auto add_lack = [&lack](const std::string& more) {
    if (!more.empty()) lack += (lack.empty() ? "events are missing: " : "; ") + more;
  };
  for (const Failure& failure : failures) add_lack(failure.cause);
  for (const EventList& list : lists) add_lack(list.gap);
  if (!lack.empty()) {
    const Allowance partial{allow_partial.flag, allow_partial.is_given || follow};
    TRY(partial.accept({ExitCode::kFailed, lack}, context));
  }
  if (!follow) return ExitCode::kOk;

  EventMerger merger;
  std::vector<std::jthread> threads;
  for (std::size_t i = 0; i < next_ids.size(); ++i) {
    threads.emplace_back(
        [&, i] { Follower(context.options.endpoints[i], next_ids[i], merger, context).run(); });
  }
  std::expected<Json, Failure> event;
  while (event && context.console.out) {
    event = merger.next();
    if (event && wish.includes(*event)) print_event(*event, context);
  }
  merger.close();
  return report(event ? output_failed() : event.error(), context);
}

}  // namespace

Verbs events_verbs() {
  return make_verbs<EventsVerb>();
}

}  // namespace anchor::cli
