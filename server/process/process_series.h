#pragma once

#include "server/process/metrics.h"

namespace anchor::server {

// Adds the series process_* that Prometheus's libraries have. Changes the prefix of `metrics`.
void collect_process_series(Metrics& metrics);

}  // namespace anchor::server
