#pragma once

#include <cstdint>
#include <string>

namespace anchor::cli {

// The exit codes of anchorctl, for scripts.
enum class ExitCode : std::uint8_t {
  kOk = 0,
  kFailed = 1,
  kUsage = 2,
  kNotFound = 3,
  kConditionFailed = 4,
  kNoLeader = 5,     // no leader, or no quorum; a write was not applied
  kUnreachable = 6,  // no endpoint was reached; a write was not applied
  kUnknown = 7,      // the write may or may not be applied, now or later
  kDenied = 8,       // missing or wrong credentials, or a missing right; a write was not applied
  kUnhealthy = 9,
  kLocalFile = 10,
  kInterrupted = 130,
};

// Why a command failed, and what the user can do about it.
struct Failure {
  ExitCode code = ExitCode::kFailed;
  std::string cause{};
  std::string hint{};         // empty if there is nothing to suggest
  bool overload = false;      // a server was temporarily overloaded
  std::string server_code{};  // the `code` with which a server refused the request, if one did
  bool not_owner = false;     // the user may not use the request's session or lease
  bool replaced = false;      // the client's cluster has made way for another one (OwnCluster)
  bool may_pass =
      false;  // a denial that a new token in its file, or the cluster's return, will end

  // Returns whether no server of the client's cluster was reached, but one of an unrelated cluster.
  bool met_other_cluster() const {
    return code == ExitCode::kUnreachable && server_code == "other_cluster";
  }
  // Returns whether the user is known, but lacks a right.
  bool forbidden() const { return server_code == "forbidden"; }
  // Returns whether access was denied, and repeating the request will not change that.
  bool denied_permanently() const { return forbidden() || server_code == "unauthenticated"; }
  // Returns whether access was denied, and a long run should give up.
  bool denied_finally() const { return denied_permanently() && !may_pass; }
};

}  // namespace anchor::cli
