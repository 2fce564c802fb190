#pragma once

#include "core/kv/users/quotas.h"
#include "proto/command.capnp.h"

// Encoding and decoding of quotas, for commands and snapshots. The store judges what is decoded.
namespace anchor::kv {

void write_quota(proto::PrefixQuota::Builder to, const SetPrefixQuota& quota);
void write_quota(proto::UserQuota::Builder to, const SetUserQuota& quota);
SetPrefixQuota read_quota(proto::PrefixQuota::Reader from);
SetUserQuota read_quota(proto::UserQuota::Reader from);

}  // namespace anchor::kv
