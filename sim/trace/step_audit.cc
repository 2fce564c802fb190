#include "sim/trace/step_audit.h"

#include <algorithm>
#include <array>
#include <variant>

#include "sim/trace/action_notes.h"
#include "sim/trace/descriptions.h"

namespace anchor::sim {

void StepAudit::note(const TraceLine& line, const std::string& text) const {
  if (!text.empty()) report_(line, text);
}

void StepAudit::performing(const Action& action, RequestId first) {
  if (line_ == nullptr) return;
  const Action resolved = world_.resolved(action);
  note(*line_, note_on(world_, resolved));
  if (const auto* request = std::get_if<Request>(&resolved)) {
    asked_.emplace(first, Asked{line_, *request});
    if (request->caller.user != UserId() && caller_matters_only_for_rights(request->body) &&
        !driver_.model().rights(driver_.checker().commit_index()).enabled)
      note(*line_, "the caller's permissions are not checked before 'access on'");
  }
  if (const auto* abandon = std::get_if<Abandon>(&resolved)) asked_.erase(abandon->request);
  if (const auto* watch = std::get_if<Watch>(&resolved)) watches_[watch->watcher] = line_;
  if (!is_of_client(resolved)) follow_fault(resolved);
  line_ = nullptr;
}

// --- Faults -------------------------------------------------------------------------------------

void StepAudit::follow_fault(const Action& action) {
  using enum Awaited;
  if (world_.clone_runs()) note(*line_, "this step also ends the clone");
  if (const auto* crash = std::get_if<Crash>(&action)) {
    if (crash->moment != CrashMoment::kNow && driver_.node(crash->server.number).up())
      await(kCrash, crash->server);
  } else if (const auto* slow = std::get_if<SlowDisk>(&action)) {
    if (slow->most > world_.setup().background.disk_most) await(kSlowDisk, slow->server);
  } else if (const auto* room = std::get_if<SetRoom>(&action)) {
    if (room->room != Room::kAmple) await(kShortage, room->server);
  } else if (const auto* rule = std::get_if<Intercept>(&action)) {
    const bool ends_otherwise = rule->lasts || rule->until_elected;
    rules_.push_back(
        {line_, world_.transport().matches().size(), ends_otherwise ? 1 : rule->count.value_or(1)});
  }
  if (const auto* configure = std::get_if<Configure>(&action)) await(kOptions, configure->server);
  if (const auto* damage = std::get_if<Damage>(&action)) await(kDamage, damage->server);
  if (const auto* rot = std::get_if<Rot>(&action)) await(kDamage, rot->server);
  // The world has only one copy.
  if (std::holds_alternative<CopyDisk>(action)) await(kCopy, {});
  if (std::holds_alternative<StartCopy>(action)) awaited_.erase({kCopy, 0});
}

void StepAudit::await(Awaited effect, Server server) {
  // A hole beside an incomplete commit is met together with it, so one note covers both.
  if (effect != Awaited::kDamage || !driver_.node(server.number).disk->doubted_end())
    give_up(effect, server.number);
  awaited_[{effect, server.number}] = line_;
}

void StepAudit::give_up(Awaited effect, std::size_t server) {
  constexpr std::array kTexts{
      " did not reach the moment of this crash", " never started with these options",
      " did not use its disk while that was slow", " did not run during the shortage",
      " never met this damage; it needs a restart, or more time"};
  const auto entry = awaited_.extract({effect, server});
  if (entry.empty() || (effect == Awaited::kDamage && driver_.node(server).repair)) return;
  // A forced start ends without a boot.
  if (driver_.node(server).started_with_force &&
      (effect == Awaited::kOptions || effect == Awaited::kDamage))
    return;
  note(*entry.mapped(), effect == Awaited::kCopy
                            ? "the copy was never started"
                            : id_of(server).name() + kTexts.at(static_cast<std::size_t>(effect)));
}

void StepAudit::booted(const Node& node, const codec::StableState& /*stored*/) {
  if (node.is_copy) return;
  awaited_.erase({Awaited::kOptions, node.number});
  awaited_.erase({Awaited::kDamage, node.number});
}

void StepAudit::stopped(const Node& node) {
  if (node.is_copy) return;
  const auto& counts = world_.counts().of;
  const std::uint64_t crashes =
      counts[FaultCounts::kCrashesInStep] + counts[FaultCounts::kCrashesBetweenWrites];
  if (std::exchange(crashes_at_moments_, crashes) == crashes)
    return give_up(Awaited::kCrash, node.number);
  awaited_.erase({Awaited::kCrash, node.number});
}

void StepAudit::repaired(const Node& node, const repair::Outcome& outcome) {
  const auto entry = awaited_.extract({Awaited::kDamage, node.number});
  const auto* refused = std::get_if<repair::Refused>(&outcome);
  if (entry.empty() || refused == nullptr) return;
  note(*entry.mapped(), node.id.name() + " refuses to start: " + refused->reason);
}

void StepAudit::stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) {
  if (awaited_.empty() || node.is_copy) return;
  if (node.room != Room::kAmple) awaited_.erase({Awaited::kShortage, node.number});
  if (node.slow_disk != Duration() &&
      (output.persist || !output.log_reads.empty() || node.snapshot_work))
    awaited_.erase({Awaited::kSlowDisk, node.number});
  // A running server has met the damage when it has mended it, or when its scrub reports it.
  const auto is_finding = [](const Input& input) {
    return std::holds_alternative<raft::DiskDamage>(input);
  };
  if (!node.disk->damage() || std::ranges::any_of(inputs, is_finding))
    awaited_.erase({Awaited::kDamage, node.number});
}

// --- Clients ------------------------------------------------------------------------------------

std::string StepAudit::note_on_answer(const Request& request, const Outcome* outcome) const {
  const auto* add = std::get_if<raft::AddServer>(std::get_if<raft::AdminRequest>(&request.body));
  const auto* done = std::get_if<AdminDone>(outcome);
  if (add == nullptr || done == nullptr || request.never_starts) return {};
  const auto* changed = std::get_if<raft::ConfigurationChanged>(&done->answer);
  const auto node = std::ranges::find(world_.nodes(), add->id, &Node::id);
  if (changed == nullptr || node == world_.nodes().end() || !node->disk ||
      changed->configuration->has(node->disk->image().stable.self))
    return {};
  return add->id.name() + " is admitted, but does not join with its old data; wipe it first";
}

void StepAudit::answered(const Node& /*node*/, RequestId id, const Outcome* outcome) {
  const auto found = asked_.find(id);
  if (found == asked_.end()) return;
  Asked& asked = found->second;
  const std::string text = note_on_answer(asked.request, outcome);
  note(*asked.line, text);
  if (text.empty() && is_notable_failure(*asked.line, outcome)) {
    asked.failure = answer_text(outcome);
  } else {
    asked_.erase(found);
  }
}

void StepAudit::examined(RequestId id) {
  if (const auto found = asked_.find(id); found != asked_.end()) found->second.examined = true;
}

void StepAudit::watch_read(const Node& /*node*/, const Watch& watch, const WatchRead& read) {
  if (std::holds_alternative<Watches::Events>(read)) return;
  if (const auto entry = watches_.extract(watch.watcher))
    note(*entry.mapped(), "the watch has ended: " + watch_text(read));
}

// --- The end ------------------------------------------------------------------------------------

void StepAudit::finish(bool ends_on_purpose) {
  while (!awaited_.empty()) give_up(awaited_.begin()->first.first, awaited_.begin()->first.second);
  for (const Rule& rule : rules_) {
    const std::uint64_t matches = world_.transport().matches().at(rule.number);
    if (matches == 0) {
      note(*rule.line, "no message matched");
    } else if (matches < rule.wanted) {
      note(*rule.line, "only " + std::to_string(matches) + " of " + std::to_string(rule.wanted) +
                           " messages matched");
    }
  }
  for (const auto& [id, asked] : asked_) {
    const Node& node = driver_.node(asked.request.server.number);
    if (!asked.failure.empty()) {
      if (!asked.examined) note(*asked.line, "no line expects the answer: " + asked.failure);
    } else if (node.paused) {
      note(*asked.line, "there was no answer: " + node.id.name() + " is paused");
    } else if (!ends_on_purpose) {
      note(*asked.line, "the run ended before the answer");
    }
  }
}

}  // namespace anchor::sim
