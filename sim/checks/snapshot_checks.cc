#include "sim/checks/snapshot_checks.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

template <typename... Kinds>
bool is_one_of(const Input& input) {
  return (std::holds_alternative<Kinds>(input) || ...);
}

// A follower that has installed a snapshot needs the entries after it. Otherwise, on a slow link,
// it would get one snapshot after another. Only damage lets the leader drop them.
void check_log_after_install(const Node& node, const std::vector<Input>& inputs,
                             const Output& output) {
  const raft::State& state = node.replica->raft().state();
  const raft::Leader* leader = node.replica->raft().leading();
  if (output.persist && output.persist->rewrites_log) return;
  // A follower that had reached the newest snapshot needed no entries to be kept.
  if (has_event<raft::SnapshotTaken>(output)) return;
  for (const raft::Event& event : output.events) {
    const auto* sent = std::get_if<raft::SnapshotSent>(&event);
    const raft::Progress* progress =
        sent != nullptr && sent->installed ? leader->follower(sent->follower) : nullptr;
    if (progress == nullptr || !progress->replicating() ||
        progress->backlog.progressed != state.now)
      continue;
    // The leader forgets what a follower has acknowledged before a restart.
    const auto is_of_earlier_boot = [&](const Input& input) {
      const auto* heard = std::get_if<PeerMessage>(&input);
      return heard != nullptr && heard->message.from == progress->peer &&
             heard->message.from_boot < progress->boot;
    };
    if (std::ranges::any_of(inputs, is_of_earlier_boot)) continue;
    if (state.mending.unreadable() == raft::Index() && progress->match < state.log.base().index) {
      violated(ExitCode::kLiveness, "log-follows-snapshot",
               node.id.name() + " drops the entries after the snapshot that " +
                   sent->follower.name() + " has installed");
    }
  }
}

}  // namespace

void SnapshotChecks::stepped(const Node& node, const std::vector<Input>& inputs,
                             const Output& output) {
  if (node.is_copy) return;
  Transfers& transfers = transfers_[node.number];
  if (!node.leads() || has_event<raft::BecameLeader>(output)) return transfers.clear();
  check_log_after_install(node, inputs, output);
  if (has_event<raft::LogCompacted>(output)) check_log(node, inputs, transfers);
  for (const raft::Event& event : output.events) {
    if (const auto* sent = std::get_if<raft::SnapshotSent>(&event)) transfers.erase(sent->follower);
  }
  follow_progress(node.replica->raft(), transfers);
  note_losses(inputs, transfers);
  check_chunks(node, output, transfers);
}

void SnapshotChecks::note_losses(const std::vector<Input>& inputs, Transfers& transfers) {
  for (auto& [id, transfer] : transfers) {
    transfer.may_have_lost |= std::ranges::any_of(inputs, [&](const Input& input) {
      const auto* received = std::get_if<PeerMessage>(&input);
      if (received == nullptr)
        return is_one_of<PeerUnreachable, PeerConnected, PeerDisconnected, PeerTimedOut>(input);
      const raft::Message& message = received->message;
      const auto* answer = std::get_if<raft::SnapshotAccepted>(&message.body);
      const bool lacks =
          answer != nullptr && (answer->gap.value_or(false) || answer->received_bytes == 0);
      return message.from.id == id && (lacks || message.from_boot != transfer.boot);
    });
  }
}

// Other inputs, such as a follower's answer or a full disk, may end a transfer.
void SnapshotChecks::check_log(const Node& node, const std::vector<Input>& inputs,
                               const Transfers& transfers) {
  const raft::State& state = node.replica->raft().state();
  if (!std::ranges::all_of(inputs, is_one_of<SnapshotSaved, Persisted>)) return;
  for (const auto& [id, transfer] : transfers) {
    const bool is_due =
        state.now < transfer.alive_until && node.replica->raft().leading()->follower(id) != nullptr;
    check_timely(!is_due || state.log.base().index <= transfer.kept_after, "log-follows-snapshot",
                 [&] {
                   return node.id.name() + " drops the entries after the snapshot that " +
                          id.name() + " is receiving";
                 });
  }
}

void SnapshotChecks::check_chunks(const Node& node, const Output& output, Transfers& transfers) {
  // Repeating a file of this size costs no more than a question.
  constexpr std::uint64_t kTinyFileBytes = 4 << 10;
  for (const raft::SnapshotChunk& chunk : output.snapshot_chunks) {
    const auto& part = std::get<raft::InstallSnapshot>(chunk.message.body);
    const auto known = transfers.find(chunk.message.to.id);
    if (known == transfers.end() || known->second.file != part.file) continue;
    Transfer& transfer = known->second;
    const bool is_cheap = chunk.max_bytes == 1 || (chunk.max_bytes == part.file.size_bytes &&
                                                   chunk.max_bytes <= kTinyFileBytes);
    check_timely(is_cheap || transfer.may_have_lost || part.offset >= transfer.sent_bytes,
                 "sends-what-is-needed", [&] {
                   return node.id.name() + " sends a part of a snapshot to " + known->first.name() +
                          " again, although nothing shows that it was lost";
                 });
    transfer.sent_bytes = std::max(transfer.sent_bytes, part.offset + chunk.max_bytes);
  }
}

void SnapshotChecks::follow_progress(const raft::Raft& leader, Transfers& transfers) {
  const raft::State& state = leader.state();
  Transfers running;
  for (const auto& [id, progress] : leader.leading()->followers) {
    const auto* sending = std::get_if<raft::SendSnapshot>(&progress.state);
    if (sending == nullptr) continue;
    running.insert(transfers.extract(id));
    Transfer& transfer = running.try_emplace(id, sending->file, progress.boot).first->second;
    transfer.kept_after =
        std::max({transfer.kept_after, sending->file.position.index, progress.match});
    // Damage to the log or to the file does not wait for a transfer, and nor does a full disk.
    const bool may_drop = state.mending.unreadable() != raft::Index() ||
                          state.mending.rewrite_due() || state.shortage.of_disk() ||
                          sending->refused > 0;
    const Instant alive = std::min(progress.backlog.progressed, progress.last_heard);
    transfer.alive_until = may_drop ? Instant() : alive + state.options.election_timeout;
  }
  transfers = std::move(running);
}

}  // namespace anchor::sim
