#pragma once

#include <string_view>

// The values of the log field `event`. Operators set alerts on them, so they never change, although
// the messages may. docs/operate/operating.md explains each.
namespace anchor::server::log_event {

inline constexpr std::string_view kStateDiffers = "state_differs";
inline constexpr std::string_view kHistoryContradicts = "history_contradicts";
inline constexpr std::string_view kDiskNearlyFull = "disk_nearly_full";
inline constexpr std::string_view kQuorumShortOfDisk = "quorum_short_of_disk";
inline constexpr std::string_view kMemoryNearlyFull = "memory_nearly_full";
inline constexpr std::string_view kQuorumShortOfMemory = "quorum_short_of_memory";
inline constexpr std::string_view kLogDamaged = "log_damaged";
inline constexpr std::string_view kDiskDamaged = "disk_damaged";
inline constexpr std::string_view kCommitUnconfirmed = "commit_unconfirmed";
inline constexpr std::string_view kFilesVanished = "files_vanished";
inline constexpr std::string_view kWritesDelayed = "writes_delayed";
inline constexpr std::string_view kWritesRefused = "writes_refused";
inline constexpr std::string_view kLeadershipLost = "leadership_lost";
inline constexpr std::string_view kLastRun = "last_run";
inline constexpr std::string_view kStandstill = "standstill";
inline constexpr std::string_view kLoopBusy = "loop_busy";
inline constexpr std::string_view kSlowDisk = "slow_disk";
inline constexpr std::string_view kRemoved = "removed";
inline constexpr std::string_view kRootToken = "root_token";
inline constexpr std::string_view kCertificateExpires = "certificate_expires";
inline constexpr std::string_view kCertificatesLoaded = "certificates_loaded";
inline constexpr std::string_view kCertificatesNotLoaded = "certificates_not_loaded";

}  // namespace anchor::server::log_event
