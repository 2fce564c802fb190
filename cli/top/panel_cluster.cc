#include "cli/top/panels.h"

namespace anchor::cli::top {

void draw_cluster(const Area& area, const Model& model) {
  int row = 0;
  for (const Traffic& traffic : traffic_of(model.cluster)) {
    area.write(row, 1, traffic.name, kFaint);
    area.write_left_of(row, 14, traffic.rate(), kStrong);
    area.write(row, 16, "p50", kFaint);
    area.write_left_of(row, 26, latency(traffic.p50_us));
    area.write(row, 28, "p99", kFaint);
    area.write_left_of(row++, 38, latency(traffic.p99_us));
  }
  for (const Fact& fact : facts_of(model.cluster)) {
    area.write(row, 1, fact.name, kFaint);
    area.write(row++, 16, fact.text);
  }
}

}  // namespace anchor::cli::top
