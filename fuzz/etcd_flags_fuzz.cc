// Reads the input as etcd's command line, with a word on each line, and as its YAML file. Whatever
// is accepted must never run without the certificates that it asks for, and an existing cluster
// must never be created.

#include <algorithm>
#include <ranges>

#include "core/base/assert.h"
#include "io/net/server_name.h"
#include "server/options/etcd_options.h"

namespace anchor::server {
namespace {

void check_command_line(const std::string& text) {
  // That flag would read files of this machine.
  if (text.contains("config-file")) return;
  std::vector<std::string> words{"etcd"};
  for (const auto word : std::views::split(text, '\n'))
    words.emplace_back(word.begin(), word.end());
  const auto options = parse_options(words, {});
  if (!options) return;
  const EtcdFlags flags = read_etcd_flags(std::span(words).subspan(1), {}).value();
  const auto is = [&](const char* flag, const char* value) {
    return flags.values.contains(flag) && flags.values.at(flag).text == value;
  };
  const bool tls = std::ranges::any_of(options->listen_client_urls, &io::Url::tls);
  ANCHOR_ASSERT(!tls || options->tls.for_clients());
  ANCHOR_ASSERT(!tls || !is("client-cert-auth", "true") || options->tls.automatic ||
                options->tls.client_auth == ClientAuth::kRequire);
  ANCHOR_ASSERT(std::ranges::any_of(options->listen_peer_urls, &io::Url::tls) ==
                options->tls.for_peers());
  ANCHOR_ASSERT(is("enable-grpc-gateway", "false") == options->no_etcd_gateway);
  ANCHOR_ASSERT(io::check_server_id(options->id).has_value());
  // A member that has data needs no valid --initial-cluster, so only an empty one refuses to start.
  const bool joins = !options->bootstrap_expect && !options->peers.empty();
  const bool refuses = !options->first_start_error.empty();
  ANCHOR_ASSERT(!is("initial-cluster-state", "existing") || joins || refuses);
}

void check_file(const std::string& text) {
  EtcdFlags flags;
  if (read_etcd_yaml(text, "file", flags)) static_cast<void>(translate_etcd_flags(flags));
}

}  // namespace
}  // namespace anchor::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  text.starts_with('-') ? anchor::server::check_command_line(text)
                        : anchor::server::check_file(text);
  return 0;
}
