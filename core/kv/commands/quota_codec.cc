#include "core/kv/commands/quota_codec.h"

#include "core/kv/types/item_codec.h"
#include "core/wire/flat_message.h"

namespace anchor::kv {

void write_quota(proto::PrefixQuota::Builder to, const SetPrefixQuota& quota) {
  to.setPrefix(wire::as_data(quota.prefix));
  if (quota.bytes) to.initBytes().setMost(*quota.bytes);
  if (quota.keys) to.initKeys().setMost(*quota.keys);
}

void write_quota(proto::UserQuota::Builder to, const SetUserQuota& quota) {
  to.setUser(wire::as_data(quota.user));
  if (quota.leases) to.initLeases().setMost(*quota.leases);
  if (quota.sessions) to.initSessions().setMost(*quota.sessions);
}

SetPrefixQuota read_quota(proto::PrefixQuota::Reader from) {
  SetPrefixQuota quota{as_string(from.getPrefix())};
  if (from.hasBytes()) quota.bytes = from.getBytes().getMost();
  if (from.hasKeys()) quota.keys = from.getKeys().getMost();
  return quota;
}

SetUserQuota read_quota(proto::UserQuota::Reader from) {
  SetUserQuota quota{as_string(from.getUser())};
  if (from.hasLeases()) quota.leases = from.getLeases().getMost();
  if (from.hasSessions()) quota.sessions = from.getSessions().getMost();
  return quota;
}

}  // namespace anchor::kv
