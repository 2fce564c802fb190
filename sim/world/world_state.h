#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/world/choices.h"
#include "sim/world/fault_counts.h"
#include "sim/world/network.h"
#include "sim/world/setup.h"
#include "sim/world/simulated_node.h"
#include "sim/world/timeline.h"
#include "sim/world/witness.h"

namespace anchor::sim {

// What the parts of a world share. Each part holds a reference to it.
struct WorldState {
  explicit WorldState(const Setup& its_setup);
  WorldState(const WorldState&) = delete;
  WorldState& operator=(const WorldState&) = delete;

  Instant now() const { return timeline.now(); }
  void count(FaultCounts::Kind kind, std::uint64_t times = 1) { counts.of[kind] += times; }
  // Calls this function of each witness.
  template <typename Function, typename... Arguments>
  void tell(Function function, const Arguments&... arguments) {
    for (Witness* witness : witnesses) (witness->*function)(arguments...);
  }
  void note(const Node& node, std::string_view what) { tell(&Witness::noted, node, what); }

  // Returns the leader of the latest term among these servers; nullopt if none of them leads.
  std::optional<std::size_t> leader(Servers among = Servers::all()) const;

  void wake(Node& node, Instant at);
  // Wakes the node soon. Inputs that arrive until then form one batch, as in a turn of a busy loop.
  void wake_within_turn(Node& node);
  void give(Node& node, Input input);
  // Runs the event after `delay`, unless the node's process has ended by then.
  template <typename Event>
  void in_process(Node& node, Duration delay, Event event) {
    timeline.after(delay, [this, &node, process = node.process_number, event = std::move(event)] {
      if (node.process_number != process) return;
      timeline.count_event();
      event();
    });
  }
  // Ends a fault when its time is over, unless a Calm comes first.
  void undo_after(Lasting lasts, std::function<void()> undo);
  // The same, unless another fault with this counter has taken its place.
  void undo_unless_replaced(std::uint64_t& faults, Lasting lasts, std::function<void()> undo) {
    undo_after(lasts, [&faults, own = ++faults, undo = std::move(undo)] {
      if (faults == own) undo();
    });
  }
  // Starts the node when the time is over, unless it has run in between.
  void start_after(Lasting down, Node& node) {
    node.restart_is_planned |= down.has_value();
    undo_after(down, [this, &node, process = node.process_number] {
      if (node.process_number == process) start(node);
    });
  }

  const Setup setup;
  Choices choices;
  Timeline timeline;
  FaultCounts counts;
  std::vector<Node> nodes;
  Node copy;
  Network network;
  std::vector<Witness*> witnesses;
  // Number of Calm actions so far.
  std::uint64_t calms = 0;
  Instant disks_busy_until{};
  // The last port of an address that was given out.
  std::uint64_t last_port = 9001;

  // The parts that carry out a step's output call back into Processes through these functions.
  std::function<void(Node&)> take_turn;
  std::function<void(Node&, CrashMoment)> reached;
  std::function<void(Node&)> start;
  std::function<void(Node&, const raft::Peer&)> refused_as_outdated;
  std::function<void()> end_copy;
};

}  // namespace anchor::sim
