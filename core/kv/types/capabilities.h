#pragma once

#include <cstdint>

namespace anchor::kv {

// The newest feature level that this version knows.
inline constexpr std::uint64_t kFeatureLevel = 8;
// The lowest level at which this version leads, saves snapshots and creates clusters. Data of lower
// levels is still read and replayed, and then raised.
inline constexpr std::uint64_t kLowestLevel = 6;
// The highest level of the oldest release whose servers and agents this version works with, 0.5.0.
inline constexpr std::uint64_t kOldestPeerLevel = 7;

// What a cluster may do only from some feature level on, because older servers cannot.
enum class Capability : std::uint8_t {
  // Users and roles.
  kAccessControl,
  // A data directory has a write-ahead file.
  kWriteAheadFile,
  // The commands, the parts of transactions and the larger values that etcd's clients need
  // (docs/use/etcd.md).
  kExtendedCommands,
  // The expiry of a lease spares a newer one with the same id.
  kLeaseSerials,
  // The history keeps the newest revision, however large it is.
  kKeepsNewestRevision,
  // Snapshots store the history as undo records, which are small enough for a long history.
  kUndoHistory,
  // A log may be as large as the state. Older servers would load all of it.
  kLongLog,
  // A new cluster's quota follows from the memory of its servers.
  kQuotaFromMemory,
  // A login that is in use is renewed, and the one that expires first makes room for a new one.
  kRenewedLogins,
  // Users change their own password, and a token replaces itself.
  kOwnCredentials,
  // The name of a user may contain ':'.
  kColonInNames,
  // Members have numbers and URLs, and a certificate may identify one by its host.
  kEtcdMembers,
  // Single grants and revocations, passwords with bcrypt, and leases that were imported from etcd.
  kEtcdUsers,
  // One list of a transaction may have all of its elements.
  kLongTransactions,
  // A server gives up a damaged log, and notes that its end is unknown. Older servers would vote.
  kShortenedLog,
  // The leader's first command of each second has its time.
  kLoggedTime,
  // Values may be compressed, and snapshots store them so.
  kCompression,
  // The setting etcd_rules, and the names and changes of users and roles that it allows.
  kEtcdRules,
  // If the table of logins is full, the user who holds the most loses one.
  kFairLogins,
  // The write-ahead file tells a commit that was damaged later from one that was torn.
  kStampedSectors,
  // The consent to a plain peer port in a protected cluster is replicated.
  kPeerPortConsent,
  // One command adds or removes prefixes that compression excludes.
  kPrefixChanges,
  // One command drops the history, and leaves its limits as they are.
  kDropHistory,
  // A user attaches a key to a lease only if it may write all keys of that lease.
  kLeaseKeyRights,
  // The hard state notes that the state may be a copy of another server's.
  kNotedCopies,
  // Quotas of prefixes and users, the reserves of leases and sessions, and the command that revokes
  // all leases of a user.
  kQuotas,
};

// Returns the first level with the capability. The result is frozen once a release has that level.
constexpr std::uint64_t level_of(Capability capability) {
  switch (capability) {
    case Capability::kAccessControl:
      return 2;
    case Capability::kWriteAheadFile:
      return 3;
    case Capability::kExtendedCommands:
    case Capability::kLeaseSerials:
    case Capability::kKeepsNewestRevision:
    case Capability::kUndoHistory:
      return 4;
    case Capability::kLongLog:
    case Capability::kQuotaFromMemory:
    case Capability::kRenewedLogins:
    case Capability::kOwnCredentials:
    case Capability::kColonInNames:
    case Capability::kEtcdMembers:
    case Capability::kEtcdUsers:
    case Capability::kLongTransactions:
    case Capability::kShortenedLog:
    case Capability::kLoggedTime:
      return 5;
    case Capability::kCompression:
    case Capability::kEtcdRules:
      return 6;
    case Capability::kFairLogins:
      return 7;
    case Capability::kStampedSectors:
    case Capability::kPeerPortConsent:
    case Capability::kPrefixChanges:
    case Capability::kDropHistory:
    case Capability::kLeaseKeyRights:
    case Capability::kNotedCopies:
    case Capability::kQuotas:
      break;
  }
  return 8;
}

constexpr bool level_has(std::uint64_t level, Capability capability) {
  return level >= level_of(capability);
}

}  // namespace anchor::kv
