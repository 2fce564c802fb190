#include "server/discovery/split_guard.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "core/codec/standing_codec.h"
#include "core/start/start_plan.h"
#include "io/net/server_name.h"
#include "io/net/url.h"
#include "io/storage/split_notes.h"
#include "server/discovery/lone_server.h"
#include "server/process/exit_codes.h"

namespace anchor::server {
namespace {

constexpr Duration kSplitCallTimeout = 5s;

}  // namespace

Result<MemberStanding> decode_old_cluster(const Bytes& frame) {
  const auto standing = TRY(codec::decode_standing(frame));
  if (const auto* old = std::get_if<MemberStanding>(&standing)) return *old;
  return failure("it names no members");
}

void use_own_spelling(raft::Configuration& members, const std::string& own, io::NameCache& names) {
  if (std::ranges::count(members.members, own, &raft::Member::address) > 0) return;
  for (raft::Member& member : members.members) {
    if (io::resolve_alike(member.address, own, names)) member.address = own;
  }
}

SplitGuard::SplitGuard(const Options& options, const Node& node, io::PeerTransport& transport,
                       const io::DataDirectory& directory, Log& log,
                       std::function<void(const std::string&)> replaced)
    : options_(options),
      node_(node),
      transport_(transport),
      directory_(directory),
      log_(log),
      replaced_(std::move(replaced)) {
  const auto note = directory.read_file(io::kOldMembersFile).value_or(std::nullopt);
  if (!note) return;
  if (auto old = decode_old_cluster(*note)) watch_.set_old_cluster(*std::move(old));
}

SplitWatch::Own SplitGuard::own() const {
  // --founders and etcd's --initial-cluster set it too, but usually stay after others have joined.
  const bool expects_founders = options_.bootstrap_expect && options_.founders.empty();
  return SplitWatch::own_of(node_.raft(), options_.advertise, expects_founders, node_.held_data());
}

void SplitGuard::called_by(const io::PeerHello& hello) {
  if (io::check_dialled_address(hello.address))
    watch_.called_by(own(), hello.cluster_id, hello.address);
}

void SplitGuard::turn(Instant now) {
  if (!watch_.is_due(now) || node_.removed()) return;
  const auto is_connected = [this](const raft::ServerId& id) { return transport_.connected(id); };
  for (const std::string& address : watch_.take_questions(own(), now, is_connected)) {
    transport_.call_standing(address, kSplitCallTimeout,
                             std::bind_front(&SplitGuard::take_standing, this, address));
  }
}

void SplitGuard::take_standing(const std::string& address, Result<Standing> standing) {
  if (auto* member = standing ? std::get_if<MemberStanding>(&*standing) : nullptr)
    use_own_spelling(member->members, options_.advertise, names_);
  const SplitWatch::Finding finding =
      watch_.replied(own(), address, standing ? std::optional(*standing) : std::nullopt);
  if (const auto* yield = std::get_if<SplitWatch::Yield>(&finding)) carry_out(*yield);
  if (std::holds_alternative<SplitWatch::Successor>(finding)) replaced_(address);
}

std::string SplitGuard::reason_for(const SplitWatch::Yield& yield) const {
  using enum SplitWatch::Yield::Cause;
  const std::string join = how_to_change_cluster(options_, yield.address);
  if (yield.cause == kClusterWasRecovered) {
    return "this server's cluster was replaced: " + yield.address +
           " belongs to a new cluster that was recovered from it. To let this server join the new "
           "cluster, " +
           join + ". To continue the old cluster instead, stop all servers of the new one";
  }
  // Operators copy the id into a command.
  const std::string id =
      io::check_server_id(yield.listed_as.name()) ? yield.listed_as.name() : "ID";
  const std::string cause =
      yield.cause == kRestoredMember
          ? "this server was restored from a backup, but its old cluster still works: the leader " +
                yield.address + " lists this address for " + id
          : yield.address + " belongs to another cluster, which lists " + id +
                " as a member, but this data directory does not belong to that member";
  return cause + ". If the member's own directory still exists, put it back. Otherwise, to let " +
         "this server join that cluster, run 'anchorctl member remove " + id + "' there, then " +
         join + ". To continue this server's cluster instead, remove " + id +
         " there or stop all servers of that cluster";
}

void SplitGuard::carry_out(const SplitWatch::Yield& yield) {
  const std::string reason = reason_for(yield);
  Result<void> marked = directory_.write_file_durably(io::kYieldedFile, as_bytes(reason));
  // A full disk may still take an empty file.
  if (!marked) marked = directory_.write_file_durably(io::kYieldedFile, {});
  if (!marked) {
    log_.error("cannot record that this server has yielded, so keep it stopped: " +
               marked.error().message);
  }
  exit_with(log_, kExitIdentity, start::refusal_after_yield(options_.dir, reason).why.message);
}

}  // namespace anchor::server
