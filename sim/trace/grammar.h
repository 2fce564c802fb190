#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/result.h"
#include "sim/actors/profile.h"
#include "sim/trace/syntax.h"
#include "sim/world/action.h"

namespace anchor::sim {

struct Wait {
  Duration time{};
};

// Does nothing; with a time, it keeps the run going until then.
struct End {};

// Drops the other servers' requests for votes until this one leads.
struct Elect {
  Server server{};
};

struct Recover {
  Load load{};
};

struct Expect {
  // The first kinds are about `server`.
  enum class Kind : std::uint8_t {
    kLeads,
    kFollows,
    kDown,
    kTerm,
    kCommit,
    kLog,
    kLeader,
    kNoLeader,
    kKey,
    kAnswer,
    kViolation
  };

  Kind kind = Kind::kLeader;
  Server server{};
  std::uint64_t number = 0;
  // The terms of a log, a key, the first word of an answer, or an invariant.
  std::string text{};
  std::optional<Bytes> value{};
  // It must come to hold within this time, and then hold for that time.
  std::optional<Duration> within{};
  Duration lasts{};
};

// What a line of a trace says, after its time.
struct TraceStep {
  std::variant<Action, Wait, End, Elect, Recover, Expect> what;
  std::string name{};  // of a request
};

// A line that was read or written.
struct Phrase {
  TraceStep step;
  Words words;
  std::vector<Syntax::Span> optional_parts;
  std::vector<std::string> used_names;
  std::vector<std::string> notes;
};

// Without `names`, any name is accepted, and numbers are written.
Result<Phrase> read_step(const Words& words, std::size_t servers, const Names* names = nullptr);
Phrase write_step(TraceStep step, const Names* names = nullptr);

// Returns whether a line that begins with this word belongs to the head of a trace.
bool is_setting(const std::string& word);
Result<void> read_setting(const Words& words, Setup& setup);
// Returns a line for each setting that differs from the default.
std::vector<Words> write_settings(Setup setup);
// Returns the first words of all kinds of lines.
std::vector<std::string> all_verbs();

}  // namespace anchor::sim
