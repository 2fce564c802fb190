#include "sim/trace/grammar.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/similar_word.h"
#include "core/base/text.h"
#include "sim/checks/promises.h"
#include "sim/trace/etcd_grammar.h"
#include "sim/trace/request_grammar.h"
#include "sim/trace/synonyms.h"

namespace anchor::sim {
namespace {

// --- Actions ------------------------------------------------------------------------------------

void describe_step(Syntax& syntax, Crash& crash) {
  constexpr auto kMoments = std::to_array<std::string_view>(
      {"now", "step", "change", "write", "written", "file-operation"});
  syntax.operand(crash.server);
  syntax.flag("power", crash.power_lost);
  syntax.flag("keeps-log", crash.surviving, Surviving::kDatabase);
  syntax.flag("keeps-all", crash.surviving, Surviving::kEverything);
  syntax.option_with("on", crash.moment != CrashMoment::kNow,
                     [&] { syntax.choose(crash.moment, kMoments); });
  syntax.option("skip", crash.skips);
  syntax.option_with("parts", crash.parts != 0,
                     [&] { syntax.convert(crash.parts, 0, Crash::kParts); });
  syntax.option("for", crash.down);
}

void describe_step(Syntax& syntax, Stop& stop) {
  syntax.operand(stop.server);
  syntax.option("drain", stop.drain, Stop().drain);
  syntax.option("for", stop.down);
}

void describe_step(Syntax& syntax, Configure& configure) {
  syntax.operand(configure.server);
  syntax.option("election-timeout", configure.election_timeout);
  syntax.option_with("level", configure.feature_level != kv::kFeatureLevel,
                     [&] { syntax.convert(configure.feature_level, 1, kv::kFeatureLevel); });
  syntax.option_with("priority", configure.leader_priority != 0,
                     [&] { syntax.convert(configure.leader_priority, 0, UINT32_MAX); });
  syntax.flag("force-new-cluster", configure.forces);
  syntax.flag("give-up-commit", configure.gives_up_commit);
  OwnLimits& own = configure.limits;
  syntax.option("heartbeat-interval", own.heartbeat_interval);
  syntax.option("digest-interval", own.digest_interval);
  syntax.option("append-bytes", own.append_bytes);
  syntax.option("window-messages", own.window_messages);
  syntax.option("snapshot-bytes", own.snapshot_bytes);
  syntax.option("apply-bytes", own.apply_bytes);
  syntax.option("work-per-step", own.work_per_step);
}

void describe_step(Syntax& syntax, Starve& starve) {
  syntax.operand(starve.server);
  syntax.option("runs", starve.runs, Starve().runs);
  syntax.option("every", starve.every, Starve().every);
  if (std::min(starve.runs, starve.every) < 1ms)
    Syntax::fail("'runs' and 'every' are at least 1ms");
  syntax.option("for", starve.lasts);
}

void describe_step(Syntax& syntax, JumpClock& jump) {
  syntax.operand(jump.server);
  syntax.operand(jump.forward);
}

void describe_step(Syntax& syntax, SetWallClock& set) {
  syntax.operand(set.server);
  syntax.option("ahead", set.ahead);
  syntax.option("behind", set.behind);
}

void describe_step(Syntax& syntax, SlowDisk& slow) {
  syntax.operand(slow.server);
  syntax.operand(slow.most);
  syntax.option("for", slow.lasts);
}

void describe_step(Syntax& syntax, SetSyncs& syncs) {
  syntax.operand(syncs.servers);
  syntax.operand(syncs.average);
  syntax.option("for", syncs.lasts);
}

void describe_step(Syntax& syntax, SetRoom& room) {
  constexpr auto kRooms = std::to_array<std::string_view>(
      {"ample", "short-of-disk", "short-of-memory", "tight-memory"});
  syntax.operand(room.server);
  if (syntax.at_operands()) syntax.choose(room.room, kRooms);
  syntax.option("for", room.lasts);
}

void describe_step(Syntax& syntax, Damage& damage) {
  syntax.operand(damage.server);
  syntax.flag("sessions", damage.of_sessions);
  syntax.option("for", damage.down);
}

void describe_step(Syntax& syntax, Rot& rot) {
  constexpr auto kParts = std::to_array<std::string_view>(
      {"record", "snapshot", "hard-state", "database", "last-commit", "torn-commit"});
  syntax.operand(rot.server);
  if (syntax.at_operands()) syntax.choose(rot.decay.part, kParts);
  syntax.flag("cut", rot.decay.harm, Decay::Harm::kCut);
  syntax.flag("deleted", rot.decay.harm, Decay::Harm::kDeleted);
  syntax.flag("swapped", rot.decay.harm, Decay::Harm::kSwapped);
  syntax.option_with("place", rot.decay.place != 0,
                     [&] { syntax.convert(rot.decay.place, 0, UINT32_MAX); });
  syntax.flag("running", rot.running);
  syntax.option("for", rot.down);
}

void describe_step(Syntax& syntax, Vanish& vanish) {
  constexpr auto kFiles = std::to_array<std::string_view>({"snapshots", "log", "both"});
  syntax.operand(vanish.server);
  if (syntax.at_operands()) syntax.choose(vanish.what, kFiles);
  syntax.option("for", vanish.lasts);
}

void describe_step(Syntax& syntax, StartCopy& start) {
  syntax.flag("in-place", start.in_place);
  syntax.option("for", start.lasts);
}

void check_no_others(Servers first) {
  if (first.has(Servers::kOthers)) Syntax::fail("'others' needs servers before it");
}

void describe_step(Syntax& syntax, Cut& cut) {
  syntax.operand(cut.first);
  check_no_others(cut.first);
  syntax.keyword("from");
  syntax.operand(cut.second);
  syntax.flag("one-way", cut.one_way);
  syntax.option_with("above-bytes", cut.above_bytes != 0,
                     [&] { syntax.convert(cut.above_bytes, 1, UINT32_MAX); });
  syntax.option("for", cut.lasts);
}

void describe_step(Syntax& syntax, SetLink& link) {
  syntax.operand(link.first);
  check_no_others(link.first);
  syntax.keyword("to");
  syntax.operand(link.second);
  syntax.option("rtt", link.round_trip);
  syntax.option("bandwidth", link.bandwidth);
  syntax.option("for", link.lasts);
}

void describe_step(Syntax& syntax, Reset& reset) {
  syntax.operand(reset.from);
  syntax.keyword("to");
  syntax.operand(reset.to);
}

void describe_step(Syntax& syntax, Intercept& intercept) {
  if (syntax.at_operands()) syntax.choose(intercept.kind, kMessageKinds);
  if (intercept.effect != Intercept::Effect::kDrop) {
    syntax.keyword(intercept.effect == Intercept::Effect::kDelay ? "by" : "after");
    syntax.operand(intercept.late);
  }
  syntax.option("from", intercept.from, Servers::all());
  check_no_others(intercept.from);
  syntax.option("to", intercept.to, Servers::all());
  syntax.option("term", intercept.term);
  syntax.option("index", intercept.index);
  syntax.option("count", intercept.count);
  syntax.flag("until-elected", intercept.until_elected);
  syntax.option("for", intercept.lasts);
}

void describe_step(Syntax& syntax, Request& request) {
  constexpr std::uint64_t kMostClients = 10'000;
  syntax.option("at", request.server, Server{Server::kLeader});
  describe(syntax, request.body);
  syntax.option("as", request.caller);
  syntax.option("timeout", request.timeout, Request().timeout);
  syntax.option_with("clients", request.clients != 1,
                     [&] { syntax.convert(request.clients, 1, kMostClients); });
  if (verb_of(request.body) == "add") syntax.flag("never-starts", request.never_starts);
}

void describe_step(Syntax& syntax, Watch& watch) {
  syntax.operand(watch.range);
  syntax.option("at", watch.server, Server{Server::kLeader});
  syntax.option("watcher", watch.watcher);
  syntax.option("since", watch.from);
  syntax.flag("no-puts", watch.hides_puts);
  syntax.flag("no-deletes", watch.hides_deletes);
  syntax.option("as", watch.caller);
  syntax.option("every", watch.every, Watch().every);
  if (watch.every < 1ms) Syntax::fail("a watcher reads at most every 1ms");
  syntax.option_with("bytes", watch.bytes != Watch().bytes,
                     [&] { syntax.convert(watch.bytes, 1); });
  syntax.flag("whole-revisions", watch.whole_revisions);
  syntax.flag("drains", watch.drains);
}

void describe_step(Syntax& syntax, EtcdCall& call) {
  describe_etcd(syntax, call);
}

// --- Steps of the replay ------------------------------------------------------------------------

void describe_step(Syntax& syntax, Recover& recover) {
  const Load usual;
  Load& load = recover.load;
  const auto number = [&](const char* name, std::uint64_t Load::* field, std::uint64_t least,
                          std::uint64_t most) {
    syntax.option_with(name, load.*field != usual.*field,
                       [&] { syntax.convert(load.*field, least, most); });
  };
  number("clients", &Load::clients, 1, 64);
  number("watchers", &Load::watchers, 0, 64);
  number("keys", &Load::keys, 1, 10'000);
  number("value-bytes", &Load::value_bytes_most, 1, kv::kValueBytes);
  number("reads", &Load::reads, 0, 100);
  number("lease-reads", &Load::lease_reads, 0, 100);
  syntax.option("think", load.think_most, usual.think_most);
  if (load.think_most < 10ms || load.think_most > 500ms)
    Syntax::fail("clients think from 10ms to 500ms");
}

void convert_expectation(Syntax& syntax, Expect& expect) {
  using enum Expect::Kind;
  constexpr auto kOfServer =
      std::to_array<std::string_view>({"leads", "follows", "down", "term", "commit", "log"});
  constexpr auto kOfCluster =
      std::to_array<std::string_view>({"a-leader", "no-leader", "key", "answer", "violation"});
  bool of_cluster = false;
  for (std::size_t i = 0; i < kOfCluster.size() && !of_cluster; ++i) {
    const auto kind = static_cast<Expect::Kind>(kOfServer.size() + i);
    of_cluster = syntax.next_is(kOfCluster.at(i), expect.kind == kind);
    if (of_cluster) expect.kind = kind;
  }
  if (!of_cluster) {
    syntax.convert(expect.server);
    syntax.choose(expect.kind, kOfServer);
  }
  if (expect.kind == kTerm || expect.kind == kCommit) syntax.convert(expect.number);
  if (expect.kind == kAnswer) {
    constexpr auto kAnswers = std::to_array<std::string_view>(
        {"ok", "found", "absent", "failed", "busy", "denied", "refused", "unknown"});
    auto number =
        static_cast<std::size_t>(std::ranges::find(kAnswers, expect.text) - kAnswers.begin());
    syntax.choose(number, kAnswers);
    expect.text = kAnswers.at(number);
  } else if (expect.kind == kLog || expect.kind >= kKey) {
    syntax.convert(expect.text);
  }
  if (expect.kind == kViolation && promise_of(expect.text) == nullptr)
    Syntax::fail("there is no invariant " + harmless(expect.text) + "; replay prints the right id");
  if (expect.kind != kKey && expect.kind != kAnswer) return;
  if (syntax.next_is("is", expect.value.has_value()))
    return syntax.convert(syntax.reads() ? expect.value.emplace() : *expect.value);
  if (expect.kind == kKey) syntax.keyword("absent");
}

void describe_step(Syntax& syntax, Expect& expect) {
  if (syntax.at_operands()) convert_expectation(syntax, expect);
  syntax.option("within", expect.within);
  syntax.option("for", expect.lasts);
}

void describe_step(Syntax& syntax, Abandon& abandon) {
  syntax.operand(abandon.request);
  syntax.flag("half", abandon.may_listen);
}

// The steps whose fields have the usual names.
template <typename Step>
void describe_step(Syntax& syntax, Step& step) {
  if constexpr (requires { step.server; }) syntax.operand(step.server);
  if constexpr (requires { step.servers; }) syntax.operand(step.servers);
  if constexpr (requires { step.time; }) syntax.operand(step.time);
  if constexpr (requires { step.lasts; }) syntax.option("for", step.lasts);
}

void describe_step(Syntax& syntax, Action& action) {
  std::visit([&](auto& kind) { describe_step(syntax, kind); }, action);
}

std::string_view verb_of_step(const TraceStep& step) {
  constexpr auto kSteps =
      std::to_array<std::string_view>({"", "wait", "end", "elect", "recover", "expect"});
  constexpr auto kActions = std::to_array<std::string_view>(
      {"crash",     "restart", "configure",  "pause",   "resume",    "jump-clock", "move",
       "slow-disk", "room",    "wipe",       "damage",  "copy-disk", "start-copy", "clone",
       "cut",       "heal",    "reset",      "connect", "",          "calm",       "",
       "abandon",   "watch",   "rot",        "etcd",    "vanish",    "link",       "syncs",
       "starve",    "purge",   "wall-clock", "stop"});
  constexpr auto kEffects = std::to_array<std::string_view>({"drop", "delay", "repeat"});
  static_assert(kActions.size() == std::variant_size_v<Action>);
  const auto* action = std::get_if<Action>(&step.what);
  if (const auto* request = std::get_if<Request>(action)) return verb_of(request->body);
  if (const auto* intercept = std::get_if<Intercept>(action))
    return kEffects.at(static_cast<std::size_t>(intercept->effect));
  return action != nullptr ? kActions.at(action->index()) : kSteps.at(step.what.index());
}

// Has an empty step for each verb.
struct Prototypes {
  Prototypes() {
    using enum Intercept::Effect;
    steps = {{Wait()}, {End()}, {Elect()}, {Recover()}, {Expect()}};
    for (const Action& action : std::vector<Action>{Crash(),
                                                    Restart(),
                                                    Configure(),
                                                    Pause(),
                                                    Resume(),
                                                    JumpClock(),
                                                    Move(),
                                                    SlowDisk(),
                                                    SetRoom(),
                                                    Wipe(),
                                                    Damage(),
                                                    CopyDisk(),
                                                    StartCopy(),
                                                    Clone(),
                                                    Cut(),
                                                    Heal(),
                                                    Reset(),
                                                    Connect(),
                                                    Intercept{kDrop},
                                                    Intercept{kDelay},
                                                    Intercept{kRepeat},
                                                    Calm(),
                                                    Abandon(),
                                                    EtcdCall(),
                                                    Watch(),
                                                    Rot(),
                                                    Vanish(),
                                                    SetLink(),
                                                    SetSyncs(),
                                                    Starve(),
                                                    Purge(),
                                                    SetWallClock(),
                                                    Stop()}) {
      steps.push_back({action});
    }
    for (const RequestBody& body : request_prototypes()) steps.push_back({Request{.body = body}});
    for (const TraceStep& step : steps) verbs.push_back(verb_of_step(step));
  }

  std::vector<TraceStep> steps;
  std::vector<std::string_view> verbs;
};

const Prototypes& prototypes() {
  static const Prototypes kAll;
  return kAll;
}

Phrase convert_step(Syntax syntax, TraceStep step) {
  syntax.sentence([&] {
    if (syntax.at_operands()) syntax.keyword(verb_of_step(step));
    std::visit([&](auto& kind) { describe_step(syntax, kind); }, step.what);
    if (std::get_if<Request>(std::get_if<Action>(&step.what)) != nullptr)
      syntax.option("named", step.name);
  });
  if (parse_number(step.name)) Syntax::fail("a number cannot be a name");
  if (step.name == "latest") syntax.note("as a revision, 'latest' does not mean this request");
  return {std::move(step), syntax.words(), syntax.optional_parts(), syntax.used_names(),
          syntax.notes()};
}

// --- The head -----------------------------------------------------------------------------------

template <typename Visit>
void visit_background_settings(const Visit& visit) {
  const auto of_background = [&](const char* name, auto field) {
    visit(name, [field](Setup& setup) -> auto& { return setup.background.*field; });
  };
  of_background("shortest-delay", &Background::delay_least);
  of_background("longest-delay", &Background::delay_most);
  of_background("ordered-links", &Background::ordered_links);
  of_background("bandwidth", &Background::bandwidth);
  of_background("queue", &Background::queue);
  of_background("packet-loss", &Background::packet_loss_ppm);
  of_background("loss", &Background::loss_ppm);
  of_background("duplicates", &Background::duplicate_ppm);
  of_background("corruption", &Background::corrupt_ppm);
  of_background("stragglers", &Background::straggler_ppm);
  of_background("longest-straggler", &Background::straggler_most);
  of_background("shortest-write", &Background::disk_least);
  of_background("longest-write", &Background::disk_most);
  of_background("counts-syncs", &Background::counts_syncs);
  of_background("disk-bytes-per-second", &Background::disk_bytes_per_second);
  of_background("longest-slice", &Background::slice_most);
  of_background("single-inputs", &Background::single_inputs);
  of_background("longest-job", &Background::job_most);
  of_background("damaged-records", &Background::damaged_record_ppm);
  of_background("failed-saves", &Background::failed_save_ppm);
  of_background("clock-drift", &Background::drift_ppm);
  of_background("drift-at-bound", &Background::drift_at_bound);
}

// Calls `visit` with the name of each setting and a function that selects it in a setup.
template <typename Visit>
void visit_settings(const Visit& visit) {
  const auto of_setup = [&](const char* name, auto field) {
    visit(name, [field](Setup& setup) -> auto& { return setup.*field; });
  };
  const auto of_raft = [&](const char* name, auto field) {
    visit(name, [field](Setup& setup) -> auto& { return setup.raft.*field; });
  };
  of_setup("seed", &Setup::seed);
  of_setup("servers", &Setup::nodes);
  of_setup("spares", &Setup::spares);
  of_setup("restored-keys", &Setup::restored_keys);
  of_setup("taken-over", &Setup::taken_over);
  of_setup("feature-level", &Setup::first_level);
  of_raft("election-timeout", &raft::Options::election_timeout);
  of_raft("heartbeat-interval", &raft::Options::heartbeat_interval);
  of_raft("ping-interval", &raft::Options::ping_interval);
  of_raft("max-clock-drift", &raft::Options::max_clock_drift_ppm);
  of_raft("append-bytes", &raft::Options::append_bytes);
  of_raft("window-messages", &raft::Options::window_messages);
  of_raft("window-bytes", &raft::Options::window_bytes);
  of_raft("uncommitted-bytes", &raft::Options::uncommitted_bytes);
  of_raft("tail-bytes", &raft::Options::tail_bytes);
  of_raft("trailing-bytes", &raft::Options::trailing_bytes);
  of_raft("log-bytes", &raft::Options::log_bytes);
  of_raft("snapshot-chunk-bytes", &raft::Options::snapshot_chunk_bytes);
  of_raft("snapshot-window-bytes", &raft::Options::snapshot_window_bytes);
  of_raft("snapshot-bytes-per-second", &raft::Options::snapshot_bytes_per_second);
  of_setup("snapshot-bytes", &Setup::snapshot_bytes);
  of_setup("long-log-bytes", &Setup::long_log_bytes);
  of_setup("two-states-bytes", &Setup::two_states_bytes);
  of_setup("memory-bytes", &Setup::memory_bytes);
  of_setup("apply-bytes", &Setup::apply_bytes);
  of_setup("work-per-step", &Setup::work_per_step);
  of_setup("unapplied-work", &Setup::unapplied_work);
  of_setup("waiting-requests", &Setup::waiting_requests);
  of_setup("waiting-bytes", &Setup::waiting_bytes);
  of_setup("digest-interval", &Setup::digest_interval);
  of_setup("training-bytes", &Setup::training_bytes);
  of_setup("compression-pause", &Setup::compression_pause);
  of_setup("dictionary-grace", &Setup::dictionary_grace);
  visit_background_settings(visit);
  of_setup("torn-commit-grace", &Setup::torn_commit_grace);
  of_setup("refusals", &Setup::refusals);
  of_setup("damaged-states", &Setup::damaged_states);
  of_setup("clock-jumps", &Setup::clock_jumps);
  of_setup("trusts-any-clock", &Setup::trusts_any_clock);
  of_setup("waits-for-harm", &Setup::waits_for_harm);
  of_setup("steady", &Setup::steady);
}

void convert_settings(Syntax& syntax, Setup& setup) {
  Setup usual;
  syntax.sentence([&] {
    visit_settings([&](const char* name, const auto& field) {
      auto& value = field(setup);
      using T = std::remove_reference_t<decltype(value)>;
      syntax.option_with(name, value != field(usual), [&] {
        if constexpr (std::same_as<T, bool>) {
          value = true;
        } else if constexpr (std::same_as<T, std::uint32_t>) {
          syntax.percent(value);
        } else {
          syntax.convert(value);
        }
      });
    });
  });
}

}  // namespace

Result<Phrase> read_step(const Words& words, std::size_t servers, const Names* names) {
  if (words.empty()) return failure("expected a step after the time");
  const std::vector<std::string_view>& verbs = prototypes().verbs;
  const auto verb = std::ranges::find(verbs, words.front());
  if (verb == verbs.end()) {
    const auto similar = similar_word(words.front(), all_verbs());
    return failure(
        "unknown word " + harmless(in_quotes(words.front())) +
        (similar ? "; did you mean '" + *similar + "'?" : "; see docs/internals/traces.md"));
  }
  try {
    return convert_step(Syntax::reader(words, servers, names),
                        prototypes().steps[verb - verbs.begin()]);
  } catch (const Syntax::Mistake& mistake) {
    return failure(mistake.message);
  }
}

Phrase write_step(TraceStep step, const Names* names) {
  return convert_step(Syntax::writer(names), std::move(step));
}

bool is_setting(const std::string& word) {
  bool found = false;
  visit_settings([&](const char* name, const auto& /*field*/) { found = found || word == name; });
  return found;
}

Result<void> read_setting(const Words& words, Setup& setup) {
  try {
    Syntax syntax = Syntax::reader(words, 0, nullptr);
    convert_settings(syntax, setup);
  } catch (const Syntax::Mistake& mistake) {
    return failure(mistake.message);
  }
  return {};
}

std::vector<Words> write_settings(Setup setup) {
  Syntax syntax = Syntax::writer(nullptr);
  convert_settings(syntax, setup);
  std::vector<Words> lines;
  const auto at = [&](std::size_t place) {
    return syntax.words().begin() + static_cast<std::ptrdiff_t>(place);
  };
  for (const auto& [begin, end] : syntax.optional_parts()) lines.emplace_back(at(begin), at(end));
  return lines;
}

std::vector<std::string> all_verbs() {
  std::vector<std::string> verbs(prototypes().verbs.begin(), prototypes().verbs.end());
  visit_settings([&](const char* name, const auto& /*field*/) { verbs.emplace_back(name); });
  for (std::string& synonym : all_synonyms()) verbs.push_back(std::move(synonym));
  return verbs;
}

}  // namespace anchor::sim
