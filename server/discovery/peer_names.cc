#include "server/discovery/peer_names.h"

#include <algorithm>
#include <set>
#include <system_error>
#include <thread>
#include <utility>

#include "io/net/name_cache.h"
#include "io/net/pinned_address.h"
#include "io/net/server_name.h"
#include "io/net/socket_address.h"
#include "server/discovery/dns_lookup.h"

namespace anchor::server {
namespace {

constexpr Duration kLookupInterval = 1s;

Result<NamedServers> look_up_servers(const std::string& entry) {
  if (const auto name = io::parse_host_port(entry)) {
    const auto ips = TRY(io::look_up_host(name->host));
    return servers_behind(*name, ips);
  }
  const auto targets = TRY(look_up_srv(entry));
  std::set<std::string> addresses;
  for (const io::HostPort& target : targets) addresses.insert(io::to_text(target));
  return NamedServers{{addresses.begin(), addresses.end()}, addresses.size()};
}

}  // namespace

NamedServers servers_behind(const io::HostPort& name, const std::vector<std::string>& ips) {
  NamedServers servers;
  std::size_t ipv6 = 0;
  for (const std::string& ip : std::set(ips.begin(), ips.end())) {
    servers.addresses.push_back(io::pinned_address(name, ip));
    if (ip.contains(':')) ++ipv6;
  }
  std::ranges::sort(servers.addresses);
  servers.count = std::max(ipv6, servers.addresses.size() - ipv6);
  if (servers.count == 1) servers.addresses = {io::to_text(name)};
  return servers;
}

PeerNames::PeerNames(const std::vector<std::string>& entries, Log& log) : log_(log) {
  for (const std::string& text : entries) {
    const auto address = io::parse_host_port(text);
    Entry entry{.text = text,
                .is_name = io::is_srv_name(text) || (address && !io::numeric_address(*address))};
    if (!io::is_srv_name(text)) entry.servers = {{text}, 1};
    entry.looked_up = entry.found = !entry.is_name;
    entries_.push_back(std::move(entry));
  }
}

void PeerNames::refresh(Instant now) {
  for (Entry& entry : entries_) {
    if (entry.lookup.valid()) {
      if (entry.lookup.wait_for(0s) != std::future_status::ready) continue;
      take(entry, entry.lookup.get(), now);
    }
    if (!entry.is_name || now < entry.due) continue;
    entry.due = now + kLookupInterval;
    std::packaged_task task(look_up_servers);
    auto lookup = task.get_future();
    try {
      std::thread(std::move(task), entry.text).detach();
      entry.lookup = std::move(lookup);
    } catch (const std::system_error& error) {
      take(entry, failure(std::string("cannot start a thread: ") + error.what()), now);
    }
  }
}

void PeerNames::take(Entry& entry, Result<NamedServers> found, Instant now) {
  entry.looked_up = true;
  if (!found) {
    const std::string& why = found.error().message;
    // If the name itself is dialled, that attempt reports the failure.
    const bool dialled = entry.servers.addresses == std::vector{entry.text};
    if (!dialled) {
      failures_.failed(entry.text,
                       "--peers: cannot resolve " + entry.text + ": " + why + "; will retry", now);
    }
    return;
  }
  entry.found = true;
  failures_.succeeded(entry.text);
  if (found->addresses == entry.servers.addresses) return;
  entry.servers = *std::move(found);
  std::string list;
  for (const std::string& each : entry.servers.addresses) {
    list += (list.empty() ? "" : ", ") + io::dialled_address(each);
  }
  log_.info("--peers: " + entry.text + " stands for " + list);
}

std::vector<std::string> PeerNames::addresses() const {
  std::vector<std::string> all;
  for (const Entry& entry : entries_) {
    for (const std::string& address : entry.servers.addresses) {
      if (std::ranges::count(all, address) == 0) all.push_back(address);
    }
  }
  return all;
}

std::size_t PeerNames::most_servers() const {
  std::size_t most = 0;
  for (const Entry& entry : entries_) most = std::max(most, entry.servers.count);
  return most;
}

bool PeerNames::resolved() const {
  return entries_.empty() || (std::ranges::all_of(entries_, &Entry::looked_up) &&
                              std::ranges::any_of(entries_, &Entry::found));
}

}  // namespace anchor::server
