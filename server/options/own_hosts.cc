#include "server/options/own_hosts.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>
#include <sstream>

#include "core/base/text.h"
#include "io/net/host_port.h"
#include "io/net/url.h"

namespace anchor::server {

std::vector<std::string> names_of_machine(const std::string& name, std::istream& hosts_file) {
  const std::string own = lower_case(name);
  std::vector<std::string> names{own};
  for (std::string line; std::getline(hosts_file, line);) {
    std::istringstream text(lower_case(line.substr(0, line.find('#'))));
    const std::vector<std::string> words{std::istream_iterator<std::string>(text), {}};
    if (std::ranges::count(words, own) + std::ranges::count(words, "localhost") > 0)
      names.insert(names.end(), words.begin() + 1, words.end());
  }
  return names;
}

std::vector<std::string> own_hosts(const Options& options) {
  std::array<char, 256> name{};
  ::gethostname(name.data(), name.size() - 1);
  std::ifstream hosts_file("/etc/hosts");
  std::vector<std::string> hosts = names_of_machine(name.data(), hosts_file);
  const auto add = [&hosts](const std::string& address) {
    if (const auto parsed = io::parse_written_host(address)) hosts.push_back(parsed->host);
  };
  for (const std::string& address :
       {options.listen, options.http_listen, options.advertise, options.http_advertise})
    add(address);
  for (const std::string& origin : options.cors_origins) add(origin.substr(origin.find("://") + 3));
  for (const auto* urls : {&options.listen_client_urls, &options.advertise_client_urls,
                           &options.advertise_peer_urls}) {
    for (const io::Url& url : *urls) hosts.push_back(url.address.host);
  }
  hosts.insert(hosts.end(), options.host_whitelist.begin(), options.host_whitelist.end());
  for (std::string& host : hosts) {
    host = lower_case(host);
    if (host.ends_with('.')) host.pop_back();
  }
  return hosts;
}

}  // namespace anchor::server
