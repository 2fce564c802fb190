#include "sim/checks/repair_checks.h"

#include <algorithm>
#include <string>

#include "core/base/text.h"
#include "sim/world/violation.h"

namespace anchor::sim {

// --- Help ---------------------------------------------------------------------------------------
// The check of liveness excuses a cluster with too few logs, so it would not blame a repair that
// waits or gives up its log without need.

void RepairChecks::follow_help(const Node& node, const Node* asked,
                               const repair::Question& question, const repair::Answer* answer) {
  Help& help = help_.at(node.number);
  help.fetches |= question.snapshot.has_value();
  const bool asks_for_entries = question.hole || question.tail;
  if (!asks_for_entries) help.offers.clear();
  if (answer == nullptr) return;
  help.by_leader |= asked->leads();
  if (!answer->entries.empty()) help.offers.clear();
  if (question.tail && answer->tail) {
    const auto reach = [&](raft::LogPosition end) {
      if (raft::at_least_as_up_to_date(end, help.tail_end)) help.tail_end = end;
    };
    reach(question.tail->after);
    for (const raft::Entry& entry : answer->entries) reach({entry.index, entry.term});
    // A snapshot is no help if the repair has found a log as up to date as its owner's.
    if (raft::at_least_as_up_to_date(help.tail_end, answer->tail->end)) return;
  }
  if (!asks_for_entries || !answer->snapshot || help.fetches) return;
  check(help.offers.insert(asked->number).second, "repair-takes-help",
        node.id.name() + " asks again, instead of fetching the snapshot of " + asked->id.name());
}

void RepairChecks::check_gives_up_last(const Node& node) const {
  const Help& help = help_.at(node.number);
  check(help.by_leader, "repair-takes-help",
        node.id.name() + " gives up its log, although no leader has answered it");
  check(help.offers.empty(), "repair-takes-help",
        node.id.name() + " gives up its log, although it was offered a snapshot");
}

// --- The last commit ----------------------------------------------------------------------------

void RepairChecks::repairing(const Node& node) {
  Help& help = help_[node.number];
  help = {.tail_end = doubts_.contains(node.number) ? help.tail_end : raft::LogPosition()};
  const std::optional<raft::Index> end = node.disk->doubted_end();
  if (!end) return;
  const DiskImage& image = node.disk->image();
  Doubt& doubt = doubts_[node.number];
  doubt = {.began = node.clock.at(world_.now()),
           .has_grace = !node.disk->awaits_commit() || node.options.gives_up_commit,
           .given = doubt.given};
  for (raft::Index index = end->next(); index <= image.last_record(); ++index)
    doubt.lost.push_back({index, *image.term_at(index)});
  if (!doubt.lost.empty()) return;
  // An earlier start has dropped a commit. This one must find it, unless term or log have changed.
  for (const Dropped& each : dropped_) {
    if (each.by != node.id || each.term != image.stable.hard_state.term) continue;
    if (each.entry.index <= *end && !image.holds(each.entry)) break;
    if (each.entry.index == end->next() + doubt.lost.size()) doubt.lost.push_back(each.entry);
  }
}

void RepairChecks::asked_for_repair(const Node& node, const Node* asked,
                                    const repair::Question& question,
                                    const repair::Answer* answer) {
  follow_help(node, asked, question, answer);
  if (asked == nullptr) return;
  const bool is_first = question.tail && !help_.at(node.number).first_asked;
  if (question.tail) follow_grace(node, *asked, answer);
  const auto doubt = doubts_.find(node.number);
  if (doubt == doubts_.end()) return;
  if (is_first) check_keeps_fetched(node, doubt->second);
  doubt->second.answers.erase(asked->number);
  if (answer == nullptr || !answer->refusal.empty()) return;
  const raft::Index hole = asked->disk->hole();
  if (hole != raft::Index() && hole >= node.disk->doubted_end()) return;
  if (const auto end = asked->disk->doubted_end()) {
    const auto term = asked->disk->image().term_at(*end);
    if (term) doubt->second.answers[asked->number] = {*end, *term};
  } else if (asked->up() && !asked->needs_repair() && asked->replica->serves()) {
    doubt->second.answers[asked->number] = asked->replica->raft().log().last();
  }
  if (!doubt->second.answers.contains(asked->number) || !answer->tail || answer->snapshot) return;
  const bool has_more =
      !answer->entries.empty() && answer->entries.back().index < answer->tail->end.index;
  if (has_more) return;
  for (const raft::LogPosition lost : doubt->second.lost) {
    const bool holds = asked->up() ? asked->replica->raft().log().contains(lost)
                                   : lost.index <= asked->disk->doubted_end() &&
                                         asked->disk->image().term_at(lost.index) == lost.term;
    if (holds && lost.term == node.disk->image().stable.hard_state.term)
      doubt->second.arriving = lost.index;
  }
}

// Runs before this start has taken an answer. The members that have answered an earlier start may
// not answer again.
void RepairChecks::check_keeps_fetched(const Node& node, const Doubt& doubt) {
  const repair::Damage& damage = node.repair->damage();
  const raft::Index stored = std::max(damage.doubted_end->index, damage.snapshot_index);
  check(doubt.given <= stored || damage.fetched, "keeps-acknowledged-entries",
        [&] { return node.id.name() + " has lost the entries that an earlier start has fetched"; });
}

void RepairChecks::follow_grace(const Node& node, const Node& asked, const repair::Answer* answer) {
  // The round in which the grace period ends, the one that decides, and one to spare.
  constexpr int kMostRounds = 3;
  Help& help = help_.at(node.number);
  const repair::Damage& damage = node.repair->damage();
  const Instant now = node.clock.at(world_.now());
  if (!help.first_asked && damage.holdings.members) {
    for (const raft::Member& member : damage.holdings.members->members) {
      if (member.id != node.id && !member.is_unnamed()) help.unheard.insert(member.id);
    }
  }
  help.first_asked = help.first_asked.value_or(now);
  help.knows_of_loss |= damage.damaged_commit || (damage.fetched && damage.fetched->acknowledged >
                                                                        damage.doubted_end->index);
  if (answer != nullptr) {
    help.unheard.erase(asked.id);
    help.knows_of_loss |= answer->snapshot || answer->acknowledged > damage.doubted_end->index;
    return;
  }
  if (help.knows_of_loss || now - *help.first_asked < world_.setup().torn_commit_grace) return;
  check_timely(++help.silences_after_grace[asked.number] <= kMostRounds, "waits-for-grace-period",
               [&] { return node.id.name() + " still waits for " + asked.id.name(); });
}

void RepairChecks::check_has_waited(const Node& node, const repair::Doubt::Finding& finding) const {
  const Help& help = help_.at(node.number);
  const Duration waited = node.clock.at(world_.now()) - doubts_.at(node.number).began;
  check(!finding.timed_out || waited >= world_.setup().torn_commit_grace, "waits-for-grace-period",
        [&] { return node.id.name() + " stops waiting after " + duration_text(waited); });
  if (finding.timed_out || finding.fetched > 0 || help.by_leader || help.knows_of_loss) return;
  check(help.unheard.empty(), "waits-for-grace-period", [&] {
    return node.id.name() + " drops its last commit without an answer from " +
           help.unheard.begin()->name();
  });
}

void RepairChecks::took_repair_answer(const Node& node) {
  const auto doubt = doubts_.find(node.number);
  if (doubt != doubts_.end())
    doubt->second.given = std::max(
        {doubt->second.given, doubt->second.arriving, node.repair->damage().snapshot_index});
}

void RepairChecks::repaired(const Node& node, const repair::Outcome& outcome) {
  if (std::holds_alternative<repair::Shortened>(outcome)) check_gives_up_last(node);
  const auto doubt = doubts_.find(node.number);
  if (doubt == doubts_.end()) return;
  const auto* mended = std::get_if<repair::Mended>(&outcome);
  check(mended == nullptr || mended->doubt || node.disk->image().stable.hard_state.log_end_unknown,
        "keeps-acknowledged-entries", node.id.name() + " does not doubt its incomplete commit");
  if (mended != nullptr && mended->doubt) check_has_waited(node, *mended->doubt);
  if (!doubt->second.lost.empty() || node.disk->hole() != raft::Index() ||
      node.disk->dropped() != raft::Index())
    return;
  check(mended != nullptr && (!mended->doubt || !mended->doubt->was_acknowledged),
        "blames-no-sound-disk", node.id.name() + " reports damage, although it has lost no entry");
}

bool RepairChecks::grace_is_over(const Node& node, const Doubt& doubt) const {
  return doubt.has_grace &&
         node.clock.at(world_.now()) - doubt.began >= world_.setup().torn_commit_grace;
}

void RepairChecks::check_no_holder(const Node& node, const Doubt& doubt,
                                   raft::LogPosition lost) const {
  for (const Node& other : world_.nodes()) {
    if (!other.disk || !other.disk->image().holds(lost) ||
        !node.replica->raft().configuration().has(other.disk->image().stable.self))
      continue;
    const std::optional<raft::Index> end = other.disk->doubted_end();
    if (end ? *end < lost.index || other.disk->hole() == lost.index : other.needs_repair())
      continue;
    const auto answer = doubt.answers.find(other.number);
    const bool answers =
        answer != doubt.answers.end() && raft::at_least_as_up_to_date(answer->second, lost);
    check(grace_is_over(node, doubt) && !answers, "keeps-acknowledged-entries",
          node.id.name() + " starts without the committed entry " +
              std::to_string(lost.index.value()) + ", which it had stored and " + other.id.name() +
              " has intact");
  }
}

void RepairChecks::booted(const Node& node, const codec::StableState& stored) {
  if (node.is_copy) return;
  const auto found = doubts_.extract(node.number);
  if (found.empty() || stored.hard_state.log_end_unknown) return;
  const Doubt& doubt = found.mapped();
  const auto lost = std::ranges::find_if(
      doubt.lost, [&](raft::LogPosition each) { return !node.disk->image().holds(each); });
  if (lost == doubt.lost.end()) return;
  const bool is_decided = lost->index <= checker_.commit_index();
  if (is_decided) {
    // A leader of a later term has committed without this node.
    const CommittedEntry& entry = checker_.committed_at(lost->index);
    if (entry.term != lost->term || entry.commit_term > stored.hard_state.term) return;
    check_no_holder(node, doubt, *lost);
    check(lost->index > doubt.given, "keeps-acknowledged-entries",
          node.id.name() + " starts without the committed entry " +
              std::to_string(lost->index.value()) + ", although a member that had it has answered");
  }
  // A leader that was silent may still count the acknowledgement.
  if (!is_decided && !grace_is_over(node, doubt)) return;
  for (auto each = lost; each != doubt.lost.end(); ++each)
    dropped_.push_back({*each, node.id, stored.hard_state.term, each->index <= doubt.given});
}

// Runs before the checks of Raft. The commit and the election may come in either order. After both,
// the cluster has two histories, which no check can follow.
void RepairChecks::follow_dropped(const Node& node) {
  const raft::Raft& raft = node.replica->raft();
  for (Dropped& each : dropped_) {
    const raft::Index index = each.entry.index;
    const bool has_it = index < raft.log().base().index || raft.log().contains(each.entry);
    if (!has_it && raft.term() > each.term && each.elected_without.empty())
      each.elected_without = node.id.name();
    const bool is_committed =
        index <= checker_.commit_index()
            ? checker_.committed_at(index).term == each.entry.term &&
                  checker_.committed_at(index).commit_term <= each.term
            : has_it && raft.term() <= each.term && raft.commit_index() >= index;
    if (!is_committed || each.elected_without.empty()) continue;
    const std::string loss = each.by.name() + " has lost entry " + std::to_string(index.value()) +
                             ", and " + each.elected_without + " was elected without it";
    check(!each.was_given, "keeps-acknowledged-entries", loss + ", although a holder has answered");
    throw Excused{loss + "; no member that has it answered in time"};
  }
}

// --- Changes of the members ---------------------------------------------------------------------

void RepairChecks::requested(const Node& /*node*/, const ClientRequest& request) {
  const auto* removal =
      std::get_if<raft::RemoveServer>(std::get_if<raft::AdminRequest>(&request.body));
  if (removal != nullptr && removal->force) forced_.emplace(request.id, removal->id);
}

void RepairChecks::answered(const Node& /*node*/, RequestId id, const Outcome* outcome) {
  if (outcome != nullptr && !std::holds_alternative<OutcomeUnknown>(*outcome)) forced_.erase(id);
}

bool RepairChecks::has_heard_of_repair(const Node& leader, const Node& member) const {
  if (member.repair) return asked_.contains({leader.number, member.id});
  if (!member.up() || !member.disk->image().stable.hard_state.log_end_unknown) return false;
  const raft::Progress* progress =
      std::get<raft::Leader>(leader.replica->raft().role()).follower(member.id);
  return progress != nullptr && progress->peer == member.start->peer &&
         progress->boot == member.start->boot;
}

void RepairChecks::check_change(const Node& leader) const {
  const raft::Configuration& next = leader.replica->raft().configuration();
  const auto stays = [&](const raft::ServerId& id) {
    return std::ranges::count(next.voters, id) > 0;
  };
  const auto is_forced = [&](const auto& removal) {
    return next.is_voter(removal.second) && !stays(removal.second);
  };
  if (!next.joint() || std::ranges::any_of(forced_, is_forced)) return;
  std::vector<raft::ServerId> unable;
  for (const Node& member : world_.nodes()) {
    if (stays(member.id) && has_heard_of_repair(leader, member)) unable.push_back(member.id);
  }
  if (2 * unable.size() < next.voters.size()) return;
  violated(ExitCode::kLiveness, "keeps-its-quorum",
           leader.id.name() + " changes the voters to " + raft::names_of(next.voters) +
               ", although it has heard of the repair of " + raft::names_of(unable));
}

// The leader may hear of a repair in the step of a change, but after it. So that step is not
// judged.
void RepairChecks::stepped(const Node& node, const std::vector<Input>& inputs,
                           const Output& output) {
  if (node.is_copy) return;
  if (node.leads()) follow_dropped(node);
  bool has_news = false;
  for (const Input& input : inputs) {
    has_news |= std::holds_alternative<PeerConnected>(input);
    if (const auto* damaged = std::get_if<PeerDamaged>(&input))
      has_news |= asked_.emplace(node.number, damaged->peer).second;
    const auto* received = std::get_if<PeerMessage>(&input);
    if (received != nullptr && !asked_.empty())
      asked_.erase({node.number, received->message.from.id});
  }
  for (const raft::Event& event : output.events) {
    if (std::holds_alternative<raft::ConfigurationAppended>(event) && node.leads() && !has_news)
      check_change(node);
  }
}

}  // namespace anchor::sim
