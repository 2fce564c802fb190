#include "cli/http/lease_calls.h"

#include <chrono>

namespace anchor::cli {

HttpRequestOut lease_grant(Duration ttl) {
  // A second lease, granted by a repeated request, expires.
  return {.method = io::HttpMethod::kPost,
          .target = Target("/lease").add("ttl", in_one_unit(ttl)).text(),
          .harmless_twice = true};
}

HttpRequestOut lease_renewal(std::uint64_t lease) {
  return {.method = io::HttpMethod::kPost,
          .target = "/lease/" + std::to_string(lease) + "/keepalive",
          .harmless_twice = true};
}

HttpRequestOut lease_revocation(std::uint64_t lease) {
  return {.method = io::HttpMethod::kDelete, .target = "/lease/" + std::to_string(lease)};
}

std::expected<Json, Failure> acquire_lock(Client& client, const LockQuery& query) {
  std::vector<std::string> headers;
  if (!query.text.empty())
    headers.push_back("Anchor-Lock-Text: " + io::percent_encoded(query.text));
  const auto ask = [&](Duration wait) {
    Target target("/lock/" + io::percent_encoded(query.name));
    target.add("ttl", in_one_unit(query.ttl));
    return ask_json(client, {.method = io::HttpMethod::kPost,
                             .target = target.text(),
                             .headers = headers,
                             .harmless_twice = true,
                             .wait = wait,
                             .stop = query.stop});
  };
  auto answer = ask(0ms);
  if (answer || answer.error().code != ExitCode::kConditionFailed || query.wait == 0ms)
    return answer;
  if (query.waiting) query.waiting();
  // The server may answer early: if it was cut off from the others for long, this client has lost
  // its place in the queue, and asks for a new one.
  const auto until = std::chrono::steady_clock::now() + query.wait;
  Duration left = query.wait;
  while (true) {
    const auto asked = std::chrono::steady_clock::now();
    answer = ask(left);
    if (answer || answer.error().code != ExitCode::kConditionFailed) return answer;
    const auto now = std::chrono::steady_clock::now();
    left = std::chrono::floor<std::chrono::milliseconds>(until - now);
    if (left < 1s || now - asked < 1s) return answer;
  }
}

HttpRequestOut lock_release(std::string_view name, std::uint64_t token) {
  return {.method = io::HttpMethod::kDelete,
          .target = Target("/lock/" + io::percent_encoded(name)).add("token", token).text(),
          .harmless_twice = true};
}

}  // namespace anchor::cli
