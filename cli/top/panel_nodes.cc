#include <algorithm>
#include <array>
#include <functional>

#include "cli/top/panels.h"
#include "core/base/text.h"
#include "io/monitor/format.h"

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

}  // namespace anchor::cli::top
