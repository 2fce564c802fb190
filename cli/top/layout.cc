#include "cli/top/layout.h"

#include <algorithm>

namespace anchor::cli::top {
namespace {

constexpr int kHeadRows = 2;
constexpr int kFootRows = 1;
constexpr int kClusterRows = 3;

// Places panels from top to bottom, with shared borders. Two panels can be placed side by side.
class Stack {
 public:
  explicit Stack(Size size) : size_(size), row_(kHeadRows) {}

  // Returns the rows that remain for the insides of `panels` further panels.
  int rows_left(int panels) const { return size_.rows - kFootRows - row_ - panels - 1; }

  void add(Panel panel, int rows) {
    places_.push_back({panel, row_ + 1, 1, {rows, size_.columns - 2}});
    row_ += rows + 1;
  }

  void add(Panel left, Panel right, int right_columns, int rows) {
    const int left_columns = size_.columns - 3 - right_columns;
    places_.push_back({left, row_ + 1, 1, {rows, left_columns}});
    places_.push_back({right, row_ + 1, left_columns + 2, {rows, right_columns}});
    row_ += rows + 1;
  }

  std::vector<Place> finish() { return std::move(places_); }

 private:
  Size size_;
  int row_;
  std::vector<Place> places_;
};

void add_alone(Stack& stack, Panel panel, int columns) {
  const int rows = stack.rows_left(1);
  if (panel == Panel::kKeys) {
    stack.add(panel, Panel::kValue, columns / 2, rows);
  } else {
    stack.add(panel, rows);
  }
}

}  // namespace

Scale scale_of(Size size) {
  const auto fits = [&](int rows, int columns) {
    return size.rows >= rows && size.columns >= columns;
  };
  if (fits(30, 100)) return Scale::kAll;
  if (fits(24, 80)) return Scale::kSome;
  return fits(10, 40) ? Scale::kTable : Scale::kLine;
}

std::vector<Place> lay_out(const Model& model, Size size) {
  const Panel chosen = model.view.panel;
  Stack stack(size);
  if (model.view.zoomed) {
    add_alone(stack, chosen, size.columns);
    return stack.finish();
  }
  // These panels take the rows that they need, up to a limit that leaves space for the others.
  const auto nodes = static_cast<int>(shown_nodes(model).size());
  const int most = 2 * size.rows / 5;
  stack.add(Panel::kNodes, 1 + std::clamp(nodes, 1, most));
  stack.add(Panel::kReplication, std::clamp(nodes - 1, 1, most / 2));
  const int list_rows = stack.rows_left(3) - kClusterRows;  // for the events and the keys
  if (scale_of(size) == Scale::kAll && list_rows >= 2) {
    stack.add(Panel::kEvents, (list_rows + 1) / 2);
    stack.add(Panel::kCluster, kClusterRows);
    stack.add(Panel::kKeys, Panel::kValue, std::clamp(size.columns * 2 / 5, 40, 60), list_rows / 2);
  } else {
    // There is space for only one of the lower panels: the selected one.
    const bool upper = chosen == Panel::kNodes || chosen == Panel::kReplication;
    add_alone(stack, upper ? Panel::kEvents : chosen, size.columns);
  }
  return stack.finish();
}

}  // namespace anchor::cli::top
