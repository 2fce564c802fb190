#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "sim/trace/story.h"
#include "sim/world/message_kind.h"
#include "sim/world/witness.h"

namespace anchor::sim {

// A time in a journal. The world counts microseconds, and several steps of a trace, or a request
// and its end, may share one. Each then gets a nanosecond, so that their order shows.
using Moment = std::chrono::time_point<Instant::clock, std::chrono::nanoseconds>;

inline Instant instant_of(Moment moment) {
  return std::chrono::floor<Duration>(moment);
}

// Everything that happened in a run, for people. It stays usable when the world is gone.
struct Journal {
  // page/run.js has the values of all these enumerations, in the same order.
  enum class Role : std::uint8_t {
    kAbsent,
    kDown,
    kFollower,
    kLearner,
    kPreCandidate,
    kCandidate,
    kLeader
  };
  enum class Trouble : std::uint8_t { kNone, kPaused, kSlowDisk, kShortage };
  enum class Ending : std::uint8_t {
    kOk,
    kFailed,   // the store has answered no, as to a condition that does not hold
    kRefused,  // not served, and certainly without effect
    kUnknown,
    kWaiting,
  };
  enum class NoteKind : std::uint8_t {
    kEvent,     // of a server's ordinary work
    kIncident,  // a fault's effect on a server, or its end
    kFault,     // an action
    kCause,     // a fault whose effect follows as an incident or as a change of the links
    kStep,      // an action that is no fault
  };
  // The terms of a log: each term with the index of its first entry.
  using Terms = std::vector<std::pair<raft::Term, raft::Index>>;

  struct Status {
    Role role = Role::kAbsent;
    Trouble trouble = Trouble::kNone;
    raft::Term term{};
    raft::Index commit{};
    raft::Index base{};  // of the log
    raft::LogPosition last{};
    friend bool operator==(const Status&, const Status&) = default;
  };
  struct State {
    Moment at;
    std::size_t node;
    Status status;
    Terms terms;
  };
  // A time in which a leader believes, by its own clock, that it may answer reads alone.
  struct Lease {
    Moment at;
    Moment end;  // may be after the end of the run
    std::size_t node;
  };
  struct Message {
    Moment sent;
    Moment ended;
    std::size_t from;
    std::size_t to;
    MessageKind kind;
    Fate fate;
    raft::Term term;
    raft::Index index;
    std::string detail;
    bool arranged;  // dropped for the step `elect`
  };
  // An action other than a request, or what happened to a node.
  struct Note {
    Moment at;
    std::optional<std::size_t> node;  // nullopt for an action
    std::string text;
    NoteKind kind;
    std::optional<std::size_t> step{};  // of an action, in `steps`
    bool outage = false;                // a crash, pause or cut
  };
  struct Call {
    Moment at;
    // Requests do not name their clients. Each goes to the first client that waits for no answer.
    std::size_t client;
    std::size_t node;
    std::string text;
    bool writes;
    std::optional<std::size_t> step;
    Ending ending = Ending::kWaiting;
    Moment ended{};  // without an answer, the end of the run
    std::string answer = "no answer yet";

    Duration latency() const { return instant_of(ended) - instant_of(at); }
  };
  // A watcher's connection to a server.
  struct Watching {
    Moment at;
    std::uint64_t watcher;
    std::size_t node;
    std::string text;
    std::optional<std::size_t> step;
    std::optional<Moment> ended{};
    std::string state = "still open";  // or why it has ended
    std::uint64_t changes = 0;
    std::string last_change{};
  };
  // Changes that a watcher has read.
  struct Delivery {
    Moment at;
    std::uint64_t watcher;
    std::size_t node;
    std::string text;
  };
  // A line of the trace. The steps of a seed are its actions.
  struct Step {
    std::optional<Moment> at;  // nullopt if the run has ended before it
    std::size_t line;          // zero without a file
    std::string text;
    std::string skipped{};  // the reason
    std::string notes{};    // why it did not do what it says
  };
  struct Links {
    Moment at;
    std::string cut;  // a description; empty if none is cut
    Servers cut_off;  // the smaller side of each cut
  };
  struct Entry {
    Moment at;
    std::size_t node;
    std::string text;
    std::optional<Moment> committed{};
  };
  // What a node was doing when the run ended.
  struct Activity {
    std::optional<std::size_t> node{};
    std::string what{};
    std::vector<std::string> inputs{};  // of its last step
  };

  std::size_t nodes = 0;
  std::vector<std::int32_t> drifts_ppm;  // by node
  std::vector<std::string> settings;     // the head of the trace
  Story story{};
  Moment end{};
  std::string excuse{};  // as in SimulationResult
  // Each is in the order of time; messages by their ends.
  std::vector<State> states;
  std::vector<Lease> leases;  // empty unless clocks drift or a client reads by lease
  std::vector<Message> messages;
  std::vector<Note> notes;
  std::vector<Call> calls;
  std::vector<Watching> watches;
  std::vector<Delivery> deliveries;
  std::vector<Step> steps;
  std::vector<Links> links;
  std::map<std::pair<raft::Index, raft::Term>, Entry> entries;
  Activity activity;
};

std::string_view role_name(Journal::Role role);
std::string_view trouble_name(Journal::Trouble trouble);
std::string_view fate_text(Fate fate);

}  // namespace anchor::sim
