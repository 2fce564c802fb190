#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"

namespace anchor::io {

// IPv4 and IPv6 addresses as text, in the resolver's order.
using IpAddresses = std::vector<std::string>;

// Returns the addresses of a host, at least one. Blocks for as long as the system's resolver takes.
Result<IpAddresses> look_up_host(const std::string& host);

// Looks host names up in the background, and keeps the last addresses of each. So a slow or silent
// name server delays only the first use of a name. Thread-safe.
//
// A lookup cannot be cancelled, so each runs on a detached thread, one at a time for each name.
class NameCache {
 public:
  using LookUp = std::function<Result<IpAddresses>(const std::string&)>;
  // After this time without a newer answer, outdated addresses are used.
  static constexpr Duration kPatience = 250ms;
  // The interval at which to repeat find().
  static constexpr Duration kPollInterval = 2ms;

  // An answer is outdated after `max_age`. Its use starts the next lookup after half that time.
  explicit NameCache(Duration max_age, LookUp look_up = look_up_host);

  // Returns nullopt if the caller should wait for a lookup. Fails only if the name has never had an
  // address. Never blocks. A caller in a hurry gets outdated addresses at once.
  std::optional<Result<IpAddresses>> find(const std::string& host, bool in_a_hurry = false);
  // Repeats find() for up to `longest`, or until a stop is requested. Is in a hurry after a quarter
  // of that time.
  std::optional<Result<IpAddresses>> wait_for(const std::string& host, Duration longest,
                                              const std::stop_token& stop = {});
  // Returns how DNS may be to blame if the host cannot be reached; empty if it is not.
  std::string trouble(const std::string& host) const;

 private:
  struct Entry;
  struct Shared;

  void begin(const std::string& host, Entry& entry);

  Duration max_age_;
  std::shared_ptr<Shared> shared_;  // with the threads, which may outlive this object
};

}  // namespace anchor::io
