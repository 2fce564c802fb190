#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/actors/driver.h"
#include "sim/report/journal.h"
#include "sim/trace/descriptions.h"
#include "sim/trace/replay.h"

namespace anchor::sim {

// Writes a journal.
class Chronicler final : private Witness {
 public:
  // Makes a replay with these options report its lines. Call before observe(). The trace must
  // outlive the replay.
  void read_along(const Trace& trace, ReplayOptions& options);
  // Call before the world starts.
  void observe(Driver& driver);
  // Does not use the driver.
  Journal finish(Instant end);

 private:
  void performing(const Action& action, RequestId first) override;
  void noted(const Node& node, std::string_view what) override;
  void booted(const Node& node, const codec::StableState& stored) override;
  void stopped(const Node& node) override;
  void stepping(const Node& node, const std::vector<Input>& inputs) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void writing(const Node& node, const raft::PersistBatch& batch) override;
  void sending(const Node& node, const raft::Message& message) override;
  void passed(const Passage& passage) override;
  void links_changed() override;
  void requested(const Node& node, const ClientRequest& request) override;
  void answered(const Node& node, RequestId id, const Outcome* outcome) override;
  void etcd_event(const Node& node, const EtcdEvent& event) override;
  void watch_opened(const Watch& watch) override;
  void watch_read(const Node& node, const Watch& watch, const WatchRead& read) override;

  Moment moment_of(Instant time) const;
  Moment now() const { return moment_of(world_->now()); }
  // Makes what follows later than what has happened, within the world's present microsecond.
  void tick();
  bool electing() const;
  void note(const Node& node, std::string_view what, Journal::NoteKind kind);
  void fault_took_effect();
  // Returns the call's place in the journal.
  std::size_t begin_call(const Node& node, std::string text, bool writes);
  void end_call(const Node& node, std::size_t place, const Outcome* outcome);
  void etcd_called(const Node& node, std::uint64_t client, const EtcdMethod& method);
  void deliver(const Node& node, std::uint64_t watcher, const StreamNews& news);
  void end_watch(std::uint64_t watcher, const char* why);
  void end_watches(const Node& node, const char* why);
  void follow(const Node& node);
  void follow_lease(const Node& node);
  void begin(const Node& node, std::string what);

  const World* world_ = nullptr;
  Journal journal_;
  std::vector<Journal::Status> statuses_;
  bool leases_matter_ = false;
  const Trace* trace_ = nullptr;
  // These numbers are places in the journal's lists.
  std::optional<std::size_t> step_;
  std::optional<std::size_t> fault_;  // that is being performed
  std::map<RequestId, std::size_t> calls_;
  std::map<std::uint64_t, std::size_t> etcd_calls_;  // by client
  std::map<std::uint64_t, std::size_t> watches_;     // the open ones, by watcher
  std::map<std::size_t, std::size_t> leases_;        // the last one, by node
  // Requests from this one on are made by a server, and not by the current step.
  RequestId after_step_;
  std::map<RequestId, std::string> servers_requests_;  // unanswered, with their texts
  std::set<std::size_t> idle_clients_;
  // The nanoseconds that tick() has added.
  std::map<Instant, Moment::duration> added_;
  raft::Index committed_;
};

}  // namespace anchor::sim
