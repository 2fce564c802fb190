#include "sim/checks/etcd_watch_checks.h"

#include <utility>

namespace anchor::sim {

void EtcdWatchChecks::served(bool full) {
  require(!commands_.empty() && !unanswered_, "watch-protocol", "misses the response to a request");
  const Sent sent = commands_.front();
  commands_.pop_front();
  full_ = full;
  const auto* cancel = std::get_if<etcd::CancelWatch>(&sent.command);
  if (std::holds_alternative<etcd::RequestProgress>(sent.command)) {
    progress_ = process_.moment().known;
  } else if (cancel == nullptr || watches_.contains(cancel->name)) {
    unanswered_ = sent;
  }
}

void EtcdWatchChecks::received(const Response& response) {
  const auto* events = std::get_if<Response::Events>(&response.body);
  const bool progress = std::holds_alternative<Response::Progress>(response.body);
  require(!fragmented_ || (events != nullptr && response.name == fragmented_), "watch-fragments",
          "gets another response between two fragments");
  if (!fragmented_) process_.check_header(client_, response.revision, process_.revision());
  if (const auto sent = std::exchange(unanswered_, std::nullopt)) {
    const auto* cancel = std::get_if<etcd::CancelWatch>(&sent->command);
    if (cancel == nullptr) return check_creation(*sent, response);
    require(
        std::holds_alternative<Response::Cancelled>(response.body) && response.name == cancel->name,
        "watch-protocol", "gets no confirmation that its watch is cancelled");
    watches_.erase(cancel->name);
    return;
  }
  if (progress && response.name == etcd::kNoWatch) {
    require(progress_.has_value(), "progress-when-due", "gets a notice without a request");
    process_.check_header(client_, response.revision, *std::exchange(progress_, std::nullopt));
    for (const auto& [name, open] : watches_) check_progress(open, response.revision);
    return;
  }
  require(watches_.contains(response.name), "watch-protocol", "gets a response for no open watch");
  Open& open = watches_.at(response.name);
  open.silent_ticks = 0;
  if (events != nullptr) return check_events(open, response.name, *events);
  if (progress) {
    const Duration interval = process_.limits.watches.progress_interval;
    require(open.asked.notifies_progress && process_.now >= open.quiet_since + interval,
            "progress-when-due", "gets a notice that is not due");
    return check_progress(open, response.revision);
  }
  check_end(open, response);
  watches_.erase(response.name);
}

auto EtcdWatchChecks::fault_in(const etcd::CreateWatch& create) const
    -> std::optional<Response::Invalid> {
  using enum Response::Invalid;
  if (create.range.start.size() > 4096 || create.range.end.value_or("").size() > 4097)
    return kKeyTooLong;
  if (create.range.empty()) return kEmptyRange;
  if (create.name != 0 && watches_.contains(create.name)) return kNameTaken;
  return full_ ? std::optional(kTooManyWatches) : std::nullopt;
}

void EtcdWatchChecks::check_creation(const Sent& sent, const Response& response) {
  const auto& create = std::get<etcd::CreateWatch>(sent.command);
  process_.check_header(client_, response.revision, sent.at.known);
  const bool allowed = process_.may_read(caller_, create.range, process_.applied());
  if (const auto* refused = std::get_if<Response::Refused>(&response.body)) {
    require(response.name == etcd::kNoWatch, "watch-protocol", "gets a refusal that names a watch");
    if (const auto* invalid = std::get_if<Response::Invalid>(&refused->reason))
      return require(*invalid == fault_in(create), "watch-protocol",
                     "is refused for a wrong reason");
    const bool tried = process_.applied() >= sent.at.committed ||
                       process_.failed_catch_ups > sent.at.failed_catch_ups;
    return require(create.range.empty() || (!allowed && tried), "watch-rights",
                   "is wrongly denied a watch");
  }
  require(std::holds_alternative<Response::Created>(response.body) && !fault_in(create),
          "watch-protocol", "gets a wrong response to the creation of a watch");
  require(allowed, "watch-rights", "is wrongly allowed a watch");
  require(!watches_.contains(response.name) &&
              (create.name != 0 ? response.name == create.name : response.name >= least_free_name_),
          "watch-protocol", "gets a wrong id for its watch");
  if (create.name == 0) least_free_name_ = response.name + 1;
  const kv::Revision from = create.from != kv::Revision() ? create.from : response.revision.next();
  const Watch watch{.watcher = static_cast<std::uint64_t>(response.name),
                    .range = create.range,
                    .hides_puts = create.hides_puts,
                    .hides_deletes = create.hides_deletes,
                    .from = std::max(from, kv::Revision(2))};
  events_.opened(watch);
  watches_.emplace(response.name, Open{create, watch, process_.applied(), process_.now,
                                       from < process_.node.replica->store().compaction()});
}

void EtcdWatchChecks::check_events(Open& open, std::int64_t name, Response::Events body) {
  require(!open.outdated && !body.events.empty() && body.previous == open.asked.previous,
          "watch-protocol", "gets events that do not fit its request");
  if (!fragmented_) {
    open.quiet_since = process_.now;
    require(process_.may_read(caller_, open.watch.range, process_.applied()), "watch-rights",
            "gets events without permission to read them");
  }
  const std::size_t estimate = body.events.size_bytes();
  std::size_t count = 0;
  std::size_t bytes = 0;
  for (; !body.events.empty(); body.events.pop_front(), ++count) {
    const kv::Change& change = body.events.front();
    bytes += change.size_bytes();
    if (!fragments_.empty())
      fragments_.back().last_of_revision = fragments_.back().change.revision != change.revision;
    fragments_.push_back({change, true});
  }
  const bool fits = count == 1 || bytes <= process_.limits.watches.event_bytes;
  require(bytes <= estimate && (open.asked.fragments ? fits : !body.continued), "watch-fragments",
          "gets a response of a wrong size");
  fragmented_ = body.continued ? std::optional(name) : std::nullopt;
  if (!body.continued)
    events_.read(open.watch,
                 Watches::Events{.events = std::exchange(fragments_, {}), .more = true});
}

void EtcdWatchChecks::check_progress(const Open& open, kv::Revision revision) {
  require(revision.next() >= open.watch.from, "progress-in-order",
          "gets a notice for a revision before the start of its watch");
  require(!open.outdated && events_.has_shown(open.watch, revision), "progress-in-order",
          "gets a notice that overtakes an event");
}

void EtcdWatchChecks::check_end(const Open& open, const Response& response) {
  if (const auto* compacted = std::get_if<Response::Compacted>(&response.body)) {
    const kv::Revision gone = compacted->oldest.previous();
    const auto explains = [&](raft::Index at) { return process_.model.compacted(at) == gone; };
    require(process_.ever_since(open.created, explains), "watch-protocol",
            "is told a wrong compact_revision");
    if (!open.outdated) events_.read(open.watch, Watches::Resync{gone, response.revision});
    return;
  }
  require(std::holds_alternative<kv::Denied>(response.body), "watch-protocol",
          "gets a response without a request");
  const auto denies = [&](raft::Index at) {
    return !process_.may_read(caller_, open.watch.range, at);
  };
  require(process_.ever_since(open.created, denies), "watch-rights", "wrongly loses its watch");
}

void EtcdWatchChecks::drained() {
  // More than two intervals, on the slowest clock.
  constexpr std::uint64_t kMostSilentTicks = 12;
  require(!unanswered_ && !fragmented_ && (commands_.empty() || process_.open_catch_ups > 0),
          "stream-stalls", "waits for a response");
  const kv::Revision revision = process_.revision();
  const bool ticked = std::exchange(drained_at_tick_, process_.ticks) != process_.ticks;
  bool all_begun = true;
  for (auto& [name, open] : watches_) {
    require(!open.outdated && events_.has_shown(open.watch, revision), "stream-stalls",
            "waits for an event that the server has applied");
    const bool begun = open.watch.from <= revision.next();
    all_begun &= begun;
    if (!ticked) continue;
    require(process_.may_read(caller_, open.watch.range, process_.applied()), "watch-rights",
            "keeps a watch without permission to read its keys");
    if (begun && open.asked.notifies_progress)
      require(++open.silent_ticks <= kMostSilentTicks, "progress-when-due",
              "gets no periodic notice");
  }
  require(!progress_ || revision < *progress_ || !all_begun, "progress-when-due",
          "waits for the notice that it has requested");
}

}  // namespace anchor::sim
