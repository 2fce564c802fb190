#include "cli/top/panels.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>

#include "cli/command/output.h"
#include "cli/top/page.h"
#include "core/base/text.h"
#include "io/text/human_text.h"

namespace anchor::cli::top {
namespace {

constexpr int kMark = 2;  // width of the selection mark
constexpr int kLeastHistory = 8;
constexpr int kMostHistory = 60;

struct Text {
  std::string text{};
  Style style{};
};

struct Column {
  int width;
  bool right;
  int priority;           // columns with the highest value are dropped first if space is short
  std::size_t index = 0;  // in kNodeColumns
};
constexpr std::size_t kNameColumn = 0;
constexpr std::size_t kRoleColumn = 1;
constexpr std::size_t kVersionColumn = 8;
constexpr int kBareVersionWidth = 7;

Text styled(const TonedText& cell, std::size_t column, Caps caps) {
  if (column == kNameColumn) return {cell.text, kStrong};
  if (column == kRoleColumn && cell.text == "ASKING") return {cell.text, kFaint};
  if (column == kRoleColumn && cell.text == "LEADER") {
    return {(caps.unicode ? "\u25cf " : "* ") + cell.text, {Tone::kGood, true}};
  }
  return {cell.text, style_of(cell.tone)};
}

int widest(const std::vector<const Node*>& nodes, int least,
           const std::function<std::string(const Node&)>& text) {
  int width = least;
  for (const Node* node : nodes) width = std::max(width, width_of(text(*node)));
  return width;
}

std::vector<Column> all_columns(const Cluster& cluster, const std::vector<const Node*>& nodes) {
  const int name = std::min(widest(nodes, 4, &Node::name), 21);
  const int index = widest(nodes, 7, [](const Node& node) {
    return grouped(node.status ? node.status->commit_index : 0);
  });
  const int lag = widest(nodes, 9, [&](const Node& node) {
    return grouped(match_lag(cluster, node).value_or(0)) + " !";
  });
  const int version = widest(nodes, kBareVersionWidth, [](const Node& node) {
    return node.status ? version_with_commit(node.status->version, node.status->build_commit) : "";
  });
  std::vector<Column> columns{
      {name, false, 0},     // NODE
      {9, false, 0},        // ROLE
      {6, true, 1},         // TERM
      {index, true, 2},     // COMMIT
      {index, true, 6},     // APPLIED
      {lag, true, 4},       // MATCH-LAG
      {8, true, 5},         // LASTCONT
      {8, true, 7},         // FSYNCp99
      {version, false, 8},  // VERSION
      {5, true, 3},         // OPS/s
  };
  for (std::size_t i = 0; i < columns.size(); ++i) columns[i].index = i;
  return columns;
}

int total_width(const std::vector<Column>& columns) {
  int width = kMark;
  for (const Column& column : columns) width += column.width + 1;
  return width;
}

// Drops columns until the others fit, with the history graph next to them.
std::vector<Column> fitting(std::vector<Column> columns, int room) {
  if (total_width(columns) + kLeastHistory > room)
    columns[kVersionColumn].width = kBareVersionWidth;
  while (total_width(columns) + kLeastHistory > room) {
    const auto least = std::ranges::max_element(columns, {}, &Column::priority);
    if (least->priority == 0) break;
    // If the important columns fit without the history graph, they take precedence over the graph.
    if (least->priority <= 2 && total_width(columns) <= room) break;
    columns.erase(least);
  }
  return columns;
}

// Combines the samples of the last minute into one per column. Columns begin at multiples of their
// duration, so that the graph moves steadily and does not flicker.
std::vector<std::optional<Sample>> by_column(const Node& node, int columns, Instant now) {
  const Duration width = kHistory / columns;
  const auto last = now.time_since_epoch() / width;
  std::vector<std::optional<Sample>> slots(static_cast<std::size_t>(columns));
  for (const Sample& sample : node.samples) {
    const auto age = last - sample.at.time_since_epoch() / width;
    if (age < 0 || age >= columns) continue;
    auto& slot = slots[static_cast<std::size_t>(columns - 1 - age)];
    if (!slot) {
      slot = sample;
    } else {
      slot->answered = slot->answered && sample.answered;
      slot->operations = std::max(slot->operations, sample.operations);
    }
  }
  // If there is no sample between two replies, repeat the earlier one.
  for (std::size_t i = 1; i < slots.size(); ++i) {
    if (!slots[i]) slots[i] = slots[i - 1];
  }
  return slots;
}

// Draws the operations of the last minute. `highest` is the value of a full column.
void draw_history(const Area& area, const Node& node, double highest, Instant now) {
  // No level has the full height, because it would touch the line above.
  constexpr std::array<std::string_view, 7> kLevels{"\u2581", "\u2582", "\u2583", "\u2584",
                                                    "\u2585", "\u2586", "\u2587"};
  constexpr std::array<std::string_view, 7> kPlainLevels{".", ":", "-", "=", "+", "*", "#"};
  if (area.columns() == 0) return;
  int column = 0;
  for (const auto& slot : by_column(node, area.columns(), now)) {
    if (slot && !slot->answered) {
      area.write(0, column, "!", kBad);
    } else if (slot) {
      const double share = slot->operations.value_or(0) / highest;
      const auto level = static_cast<std::size_t>(std::min(share * 7, 6.0));
      const auto& levels = area.caps().unicode ? kLevels : kPlainLevels;
      area.write(0, column, levels[level], level == 0 ? kFaint : kAccent);
    }
    ++column;
  }
}

// Returns the highest sample. The minimum keeps a few operations from looking like a high load.
double highest_sample(const std::vector<const Node*>& nodes) {
  double highest = 20;
  for (const Node* node : nodes) {
    for (const Sample& sample : node->samples) {
      highest = std::max(highest, sample.operations.value_or(0));
    }
  }
  return highest;
}

void draw_cells(const Area& area, int row, const std::vector<Column>& columns,
                const std::function<Text(const Column&)>& text_of) {
  int at = kMark;
  for (const Column& column : columns) {
    const Text text = text_of(column);
    const Area cell = area.part(row, at, {1, column.width});
    const int start = column.right ? column.width - width_of(text.text) : 0;
    cell.write(0, start, text.text, text.style);
    at += column.width + 1;
  }
}

constexpr int kStateColumns = 13;

// Draws a progress bar: a heavy line up to `share`, and a faint one after it.
void draw_bar(const Area& area, double share, Style style) {
  const bool unicode = area.caps().unicode;
  const int inside = unicode ? area.columns() : area.columns() - 2;
  const auto full = static_cast<int>(std::lround(share * inside));
  int column = unicode ? 0 : area.write(0, 0, "[", kFaint);
  for (int i = 0; i < inside; ++i) {
    if (i < full) {
      column = area.write(0, column, unicode ? "\u2501" : "#", style);
    } else {
      column = area.write(0, column, unicode ? "\u2500" : ".", kFaint);
    }
  }
  if (!unicode) area.write(0, column, "]", kFaint);
}

void draw_follower(const Area& row, const Node& leader, const Peer& peer, int name_columns) {
  const std::uint64_t match_index = peer.match_index.value_or(0);
  const std::string match = match_index > 0 ? grouped(match_index) : "-";
  const auto [state, progress, snapshot] = replication_row(leader, peer);
  const int right = row.columns() - kStateColumns - 1;
  row.write(0, 2, peer.id, kStrong);
  row.write(0, right + 1, state.text, style_of(state.tone));
  row.write_left_of(0, right, match);
  const int left = name_columns + 3;
  const Area bar = row.part(0, left, {1, right - 13 - left});
  if (snapshot.empty()) return draw_bar(bar, progress, state.tone == Tone::kBad ? kFaint : kGood);
  draw_bar(bar, progress, kAccent);
  const std::string text = " " + snapshot + " ";
  bar.write(0, std::max((bar.columns() - width_of(text)) / 2, 0), text);
}

Style level_style(const std::string& level) {
  if (level == "error") return kBad;
  return level == "warn" ? kWarning : kFaint;
}

// Returns "01-31 14:02:07" for "2026-01-31T14:02:07.000Z".
std::string day_and_time(const Event& event) {
  if (event.time.size() < 19) return event.time;
  return event.time.substr(5, 5) + " " + event.time.substr(11, 8);
}

}  // namespace

int first_seen(int chosen, int count, int rows) {
  return std::clamp(chosen - rows / 2, 0, std::max(count - rows, 0));
}

void draw_nodes(const Area& area, const Model& model) {
  const auto nodes = shown_nodes(model);
  const auto columns = fitting(all_columns(model.cluster, nodes), area.columns());
  const int history = total_width(columns);
  const int history_columns = std::min(area.columns() - history - 1, kMostHistory);
  const bool has_history = history_columns >= kLeastHistory - 1;
  draw_cells(area, 0, columns,
             [](const Column& column) { return Text{kNodeColumns[column.index], kFaint}; });
  if (has_history) area.write(0, history, history_columns < 8 ? "60s" : "LAST 60s", kFaint);

  const double highest = highest_sample(nodes);
  const int chosen = chosen_node_index(model, nodes);
  const int count = static_cast<int>(nodes.size());
  const int first = first_seen(chosen, count, area.rows() - 1);
  for (int row = 1; row < area.rows() && first + row - 1 < count; ++row) {
    const int number = first + row - 1;
    const Node& node = *nodes[static_cast<std::size_t>(number)];
    if (number == chosen) area.write(row, 0, area.caps().unicode ? "\u25b8" : ">", kAccent);
    const NodeRow cells = row_of(model.cluster, node, model.moment.now);
    draw_cells(area, row, columns, [&](const Column& column) {
      Text text = styled(cells[column.index], column.index, area.caps());
      if (column.index == kVersionColumn && width_of(text.text) > column.width)
        text.text.resize(std::min(text.text.find('+'), text.text.size()));
      // Values from before the node stopped answering may be outdated.
      if (!node.problem.empty() && text.style == kPlain) text.style = kFaint;
      return text;
    });
    if (has_history) {
      draw_history(area.part(row, history, {1, history_columns}), node, highest, model.moment.now);
    }
  }
}

void draw_replication(const Area& area, const Model& model) {
  const Node* const leader = model.cluster.leader();
  if (leader == nullptr) {
    area.write(0, 2, "no leader answers", kFaint);
    return;
  }
  std::vector<const Peer*> followers;
  int name_columns = 2;
  for (const Node* node : shown_nodes(model)) {
    const Peer* const peer = leader->status->peer(node->id);
    if (node == leader || peer == nullptr) continue;
    followers.push_back(peer);
    name_columns = std::clamp(width_of(peer->id), name_columns, 21);
  }
  if (followers.empty()) area.write(0, 2, "no followers", kFaint);
  const auto same = std::ranges::find(followers, model.view.node, &Peer::id);
  const int chosen = same == followers.end() ? 0 : static_cast<int>(same - followers.begin());
  const int first = first_seen(chosen, static_cast<int>(followers.size()), area.rows());
  for (int row = 0; row < area.rows() && first + row < static_cast<int>(followers.size()); ++row) {
    draw_follower(area.part(row, 0, {1, area.columns()}), *leader, *followers[first + row],
                  name_columns);
  }
}

void draw_events(const Area& area, const Model& model) {
  const auto events = shown_events(model);
  if (events.empty()) area.write(0, 2, "no events yet", kFaint);
  const int chosen = chosen_event_index(model, events);
  const int count = static_cast<int>(events.size());
  const int first = first_seen(chosen, count, area.rows());
  for (int row = 0; row < area.rows() && first + row < count; ++row) {
    const Event& event = *events[first + row];
    std::string level = event.level;
    for (char& c : level) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    const bool marked = model.view.panel == Panel::kEvents && first + row == chosen;
    if (marked) area.write(row, 0, area.caps().unicode ? "\u25b8" : ">", kAccent);
    area.write(row, 2, day_and_time(event), kFaint);
    area.write(row, 17, level, level_style(event.level));
    int column = area.write(row, 23, event.node, kStrong);
    column = area.write(row, column + 1, event.message);
    area.write(row, column + 1, event.fields, kFaint);
  }
}

void draw_cluster(const Area& area, const Model& model) {
  int row = 0;
  for (const Traffic& traffic : traffic_of(model.cluster)) {
    area.write(row, 2, traffic.name, kFaint);
    area.write_left_of(row, 15, traffic.rate(), kStrong);
    area.write(row, 17, "p50", kFaint);
    area.write_left_of(row, 27, latency(traffic.p50_us));
    area.write(row, 29, "p99", kFaint);
    area.write_left_of(row++, 39, latency(traffic.p99_us));
  }
  // Facts that do not fit below the traffic continue in further columns.
  int left = 2;
  int next_left = 42;
  for (const Fact& fact : facts_of(model.cluster)) {
    if (row >= area.rows()) {
      row = 0;
      left = next_left;
      next_left += 34;
    }
    area.write(row, left, fact.name, kFaint);
    area.write(row++, left + 13, fact.text);
  }
}

void draw_keys(const Area& area, const Model& model) {
  const KeyPage* const page = model.browser.page();
  if (model.browser.denied())
    area.write(0, 2, "no permission to read these keys; / selects a prefix", kFaint);
  if (page == nullptr) return;
  if (page->keys.empty()) area.write(0, 2, "no keys", kFaint);
  const int count = static_cast<int>(page->keys.size());
  const int first = first_seen(model.browser.cursor(), count, area.rows());
  for (int row = 0; row < area.rows() && first + row < count; ++row) {
    const KeyValue& key = page->keys[first + row];
    const std::string revision = "rev " + grouped(key.mod_revision);
    const bool chosen = first + row == model.browser.cursor();
    if (chosen) area.write(row, 0, area.caps().unicode ? "\u25b8" : ">", kAccent);
    const int room = area.columns() - width_of(revision) - 4;
    area.part(row, 2, {1, room}).write(0, 0, key.key, chosen ? kStrong : kPlain);
    area.write_left_of(row, area.columns() - 1, revision, kFaint);
  }
}

void draw_value(const Area& area, const Model& model) {
  int row = 0;
  for (const Line& line : page_lines(model, {.kind = Page::Kind::kValue}, area.columns() - 2)) {
    area.write(row++, 1, line.text, line.style);
    if (row == area.rows()) return;
  }
}

std::string title_of(Panel panel, const Model& model) {
  const auto filtered = [](const char* title, const std::string& filter) {
    return filter.empty() ? title : std::string(title) + "  filter: " + filter;
  };
  constexpr std::array kNodesInOrder{"Nodes", "Nodes by lag", "Nodes by OPS/s"};
  switch (panel) {
    case Panel::kNodes:
      return filtered(kNodesInOrder[static_cast<std::size_t>(model.view.order)],
                      model.view.node_filter);
    case Panel::kReplication:
      return "Replication (leader's view)";
    case Panel::kEvents:
      return filtered("Events", model.view.event_filter);
    case Panel::kCluster:
      return "Cluster";
    case Panel::kKeys: {
      std::string title = "Keys";
      if (!model.browser.prefix().empty()) title += "  prefix: " + model.browser.prefix();
      if (const auto count = model.browser.count()) title += "  (" + grouped(*count) + ")";
      return title;
    }
    case Panel::kValue:
      break;
  }
  const Browser::Value* const value = model.browser.value();
  return value == nullptr ? "Value" : "Value  " + amount(value->bytes.size());
}

}  // namespace anchor::cli::top
