#include "cli/config/registration.h"

#include <algorithm>
#include <utility>

#include "cli/http/key_calls.h"
#include "cli/http/lease_calls.h"
#include "cli/process/pause.h"
#include "cli/process/start_thread.h"
#include "core/base/text.h"

namespace anchor::cli::config {
namespace {

// An attempt that gets no reply must leave time for another one. The thread must not write to the
// console.
ClientOptions for_renewals(ClientOptions options, Duration ttl) {
  options.timeout = std::min(options.timeout, ttl / 3);
  options.note = options.trace = nullptr;
  return options;
}

// Returns the keys in the answer to GET /lease/ID.
std::set<std::string> keys_of_lease(const Json& lease) {
  std::set<std::string> keys;
  for (const Json& key : list_in(lease, "keys")) {
    keys.insert(key.is_string() ? key.get<std::string>()
                                : bytes_in(key, "key", "key_encoding").value_or(""));
  }
  return keys;
}

}  // namespace

Registration::Registration(ClientOptions client, std::map<std::string, std::string> keys,
                           Duration ttl, Mailbox& warnings)
    : client_(for_renewals(std::move(client), ttl)),
      keys_(std::move(keys)),
      ttl_(ttl),
      warnings_(warnings) {}

Registration::~Registration() {
  thread_ = {};
  if (lease_ == 0) return;
  HttpRequestOut request = lease_revocation(lease_);
  request.harmless_twice = true;
  static_cast<void>(client_.send(std::move(request)));
}

std::expected<void, Failure> Registration::grant(Client& client, const std::stop_token& stop) {
  HttpRequestOut request = lease_grant(ttl_);
  request.stop = stop;
  const auto granted = ask_json(client, std::move(request));
  if (!granted) return std::unexpected(granted.error());
  lease_ = number_in(*granted, "id");
  if (lease_ == 0) return std::unexpected(foreign_reply("lease"));
  return {};
}

std::expected<void, Failure> Registration::take_over(Client& client, const std::string& key,
                                                     const std::string& value) const {
  auto reply = put_key(client, key, value, {.if_absent = true}, {.id = lease_});
  if (reply) return {};
  if (reply.error().code != ExitCode::kConditionFailed) return std::unexpected(reply.error());
  const auto found = get_key(client, key, {});
  // The lease of the earlier process may have expired just now.
  if (!found && found.error().code != ExitCode::kNotFound) return std::unexpected(found.error());
  if (found && number_header(*found, "Anchor-Lease") == 0U) {
    return std::unexpected(
        Failure{ExitCode::kConditionFailed, "the key " + in_quotes(key) + " exists without a lease",
                "it would be lost when the command ends; delete it, or register another key"});
  }
  reply = put_key(client, key, value, {}, {.id = lease_});
  if (!reply) return std::unexpected(reply.error());
  return {};
}

std::expected<void, Failure> Registration::begin(Client& client) {
  client_.learn_endpoints(std::min<Duration>(ttl_ / 3, 1s));
  auto done = grant(client, {});
  for (const auto& [key, value] : keys_) {
    if (done) done = take_over(client, key, value);
  }
  return done;
}

std::expected<void, Failure> Registration::start() {
  return start_thread(thread_, [this](const std::stop_token& stop) { run(stop); });
}

std::expected<void, Failure> Registration::renew(const std::stop_token& stop) {
  HttpRequestOut request = lease_renewal(lease_);
  request.stop = stop;
  if (const auto renewed = client_.send(std::move(request)); !renewed) {
    // After a restore, the id may be that of another user's lease.
    if (renewed.error().code != ExitCode::kNotFound && !renewed.error().not_owner)
      return std::unexpected(renewed.error());
    if (auto granted = grant(client_, stop); !granted) return granted;
  }
  client_.learn_endpoints(std::min<Duration>(ttl_ / 6, 1s));
  const auto lease =
      ask_json(client_, {.target = "/lease/" + std::to_string(lease_), .stop = stop});
  if (!lease) return std::unexpected(lease.error());
  const std::set<std::string> present = keys_of_lease(*lease);
  for (const auto& [key, value] : keys_) {
    if (present.contains(key) || stop.stop_requested()) continue;
    const auto reply = put_key(client_, key, value, {.if_absent = true}, {.id = lease_});
    if (reply) {
      foreign_.erase(key);
      warnings_.post("the key " + in_quotes(key) + " was gone, and is registered again");
    } else if (reply.error().code != ExitCode::kConditionFailed) {
      return std::unexpected(reply.error());
    } else if (foreign_.insert(key).second) {
      warnings_.post("another client has written the key " + in_quotes(key) +
                     "; it will be registered again when it is gone");
    }
  }
  return {};
}

void Registration::run(const std::stop_token& stop) {
  const Duration retry = std::clamp<Duration>(ttl_ / 30, 200ms, 1s);
  bool was_renewed = true;
  while (pause_for(was_renewed ? ttl_ / 3 : retry, stop)) {
    const auto renewed = renew(stop);
    if (!renewed && was_renewed && !stop.stop_requested())
      warnings_.post("cannot renew the registration, and will keep trying: " +
                     renewed.error().cause);
    // Each refusal goes into the audit log.
    if (!renewed && renewed.error().code == ExitCode::kDenied) pause_for(ttl_, stop);
    was_renewed = renewed.has_value();
  }
}

}  // namespace anchor::cli::config
