#include "sim/report/chronicler.h"

#include <algorithm>
#include <bit>
#include <variant>

#include "core/codec/message_codec.h"
#include "core/raft/leader_lease.h"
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
  if (node.paused || node.starved) return kPaused;
  if (node.room != Room::kAmple) return kShortage;
  return node.slow_disk != Duration() || node.sync ? kSlowDisk : kNone;
}

// Returns when the node's lease as the leader ends, in the world's time; `now` if it has none.
Instant lease_end_of(const Node& node, Instant now) {
  if (!node.up()) return now;
  const raft::Raft& raft = node.replica->raft();
  const auto* leader = std::get_if<raft::Leader>(&raft.role());
  if (leader == nullptr || raft.commit_index() < leader->first_index) return now;
  // The lease of a sole voter has no end.
  const Instant latest = node.clock.at(now) + std::chrono::days(1);
  return node.clock.when(std::min(raft::lease_end(raft.state(), *leader), latest), now);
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

// Returns few servers that have an end of every cut link: those with the most such links.
Servers cut_off_servers(const World& world) {
  std::vector<Servers> lost(world.nodes().size());
  for (const Node& from : world.nodes()) {
    for (const Node& to : world.nodes()) {
      if (!from.disk || !to.disk || !world.network().is_cut(from.number, to.number)) continue;
      lost[from.number].add(to.number);
      lost[to.number].add(from.number);
    }
  }
  Servers cut_off;
  const auto remaining = [&](Servers peers) { return std::popcount(peers.bits & ~cut_off.bits); };
  while (true) {
    const auto most = std::ranges::max_element(lost, {}, remaining);
    if (remaining(*most) == 0) return cut_off;
    cut_off.add(static_cast<std::size_t>(most - lost.begin()));
    *most = {};
  }
}

template <typename... Kinds, typename Variant>
bool holds_one_of(const Variant& variant) {
  return (std::holds_alternative<Kinds>(variant) || ...);
}

Journal::Ending ending_of(const Outcome* outcome) {
  using enum Journal::Ending;
  if (outcome == nullptr || holds_one_of<OutcomeUnknown>(*outcome)) return kUnknown;
  if (holds_one_of<NotApplied>(*outcome)) return kRefused;
  if (const auto* admin = std::get_if<AdminDone>(outcome))
    return holds_one_of<raft::AdminRefused>(admin->answer) ? kRefused : kOk;
  if (const auto* lock = std::get_if<LockAnswer>(outcome))
    return holds_one_of<LockAcquired, LockReleased>(*lock) ? kOk : kFailed;
  const auto* applied = std::get_if<WriteApplied>(outcome);
  if (applied == nullptr)
    return holds_one_of<RevisionCompacted, RevisionInFuture, kv::Denied>(*outcome) ? kFailed : kOk;
  const bool done =
      holds_one_of<kv::PutDone, kv::DeleteDone, kv::RangeDeleted, kv::TransactionDone,
                   kv::SessionOpened, kv::SessionClosed, kv::SettingsChanged, kv::LeaseGranted,
                   kv::LeaseRevoked, kv::AccessChanged, kv::CompactionDone, kv::LoggedIn,
                   kv::QuotaSet, kv::LeasesRevoked>(applied->result);
  return done ? kOk : kFailed;
}

std::string excerpt(std::string_view text) {
  constexpr std::size_t kMost = 160;
  return harmless(text.substr(0, kMost)) + (text.size() > kMost ? " ..." : "");
}

std::string action_excerpt(const Action& action) {
  return excerpt(join_words(write_step({action}).words));
}

// Returns the lane for the stream of a client of etcd's API.
std::uint64_t watcher_for(std::uint64_t client) {
  return 1000 + client;
}

}  // namespace

void Chronicler::read_along(const Trace& trace, ReplayOptions& options) {
  trace_ = &trace;
  journal_.story = trace.story;
  for (const TraceLine& line : trace.lines) {
    const std::string time = line.at ? time_word(*line.at - Instant()) + " " : "";
    journal_.steps.push_back({std::nullopt, line.number, time + excerpt(join_words(line.words))});
  }
  const auto place_of = [&trace](const TraceLine& line) {
    return static_cast<std::size_t>(&line - trace.lines.data());
  };
  options.begins = [this, place_of](const TraceLine& line) {
    step_ = place_of(line);
    tick();
    journal_.steps.at(*step_).at = now();
  };
  options.noted = [this, also = std::move(options.noted)](const TraceLine& line,
                                                          const std::string& reason) {
    // A setting has no step.
    const auto step =
        std::ranges::lower_bound(journal_.steps, line.number, {}, &Journal::Step::line);
    if (step != journal_.steps.end() && step->line == line.number)
      step->notes += (step->notes.empty() ? "" : "; ") + harmless(reason);
    if (also) also(line, reason);
  };
  options.skipped = [this, place_of, also = std::move(options.skipped)](const TraceLine& line,
                                                                        const std::string& reason) {
    journal_.steps.at(place_of(line)).skipped = harmless(reason);
    if (also) also(line, reason);
  };
}

void Chronicler::observe(Driver& driver) {
  world_ = &driver.world();
  journal_.nodes = driver.size();
  for (const Node& node : world_->nodes()) journal_.drifts_ppm.push_back(node.clock.drift_ppm());
  for (const Words& setting : write_settings(world_->setup()))
    journal_.settings.push_back(join_words(setting));
  statuses_.resize(driver.size());
  leases_matter_ = world_->setup().background.drift_ppm != 0;
  driver.world().add_witness(*this);
}

Journal Chronicler::finish(Instant end) {
  journal_.end = moment_of(end);
  for (Journal::Call& call : journal_.calls) {
    if (call.ending == Journal::Ending::kWaiting) call.ended = journal_.end;
  }
  if (!leases_matter_) journal_.leases.clear();
  return std::move(journal_);
}

Moment Chronicler::moment_of(Instant time) const {
  const auto added = added_.find(time);
  return time + (added == added_.end() ? Moment::duration() : added->second);
}

void Chronicler::tick() {
  constexpr Moment::duration kTick(1);
  if (instant_of(now() + kTick) == world_->now()) added_[world_->now()] += kTick;
}

void Chronicler::begin(const Node& node, std::string what) {
  if (journal_.activity.node != node.number) journal_.activity.inputs.clear();
  journal_.activity.node = node.number;
  journal_.activity.what = std::move(what);
}

void Chronicler::follow_lease(const Node& node) {
  const Moment end = std::max<Moment>(now(), lease_end_of(node, world_->now()));
  const auto last = leases_.find(node.number);
  if (last != leases_.end() && journal_.leases[last->second].end > now()) {
    journal_.leases[last->second].end = end;
  } else if (end > now()) {
    leases_[node.number] = journal_.leases.size();
    journal_.leases.push_back({now(), end, node.number});
  }
}

void Chronicler::follow(const Node& node) {
  if (node.is_copy) return;
  follow_lease(node);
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
  journal_.states.push_back({now(), node.number, status, std::move(terms)});
}

bool Chronicler::electing() const {
  if (trace_ == nullptr || !step_) return false;
  const auto phrase = read_step(trace_->lines[*step_].words, journal_.nodes);
  return phrase && holds_one_of<Elect>(phrase->step.what);
}

void Chronicler::performing(const Action& action, RequestId first) {
  if (const auto* request = std::get_if<Request>(&action)) after_step_ = first + request->clients;
  fault_.reset();
  if (trace_ == nullptr) {
    step_ = journal_.steps.size();
    journal_.steps.push_back(
        {now(), 0, seconds_word(world_->now(), 3) + " " + action_excerpt(action)});
  }
  if (holds_one_of<Request, Watch, EtcdCall, Connect>(action)) return;
  Journal::Note added{now(), std::nullopt, action_excerpt(action), Journal::NoteKind::kStep, step_};
  if (electing()) {
    added.text = join_words(trace_->lines[*step_].words);
  } else if (!is_of_client(action) &&
             !holds_one_of<Heal, Restart, Resume, Calm, CopyDisk>(action)) {
    added.kind = Journal::NoteKind::kFault;
    added.outage = holds_one_of<Crash, Stop, Pause, Cut>(action);
    fault_ = journal_.notes.size();
  }
  journal_.notes.push_back(std::move(added));
}

void Chronicler::fault_took_effect() {
  if (fault_ && instant_of(journal_.notes[*fault_].at) == world_->now())
    journal_.notes[*fault_].kind = Journal::NoteKind::kCause;
}

void Chronicler::note(const Node& node, std::string_view what, Journal::NoteKind kind) {
  journal_.notes.push_back(
      {now(), node.number, (node.is_copy ? "(a copy) " : "") + harmless(what), kind});
}

void Chronicler::noted(const Node& node, std::string_view what) {
  fault_took_effect();
  note(node, what, Journal::NoteKind::kIncident);
  follow(node);
}

void Chronicler::stopped(const Node& node) {
  follow(node);
  end_watches(node, "ended: the server has stopped");
  std::erase_if(etcd_calls_, [&](const auto& open) {
    const bool ends = !node.is_copy && journal_.calls[open.second].node == node.number;
    if (ends) end_call(node, open.second, nullptr);
    return ends;
  });
}

void Chronicler::booted(const Node& node, const codec::StableState& stored) {
  // The last note is that of this start.
  if (now() == Instant() && stored.boot == raft::Boot() && !node.is_copy)
    journal_.notes.back().kind = Journal::NoteKind::kEvent;
  begin(node, "started");
  journal_.activity.inputs.clear();
  follow(node);
  // The logs of founders begin with up to two entries that no leader has appended.
  for (const raft::Index index : {raft::Index(1), raft::Index(2)}) {
    if (const std::optional<raft::Entry> entry = node.disk->image().entry_at(index))
      journal_.entries.try_emplace({index, entry->term},
                                   Journal::Entry{{}, node.number, entry_text(*entry), Instant()});
  }
}

void Chronicler::stepping(const Node& node, const std::vector<Input>& inputs) {
  fault_.reset();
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
  for (const raft::Event& event : output.events)
    note(node, "in " + event_text(event), Journal::NoteKind::kEvent);
  if (!node.replica->serves()) end_watches(node, "ended: the server does not serve");
  follow(node);
  if (output.persist) {
    for (const raft::Entry& entry : output.persist->entries) {
      if (!journal_.entries.contains({entry.index, entry.term}))
        journal_.entries[{entry.index, entry.term}] = {now(), node.number, entry_text(entry)};
    }
  }
  const raft::Raft& raft = node.replica->raft();
  for (; committed_ < raft.commit_index(); ++committed_) {
    const auto entry = journal_.entries.find(
        {committed_.next(), raft.log().term_at(committed_.next()).value_or(raft::Term())});
    if (entry != journal_.entries.end() && !entry->second.committed)
      entry->second.committed = now();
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
  const bool arranged = passage.fate == Fate::kDropped &&
                        kind_of(*message) == MessageKind::kPreVoteRequest && electing();
  journal_.messages.push_back({moment_of(passage.sent), now(), passage.from.number,
                               passage.to.number, kind_of(*message), passage.fate, message->term,
                               index_of(*message), message_detail(*message), arranged});
}

void Chronicler::links_changed() {
  std::string cut = cut_links_text(*world_);
  if (cut == (journal_.links.empty() ? "" : journal_.links.back().cut)) return;
  fault_took_effect();
  journal_.links.push_back({now(), std::move(cut), cut_off_servers(*world_)});
}

void Chronicler::requested(const Node& node, const ClientRequest& request) {
  const auto* read = std::get_if<Read>(&request.body);
  leases_matter_ |= read != nullptr && read->consistency == Consistency::kLease;
  std::string text = request_text(request.body);
  if (request.id < after_step_) {
    calls_.emplace(request.id,
                   begin_call(node, std::move(text), holds_one_of<kv::Command>(request.body)));
  } else {
    servers_requests_[request.id] = std::move(text);
  }
}

void Chronicler::answered(const Node& node, RequestId id, const Outcome* outcome) {
  if (const auto call = calls_.extract(id)) return end_call(node, call.mapped(), outcome);
  begin(node, "answered the request '" + servers_requests_.extract(id).mapped() + "' with '" +
                  answer_text(outcome) + "'");
}

void Chronicler::etcd_called(const Node& node, std::uint64_t client, const EtcdMethod& method) {
  std::string text = action_excerpt(EtcdCall{.client = client, .method = method});
  if (has_one_answer(method)) {
    const auto* request = std::get_if<EtcdRequest>(&method);
    const bool writes = request != nullptr && holds_one_of<kv::Command>(request->body);
    etcd_calls_.emplace(client, begin_call(node, std::move(text), writes));
  } else if (holds_one_of<EtcdLeave>(method)) {
    end_watch(watcher_for(client), "ended by the watcher");
  } else if (watches_.emplace(watcher_for(client), journal_.watches.size()).second) {
    journal_.watches.push_back({now(), watcher_for(client), node.number, std::move(text), step_});
  }
}

void Chronicler::etcd_event(const Node& node, const EtcdEvent& event) {
  const std::uint64_t watcher = watcher_for(event.client);
  if (const auto* called = std::get_if<EtcdEvent::Called>(&event.what)) {
    etcd_called(node, event.client, called->method);
  } else if (const auto answer = answer_in(event)) {
    end_call(node, etcd_calls_.extract(event.client).mapped(), &*answer);
  } else if (const auto news = news_in(event); news && watches_.contains(watcher)) {
    deliver(node, watcher, *news);
    begin(node, "sent '" + news->summary() + "' to etcd's client " + std::to_string(event.client));
  } else if (holds_one_of<EtcdEvent::Closed>(event.what)) {
    end_watch(watcher, "ended by the server");
  }
}

std::size_t Chronicler::begin_call(const Node& node, std::string text, bool writes) {
  const std::size_t client =
      idle_clients_.empty() ? calls_.size() + etcd_calls_.size() : *idle_clients_.begin();
  idle_clients_.erase(client);
  journal_.calls.push_back({now(), client, node.number, std::move(text), writes, step_});
  return journal_.calls.size() - 1;
}

void Chronicler::end_call(const Node& node, std::size_t place, const Outcome* outcome) {
  Journal::Call& call = journal_.calls[place];
  idle_clients_.insert(call.client);
  if (call.at == now()) tick();
  call.ended = now();
  call.ending = ending_of(outcome);
  call.answer = answer_text(outcome);
  begin(node, "answered '" + call.text + "' of " + seconds_word(instant_of(call.at), 3) +
                  " with '" + call.answer + "'");
}

void Chronicler::watch_opened(const Watch& watch) {
  end_watch(watch.watcher, "ended by the watcher");
  watches_.emplace(watch.watcher, journal_.watches.size());
  const Watch shown{.range = watch.range,
                    .hides_puts = watch.hides_puts,
                    .hides_deletes = watch.hides_deletes,
                    .from = watch.from};
  journal_.watches.push_back(
      {now(), watch.watcher, watch.server.number, action_excerpt(shown), step_});
}

void Chronicler::end_watch(std::uint64_t watcher, const char* why) {
  const auto open = watches_.extract(watcher);
  if (open.empty()) return;
  journal_.watches[open.mapped()].ended = now();
  journal_.watches[open.mapped()].state = why;
}

void Chronicler::end_watches(const Node& node, const char* why) {
  if (node.is_copy) return;
  for (auto next = watches_.begin(); next != watches_.end();) {
    const auto [watcher, place] = *next++;
    if (journal_.watches[place].node == node.number) end_watch(watcher, why);
  }
}

void Chronicler::deliver(const Node& node, std::uint64_t watcher, const StreamNews& news) {
  Journal::Watching& watching = journal_.watches[watches_.at(watcher)];
  watching.changes += news.changes;
  if (news.changes > 0) watching.last_change = harmless(news.text);
  journal_.deliveries.push_back({now(), watcher, node.number, harmless(news.summary())});
}

void Chronicler::watch_read(const Node& node, const Watch& watch, const WatchRead& read) {
  const auto* got = std::get_if<Watches::Events>(&read);
  if (got == nullptr) {
    end_watch(watch.watcher, holds_one_of<kv::Denied>(read) ? "ended: denied" : "ended: compacted");
  } else if (const std::size_t count = got->events.size(); count > 0) {
    // A server may serve again before its watcher has noticed the interruption.
    if (!watches_.contains(watch.watcher)) watch_opened(watch);
    deliver(node, watch.watcher, {change_text(got->events.back().change), count});
  }
  begin(node, (got != nullptr ? "showed " + std::to_string(got->events.size()) + " events to"
                              : "ended the watch of") +
                  " watcher " + std::to_string(watch.watcher));
  journal_.activity.inputs.clear();
}

}  // namespace anchor::sim
