#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "cli/top/browser.h"
#include "cli/top/screen_frame.h"
#include "core/base/time.h"
#include "io/diagnosis/health/client_load.h"
#include "io/diagnosis/health/known_cluster.h"

namespace anchor::cli::top {

// The value panel is next to the keys and cannot be selected.
enum class Panel : std::uint8_t { kNodes, kReplication, kEvents, kCluster, kKeys, kValue };
inline constexpr std::array kPanels{Panel::kNodes, Panel::kReplication, Panel::kEvents,
                                    Panel::kCluster, Panel::kKeys};

enum class NodeOrder : std::uint8_t { kName, kLag, kOperations };

// An action on the cluster, which the user must confirm.
enum class Action : std::uint8_t { kTransfer, kAdd, kPromote, kRemove, kSnapshot };

struct Question {
  Action action = Action::kTransfer;
  std::string node{};   // the node concerned; empty if its ID is typed, or any node will do
  std::string typed{};  // for actions that need more than "y"
};

// A line at the bottom in which the user types.
struct Prompt {
  enum class Kind : std::uint8_t { kCommand, kFilter };

  Kind kind = Kind::kCommand;
  std::string typed{};
};

// A text that is shown instead of the panels.
struct Page {
  enum class Kind : std::uint8_t { kHelp, kNode, kEvent, kCluster, kValue, kOutput, kClients };

  Kind kind = Kind::kHelp;
  int scroll = 0;  // lines above the first visible one; limited to the end of the text
};

// A command that was run, and its output.
struct Output {
  std::string command_line{};
  std::string text{};
  bool ended = false;
  int exit_code = 0;
};

// The state of the display that keys can change.
struct View {
  Panel panel = Panel::kNodes;
  bool zoomed = false;
  bool paused = false;
  bool read_only = false;
  Duration interval = 1s;
  NodeOrder order = NodeOrder::kName;
  bool oldest_event_first = false;
  std::string node{};       // the name of the selected node; empty for the first
  std::uint64_t event = 0;  // the serial number of the selected event; zero for the newest
  std::string node_filter{};
  std::string event_filter{};
  std::variant<std::monostate, Question, Prompt, Page> dialog{};
  Output output{};
  std::string notice{};  // shown until the next key press
  Size size{30, 100};    // of the terminal, which determines the length of a page
};

// All data that the display is rendered from.
struct Model {
  Cluster cluster;
  Browser browser{};
  View view{};
  Moment moment{};
  std::optional<monitor::ClientLoads> clients{};  // nullopt if they are unknown
};

// Return the items that pass the filter, in the selected order.
std::vector<const Node*> shown_nodes(const Model& model);
std::vector<const Event*> shown_events(const Model& model);

// Return the index of the selected item in the list. If it is not in the list: zero, or for events
// the newest one.
int chosen_node_index(const Model& model, const std::vector<const Node*>& nodes);
int chosen_event_index(const Model& model, const std::vector<const Event*>& events);
// Returns the selected node; null if no nodes are shown.
const Node* chosen_node(const Model& model);

// Returns the endpoint that commands are sent to: the leader's, otherwise that of a node that
// answers, otherwise the first one.
std::string command_endpoint(const Cluster& cluster);

}  // namespace anchor::cli::top
