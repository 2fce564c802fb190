#include "cli/http/cluster_probe.h"

#include <charconv>
#include <chrono>
#include <utility>

#include "core/base/text.h"

namespace anchor::cli {
namespace {

HttpRequestOut liveness_probe(const std::stop_token& stop) {
  return {.target = "/livez", .stop = stop, .anonymous = true};
}

// A server of version 0.5.0 shows its cluster without credentials only in etcd's API.
HttpRequestOut etcd_probe(const std::stop_token& stop) {
  return {.method = io::HttpMethod::kPost,
          .target = "/v3/auth/status",
          .headers = {"Content-Type: application/json"},
          .body = as_bytes(std::string_view("{}")),
          .harmless_twice = true,
          .leaves_nothing = true,
          .stop = stop,
          .anonymous = true};
}

raft::ClusterId id_in_header(const HttpReplyIn& reply) {
  return parse_cluster_id(reply.header("Anchor-Cluster-Id").value_or(""))
      .value_or(raft::ClusterId());
}

bool needs_etcd_probe(const HttpExchanges::Answer& live) {
  return live && live->status == 200 && id_in_header(*live) == raft::ClusterId();
}

ShownCluster shown_in(const HttpExchanges::Answer& answer) {
  if (!answer) {
    NoReply problem = answer.error();
    problem.maybe_sent = false;  // this describes the request that the probe precedes
    return std::unexpected(std::move(problem));
  }
  if (const raft::ClusterId id = id_in_header(*answer); id != raft::ClusterId()) return id;
  const io::Json json = io::Json::parse(answer->body, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object() || !json.contains("header")) return raft::ClusterId();
  return raft::ClusterId(etcd_number_in(json["header"], "cluster_id"));
}

NoReply of_other_cluster(raft::ClusterId other, raft::ClusterId own) {
  return {.cause = "it belongs to another cluster, " + hex16(other.value()) +
                   (own == raft::ClusterId() ? "" : ", and not to " + hex16(own.value())),
          .other_cluster = other};
}

NoReply without_cluster() {
  return {.cause = "it does not show a cluster; is it starting, or is it another program?"};
}

}  // namespace

std::string cluster_header(raft::ClusterId id) {
  return "Anchor-Cluster: " + hex16(id.value());
}

std::optional<raft::ClusterId> parse_cluster_id(std::string_view text) {
  std::uint64_t id = 0;
  std::from_chars(text.data(), text.data() + text.size(), id, 16);
  return hex16(id) == text ? std::optional(raft::ClusterId(id)) : std::nullopt;
}

std::uint64_t etcd_number_in(const io::Json& object, const char* name) {
  const std::string text = io::text_in(object, name);
  if (text.starts_with('-')) return 0 - parse_number(text.substr(1)).value_or(0);
  return parse_number(text).value_or(0);
}

ShownCluster probe_cluster(HttpSender& sender, const std::string& endpoint,
                           const HttpTimeouts& timeouts, const std::stop_token& stop) {
  const auto began = std::chrono::steady_clock::now();
  const auto live = sender.exchange(endpoint, liveness_probe(stop), timeouts);
  if (!needs_etcd_probe(live)) return shown_in(live);
  return shown_in(sender.exchange(endpoint, etcd_probe(stop), timeouts.rest_since(began)));
}

void probe_cluster(HttpExchanges& exchanges, const std::string& endpoint,
                   const HttpTimeouts& timeouts, std::function<void(ShownCluster)> shown) {
  const auto finish = [shown = std::move(shown)](const HttpExchanges::Answer& answer) {
    shown(shown_in(answer));
  };
  exchanges.start(endpoint, liveness_probe({}), timeouts,
                  [&exchanges, endpoint, timeouts, finish](const HttpExchanges::Answer& live) {
                    if (!needs_etcd_probe(live)) return finish(live);
                    exchanges.start(endpoint, etcd_probe({}), timeouts, finish);
                  });
}

std::expected<HttpRequestOut, NoReply> Addressee::address(HttpRequestOut request) const {
  if (shown == raft::ClusterId() && !is_given) {
    // A member that is being repaired has no cluster, but can say what it does.
    if (request.writes()) return std::unexpected(without_cluster());
    request.anonymous = true;
  } else if (shown != raft::ClusterId() && shown != own) {
    return std::unexpected(of_other_cluster(shown, own));
  }
  if (own != raft::ClusterId()) request.headers.push_back(cluster_header(own));
  return request;
}

HttpExchanges::Answer Addressee::vet(HttpExchanges::Answer answer) const {
  if (!answer) return answer;
  if (answer->status == 401 && shown == raft::ClusterId() && !is_given)
    return std::unexpected(without_cluster());
  if (answer->status != 421 || id_in_header(*answer) == raft::ClusterId()) return answer;
  NoReply refusal = of_other_cluster(id_in_header(*answer), own);
  refusal.maybe_sent = answer->resent;
  return std::unexpected(std::move(refusal));
}

}  // namespace anchor::cli
