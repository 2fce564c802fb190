#include "cli/top/panels.h"

namespace anchor::cli::top {
namespace {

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

}  // namespace anchor::cli::top
