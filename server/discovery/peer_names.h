#pragma once

#include <cstddef>
#include <future>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/net/host_port.h"
#include "server/process/retry_log.h"
#include "server/process/server_log.h"

namespace anchor::server {

// The servers that one entry of --peers stands for.
struct NamedServers {
  std::vector<std::string> addresses;  // ascending
  // Less than the number of addresses if servers have both an IPv4 and an IPv6 address.
  std::size_t count = 0;
};

// Returns the servers behind a name with these IP addresses. With at most one address of each
// family, such as localhost has, the name is one server and stays as it is.
NamedServers servers_behind(const io::HostPort& name, const std::vector<std::string>& ips);

// Turns the entries of --peers into addresses to dial, and follows changes in DNS. Never blocks.
//
// A lookup cannot be cancelled, so each runs on a detached thread: a silent name server delays
// neither the jobs in libuv's pool nor the shutdown.
class PeerNames {
 public:
  // Entries that are neither host names nor SRV names stay as they are. `log` must outlive this.
  PeerNames(const std::vector<std::string>& entries, Log& log);

  // Takes the results of finished lookups, and starts those that are due. Call it regularly while
  // addresses are needed. If a lookup fails, the previous result stays.
  void refresh(Instant now);

  // Returns each address once. Empty if all entries are SRV names without records so far.
  std::vector<std::string> addresses() const;
  // Returns the largest number of servers that one entry stands for.
  std::size_t most_servers() const;
  // Returns whether each name was looked up, and not all entries are names that were never found.
  bool resolved() const;

 private:
  struct Entry {
    std::string text;
    bool is_name = false;
    NamedServers servers{};
    std::future<Result<NamedServers>> lookup{};
    Instant due{};
    bool looked_up = false;
    bool found = false;
  };

  void take(Entry& entry, Result<NamedServers> found, Instant now);

  std::vector<Entry> entries_;
  Log& log_;
  RetryLog failures_{log_};  // by entry
};

}  // namespace anchor::server
