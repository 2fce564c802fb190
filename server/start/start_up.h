#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/result.h"
#include "core/discovery/founding.h"
#include "core/discovery/joining.h"
#include "io/storage/damaged_directory.h"
#include "io/storage/data_directory.h"
#include "io/storage/log_store.h"
#include "server/access/certificate_files.h"
#include "server/node/repair_history.h"
#include "server/options/options.h"
#include "server/process/exit_codes.h"
#include "server/start/etcd_directory.h"
#include "server/start/forced_recovery.h"

namespace anchor::server {

// How a server begins (see the table in docs/internals/architecture.md).
struct ResumeMember {
  io::OpenedLogStore opened;
};
// Bootstraps a cluster together with other servers, or alone if none are expected.
struct FoundCluster {
  Founding::Options options;
  // A proposal that an earlier start accepted without learning the outcome.
  std::optional<FoundingProposal> accepted;
};
// Asks the members of a cluster to admit this server.
struct JoinCluster {
  Joining::Options options;
};
// Asks the other members for what this member's damaged directory lacks.
struct RepairMember {
  std::unique_ptr<io::DamagedDirectory> directory;
  std::string cause;
};
using Beginning =
    std::variant<ResumeMember, FoundCluster, JoinCluster, RepairMember, TakeOver, ForceCluster>;

struct StartUp {
  io::DataDirectory directory;
  Beginning beginning;
  // The id in the data directory, or else in the options.
  std::string id;
  CertificateFiles certificates;
};

// Opens the data directory and decides how to begin. The error says why the server cannot start.
std::expected<StartUp, Exit> start_up(const Options& options);

// Returns why start_up(), listening or a takeover would fail, as far as that is known without a
// change in the directory and without other servers. A server may be running there.
std::optional<Exit> check_start(const Options& options);

// Begins to join the cluster of the peers: stores the token by which its members will know this
// server. Requires: the directory is empty.
std::expected<JoinCluster, Exit> begin_joining(const Options& options,
                                               const io::DataDirectory& directory);
// Returns whether the newest configuration that a member has stored accepts certificates for hosts.
bool accepts_hosts(const raft::Recovered& recovered);

Exit exit_for(const io::DataDirectoryFailure& failure);
// Returns the message of an error in opening the directory, with the next step if it has none.
std::string with_advice(const Error& error);
// Returns the message with which a damaged member ends, if the repair has this outcome.
std::string refusal_of_repair(const std::string& cause, const repair::Refused& refused);

// Stores the proposal that this server has accepted, to survive a restart; nullopt removes it.
Result<void> store_proposal(const io::DataDirectory& directory,
                            const std::optional<FoundingProposal>& accepted);
// Makes the directory that of an initial member. Requires: the cluster exists.
Result<io::OpenedLogStore> store_founder(const io::DataDirectory& directory, const std::string& id,
                                         const FoundingProposal& proposal);
// Makes the directory that of a member. Requires: the cluster has admitted this server.
Result<io::OpenedLogStore> store_joiner(const io::DataDirectory& directory, const Joined& joined);

// Carries out --accept-older-copies and --forget-contradiction.
Result<void> forget_other_histories(const Options& options, io::OpenedLogStore& opened, Log& log);
// Logs what the server has found in its data directory, and adds any damage to the history.
void log_recovery(const io::OpenedLogStore& opened, RepairHistory& history, Log& log);

}  // namespace anchor::server
