#include "server/start/ports.h"

#include <algorithm>
#include <filesystem>
#include <span>
#include <string_view>
#include <utility>

#include "io/loop/loop_handles.h"
#include "io/net/socket_address.h"
#include "io/net/tcp_listener.h"
#include "io/net/unix_socket.h"

namespace anchor::server {
namespace {

bool ports_collide(const ListenPort& a, const ListenPort& b) {
  if (!a.socket_path.empty() || !b.socket_path.empty()) return a.socket_path == b.socket_path;
  // 0.0.0.0 covers no IPv6 address.
  const auto covers = [](const std::string& host, const std::string& other) {
    return host == other || (io::is_wildcard(host) && (host.contains(':') || !other.contains(':')));
  };
  return a.address.port != 0 && a.address.port == b.address.port &&
         (covers(a.address.host, b.address.host) || covers(b.address.host, a.address.host));
}

// For etcd, 0.0.0.0 and :: both mean all addresses of the families that the machine has. A wildcard
// stays as it is written if another address has its port, because the two could then collide.
void widen_wildcards(std::vector<ListenPort>& ports) {
  for (ListenPort& port : ports) {
    const auto shares_port = [&port](const ListenPort& other) {
      return &other != &port && port.address.port != 0 && other.address.port == port.address.port;
    };
    if (io::is_wildcard(port.address.host) && std::ranges::none_of(ports, shares_port))
      port.address.host = io::supports_ipv6() ? "::" : "0.0.0.0";
  }
}

Result<void> check_listen_port(uv_loop_t* loop, const ListenPort& port, const std::string& dir) {
  if (port.socket_path.empty())
    return io::TcpListener::check(loop, port.address.host, port.address.port);
  // The start creates the data directory before it listens.
  std::error_code unknown;
  const auto normal = [&unknown](const std::filesystem::path& path) {
    return (absolute(path, unknown) / "").lexically_normal();
  };
  const std::filesystem::path folder = std::filesystem::path(port.socket_path).parent_path() / ".";
  if (!exists(folder, unknown) && normal(folder) == normal(dir)) return {};
  return io::check_socket_path(port.socket_path);
}

}  // namespace

std::vector<ListenPort> ports_of(const Options& options) {
  using enum io::HttpPort;
  std::vector<ListenPort> ports;
  // A list may name an address twice.
  const auto add = [&ports](ListenPort port) {
    const auto repeats = [&port](const ListenPort& other) {
      return std::string_view(other.flag) == port.flag && other.address == port.address &&
             other.socket_path == port.socket_path;
    };
    if (std::ranges::none_of(ports, repeats)) ports.push_back(std::move(port));
  };
  for (const io::Url& url : options.listen_peer_urls)
    add({"--listen-peer-urls", url.address, std::nullopt, !url.tls, url.socket_path});
  if (ports.empty()) add({"--port", {options.listen, options.port}});
  for (const io::Url& url : options.listen_client_urls)
    add({"--listen-client-urls", url.address, {{kAsEtcd, !url.tls}}, false, url.socket_path});
  if (options.listen_client_urls.empty())
    add({"--http-port", {options.http_listen, options.http_port}, {{kUsual}}});
  if (options.etcd_port != 0)
    add({"--etcd-port", {options.http_listen, options.etcd_port}, {{kBesideUsual}}});
  for (const io::Url& url : options.listen_metrics_urls)
    add({"--listen-metrics-urls", url.address, {{kMetrics, !url.tls}}, false, url.socket_path});
  if (options.as_etcd) widen_wildcards(ports);
  return ports;
}

Result<void> check_ports(const Options& options) {
  io::EventLoop loop;
  const std::vector<ListenPort> ports = ports_of(options);
  for (std::size_t i = 0; i < ports.size(); ++i) {
    const ListenPort& port = ports[i];
    const std::string flag = std::string(port.flag) + ": ";
    if (const auto usable = check_listen_port(loop.get(), port, options.dir); !usable)
      return std::unexpected(usable.error().prefixed(flag));
    for (const ListenPort& earlier : std::span(ports).first(i)) {
      if (!ports_collide(port, earlier)) continue;
      return failure(flag + (port.socket_path.empty() ? to_text(port.address) : port.socket_path) +
                     " is also an address of " + earlier.flag + ": give another one");
    }
  }
  return {};
}

}  // namespace anchor::server
