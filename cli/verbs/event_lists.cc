#include "cli/verbs/event_lists.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "cli/http/answer.h"
#include "cli/http/http_exchange.h"
#include "cli/http/reply_verdict.h"
#include "io/text/human_text.h"

namespace anchor::cli {
namespace {

class EventLister {
 public:
  EventLister(const std::string& endpoint, const EventWish& wish, const Context& context)
      : endpoint_(endpoint), wish_(wish), context_(context), list_{.next_id = wish.from} {}

  // The events in memory are read last: they have what the record still lacks, and a stream that
  // continues after them repeats nothing.
  std::expected<EventList, Failure> list() && {
    if (wish_.since_ms) add_recorded(*wish_.since_ms);
    const auto recent = TRY(get(Target("/events").add("from", wish_.from).text()));
    if (!recent.contains("events")) return std::unexpected(foreign_reply("events"));
    const auto& events = list_in(recent, "events");
    const std::uint64_t first_id = events.empty() ? 0 : number_in(events.front(), "id");
    // Ids begin far above 1, which therefore asks for all that a server has.
    if (wish_.from > 1 && first_id > wish_.from)
      list_.gap = endpoint_ + " no longer has the events before id " + std::to_string(first_id);
    for (const Json& event : events) {
      list_.next_id = number_in(event, "id") + 1;
      if (wish_.includes(event)) add(event);
    }
    const Json status = get("/status").value_or(Json::object());
    list_.member = text_in(status, "node_id");
    for (const Json& peer : list_in(status, "peers"))
      list_.peers[text_in(peer, "id")] = text_in(peer, "http_address");
    return std::move(list_);
  }

 private:
  std::expected<Json, Failure> get(const std::string& target) {
    const HttpRequestOut request{.target = target, .headers = {"Accept: application/json"}};
    const Duration timeout = context_.options.timeout;
    auto answer = context_.client.ask(endpoint_, request, {timeout, timeout});
    const auto reply = TRY(reply_or_failure(judge(endpoint_, request, std::move(answer))));
    return json_of(reply);
  }

  // An id alone may repeat after a restart.
  void add(const Json& event) {
    if (seen_.emplace(number_in(event, "id"), text_in(event, "time")).second)
      list_.events.push_back(event);
  }

  void add_recorded(std::uint64_t since_ms) {
    const auto fall_back = [this](const std::string& why) {
      list_.gap = endpoint_ + why + ", so only up to 1,000 events since its last start are shown";
    };
    std::uint64_t dropped = 0;
    for (bool more = true; more;) {
      const auto page = get(Target("/record/events").add("since", since_ms).text());
      if (!page) return fall_back(" has not sent its record (" + page.error().cause + ")");
      if (!page->contains("recorded") || page->at("recorded") != true)
        return fall_back(" keeps no record");
      for (const Json& event : list_in(*page, "events")) add(event);
      dropped = std::max(dropped, number_in(*page, "dropped"));
      const std::uint64_t next_ms = number_in(*page, "next");
      more = next_ms > std::exchange(since_ms, next_ms);
    }
    if (dropped == 0) return;
    list_.gap = "the record of " + endpoint_ + " has dropped at least " + std::to_string(dropped) +
                " of its events, which only that server's log has";
  }

  const std::string& endpoint_;
  const EventWish& wish_;
  const Context& context_;
  EventList list_;
  std::set<std::pair<std::uint64_t, std::string>> seen_;
};

}  // namespace

bool EventWish::includes(const Json& event) const {
  if (!since_ms) return true;
  using std::chrono::milliseconds;
  const std::chrono::sys_time<milliseconds> since{milliseconds(*since_ms)};
  return text_in(event, "time") >= monitor::time_text(since);
}

std::expected<EventList, Failure> list_events(const std::string& endpoint, const EventWish& wish,
                                              const Context& context) {
  return EventLister(endpoint, wish, context).list();
}

std::string absent_members_text(const std::vector<EventList>& lists, std::size_t asked) {
  std::map<std::string, std::string> absent;
  for (const EventList& list : lists) absent.insert(list.peers.begin(), list.peers.end());
  for (const EventList& list : lists) absent.erase(list.member);
  // A list without a name could be that of any member.
  if (absent.empty() || std::ranges::count(lists, "", &EventList::member) > 0) return {};
  std::string names;
  for (const auto& [id, endpoint] : absent)
    names += (names.empty() ? "" : ", ") + id + (endpoint.empty() ? "" : " (" + endpoint + ")");
  return "the events of " + names + " are not shown" +
         (lists.size() == asked ? "; only --endpoints are asked" : "");
}

}  // namespace anchor::cli
