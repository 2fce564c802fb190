#include "sim/watchers.h"

#include <algorithm>
#include <utility>

#include "sim/violation.h"

namespace anchor::sim {
namespace {

std::string name_of(std::size_t number, const kv::KeyRange& range) {
  return "watcher " + std::to_string(number) + " from " + range.start;
}

}  // namespace

Watchers::Watchers(const Mix& mix, Cluster& cluster, Users& users, Choices& choices)
    : mix_(mix), cluster_(cluster), users_(users), choices_(choices), watchers_(mix.watchers) {}

void Watchers::start() {
  for (std::size_t number = 0; number < watchers_.size(); ++number) {
    begin(watchers_[number], number);
    later(number);
  }
}

void Watchers::demand(const std::vector<bool>& nodes) {
  for (std::size_t node = 0; node < nodes.size(); ++node) {
    if (nodes[node]) demanded_of_.push_back(node);
  }
  for (Watcher& watcher : watchers_) leave(watcher);
}

bool Watchers::all_shown() const {
  const kv::Revision newest =
      cluster_.checker().model().revision(cluster_.checker().commit_index());
  return std::ranges::all_of(watchers_,
                             [&](const Watcher& watcher) { return watcher.next > newest; });
}

void Watchers::later(std::size_t number) {
  const Duration wait = choices_.between(0us, mix_.think_most, Stream::kWatcher, number);
  cluster_.after(wait, [this, number] { turn(number); });
}

void Watchers::turn(std::size_t number) {
  Watcher& watcher = watchers_[number];
  if (watcher.node && !cluster_.watches(*watcher.node, watcher.process_number)) leave(watcher);
  const bool demanding = !demanded_of_.empty();
  if (watcher.node && !demanding && choices_.below(20, Stream::kWatcher, number) == 0) {
    leave(watcher);
  }
  if (!watcher.node) connect(watcher, number);
  if (watcher.node && read(watcher, number) && demanding) {
    while (watcher.node && read(watcher, number)) continue;
  }
  later(number);
}

// Chooses new keys to watch, from a revision that may be compacted or may not exist yet.
void Watchers::begin(Watcher& watcher, std::size_t number) {
  const auto draw = [&](std::uint64_t bound) {
    return choices_.below(bound, Stream::kWatcher, number);
  };
  const std::uint64_t kind = draw(6);
  const std::string key = "k" + std::to_string(draw(mix_.keys));
  watcher.range = kv::KeyRange::of_key(key);
  if (kind < 2) watcher.range = kv::KeyRange::of_prefix(kind == 0 ? "k" : key);
  if (kind == 2) watcher.range.end = std::max(key, "k" + std::to_string(draw(mix_.keys))) + "5";
  if (kind == 3) watcher.range.end = draw(4) == 0 ? std::nullopt : std::optional<std::string>("l");
  watcher.shows_puts = draw(6) != 0;
  watcher.shows_deletes = draw(6) != 0;
  const kv::Revision newest =
      cluster_.checker().model().revision(cluster_.checker().commit_index());
  const std::uint64_t back = draw(50);
  const std::uint64_t ahead = draw(8) == 0 ? draw(20) : 0;
  const std::uint64_t from = newest.value() + ahead;
  watcher.next = kv::Revision(std::max<std::uint64_t>(2, from - std::min(from, back)));
  watcher.seen = 0;
}

void Watchers::connect(Watcher& watcher, std::size_t number) {
  const bool demanding = !demanded_of_.empty();
  const std::uint64_t choice =
      choices_.below(demanding ? demanded_of_.size() : cluster_.size(), Stream::kWatcher, number);
  const std::size_t node = demanding ? demanded_of_[choice] : choice;
  if (!cluster_.node(node).up() || !cluster_.node(node).replica->serves()) return;
  if (!cluster_.node(node).replica->rights_known()) return;
  watcher.caller = demanding ? users_.root() : users_.caller_for(number);
  watcher.node = node;
  watcher.process_number = cluster_.node(node).process_number;
  watcher.seen = 0;
  WatchedKeys keys = WatchedKeys::of_range(watcher.range);
  keys.shows_puts = watcher.shows_puts;
  keys.shows_deletes = watcher.shows_deletes;
  watcher.id = cluster_.watch(node, std::move(keys), watcher.next, watcher.caller);
}

void Watchers::leave(Watcher& watcher) {
  if (watcher.node) cluster_.end_watch(*watcher.node, watcher.process_number, watcher.id);
  watcher.node.reset();
}

bool Watchers::read(Watcher& watcher, std::size_t number) {
  // Half of the watchers read little at a time, so that changes may be compacted before they are
  // read.
  const std::size_t bytes = number % 2 == 0 ? 1 : 1 << 10;
  const auto read = cluster_.read_watch(*watcher.node, watcher.id, bytes);
  const bool denied = std::holds_alternative<kv::Denied>(read);
  if (AccessChecks* checks = cluster_.access_checks()) {
    checks->watched(*watcher.node, watcher.caller, watcher.range, denied);
  }
  if (denied) {
    watcher.node.reset();
    return false;
  }
  const std::string who = name_of(number, watcher.range);
  if (const auto* resync = std::get_if<Watches::Resync>(&read)) {
    watcher.node.reset();
    const ClusterChecker& checker = cluster_.checker();
    check(watcher.next <= resync->compacted && resync->compacted <= resync->revision &&
              resync->compacted <= checker.model().compacted(checker.commit_index()),
          "watch-ends-without-need", who);
    begin(watcher, number);
    watcher.next = std::max(watcher.next, resync->compacted.next());
    return false;
  }
  const auto& [events, revision, more, rest] = std::get<Watches::Events>(read);
  for (const Watches::Event& event : events) check_event(watcher, event, who);
  if (!more) check_all_shown(watcher, revision, who);
  return more;
}

std::vector<std::string> Watchers::wanted(const Watcher& watcher, kv::Revision revision) const {
  const Model& model = cluster_.checker().model();
  std::vector<std::string> keys = model.changed_at(revision);
  std::erase_if(keys, [&](const std::string& key) {
    if (!watcher.range.contains(key)) return true;
    const bool put = model.find(key, model.index_of(revision)).has_value();
    return put ? !watcher.shows_puts : !watcher.shows_deletes;
  });
  return keys;
}

void Watchers::check_event(Watcher& watcher, const Watches::Event& event, const std::string& who) {
  const Model& model = cluster_.checker().model();
  const kv::Change& change = event.change;
  const std::string what = who + " at revision " + std::to_string(change.revision.value());
  check(change.revision <= model.revision(cluster_.checker().commit_index()),
        "watch-shows-what-was-committed", what);
  while (watcher.next < change.revision) {
    check(watcher.seen == wanted(watcher, watcher.next).size(), "watch-complete",
          what + ", but changes are missing in revision " + std::to_string(watcher.next.value()));
    ++watcher.next;
    watcher.seen = 0;
  }
  const std::vector<std::string> keys = wanted(watcher, change.revision);
  check(watcher.next == change.revision && watcher.seen < keys.size() &&
            change.key() == keys[watcher.seen],
        "watch-ordered", what + ": " + std::string(change.key()));
  const raft::Index index = model.index_of(change.revision);
  const std::string& key = keys[watcher.seen];
  check(same(change.after, model.find(key, index)), "watch-shows-what-was-written", what);
  check(same(change.before, model.find(key, index.previous())), "watch-shows-what-was-before",
        what);
  ++watcher.seen;
  check(event.last_of_revision == (watcher.seen == keys.size()), "watch-atomic", what);
}

void Watchers::check_all_shown(Watcher& watcher, kv::Revision revision,
                               const std::string& who) const {
  for (; watcher.next <= revision; ++watcher.next) {
    check(watcher.seen == wanted(watcher, watcher.next).size(), "watch-complete",
          who + ": changes are missing in revision " + std::to_string(watcher.next.value()));
    watcher.seen = 0;
  }
}

}  // namespace anchor::sim
