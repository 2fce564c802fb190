#pragma once

#include <functional>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/discovery/split_watch.h"
#include "core/discovery/standing.h"
#include "io/net/name_cache.h"
#include "io/peer/peer_transport.h"
#include "io/storage/data_directory.h"
#include "server/node/node.h"
#include "server/options/options.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Runs core/discovery/split_watch.h. If this server must yield, marks its directory and ends the
// process.
class SplitGuard {
 public:
  // All references must outlive this object, which must outlive the transport's calls. `replaced`
  // is called with the address of a successor to which this server does not yield.
  SplitGuard(const Options& options, const Node& node, io::PeerTransport& transport,
             const io::DataDirectory& directory, Log& log,
             std::function<void(const std::string& address)> replaced);

  // These two are as in SplitWatch.
  void suspect(const std::string& address) { watch_.suspect(address); }
  void called_by(const io::PeerHello& hello);
  // Call in each turn of the loop. Requires: the transport is not closed.
  void turn(Instant now);

 private:
  SplitWatch::Own own() const;
  void take_standing(const std::string& address, Result<Standing> standing);
  std::string reason_for(const SplitWatch::Yield& yield) const;
  [[noreturn]] void carry_out(const SplitWatch::Yield& yield);

  const Options& options_;
  const Node& node_;
  io::PeerTransport& transport_;
  const io::DataDirectory& directory_;
  Log& log_;
  const std::function<void(const std::string&)> replaced_;
  SplitWatch watch_;
  io::NameCache names_{10s};
};

// Decodes the file io::kOldMembersFile.
Result<MemberStanding> decode_old_cluster(const Bytes& frame);

// Replaces each address that leads to `own` by that text, since the core compares texts. A name
// that is still being looked up stays.
void use_own_spelling(raft::Configuration& members, const std::string& own, io::NameCache& names);

}  // namespace anchor::server
