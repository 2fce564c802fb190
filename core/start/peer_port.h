#pragma once

#include <cstdint>

// A peer port without client certificates lets any connection bypass access control. So a server of
// a protected cluster opens such a port only by consent.
//
// The setting insecure_peers replicates the consent, and takes it into backups. But a server may
// need its peer port before it can know the settings, and older feature levels lack that one. So
// the port follows a mark in the data directory, which says that consent is missing. A directory
// without the mark has consent: it comes from a version without marks, or its server has joined
// through such a port, or was running when an administrator accepted such ports.
//
// Only a start closes the port. A state that lags behind must not cut its server off.
namespace anchor::start {

struct PeerPort {
  enum class Kind : std::uint8_t {
    kCertified,   // admits only servers with verified certificates
    kTransition,  // --tls-transition
    kInsecure,
  };
  Kind kind = Kind::kInsecure;
  // The options give consent for an insecure port.
  bool is_chosen = false;
  bool is_marked = false;

  bool is_closed() const { return kind == Kind::kInsecure && is_marked && !is_chosen; }
};

// What a member knows about its cluster.
struct ClusterConsent {
  bool is_protected = false;
  // Whether the feature level has the setting, and its value.
  bool can_be_recorded = false;
  bool is_recorded = false;
  // This server leads, and all members are connected and admit only certified servers.
  bool is_needless = false;
};

// All steps but kMark require a state that has every acknowledged change.
enum class ConsentStep : std::uint8_t { kNone, kMark, kUnmark, kRecord, kWithdraw };

ConsentStep next_consent_step(const PeerPort& port, const ClusterConsent& cluster);

// Returns whether the first start of a restored, recovered or imported directory marks it.
bool marks_copy(const PeerPort& port, const ClusterConsent& cluster);

}  // namespace anchor::start
