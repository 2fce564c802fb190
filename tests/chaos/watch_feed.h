#pragma once

#include <optional>
#include <string>

#include "tests/chaos/watch_history.h"

namespace anchor::chaos {

// A watch of all keys of the clients, on one connection to one server.
class WatchFeed {
 public:
  static constexpr Duration kConnectPatience = 1s;

  virtual ~WatchFeed() = default;

  // Waits for more data. Returns false if the server had no news.
  virtual bool receive(Duration patience) = 0;
  // Returns nullopt if everything that was received has been returned.
  virtual std::optional<Shown> next() = 0;

  // Returns whether the server has accepted the watch.
  virtual bool accepted() const = 0;
  virtual bool ended() const = 0;
  // Returns what no server should send; empty if there was nothing wrong.
  virtual std::string fault() const = 0;
};

}  // namespace anchor::chaos
