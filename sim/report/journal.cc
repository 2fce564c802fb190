#include "sim/report/journal.h"

#include <algorithm>
#include <array>
#include <variant>

#include "core/codec/message_codec.h"
#include "sim/trace/descriptions.h"
#include "sim/trace/grammar.h"

namespace anchor::sim {
namespace {

Journal::Role role_of(const raft::Raft& raft) {
  using enum Journal::Role;
  if (raft.is_leader()) return kLeader;
  if (const auto* candidate = std::get_if<raft::Candidate>(&raft.role()))
    return candidate->pre_vote ? kPreCandidate : kCandidate;
  return raft.configuration().is_voter(raft.state().self.id) ? kFollower : kLearner;
}

Journal::Trouble trouble_of(const Node& node) {
  using enum Journal::Trouble;
  if (node.paused) return kPaused;
  if (node.room != Room::kAmple) return kShortage;
  return node.slow_disk != Duration() ? kSlowDisk : kNone;
}

Journal::Terms terms_of(const raft::Log& log) {
  Journal::Terms terms;
  for (raft::LogPosition last = log.last(); last.index > log.base().index;) {
    const raft::Index before = std::max(
        log.base().index, log.possible_agreement({last.index, last.term.previous()}).index);
    terms.emplace_back(last.term, before.next());
    last = {before, *log.term_at(before)};
  }
  std::ranges::reverse(terms);
  return terms;
}

// Servers that are cut from the same others are named together.
std::string cut_links_text(const World& world) {
  std::map<std::pair<std::vector<raft::ServerId>, bool>, std::vector<raft::ServerId>> groups;
  const auto is_cut = [&](const Node& from, const Node& to) {
    return from.disk && to.disk && world.network().is_cut(from.number, to.number);
  };
  for (const Node& from : world.nodes()) {
    for (const bool both : {true, false}) {
      std::vector<raft::ServerId> others;
      for (const Node& to : world.nodes()) {
        if (is_cut(from, to) && is_cut(to, from) == both) others.push_back(to.id);
      }
      if (!others.empty()) groups[{others, both}].push_back(from.id);
    }
  }
  std::string text;
  for (const auto& [key, senders] : groups) {
    const auto& [others, both] = key;
    const auto mirror = groups.find({senders, true});
    if (both && mirror != groups.end() && mirror->second == others &&
        std::pair(others.size(), others) < std::pair(senders.size(), senders))
      continue;
    text += (text.empty() ? "" : "; ") + raft::names_of(senders) +
            (both ? " cut from " : " cannot send to ") + raft::names_of(others);
  }
  return text;
}

}  // namespace

std::string_view role_name(Journal::Role role) {
  constexpr std::array kNames{"absent",        "down",      "follower", "learner",
                              "pre-candidate", "candidate", "leader"};
  return kNames.at(static_cast<std::size_t>(role));
}

std::string_view fate_text(Fate fate) {
  constexpr std::array kTexts{"delivered",
                              "lost by chance",
                              "lost at a cut",
                              "dropped",
                              "sent to an old address",
                              "lost: the receiver is down",
                              "lost with its connection",
                              "refused",
                              "corrupted"};
  return kTexts.at(static_cast<std::size_t>(fate));
}

void Chronicler::observe(Driver& driver) {
  world_ = &driver.world();
  journal_.nodes = driver.size();
  for (const Node& node : world_->nodes()) journal_.drifts_ppm.push_back(node.clock.drift_ppm());
  statuses_.resize(driver.size());
  driver.world().add_witness(*this);
}

Journal Chronicler::finish(Instant end) {
  journal_.end = end;
  return std::move(journal_);
}

void Chronicler::begin(const Node& node, std::string what) {
  if (journal_.activity.node != node.number) journal_.activity.inputs.clear();
  journal_.activity.node = node.number;
  journal_.activity.what = std::move(what);
}

void Chronicler::follow(const Node& node) {
  if (node.is_copy) return;
  Journal::Status& last = statuses_[node.number];
  Journal::Status status = node.disk ? last : Journal::Status();
  status.role = node.disk ? Journal::Role::kDown : Journal::Role::kAbsent;
  status.trouble = trouble_of(node);
  if (node.up()) {
    const raft::Raft& raft = node.replica->raft();
    status = {role_of(raft),       status.trouble,          raft.term(),
              raft.commit_index(), raft.log().base().index, raft.log().last()};
  }
  if (status == std::exchange(last, status)) return;
  Journal::Terms terms;
  if (node.up()) {
    terms = terms_of(node.replica->raft().log());
  } else if (node.disk) {
    // A server that is down has only what its disk holds.
    const DiskImage& image = node.disk->image();
    status.base = image.continues_snapshot() ? image.base : image.snapshot.index;
    status.last.index = image.continues_snapshot() ? image.last_record() : status.base;
    status.commit = std::min(status.commit, status.last.index);
    for (raft::Index index = status.base.next(); index <= status.last.index; ++index) {
      if (terms.empty() || terms.back().first != image.term_at(index))
        terms.emplace_back(*image.term_at(index), index);
    }
  }
  journal_.states.push_back({world_->now(), node.number, status, std::move(terms)});
}

void Chronicler::performing(const Action& action, RequestId /*first*/) {
  if (std::holds_alternative<Request>(action) || std::holds_alternative<Connect>(action)) return;
  // Other faults are noted when they take effect.
  const bool is_fault =
      std::holds_alternative<Intercept>(action) || std::holds_alternative<Reset>(action) ||
      std::holds_alternative<Damage>(action) || std::holds_alternative<Configure>(action);
  journal_.notes.push_back(
      {world_->now(), std::nullopt, join_words(write_step({action}).words), is_fault});
}

void Chronicler::noted(const Node& node, std::string_view what) {
  journal_.notes.push_back(
      {world_->now(), node.number, (node.is_copy ? "(a copy) " : "") + harmless(what)});
  follow(node);
}

void Chronicler::booted(const Node& node, const codec::StableState& stored) {
  // The last note is that of this start.
  if (world_->now() == Instant() && stored.boot == raft::Boot() && !node.is_copy)
    journal_.notes.back().is_fault = false;
  begin(node, "started");
  journal_.activity.inputs.clear();
  follow(node);
  const std::optional<raft::Entry> first = node.disk->image().entry_at(raft::Index(1));
  if (first)
    journal_.entries.try_emplace({first->index, first->term},
                                 Journal::Entry{{}, node.number, entry_text(*first), Instant()});
}

void Chronicler::stepping(const Node& node, const std::vector<Input>& inputs) {
  begin(node, "took a step");
  journal_.activity.inputs.clear();
  for (const Input& input : inputs) {
    if (std::string text = input_text(input); !text.empty())
      journal_.activity.inputs.push_back(std::move(text));
  }
  if (inputs.empty()) journal_.activity.inputs.emplace_back("a timeout");
}

void Chronicler::stepped(const Node& node, const std::vector<Input>& /*inputs*/,
                         const Output& output) {
  const Instant now = world_->now();
  for (const raft::Event& event : output.events) {
    noted(node,
          "in term " + std::to_string(raft::term_of(event).value()) + ": " + raft::describe(event));
    journal_.notes.back().is_fault = false;
  }
  follow(node);
  if (output.persist) {
    for (const raft::Entry& entry : output.persist->entries) {
      if (!journal_.entries.contains({entry.index, entry.term}))
        journal_.entries[{entry.index, entry.term}] = {now, node.number, entry_text(entry)};
    }
  }
  const raft::Raft& raft = node.replica->raft();
  for (; committed_ < raft.commit_index(); ++committed_) {
    const auto entry = journal_.entries.find(
        {committed_.next(), raft.log().term_at(committed_.next()).value_or(raft::Term())});
    if (entry != journal_.entries.end() && !entry->second.committed) entry->second.committed = now;
  }
}

void Chronicler::writing(const Node& node, const raft::PersistBatch& batch) {
  std::string what = "wrote to its disk";
  if (batch.truncate_from)
    what += ", cutting its log from index " + std::to_string(batch.truncate_from->value());
  if (batch.commit_index)
    what += ", with the commit index " + std::to_string(batch.commit_index->value());
  begin(node, std::move(what));
  journal_.activity.inputs.clear();
}

void Chronicler::sending(const Node& node, const raft::Message& message) {
  begin(node, "sent " + message_text(message) + " to " + message.to.id.name());
}

void Chronicler::passed(const Passage& passage) {
  const auto message = codec::decode_message(kClusterId, passage.frame);
  if (!message) return;
  journal_.messages.push_back({passage.sent, world_->now(), passage.from.number, passage.to.number,
                               kind_of(*message), passage.fate, message->term, index_of(*message),
                               message_detail(*message)});
}

void Chronicler::links_changed() {
  std::string cut = cut_links_text(*world_);
  if (cut != (journal_.links.empty() ? "" : journal_.links.back().cut))
    journal_.links.push_back({world_->now(), std::move(cut)});
}

void Chronicler::requested(const Node& node, const ClientRequest& request) {
  calls_.emplace(request.id, journal_.calls.size());
  journal_.calls.push_back({world_->now(), node.number, request_text(request.body)});
}

void Chronicler::answered(const Node& node, RequestId id, const Outcome* outcome) {
  Journal::Call& call = journal_.calls[calls_.extract(id).mapped()];
  call.answered = world_->now();
  call.answer = answer_text(outcome);
  const auto* admin = std::get_if<AdminDone>(outcome);
  call.unserved = outcome == nullptr || std::holds_alternative<NotApplied>(*outcome) ||
                  std::holds_alternative<OutcomeUnknown>(*outcome) ||
                  (admin != nullptr && std::holds_alternative<raft::AdminRefused>(admin->answer));
  begin(node, "answered '" + call.text + "' of " + seconds_word(call.at, 3) + " with '" +
                  call.answer + "'");
}

void Chronicler::watch_read(const Node& node, const Watch& watch, const WatchRead& read) {
  const auto* got = std::get_if<Watches::Events>(&read);
  begin(node, (got != nullptr ? "showed " + std::to_string(got->events.size()) + " events to"
                              : "ended the watch of") +
                  " watcher " + std::to_string(watch.watcher));
  journal_.activity.inputs.clear();
}

}  // namespace anchor::sim
