#include "cli/top/panels.h"

namespace anchor::cli::top {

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

}  // namespace anchor::cli::top
