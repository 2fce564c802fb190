#include "cli/config/registration.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "cli/config/outage.h"
#include "cli/http/key_calls.h"
#include "cli/http/lease_calls.h"
#include "cli/process/pause.h"
#include "cli/process/start_thread.h"
#include "core/base/text.h"
#include "io/text/json_bytes.h"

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

// A lease counts only in the cluster that has granted it. In a successor, its id may be that of
// another client's lease.
bool is_lease_gone(const Failure& failure) {
  return failure.code == ExitCode::kNotFound || failure.replaced;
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
  static_cast<void>(withdraw());
}

std::expected<void, Failure> Registration::grant(Client& client, const std::stop_token& stop) {
  HttpRequestOut request = lease_grant(ttl_);
  request.stop = stop;
  const auto granted = TRY(ask_json(client, std::move(request)));
  lease_ = number_in(granted, "id");
  if (lease_ == 0) return std::unexpected(foreign_reply("lease"));
  return {};
}

std::expected<void, Failure> Registration::take_over(Client& client, const std::string& key,
                                                     const std::string& value) {
  // A write fails its condition if another process has just written the key, or a lease has
  // expired.
  constexpr int kAttempts = 10;
  WriteOptions condition{.if_absent = true};
  for (int attempt = 1;; ++attempt) {
    const auto reply = put_key(client, key, value, condition, {.id = lease_});
    if (reply) return {};
    if (reply.error().code != ExitCode::kConditionFailed || attempt == kAttempts)
      return std::unexpected(reply.error());
    taken_over_.erase(key);
    condition = {.if_absent = true};
    const auto found = get_key(client, key, {});
    if (!found && found.error().code == ExitCode::kNotFound) continue;
    if (!found) return std::unexpected(found.error());
    const auto earlier = TRY(key_value(key, *found));
    if (number_in(earlier, "lease") == 0) {
      return std::unexpected(Failure{
          ExitCode::kConditionFailed, "the key " + in_quotes(key) + " exists without a lease",
          "it would be lost when the command ends; delete it, or register another key"});
    }
    taken_over_[key] = {found->body, number_in(earlier, "lease")};
    condition = {.if_revision = number_in(earlier, "mod_revision")};
  }
}

// If this fails, the earlier process writes its key again after one of its next renewals.
void Registration::hand_back(const std::string& key, const Earlier& earlier) {
  // A process that runs renews its lease within a third of the TTL.
  const auto lease = ask_json(client_, {.target = "/lease/" + std::to_string(earlier.lease)});
  if (!lease || number_in(*lease, "remaining_ms") < number_in(*lease, "ttl_ms") / 2) return;
  Json is_ours{{"target", "lease"}, {"op", "="}, {"value", lease_}};
  Json put{{"op", "put"}, {"lease", earlier.lease}};
  for (Json* part : {&is_ours, &put}) io::put_bytes(*part, "key", "key_encoding", key);
  put_value(put, earlier.value);
  const Json body{{"compare", Json::array({is_ours})}, {"success", Json::array({put})}};
  static_cast<void>(send_transaction(client_, body.dump()));
}

// Revoking the lease deletes only the keys that no other process has written since.
std::expected<void, Failure> Registration::withdraw() {
  if (lease_ == 0) return {};
  HttpRequestOut request = lease_revocation(lease_);
  request.harmless_twice = true;
  const auto began = std::chrono::steady_clock::now();
  for (const auto& [key, earlier] : std::exchange(taken_over_, {})) {
    // Without a cluster, each key would take a whole timeout.
    if (std::chrono::steady_clock::now() - began < ttl_ / 3) hand_back(key, earlier);
  }
  const auto revoked = client_.send(std::move(request));
  if (!revoked && !is_lease_gone(revoked.error())) return std::unexpected(revoked.error());
  lease_ = 0;
  is_withdrawn_ = true;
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

void Registration::set_wanted(bool is_wanted) {
  const std::scoped_lock lock(mutex_);
  if (std::exchange(is_wanted_, is_wanted) != is_wanted) wish_changed_.notify_all();
}

std::expected<void, Failure> Registration::grant_again(const std::stop_token& stop) {
  lease_ = 0;
  taken_over_.clear();
  const raft::ClusterId before = client_.cluster();
  client_.may_follow();
  TRY(grant(client_, stop));
  if (client_.cluster() == before) return {};
  warnings_.post("registering the keys in cluster " + hex16(client_.cluster().value()) +
                 ", which has taken the place of cluster " + hex16(before.value()));
  // The cluster may have copies of the keys, whose lease is no longer renewed. If a key cannot be
  // taken over here, renew() writes it after that lease has expired.
  for (const auto& [key, value] : keys_) {
    if (!foreign_.contains(key) && !take_over(client_, key, value)) break;
  }
  return {};
}

std::expected<void, Failure> Registration::renew(const std::stop_token& stop) {
  const bool was_withdrawn = std::exchange(is_withdrawn_, false);
  bool needs_lease = lease_ == 0;
  if (!needs_lease) {
    HttpRequestOut request = lease_renewal(lease_);
    request.stop = stop;
    const auto renewed = client_.send(std::move(request));
    if (!renewed && !is_lease_gone(renewed.error())) return std::unexpected(renewed.error());
    needs_lease = !renewed;
  }
  if (needs_lease) {
    TRY(grant_again(stop));
  }
  client_.learn_endpoints(std::min<Duration>(ttl_ / 6, 1s));
  const auto lease =
      TRY(ask_json(client_, {.target = "/lease/" + std::to_string(lease_), .stop = stop}));
  const std::set<std::string> present = keys_of_lease(lease);
  std::erase_if(foreign_, [&](const std::string& key) { return present.contains(key); });
  for (const auto& [key, value] : keys_) {
    if (present.contains(key) || stop.stop_requested()) continue;
    const auto reply = put_key(client_, key, value, {.if_absent = true}, {.id = lease_});
    if (reply) {
      foreign_.erase(key);
      taken_over_.erase(key);
      if (!was_withdrawn)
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
  // A key that is gone comes back within this time, however long the TTL is.
  const Duration interval = std::min<Duration>(ttl_ / 3, 3s);
  bool is_wanted = true;
  bool has_worked = true;
  Outage outage;
  while (true) {
    {
      std::unique_lock lock(mutex_);
      wish_changed_.wait_for(lock, stop, has_worked ? interval : retry,
                             [&] { return is_wanted_ != is_wanted; });
      is_wanted = is_wanted_;
    }
    if (stop.stop_requested()) return;
    const auto done = is_wanted ? renew(stop) : withdraw();
    if (stop.stop_requested()) return;
    if (done) {
      outage.ended();
    } else if (const auto trouble = outage.failed(done.error())) {
      warnings_.post(std::string("cannot ") + (is_wanted ? "renew" : "withdraw") +
                     " the registration, and will keep trying: " + *trouble);
    }
    // Each refusal goes into the audit log.
    if (!done && done.error().code == ExitCode::kDenied)
      pause_for(done.error().may_pass ? retry : ttl_, stop);
    has_worked = done.has_value();
  }
}

}  // namespace anchor::cli::config
