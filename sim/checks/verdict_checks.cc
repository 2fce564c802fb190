#include "sim/checks/verdict_checks.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <variant>

#include "sim/world/violation.h"

namespace anchor::sim {

void VerdictChecks::booted(const Node& node) {
  const DiskImage& image = node.disk->image();
  const raft::Index snapshot = node.replica->raft().state().snapshot_index();
  const bool remembers =
      kv::level_has(image.stable.notes.features.level, kv::Capability::kNotedCopies);
  Origin& origin = origins_[node.number];
  origin.received = remembers ? std::min(origin.received, snapshot) : raft::Index();
  // Another's file may have become durable without being installed.
  if (origin.known_snapshots.insert(snapshot).second && snapshot >= notes_copies_since_)
    origin.received = snapshot;
  const bool in_doubt = node.replica->raft().state().hard_state.may_be_copy;
  origin.suspected = in_doubt ? node.replica->applied_index() : raft::Index();
}

bool VerdictChecks::is_right_witness(const Node& node) const {
  return !node.damaged && is_confirmed_since(node, origins_[node.number].suspected);
}

bool VerdictChecks::is_confirmed_since(const Node& node, raft::Index index) const {
  return std::prev(agreements_.upper_bound(node.replica->applied_index()))->second >= index;
}

void VerdictChecks::stepped(const Node& node, const std::vector<Input>& inputs,
                            const Output& output) {
  while (applied_ < checker_.commit_index()) apply(node.replica->raft().log().at(++applied_));
  Origin& origin = origins_[node.number];
  for (const Input& input : inputs) {
    if (const auto* received = std::get_if<SnapshotReceived>(&input))
      origin.suspected = std::max(origin.suspected, received->file.position.index);
  }
  for (const raft::Event& event : output.events) {
    if (const auto* installed = std::get_if<raft::SnapshotInstalled>(&event)) {
      origin.received = installed->position.index;
      origin.known_snapshots.insert(origin.received);
    }
  }
  if (output.snapshot_save) origin.known_snapshots.insert(output.snapshot_save->position.index);
  const auto& noted = node.replica->store().digest_check();
  const auto checkpoint = checkpoints_.find(noted.number);
  if (checkpoint == checkpoints_.end() || checkpoint->second.digest == noted.digest) return;
  checkpoint->second.wrong.add(node.number);
  if (is_confirmed_since(node, origin.received))
    checkpoint->second.wrong_witnesses.add(node.number);
}

void VerdictChecks::apply(const raft::Entry& entry) {
  const auto* encoded = std::get_if<raft::Command>(&entry.payload);
  if (encoded == nullptr) return;
  const auto command = kv::command_to_apply(encoded->payload, entry.term.value());
  if (!command) return;
  const kv::CommandResult result = store_.apply(*command);
  if (store_.settings().has(kv::Capability::kNotedCopies))
    notes_copies_since_ = std::min(notes_copies_since_, entry.index);
  if (const auto* noted = std::get_if<kv::DigestNoted>(&result))
    checkpoints_[noted->number] = {noted->digest};
  if (const auto* judged = std::get_if<kv::DigestJudged>(&result))
    check_verdict(std::get<kv::JudgeDigest>(command->body), judged->verdict, entry.index);
}

void VerdictChecks::check_verdict(const kv::JudgeDigest& verdict, kv::DigestVerdict result,
                                  raft::Index index) {
  if (result == kv::DigestVerdict::kObsolete) return;
  const Checkpoint& checkpoint = checkpoints_.at(verdict.number);
  const std::string what = "the verdict at index " + std::to_string(index.value());
  if (result == kv::DigestVerdict::kAgrees) {
    agreements_[index] = raft::Index(verdict.number);
  } else if (result == kv::DigestVerdict::kNoMajority) {
    check(checkpoint.wrong != Servers(), "stops-only-for-disagreement",
          what + " stops all servers, although no state was wrong");
  } else {
    // The members do not change while states may be damaged.
    const raft::Configuration& members = *checker_.configurations().front();
    const auto is_among = [](Servers servers) {
      return [servers](const raft::ServerId& id) { return servers.has(number_of(id)); };
    };
    if (raft::is_quorum(members, is_among(checkpoint.wrong_witnesses)))
      throw Excused{"a majority has the same damaged state, and none of it is known to be a copy"};
    check(std::ranges::all_of(members.voters, is_among(checkpoint.wrong)), "right-state-wins",
          what + " takes a damaged state and its copies for the majority");
    throw Excused{"all voters needed a snapshot of a damaged state before it could be compared"};
  }
}

}  // namespace anchor::sim
