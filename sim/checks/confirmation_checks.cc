#include "sim/checks/confirmation_checks.h"

#include <algorithm>
#include <variant>

#include "sim/world/violation.h"

namespace anchor::sim {

void ConfirmationChecks::passed(const Passage& passage) {
  if (passage.fate != Fate::kDelivered) return;
  Instant& newest = sent_[number_of(passage.to.id)][number_of(passage.from.id)];
  newest = std::max(newest, passage.sent);
}

// A step may change the members, or end the leadership, before or after it confirms a read.
void ConfirmationChecks::stepping(const Node& node, const std::vector<Input>& /*inputs*/) {
  led_before_step_ = node.leads();
  if (led_before_step_) count_quorum(node);
}

void ConfirmationChecks::stepped(const Node& node, const std::vector<Input>& /*inputs*/,
                                 const Output& /*output*/) {
  if (led_before_step_ || node.leads()) count_quorum(node);
}

void ConfirmationChecks::count_quorum(const Node& leader) {
  if (began_.empty()) return;
  const ByServer& sent = sent_[number_of(leader.id)];
  const auto last_sent = [&](const raft::ServerId& id) {
    return id == leader.id ? world_.now() : sent[number_of(id)];
  };
  confirmed_ =
      std::max(confirmed_, raft::quorum_value(leader.replica->raft().configuration(), last_sent));
}

void ConfirmationChecks::requested(const Node& /*node*/, const ClientRequest& request) {
  const auto* read = std::get_if<Read>(&request.body);
  if (std::holds_alternative<kv::LeaseQuery>(request.body) ||
      (read != nullptr && read->consistency == Consistency::kLinearizable))
    began_.emplace(request.id, world_.now());
}

void ConfirmationChecks::answered(const Node& node, RequestId id, const Outcome* outcome) {
  const auto began = began_.extract(id);
  if (!began || outcome == nullptr) return;
  const bool has_result = std::holds_alternative<ReadDone>(*outcome) ||
                          std::holds_alternative<RangeRead>(*outcome) ||
                          std::holds_alternative<LeaseQueryDone>(*outcome);
  check(!has_result || confirmed_ >= began.mapped(), "confirmed-by-quorum",
        [&] { return node.id.name() + " answers, but no leader has heard a quorum meanwhile"; });
}

}  // namespace anchor::sim
