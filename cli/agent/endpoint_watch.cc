#include "cli/agent/endpoint_watch.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "cli/agent/log_follower.h"
#include "cli/http/answer.h"
#include "cli/process/pause.h"
#include "core/base/text.h"

namespace anchor::cli::backup {

EndpointWatch::EndpointWatch(AgentState& agent) : agent_(agent) {
  for (const std::string& endpoint : agent.context.options.endpoints)
    sightings_.push_back({endpoint});
  for (std::size_t number = 0; number < sightings_.size(); ++number)
    threads_.emplace_back([this, number] { watch(number); });
}

std::vector<Sighting> EndpointWatch::sightings() const {
  const std::lock_guard lock(mutex_);
  return sightings_;
}

void EndpointWatch::watch(std::size_t number) {
  const GlobalOptions& options = agent_.context.options;
  const std::string& endpoint = options.endpoints[number];
  const Duration period = std::clamp<Duration>(agent_.options.interval / 2, 50ms, 1500ms);
  const ClientOptions of_endpoint{
      .endpoints = {endpoint}, .security = options.security, .timeout = options.timeout};
  auto client = std::make_unique<Client>(of_endpoint);
  do {
    const std::uint64_t asked_ms = agent_.clock.now_ms();
    auto reply = client->send(log_request(0, stop_.get_token()));
    // A sighting is of any cluster: ClusterChoice decides which one is meant.
    if (!reply && (reply.error().replaced || reply.error().met_other_cluster())) {
      client = std::make_unique<Client>(of_endpoint);
      reply = client->send(log_request(0, stop_.get_token()));
    }
    const auto position = position_in(reply, asked_ms);
    {
      const std::lock_guard lock(mutex_);
      sightings_[number].answer = position;
    }
    if (position && position->cluster_id.value() == reported_)
      report(*client, endpoint, position->cluster_id);
  } while (pause_for(period, stop_.get_token()));
}

void EndpointWatch::report(Client& client, const std::string& endpoint,
                           raft::ClusterId cluster_id) {
  constexpr std::size_t kTargetBytes = 500;
  const std::optional<std::uint64_t> age_ms = agent_.meters.complete_ms.age_ms();
  const Json report{{"target", agent_.archive.store->title().substr(0, kTargetBytes)},
                    {"age_ms", age_ms ? Json(*age_ms) : Json()},
                    {"interval_ms", agent_.options.interval / 1ms},
                    {"cluster_id", hex16(cluster_id.value())}};
  const std::string body = report.dump(-1, ' ', false, Json::error_handler_t::replace);
  const auto reply = client.send({.method = io::HttpMethod::kPost,
                                  .target = "/backup/report",
                                  .headers = {"Content-Type: application/json"},
                                  .body = as_bytes(body),
                                  .harmless_twice = true,
                                  .leaves_nothing = true,
                                  .stop = stop_.get_token()});
  const std::string task = "reporting to " + endpoint;
  if (reply) return agent_.log.succeeded(task);
  // The next sighting shows these other failures.
  if (!reply.error().server_code.empty() && !reply.error().denied_permanently() &&
      !reply.error().overload && reply.error().code != ExitCode::kNoLeader)
    agent_.log.failed(task, reply.error().cause);
}

}  // namespace anchor::cli::backup
