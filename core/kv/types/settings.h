#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/kv/types/capabilities.h"

namespace anchor::kv {

// The settings that apply consults. They are replicated, since replicas with different settings
// would diverge.
struct Settings {
  // Maximum number of revisions in the history, and maximum bytes of its keys and values.
  std::uint64_t history_revisions = 100'000;
  std::uint64_t history_bytes = 64 << 20;
  // Maximum bytes of stored data, including overhead. Writes that would exceed it are refused.
  std::uint64_t quota_bytes = std::uint64_t{8} << 30;
  // Idle time after which a session expires, fixed when it is opened, and maximum number of
  // sessions.
  std::uint64_t session_ttl_ms = 600'000;
  std::uint64_t session_count = 10'000;
  // Maximum number of leases.
  std::uint64_t lease_count = 1'000'000;
  // The newest level of commands that may be proposed. All members must know this level.
  std::uint64_t feature_level = 1;
  // With Capability::kCompression: 1 if values are compressed, and 0 if not.
  std::uint64_t compression = 1;
  // With Capability::kEtcdRules: 1 if etcd's rules for users and roles apply where anchor's differ.
  std::uint64_t etcd_rules = 0;
  // With Capability::kPeerPortConsent: 1 if peer ports may be insecure although access control is
  // on. The servers set it (core/start/peer_port.h).
  std::uint64_t insecure_peers = 0;

  bool has(Capability capability) const { return level_has(feature_level, capability); }
  bool compresses() const { return has(Capability::kCompression) && compression != 0; }
  bool follows_etcd() const { return has(Capability::kEtcdRules) && etcd_rules != 0; }

  friend bool operator==(const Settings&, const Settings&) = default;
};

struct Setting {
  std::string_view name;
  std::uint64_t Settings::* value;
  std::uint64_t least;
  std::uint64_t most;
  // Below this feature level, the setting is in no digest, snapshot or answer.
  std::uint64_t level = 1;
};

// All settings, in the order in which they are shown and stored. Their levels ascend.
inline constexpr auto kSettings = std::to_array<Setting>({
    {"history_revisions", &Settings::history_revisions, 0, 10'000'000},
    {"history_bytes", &Settings::history_bytes, 0, std::uint64_t{64} << 30},
    {"quota_bytes", &Settings::quota_bytes, 4096, std::uint64_t{1} << 44},
    {"session_ttl_ms", &Settings::session_ttl_ms, 1'000, 86'400'000},
    {"session_count", &Settings::session_count, 1, 100'000},
    {"lease_count", &Settings::lease_count, 1, 10'000'000},
    {"feature_level", &Settings::feature_level, 1, kFeatureLevel},
    {"compression", &Settings::compression, 0, 1, level_of(Capability::kCompression)},
    {"etcd_rules", &Settings::etcd_rules, 0, 1, level_of(Capability::kEtcdRules)},
    {"insecure_peers", &Settings::insecure_peers, 0, 1, level_of(Capability::kPeerPortConsent)},
});

// Returns the settings that exist at this feature level.
std::span<const Setting> settings_at(std::uint64_t feature_level);
// Returns those that the digest covers, that answers show, and that a snapshot must have. They end
// with `compression`, or with the last later setting that is not zero.
std::span<const Setting> required_settings(const Settings& settings);

struct SettingValue {
  std::string name;
  std::uint64_t value = 0;

  friend bool operator==(const SettingValue&, const SettingValue&) = default;
};

// Changes settings. Returns false and changes nothing if a name is repeated or unknown at the
// resulting level, or if a value is not allowed.
bool change(Settings& settings, const std::vector<SettingValue>& values);

// Returns the feature level that the values set; 1 if they set none or are invalid.
std::uint64_t feature_level_in(const std::vector<SettingValue>& values);

// Returns the values of the command that raises a lower level to kLowestLevel. They turn
// compression off, because a dictionary would be trained on values that nobody has had the chance
// to exclude.
std::vector<SettingValue> raise_to_lowest_level();

std::uint64_t hash_settings(const Settings& settings);

}  // namespace anchor::kv
