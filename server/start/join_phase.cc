#include "server/start/join_phase.h"

#include <string>
#include <utility>

#include "server/start/etcd_directory.h"
#include "server/start/member_files.h"
#include "server/start/start_errors.h"

namespace anchor::server {
namespace {

Joining::Options with_placement(Joining::Options options, const PhaseContext& context) {
  auto& request = std::get<raft::AddServer>(options.request.request);
  request.only_if_added = context.is_placed_by_operator();
  // etcd finds its member by the URLs in --initial-cluster.
  const auto& listed = context.options.peer_addresses;
  const auto own = listed.find(request.id.name());
  if (context.options.as_etcd && own != listed.end() && own->second != request.address)
    options.other_address = own->second;
  return options;
}

}  // namespace

JoinPhase::JoinPhase(start::Join beginning, const PhaseContext& context)
    : Phase(context),
      joiner_(context.loop, with_placement(std::move(beginning.options), context), "joining",
              context.transport, context.log,
              {.joined = [this](const Joined& joined) { joined_ = joined; },
               .rejected = std::bind_front(&JoinPhase::end_rejected, this)}) {}

void JoinPhase::start() {
  log().info("asking to join the cluster of --peers");
  exit_unless_stored(log(), mark_etcd_data(server().options, server().directory));
  joiner_.start();
}

void JoinPhase::end_rejected(const std::string& why) const {
  exit_with(
      log(), kExitIdentity,
      why + ": run 'anchorctl member remove " + server().id + "', then start this server again");
}

std::optional<Beginning> JoinPhase::take_next() {
  if (!joined_) return std::nullopt;
  auto opened = store_joiner(server().directory, *joined_);
  if (!opened) exit_with(log(), kExitStorage, opened.error().message);
  log().info("joined a cluster of " + std::to_string(joined_->configuration->members.size()) +
             " servers");
  return ResumeMember{.opened = *std::move(opened), .may_have_moved = false};
}

void JoinPhase::close(std::function<void()> closed) {
  joiner_.stop();
  closed();
}

}  // namespace anchor::server
