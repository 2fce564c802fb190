#include "server/api/replica_request.h"

#include <utility>

#include "core/base/assert.h"
#include "server/api/access_routes.h"
#include "server/api/compression_routes.h"
#include "server/api/key_ranges.h"
#include "server/api/key_routes.h"
#include "server/api/lease_routes.h"
#include "server/api/lock_routes.h"
#include "server/api/quota_routes.h"
#include "server/api/session_routes.h"
#include "server/api/settings_routes.h"
#include "server/api/transaction_routes.h"

namespace anchor::server {
namespace {

struct OutcomeRenderer {
  const AnswerOptions& options;
  const std::optional<LeaderInfo>& leader;

  // Renders an outcome with the function of its route.
  template <typename Result>
  io::HttpResponse operator()(const Result& result) const {
    return render(result, options);
  }

  io::HttpResponse operator()(const WriteApplied& applied) const {
    return std::visit(*this, applied.result);
  }
  io::HttpResponse operator()(const kv::TransactionDone& done) const {
    // A write that is repeated in a session may get the result of another transaction.
    const bool compares_tags = options.compares_tags && done.results.size() == 1;
    return compares_tags ? render_tagged_write(done, options) : render(done, options);
  }

  // --- Errors ---

  io::HttpResponse error(const ApiError& what) const {
    return render_error(what, options.error_style);
  }
  io::HttpResponse error_with_leader(const ApiError& what) const {
    return render_error(what, options.error_style, leader);
  }

  io::HttpResponse operator()(const kv::LeaseUnknown&) const { return error(lease_not_found()); }
  io::HttpResponse operator()(const kv::LeasesFull& full) const {
    return error(too_many_leases(full));
  }
  io::HttpResponse operator()(const kv::QuotaExceeded& exceeded) const {
    return error(quota_exceeded(exceeded));
  }
  io::HttpResponse operator()(const kv::OverQuota&) const { return error(over_quota()); }
  io::HttpResponse operator()(const kv::SessionUnknown&) const {
    return error(session_not_found());
  }
  io::HttpResponse operator()(const kv::SessionExpired&) const { return error(session_expired()); }
  io::HttpResponse operator()(const kv::SessionOutOfOrder& order) const {
    return error(session_out_of_order(order.last_sequence));
  }
  io::HttpResponse operator()(const kv::SessionsFull& full) const {
    return error(too_many_sessions(full));
  }
  io::HttpResponse operator()(const kv::ResultTooLarge&) const {
    return error(previous_values_too_large());
  }
  io::HttpResponse operator()(const kv::InvalidCommand&) const {
    if (options.level_error != nullptr) return error(options.level_error());
    // The route has checked everything else about the settings.
    return error(options.sets_level ? feature_level_lowered() : command_refused());
  }
  io::HttpResponse operator()(const kv::Denied& denied) const {
    return error(access_denied(denied));
  }
  io::HttpResponse operator()(const kv::ChangeRefused& refused) const {
    return error(change_refused(refused));
  }
  io::HttpResponse operator()(const kv::Unmet& unmet) const {
    return error(state_unmet(unmet.reason));
  }
  // The replica sends the command again instead.
  io::HttpResponse operator()(const kv::DictionaryDropped&) const { return error(overloaded()); }
  // No route requests the command that has this result.
  io::HttpResponse operator()(const kv::LoggedIn&) const { return error(command_refused()); }
  // Only leaders propose the commands that have these results.
  io::HttpResponse operator()(const kv::LeasesExpired&) const { return error(command_refused()); }
  io::HttpResponse operator()(const kv::DigestNoted&) const { return error(command_refused()); }
  io::HttpResponse operator()(const kv::DigestJudged&) const { return error(command_refused()); }

  io::HttpResponse operator()(const NotApplied& refused) const {
    switch (refused.reason) {
      case Refusal::kNoLeader:
        return error_with_leader(no_leader());
      case Refusal::kStateDistrusted:
        return error_with_leader(state_distrusted());
      case Refusal::kShortOfDisk:
        return error_with_leader(quorum_short_of_disk());
      case Refusal::kShortOfMemory:
        return error_with_leader(quorum_short_of_memory());
      case Refusal::kAgeUnknown:
        return error(data_age_unknown());
      case Refusal::kOverloaded:
        break;
    }
    return error_with_leader(overloaded());
  }
  io::HttpResponse operator()(const OutcomeUnknown&) const {
    // A read without an answer has changed nothing.
    return error_with_leader(options.writes ? write_outcome_unknown() : no_leader());
  }
  io::HttpResponse operator()(const AdminDone&) const {
    ANCHOR_ASSERT(false, "no answer to a request for keys");
    return {};
  }
};

}  // namespace

ReplicaRequest json_write(kv::CommandBody body, const std::optional<kv::SessionWrite>& session) {
  ReplicaRequest request;
  request.answer = {.writes = true, .error_style = ErrorStyle::kJson};
  request.body = kv::Command(std::move(body), session);
  return request;
}

io::HttpResponse render(const Outcome& outcome, const AnswerOptions& options,
                        const std::optional<LeaderInfo>& leader) {
  return std::visit(OutcomeRenderer{options, leader}, outcome);
}

io::HttpResponse render_redirect(const ReplicaRequest& request,
                                 const std::optional<LeaderInfo>& leader, bool uses_tls) {
  ANCHOR_ASSERT(request.redirect_target);
  if (!leader || leader->http_address.empty()) {
    return render_error(no_leader(), request.answer.error_style, leader);
  }
  io::HttpResponse response{.status = 307};
  response.add_header("Content-Type", "text/plain; charset=utf-8");
  response.add_header("Location", (uses_tls ? "https://" : "http://") + leader->http_address +
                                      *request.redirect_target);
  response.add_header("X-Raft-Leader", leader->id);
  response.body = "the leader is " + leader->id + "\n";
  return response;
}

}  // namespace anchor::server
