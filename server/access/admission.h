#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "core/base/caller.h"
#include "core/base/result.h"
#include "core/kv/users/access.h"
#include "server/requests/api_errors.h"

namespace anchor::server {

// What a route requires of its caller while access control is on.
enum class Needs : std::uint8_t {
  kUnspecified,  // a mistake in the table of routes
  kNothing,
  kAnyone,  // no user, but a client certificate if the server requires one
  kUser,
  kUserOrAsking,  // like kUser, but a client without credentials only asks whether it needs some
  kLogin,         // like kUser; while access control is off, see Authenticator::judge_early_login()
  kKeys,          // a user with the rights on the request's keys, which the replica checks
  kOwner,         // the user who owns the session or lease, which the replica checks
  kMonitor,
  kMonitorUnlessEtcd,  // with the setting etcd_rules, like kAnyone
  kOperate,
  kBackup,
  kRoot,
  kUserEvenIfOff,
  kRootEvenIfOff,
};
// Returns the right that is checked when the request arrives.
kv::Right right_for(Needs needs);
// Returns whether the admission of an earlier request with the same credentials holds for this one.
bool may_reuse_admission(Needs needs);

// What authentication needs to know about the next request of a connection.
struct AdmissionRequest {
  std::uint64_t connection = 0;
  Needs needs{};
  // The value of the Authorization header; an error if the header is repeated.
  Result<std::optional<std::string>> authorization{};
};
// The caller of that request, or why the request is refused.
using Admission = std::expected<Caller, ApiError>;

}  // namespace anchor::server
