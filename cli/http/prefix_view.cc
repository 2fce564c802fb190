#include "cli/http/prefix_view.h"

#include <algorithm>
#include <chrono>
#include <random>
#include <utility>

#include "cli/http/key_calls.h"
#include "cli/http/resuming_watch.h"
#include "cli/process/pause.h"
#include "cli/process/start_thread.h"

namespace anchor::cli {

namespace {

using anchor::client::KeyValue;

// A server may fail between the list and the watch. If this many watches fail, the cause lasts.
constexpr int kFailedWatchesMost = 3;

// Returns from half of the time to all of it, so that many views do not return together.
Duration scattered(Duration time) {
  return time / 2 + Duration(std::random_device()()) % (time / 2);
}

}  // namespace

std::expected<void, Failure> PrefixView::load(const std::stop_token& stop) {
  client_.may_follow();
  ViewState loaded;
  KeyPages pages(client_, {.prefix = options_.prefix, .stop = stop, .reads_all_first = true});
  while (true) {
    const auto page = TRY(pages.next());
    if (!page) break;
    loaded.revision = number_in(*page, "revision");
    for (const Json& element : list_in(*page, "kvs")) {
      auto item = TRY(key_value_in(element));
      // Unchanged keys stay shared with the earlier states, and so compare as equal below.
      const auto old = state_.items.find(item.key);
      const bool is_same = old != state_.items.end() && *old->second == item;
      auto shared = is_same ? old->second : std::make_shared<const KeyValue>(std::move(item));
      loaded.items.emplace_hint(loaded.items.end(), shared->key, shared);
    }
  }
  const bool differs = state_.generation == 0 || loaded.items != state_.items;
  loaded.generation = state_.generation + (differs ? 1 : 0);
  publish([&] {
    std::swap(state_, loaded);
    copy_.reset();
    if (failed_watches_ < kFailedWatchesMost) problem_.reset();
  });
  if (options_.learns_endpoints) client_.learn_endpoints(timeout_ / 4);
  return {};
}

std::expected<void, Failure> PrefixView::reload() {
  if (!thread_.joinable()) return load();
  thread_ = {};
  const auto loaded = load();
  const auto started = start(loaded.has_value());
  return loaded ? started : loaded;
}

std::expected<void, Failure> PrefixView::start(bool is_loaded) {
  return start_thread(thread_,
                      [this, is_loaded](const std::stop_token& stop) { run(is_loaded, stop); });
}

void PrefixView::run(bool is_loaded, const std::stop_token& stop) {
  constexpr Duration kLongestWait = 2s;
  constexpr Duration kPauseBetweenLists = 15s;
  Duration pause = kPauseBeforeRetry;
  for (;; is_loaded = false) {
    const auto loaded = is_loaded ? std::expected<void, Failure>() : load(stop);
    const auto began = std::chrono::steady_clock::now();
    const auto followed = loaded ? follow(stop) : loaded;
    if (stop.stop_requested()) return;
    const bool is_denied = !followed && followed.error().denied_finally();
    const bool only_lists = loaded && !followed && ++failed_watches_ >= kFailedWatchesMost;
    if (!loaded || is_denied || only_lists) publish([&] { problem_ = followed.error(); });
    if (is_denied) return;
    if (std::chrono::steady_clock::now() - began > kLongestWait) pause = kPauseBeforeRetry;
    if (!pause_for(scattered(only_lists ? kPauseBetweenLists : pause), stop)) return;
    pause = std::min(2 * pause, kLongestWait);
  }
}

std::expected<void, Failure> PrefixView::follow(const std::stop_token& stop) {
  std::vector<Change> changes;
  const auto take = [&](const std::string& type, const Json& event) -> WatchGoesOn {
    auto item = TRY(key_value_in(event));
    Change& change = changes.emplace_back(Change{item.key, nullptr});
    if (type == "put") change.item = std::make_shared<const KeyValue>(std::move(item));
    return true;
  };
  const auto completed = [&](std::uint64_t revision) {
    apply(revision, std::exchange(changes, {}));
  };
  const auto heard = [&] {
    if (std::exchange(failed_watches_, 0) >= kFailedWatchesMost) publish([&] { problem_.reset(); });
  };
  return follow_changes(client_,
                        {.key = options_.prefix,
                         .prefix = true,
                         .from = state_.revision + 1,
                         .resumes = false,
                         .heard = heard,
                         .completed = completed,
                         .stop = stop},
                        take);
}

void PrefixView::apply(std::uint64_t revision, std::vector<Change> changes) {
  publish([&] {
    for (Change& change : changes) {
      if (change.item) {
        state_.items.insert_or_assign(std::move(change.key), std::move(change.item));
      } else {
        state_.items.erase(change.key);
      }
    }
    state_.revision = revision;
    ++state_.generation;
    copy_.reset();
  });
}

void PrefixView::publish(const std::function<void()>& change) {
  {
    const std::scoped_lock lock(mutex_);
    change();
  }
  published_.notify_all();
  if (options_.changed) options_.changed();
}

std::uint64_t PrefixView::generation() const {
  const std::scoped_lock lock(mutex_);
  return state_.generation;
}

SharedViewState PrefixView::state() const {
  const std::scoped_lock lock(mutex_);
  if (!copy_) copy_ = std::make_shared<const ViewState>(state_);
  return copy_;
}

std::optional<Failure> PrefixView::problem() const {
  const std::scoped_lock lock(mutex_);
  return problem_;
}

std::expected<SharedViewState, Failure> PrefixView::next(std::uint64_t known,
                                                         const std::stop_token& stop) const {
  std::unique_lock lock(mutex_);
  const auto has_ended = [&] { return problem_ && problem_->denied_finally(); };
  published_.wait(lock, stop, [&] { return state_.generation > known || has_ended(); });
  if (stop.stop_requested())
    return std::unexpected(Failure{ExitCode::kInterrupted, "the wait for a change was stopped"});
  if (state_.generation <= known) return std::unexpected(problem_.value_or(Failure()));
  lock.unlock();
  return state();
}

}  // namespace anchor::cli
