#include "cli/http/checked_sender.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace anchor::cli {
namespace {

// What a probe gets beyond the time to connect. A server answers it without any other work.
constexpr Duration kTimeForProbe = 2s;

// Records that an earlier attempt of the same request may have arrived.
void doubt(HttpExchanges::Answer& answer) {
  (answer ? answer->resent : answer.error().maybe_sent) = true;
}

}  // namespace

std::expected<HttpReplyIn, NoReply> CheckedSender::exchange(const std::string& endpoint,
                                                            const HttpRequestOut& request,
                                                            const HttpTimeouts& timeouts) {
  const auto began = std::chrono::steady_clock::now();
  // The function has a state, which all attempts must share.
  std::function<bool()> worth_waiting = timeouts.worth_waiting;
  HttpTimeouts shared = timeouts;
  if (worth_waiting) shared.worth_waiting = std::ref(worth_waiting);

  const std::string token = security_.current_token();
  auto answer = probe_and_send(endpoint, request, shared);
  const bool is_denied = answer && (answer->status == 401 || answer->status == 403);
  if (!is_denied || !security_.replace_token(token)) return answer;
  const bool was_resent = answer->resent;
  answer = probe_and_send(endpoint, request, shared.rest_since(began));
  if (was_resent) doubt(answer);
  return answer;
}

std::expected<HttpReplyIn, NoReply> CheckedSender::probe_and_send(const std::string& endpoint,
                                                                  const HttpRequestOut& request,
                                                                  const HttpTimeouts& timeouts) {
  const auto began = std::chrono::steady_clock::now();
  if (request.for_any_cluster) {
    HttpRequestOut unchecked = request;
    unchecked.anonymous |= !know_(endpoint, raft::ClusterId()).is_given;
    connected_.reset();
    sender_.close_connections();
    return sender_.exchange(endpoint, unchecked, timeouts);
  }
  bool maybe_sent = false;
  const auto open = std::exchange(connected_, std::nullopt);
  // A request that must not be sent twice gets a new connection, which is unlikely to be closed.
  if (open && open->endpoint == endpoint && open->shown == know_(endpoint, open->shown).own &&
      request.repeatable()) {
    auto answer = send(*open, request, /*may_connect=*/false, timeouts);
    if (answer || !answer.error().not_connected) return answer;
    maybe_sent = answer.error().maybe_sent;
  }
  sender_.close_connections();
  HttpTimeouts for_probe = timeouts.rest_since(began);
  for_probe.whole = std::min(for_probe.whole, for_probe.connect + kTimeForProbe);
  const ShownCluster shown = probe_cluster(sender_, endpoint, for_probe, request.stop);
  auto answer = shown ? send({endpoint, *shown}, request, false, timeouts.rest_since(began))
                      : std::unexpected(shown.error());
  // Some proxies close each connection after one request. The next one cannot be probed, so only an
  // endpoint that the user has named gets the request.
  if (shown && !answer && answer.error().not_connected && know_(endpoint, *shown).is_given &&
      (!answer.error().maybe_sent || request.repeatable())) {
    maybe_sent |= answer.error().maybe_sent;
    answer = send({endpoint, *shown}, request, /*may_connect=*/true, timeouts.rest_since(began));
  }
  if (maybe_sent) doubt(answer);
  return answer;
}

std::expected<HttpReplyIn, NoReply> CheckedSender::send(const Probed& probed,
                                                        HttpRequestOut request, bool may_connect,
                                                        const HttpTimeouts& timeouts) {
  request.needs_open_connection = !may_connect;
  const Addressee server = know_(probed.endpoint, probed.shown);
  const auto addressed = TRY(server.address(std::move(request)));
  auto answer = server.vet(sender_.exchange(probed.endpoint, addressed, timeouts));
  if (answer && !may_connect && probed.shown != raft::ClusterId()) connected_ = probed;
  return answer;
}

}  // namespace anchor::cli
