#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/command/arguments.h"
#include "cli/command/context.h"
#include "cli/config/outage.h"
#include "cli/http/prefix_view.h"
#include "cli/process/mailbox.h"

namespace anchor::cli::config {

// Returns the prefix with a '/' at its end. Refuses an empty one, which is usually a variable that
// is not set.
Result<std::string> parse_folder_prefix(const std::string& text);

inline constexpr Duration kUsualSettleTime = 500ms;
void declare_settle_time(Arguments& arguments, Duration& time);

// A key that a command cannot use.
struct UnusedKey {
  std::string key;
  std::string reason;  // the rest of a sentence whose subject is the key
};

// Returns the first keys with their reasons, and the number of the others.
std::string describe(const std::vector<UnusedKey>& keys);

// The view of a prefix, for a command that acts once on each burst of changes. A burst ends after
// the settle time without a change, and at the latest after ten times that time.
class FollowedPrefix {
 public:
  // The context must outlive this object.
  FollowedPrefix(const std::string& prefix, Duration settle_time, const Context& context);

  // Reads the present state from the cluster, also after start().
  std::expected<SharedViewState, Failure> load();
  std::expected<void, Failure> start() { return view_.start(); }

  // Call take() when this descriptor is readable, or after timeout_ms(), which is as for poll(2).
  int descriptor() const { return mailbox_.descriptor(); }
  int timeout_ms() const;
  // Returns the state at the end of a burst, and otherwise null. Reports outages on the console.
  // Fails if the user may no longer read the keys.
  std::expected<SharedViewState, Failure> take();

  // Warns of those keys that the previous call did not name.
  void warn_of(const std::vector<UnusedKey>& keys);

 private:
  using Clock = std::chrono::steady_clock;

  const Duration settle_time_;
  const Context& context_;
  Mailbox mailbox_;
  PrefixView view_;
  std::uint64_t generation_ = 0;  // the last one that take() has seen
  std::optional<Clock::time_point> burst_ends_;
  Clock::time_point latest_end_;  // of that burst
  Outage outage_;
  raft::ClusterId cluster_;  // that take() has seen last
  std::set<std::string> named_;
};

}  // namespace anchor::cli::config
