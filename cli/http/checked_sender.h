#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "cli/http/cluster_probe.h"
#include "cli/http/http_exchange.h"

namespace anchor::cli {

// Sends requests only to servers of the client's own cluster. Each new connection begins with a
// probe, so neither a request nor a credential reaches another cluster. If a server refuses the
// token and its file has a new one, the request is sent again.
class CheckedSender {
 public:
  // Returns what the client knows about the server at `endpoint`, which has shown this cluster.
  using Know = std::function<Addressee(const std::string& endpoint, raft::ClusterId shown)>;

  CheckedSender(const Security& security, Know know)
      : security_(security), know_(std::move(know)), sender_(security) {}

  std::expected<HttpReplyIn, NoReply> exchange(const std::string& endpoint,
                                               const HttpRequestOut& request,
                                               const HttpTimeouts& timeouts);
  const LinkTimes& link_times() const { return sender_.link_times(); }

 private:
  struct Probed {
    std::string endpoint;
    raft::ClusterId shown;
  };

  std::expected<HttpReplyIn, NoReply> probe_and_send(const std::string& endpoint,
                                                     const HttpRequestOut& request,
                                                     const HttpTimeouts& timeouts);
  std::expected<HttpReplyIn, NoReply> send(const Probed& probed, HttpRequestOut request,
                                           bool may_connect, const HttpTimeouts& timeouts);

  const Security security_;
  const Know know_;
  HttpSender sender_;
  // The only open connection. With several, libcurl could choose one that was not probed.
  std::optional<Probed> connected_;
};

}  // namespace anchor::cli
