#include "sim/trace/replay.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "sim/actors/recovery_check.h"
#include "sim/trace/descriptions.h"
#include "sim/trace/grammar.h"
#include "sim/trace/names.h"

namespace anchor::sim {
namespace {

// Returns the terms of the entries after the snapshot, such as "1,2,2".
std::string terms_of_log(const raft::Log& log) {
  std::string terms;
  for (raft::Index index = log.base().index.next(); index <= log.last().index; ++index)
    terms += (terms.empty() ? "" : ",") + std::to_string(log.term_at(index)->value());
  return terms;
}

class Replayer {
 public:
  Replayer(Driver& driver, const ReplayOptions& options)
      : driver_(driver), world_(driver.world()), options_(options) {
    driver.world().add_witness(names_);
    if (options.until) driver.end_at(*options.until);
  }

  void run(const Trace& trace) {
    for (const TraceLine& line : trace.lines) {
      if (options_.last_line && line.number > *options_.last_line) return;
      if (line.at) driver_.run_until(*line.at);
      line_ = &line;
      const auto phrase = read_step(line.words, driver_.size(), &names_);
      // Only requests refer to answers.
      if (!phrase) answer_.reset();
      const Result<void> done = phrase ? take(phrase->step) : std::unexpected(phrase.error());
      if (!done && options_.skipped) options_.skipped(line, done.error().message);
    }
  }

 private:
  struct Answered {
    std::string text;
    std::optional<Bytes> value;
  };

  Instant in(Duration time) const { return driver_.now() + time; }
  // Returns how long a line without a time waits for what it expects.
  Duration patience() const { return 40 * world_.setup().raft.election_timeout; }

  Result<void> take(const TraceStep& step) {
    if (const auto* action = std::get_if<Action>(&step.what)) {
      if (!line_->at)
        driver_.run_until(in(patience()), [&] { return world_.has_roles_of(*action); });
      const auto* request = std::get_if<Request>(action);
      return request != nullptr ? ask(*request, step.name) : driver_.world().perform(*action);
    }
    if (const auto* wait = std::get_if<Wait>(&step.what)) driver_.run_until(in(wait->time));
    if (const auto* expected = std::get_if<Expect>(&step.what)) expect(*expected);
    if (const auto* election = std::get_if<Elect>(&step.what)) return elect(election->server);
    const auto* recover = std::get_if<Recover>(&step.what);
    if (recover != nullptr && !check_recovery(driver_, recover->load))
      return failure("no quorum has its data any more");
    return {};
  }

  Result<void> ask(const Request& request, const std::string& name) {
    answer_ = std::make_shared<std::optional<Answered>>();
    const auto id = driver_.ask(request, [answer = answer_](const Outcome* outcome) {
      const auto* read = std::get_if<ReadDone>(outcome);
      *answer = {answer_text(outcome),
                 read != nullptr && read->item
                     ? std::optional(Bytes::copy_of(as_text(read->item->value())))
                     : std::nullopt};
    });
    if (!id) return std::unexpected(id.error());
    if (!name.empty()) names_.give(name, *id);
    if (!line_->at)
      driver_.run_until(in(2 * (world_.desk().last_deadline() - driver_.now())),
                        [&] { return answer_->has_value(); });
    return {};
  }

  Result<void> elect(Server server) {
    const auto number = world_.number_of(server);
    if (!number) return std::unexpected(number.error());
    const Servers others{((1U << driver_.size()) - 1) & ~Servers::of(*number).bits};
    if (others != Servers()) {
      driver_.perform(Intercept{.kind = MessageKind::kPreVoteRequest,
                                .from = others,
                                .until_elected = true,
                                .lasts = patience()});
    }
    expect({.kind = Expect::Kind::kLeads, .server = {*number}, .within = patience()});
    return {};
  }

  void expect(const Expect& expected) {
    if (expected.kind == Expect::Kind::kViolation) return;
    const auto holds = [&] { return objection(expected).empty(); };
    driver_.run_until(in(expected.within.value_or(line_->at ? Duration() : patience())), holds);
    require(expected);
    driver_.run_until(in(expected.lasts), [&] { return !holds(); });
    require(expected);
  }

  void require(const Expect& expected) const {
    const std::string instead = objection(expected);
    check(instead.empty(), "expectation", [&] {
      return "line " + std::to_string(line_->number) + ": " + join_words(line_->words) + ", but " +
             instead;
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
      const auto& [text, value] = **answer_;
      const bool same = text.substr(0, text.find_first_of(" :")) == expected.text &&
                        (!expected.value || expected.value == value);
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
  const TraceLine* line_ = nullptr;
  std::shared_ptr<std::optional<Answered>> answer_;  // to the last request
};

}  // namespace

SimulationResult replay(const Trace& trace, const ReplayOptions& options) {
  return run_world(trace.setup, options.observe,
                   [&](Driver& driver) { Replayer(driver, options).run(trace); });
}

void judge_expected_violation(const Trace& trace, SimulationResult& result) {
  for (const TraceLine& line : trace.lines) {
    if (line.verb() != "expect" || line.words.at(1) != "violation") continue;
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
