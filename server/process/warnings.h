// Warnings in a member's status, for conditions that no part of the server describes by itself.
// Each function returns nullopt if there is nothing to warn of.
#pragma once

#include <optional>
#include <string>

#include "core/raft/inspect/no_leader.h"
#include "io/diagnosis/health/status.h"
#include "server/options/options.h"

namespace anchor::server {

std::optional<monitor::Warning> damaged_voters_warning(const std::optional<raft::NoLeader>& why);
// `refusal` says why the cluster has refused this server's address, and is empty if it has not.
std::optional<monitor::Warning> address_warning(const std::string& refusal, const Options& options);
std::optional<monitor::Warning> snapshot_warning(bool saving_fails);

}  // namespace anchor::server
