#include "sim/trace/replay.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>
#include <variant>

#include "sim/actors/recovery_check.h"
#include "sim/trace/descriptions.h"
#include "sim/trace/etcd_steps.h"
#include "sim/trace/grammar.h"
#include "sim/trace/names.h"
#include "sim/trace/step_audit.h"

namespace anchor::sim {
namespace {

// Returns the terms of the entries after the snapshot, such as "1,2,2".
std::string terms_of_log(const raft::Log& log) {
  std::string terms;
  for (raft::Index index = log.base().index.next(); index <= log.last().index; ++index)
    terms += (terms.empty() ? "" : ",") + std::to_string(log.term_at(index)->value());
  return terms;
}

bool expects_violation(const TraceLine& line) {
  return line.verb() == "expect" && line.words.at(1) == "violation";
}

class Replayer {
 public:
  Replayer(Driver& driver, const ReplayOptions& options)
      : driver_(driver), world_(driver.world()), options_(options) {
    driver.world().add_witness(names_);
    driver.world().add_witness(etcd_);
    if (options_.noted) driver.world().add_witness(audit_);
    if (options.until) driver.end_at(*options.until);
  }

  void run(const Trace& trace) {
    for (const LineNote& each : trace.notes) note(each.line, each.text);
    note_ignored_words(trace);
    try {
      for (const TraceLine& line : trace.lines) {
        if (options_.last_line && line.number > *options_.last_line) return;
        await_time_of(line);
        line_ = &line;
        if (options_.begins) options_.begins(line);
        run_line(line);
      }
      if (options_.after_steps) options_.after_steps();
    } catch (const Violation&) {
      note_unchecked(trace);
      finish_notes(true);
      throw;
    } catch (const Excused& excused) {
      fail_expectations(trace, excused.reason);
      throw;
    }
    if (last_unawaited_ && !options_.after_steps)
      note(*line_, "the run ends with this step; add 'wait' or 'expect' to see its effect");
    finish_notes(line_ != nullptr && line_->verb() == "end");
  }

 private:
  struct Answered {
    std::string word;
    std::string text;
    std::optional<Bytes> value;
  };

  void note(const TraceLine& line, const std::string& text) const {
    if (options_.noted) options_.noted(line, text);
  }

  void finish_notes(bool ends_on_purpose) {
    audit_.finish(ends_on_purpose);
    etcd_.finish(ends_on_purpose);
  }

  void note_ignored_words(const Trace& trace) const {
    bool expected = false;
    for (const TraceLine& line : trace.lines) {
      if (line.verb() == "end" && &line != &trace.lines.back())
        note(line, "'end' does not stop the run; the later steps follow");
      if (!expects_violation(line)) continue;
      if (std::exchange(expected, true)) note(line, "only the first 'expect violation' counts");
      if (line.words.size() > 3) note(line, "'within' and 'for' have no effect on a violation");
    }
  }

  // An expected violation is a success, although it ends the run early.
  void note_unchecked(const Trace& trace) const {
    if (std::ranges::none_of(trace.lines, expects_violation)) return;
    for (const TraceLine& line : std::span(trace.lines).subspan(lines_done_)) {
      if (line.verb() == "expect" && !expects_violation(line))
        note(line, "a violation ended the run before this expectation was met");
    }
  }

  void fail_expectations(const Trace& trace, const std::string& reason) const {
    for (const TraceLine& line : std::span(trace.lines).subspan(lines_done_)) {
      check(line.verb() != "expect", "expectation",
            "line " + std::to_string(line.number) + " is not reached: " + reason);
    }
    if (line_ != nullptr) note(*line_, "the run ends here, beyond repair");
  }

  void await_time_of(const TraceLine& line) {
    if (!line.at) return;
    if (*line.at < driver_.now())
      note(line, "earlier steps delay this one until " + time_word(driver_.now() - Instant()));
    driver_.run_until(*line.at);
  }

  void run_line(const TraceLine& line) {
    last_unawaited_ = false;
    const auto phrase = read_step(line.words, driver_.size(), &names_);
    if (phrase) {
      for (const std::string& text : phrase->notes) note(line, text);
    } else {
      answer_.reset();  // only requests refer to answers
    }
    const Result<void> done = phrase ? take(phrase->step) : std::unexpected(phrase.error());
    audit_.attribute(nullptr);
    if (!done && options_.skipped) options_.skipped(line, done.error().message);
    ++lines_done_;
  }

  Instant in(Duration time) const { return driver_.now() + time; }
  // Returns how long a line without a time waits for what it expects.
  Duration patience() const { return 40 * world_.setup().raft.election_timeout; }

  Result<void> take(const TraceStep& step) {
    if (const auto* action = std::get_if<Action>(&step.what)) {
      if (!line_->at)
        driver_.run_until(in(patience()), [&] { return world_.has_roles_of(*action); });
      audit_.attribute(line_);
      if (const auto* request = std::get_if<Request>(action)) return ask(*request, step.name);
      const auto* call = std::get_if<EtcdCall>(action);
      auto performed = call == nullptr
                           ? driver_.world().perform(*action)
                           : etcd_.perform(*line_, *call,
                                           has_one_answer(call->method) ? next_answer() : nullptr);
      last_unawaited_ = performed.has_value();
      return performed;
    }
    if (const auto* wait = std::get_if<Wait>(&step.what)) driver_.run_until(in(wait->time));
    if (const auto* expected = std::get_if<Expect>(&step.what)) expect(*expected);
    if (const auto* election = std::get_if<Elect>(&step.what)) return elect(election->server);
    const auto* recover = std::get_if<Recover>(&step.what);
    if (recover != nullptr && !check_recovery(driver_, recover->load))
      return failure("no quorum has its data any more, or can tell the right state");
    return {};
  }

  // Makes the current line the one that `expect answer` is about. The result takes its answer.
  std::function<void(const Outcome*)> next_answer() {
    asking_line_ = line_;
    last_request_ = {};
    answer_ = std::make_shared<std::optional<Answered>>();
    return [answer = answer_](const Outcome* outcome) {
      const auto* read = std::get_if<ReadDone>(outcome);
      *answer = {answer_word(outcome), answer_text(outcome),
                 read != nullptr && read->item
                     ? std::optional(Bytes::copy_of(read->item->copy_of_value()))
                     : std::nullopt};
    };
  }

  Result<void> ask(const Request& request, const std::string& name) {
    const auto id = TRY(driver_.ask(request, next_answer()));
    last_request_ = id;
    if (names_.number_of(Names::Subject::kRequest, name))
      note(*line_, "an earlier request has this name, and keeps it for what this answer lacks");
    if (!name.empty()) names_.give(name, id);
    if (!line_->at)
      driver_.run_until(in(2 * (world_.desk().last_deadline() - driver_.now())),
                        [&] { return answer_->has_value(); });
    return {};
  }

  Result<void> elect(Server server) {
    const auto number = TRY(world_.number_of(server));
    if (const auto leader = world_.leader(); leader && server.number == Server::kLeader)
      note(*line_, "there is no election: " + id_of(*leader).name() + " already leads");
    const Servers others{((1U << driver_.size()) - 1) & ~Servers::of(number).bits};
    if (others != Servers()) {
      driver_.perform(Intercept{.kind = MessageKind::kPreVoteRequest,
                                .from = others,
                                .until_elected = true,
                                .lasts = patience()});
    }
    expect({.kind = Expect::Kind::kLeads, .server = {number}, .within = patience()});
    return {};
  }

  void expect(const Expect& expected) {
    if (expected.kind == Expect::Kind::kViolation) return;
    if (expected.kind == Expect::Kind::kAnswer) {
      audit_.examined(last_request_);
      etcd_.examined(asking_line_);
    }
    const auto holds = [&] { return objection(expected).empty(); };
    driver_.run_until(in(expected.within.value_or(line_->at ? Duration() : patience())), holds);
    require(expected);
    driver_.run_until(in(expected.lasts), [&] { return !holds(); });
    require(expected);
    note_hollow_success(expected);
  }

  void note_hollow_success(const Expect& expected) const {
    using enum Expect::Kind;
    const Expect::Kind kind = expected.kind;
    if (kind != kLeader && kind != kLeads && kind != kFollows && kind != kDown) return;
    const Node& node =
        driver_.node(kind == kLeader ? *world_.leader() : *world_.number_of(expected.server));
    if (node.paused) note(*line_, node.id.name() + " is paused, and only keeps its earlier role");
    if (kind == kDown && node.repair) note(*line_, node.id.name() + " runs, and repairs its disk");
  }

  void require(const Expect& expected) const {
    const std::string instead = objection(expected);
    check(instead.empty(), "expectation", [&] {
      return "line " + std::to_string(line_->number) + ": " + join_words(line_->words) + ", but " +
             instead +
             (line_->verb() == "elect" && world_.leader()
                  ? "; 'elect' deposes no leader, 'transfer' does"
                  : "");
    });
  }

  // Returns what is the case instead; an empty text if the expectation holds.
  std::string objection(const Expect& expected) const {
    using enum Expect::Kind;
    const auto leader = world_.leader();
    const std::string who_leads = leader ? id_of(*leader).name() + " leads" : "no server leads";
    if (expected.kind == kLeader || expected.kind == kNoLeader)
      return leader.has_value() == (expected.kind == kLeader) ? "" : who_leads;
    if (expected.kind == kKey) {
      const auto state = driver_.model().find(expected.text, driver_.checker().commit_index());
      if ((state ? std::optional(state->value) : std::nullopt) == expected.value) return {};
      return state ? "it is " + word_of(state->value.text()) : "it is absent";
    }
    if (expected.kind == kAnswer) {
      if (!answer_ || !*answer_) return "there is no answer";
      const auto& [word, text, value] = **answer_;
      const bool same = word == expected.text && (!expected.value || expected.value == value);
      return same ? "" : "the answer is: " + text;
    }
    const auto number = world_.number_of(expected.server);
    if (!number) return number.error().message;
    if (expected.kind == kLeads) return leader == *number ? "" : who_leads;
    return objection(expected, driver_.node(*number));
  }

  static std::string objection(const Expect& expected, const Node& node) {
    using enum Expect::Kind;
    const std::string& name = node.id.name();
    if (!node.disk && expected.kind != kDown) return name + " has no data";
    if (node.up() == (expected.kind == kDown)) return name + (node.up() ? " is up" : " is down");
    if (!node.up()) return {};
    const raft::Raft& raft = node.replica->raft();
    if (expected.kind == kFollows)
      return node.leads() ? name + " leads" : raft.leader() ? "" : name + " knows no leader";
    if (expected.kind == kLog)
      return terms_of_log(raft.log()) == expected.text ? ""
                                                       : "its log is " + terms_of_log(raft.log());
    const std::uint64_t found =
        expected.kind == kTerm ? raft.term().value() : raft.commit_index().value();
    return found == expected.number ? "" : "it is " + std::to_string(found);
  }

  Driver& driver_;
  const World& world_;
  const ReplayOptions& options_;
  Names names_{driver_.checker()};
  StepAudit audit_{driver_, options_.noted};
  EtcdSteps etcd_{driver_, options_.noted};
  const TraceLine* line_ = nullptr;
  const TraceLine* asking_line_ = nullptr;  // of the last request
  std::size_t lines_done_ = 0;
  bool last_unawaited_ = false;  // the last step was an action without an answer
  RequestId last_request_;
  std::shared_ptr<std::optional<Answered>> answer_;  // to the last request
};

}  // namespace

SimulationResult replay(const Trace& trace, const ReplayOptions& options) {
  ReplayOptions chosen = options;
  if (trace.recorded) chosen.noted = nullptr;
  return run_world(trace.setup, options.observe,
                   [&](Driver& driver) { Replayer(driver, chosen).run(trace); });
}

void judge_expected_violation(const Trace& trace, SimulationResult& result) {
  for (const TraceLine& line : trace.lines) {
    if (!expects_violation(line)) continue;
    if (!result.violation) {
      result.violation = {ExitCode::kSafety, "expectation",
                          "line " + std::to_string(line.number) + ": " + join_words(line.words) +
                              ", but all invariants held"};
    } else if (result.violation->invariant == line.words.at(2)) {
      result.violation.reset();
    }
    return;
  }
}

}  // namespace anchor::sim
