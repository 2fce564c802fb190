#pragma once

#include <condition_variable>
#include <expected>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "cli/http/client.h"
#include "cli/include/anchor/client.h"

namespace anchor::cli {

using ViewState = anchor::client::ViewState;
using SharedViewState = std::shared_ptr<const ViewState>;

// Keeps a copy of the keys with a prefix current, on a thread of its own. The copy changes by whole
// revisions, and stays as it is while the cluster is away. The const functions are thread-safe.
//
// After each lost connection, the view lists the keys again and does not resume its watch. The next
// server may belong to a restored cluster, in which the same revision means other data.
class PrefixView {
 public:
  struct Options {
    std::string prefix{};
    bool learns_endpoints = false;  // see Client::learn_endpoints()
    // Called on the view's thread after generation() or problem() has changed. May be empty.
    std::function<void()> changed{};
  };

  PrefixView(ClientOptions client, Options options)
      : options_(std::move(options)), timeout_(client.timeout), client_(std::move(client)) {}

  // Reads the present state. Requires: start() was not called yet.
  std::expected<void, Failure> load(const std::stop_token& stop = {});
  // Starts the thread, which begins with load() if there is no state yet. It runs until this object
  // is destroyed, or the problem is Failure::denied_finally().
  std::expected<void, Failure> start() { return start(state_.generation > 0); }
  // Like load(), but also after start(). The thread is stopped meanwhile.
  std::expected<void, Failure> reload();

  // Returns ViewState::generation without copying the state; zero before the first state.
  std::uint64_t generation() const;
  SharedViewState state() const;
  raft::ClusterId cluster() const { return client_.cluster(); }
  // Returns why the keys cannot be listed or watched; nullopt if they can.
  std::optional<Failure> problem() const;
  // Waits for a later generation than `known`. Fails if the view ends or `stop` is requested first.
  std::expected<SharedViewState, Failure> next(std::uint64_t known,
                                               const std::stop_token& stop) const;

 private:
  struct Change {
    std::string key;
    std::shared_ptr<const anchor::client::KeyValue> item;  // null if the key was deleted
  };

  std::expected<void, Failure> start(bool is_loaded);
  void run(bool is_loaded, const std::stop_token& stop);
  // Applies changes until the connection ends. Returns why it has.
  std::expected<void, Failure> follow(const std::stop_token& stop);
  void apply(std::uint64_t revision, std::vector<Change> changes);
  // Calls `change` with the mutex locked, and then wakes those who wait.
  void publish(const std::function<void()>& change);

  const Options options_;
  const Duration timeout_;
  Client client_;  // used only by the thread once it runs
  mutable std::mutex mutex_;
  mutable std::condition_variable_any published_;
  ViewState state_;               // changed only by the thread, which reads it without the mutex
  mutable SharedViewState copy_;  // of state_; null until someone asks for it
  std::optional<Failure> problem_;
  int failed_watches_ = 0;  // in a row, although the keys could be listed
  std::jthread thread_;
};

}  // namespace anchor::cli
