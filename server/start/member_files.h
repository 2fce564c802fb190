#pragma once

#include <optional>
#include <span>
#include <string>

#include "core/base/result.h"
#include "core/discovery/founding.h"
#include "core/discovery/joining.h"
#include "io/storage/data_directory.h"
#include "io/storage/log_store.h"
#include "server/options/options.h"
#include "server/start/phase.h"

// The writes with which a server becomes a member.
namespace anchor::server {

// Stores the proposal that this server has accepted, to survive a restart; nullopt removes it.
Result<void> store_proposal(const io::DataDirectory& directory,
                            const std::optional<FoundingProposal>& accepted);
// Makes the directory that of an initial member. Requires: the cluster exists.
Result<io::OpenedLogStore> store_founder(const io::DataDirectory& directory, const std::string& id,
                                         const FoundingProposal& proposal);
// Makes the directory that of a member. Requires: the cluster has admitted this server.
Result<io::OpenedLogStore> store_joiner(const io::DataDirectory& directory, const Joined& joined);
// Records whether --force-new-cluster is given. Call before a member's files are created or opened.
Result<void> remember_force(const Options& options, const io::DataDirectory& directory);

// Carries out the plan's last steps, and logs what the member's directory held. Ends the process if
// a step fails.
void prepare_member(ResumeMember& member, std::span<const start::MemberStep> steps,
                    const PhaseContext& server);

}  // namespace anchor::server
