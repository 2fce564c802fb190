#include <array>

#include "cli/command/output.h"
#include "cli/top/page.h"
#include "cli/top/panels.h"
#include "core/base/text.h"
#include "io/monitor/format.h"

namespace anchor::cli::top {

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
