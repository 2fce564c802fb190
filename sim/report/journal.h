#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/actors/driver.h"
#include "sim/world/message_kind.h"
#include "sim/world/witness.h"

namespace anchor::sim {

// Everything that happened in a run, for people. It stays usable when the world is gone.
struct Journal {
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
    Instant at;
    std::size_t node;
    Status status;
    Terms terms;
  };
  struct Message {
    Instant sent;
    Instant ended;
    std::size_t from;
    std::size_t to;
    MessageKind kind;
    Fate fate;
    raft::Term term;
    raft::Index index;
    std::string detail;
  };
  // An action other than a request, or what happened to a node.
  struct Note {
    Instant at;
    std::optional<std::size_t> node;  // nullopt for an action
    std::string text;
    bool is_fault = true;  // listed among the run's faults
  };
  struct Call {
    Instant at;
    std::size_t node;
    std::string text;
    std::optional<Instant> answered{};
    std::string answer{};
    bool unserved = false;  // refused, or with an unknown outcome
  };
  struct Links {
    Instant at;
    std::string cut;  // a description; empty if none is cut
  };
  struct Entry {
    Instant at;
    std::size_t node;
    std::string text;
    std::optional<Instant> committed{};
  };
  // What a node was doing when the run ended.
  struct Activity {
    std::optional<std::size_t> node{};
    std::string what{};
    std::vector<std::string> inputs{};  // of its last step
  };

  std::size_t nodes = 0;
  std::vector<std::int32_t> drifts_ppm;  // by node
  Instant end{};
  // Each is in the order of time; messages by their ends.
  std::vector<State> states;
  std::vector<Message> messages;
  std::vector<Note> notes;
  std::vector<Call> calls;
  std::vector<Links> links;
  std::map<std::pair<raft::Index, raft::Term>, Entry> entries;
  Activity activity;
};

// Writes a journal.
class Chronicler final : private Witness {
 public:
  // Call before the world starts.
  void observe(Driver& driver);
  // Does not use the driver.
  Journal finish(Instant end);

 private:
  void performing(const Action& action, RequestId first) override;
  void noted(const Node& node, std::string_view what) override;
  void booted(const Node& node, const codec::StableState& stored) override;
  void stopped(const Node& node) override { follow(node); }
  void stepping(const Node& node, const std::vector<Input>& inputs) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void writing(const Node& node, const raft::PersistBatch& batch) override;
  void sending(const Node& node, const raft::Message& message) override;
  void passed(const Passage& passage) override;
  void links_changed() override;
  void requested(const Node& node, const ClientRequest& request) override;
  void answered(const Node& node, RequestId id, const Outcome* outcome) override;
  void watch_read(const Node& node, const Watch& watch, const WatchRead& read) override;

  void follow(const Node& node);
  void begin(const Node& node, std::string what);

  const World* world_ = nullptr;
  Journal journal_;
  std::vector<Journal::Status> statuses_;
  std::map<RequestId, std::size_t> calls_;
  raft::Index committed_;
};

std::string_view role_name(Journal::Role role);
std::string_view fate_text(Fate fate);

}  // namespace anchor::sim
