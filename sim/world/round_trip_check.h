#pragma once

#include "core/base/result.h"
#include "sim/world/violation.h"

namespace anchor::sim {

// Checks that a codec has lost nothing. Most checks read decoded values, as the servers do, and so
// would agree with them on a field that is missing.
template <typename Value>
void check_round_trip(const Value& encoded, const Result<Value>& decoded, const char* what) {
  check(decoded && *decoded == encoded, "decodes-as-encoded", what);
}

}  // namespace anchor::sim
