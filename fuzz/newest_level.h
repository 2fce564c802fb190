// Raises a store to the newest feature level, so that the fuzzers reach all commands.
#pragma once

#include "core/kv/store.h"
#include "tests/core/kv/sample_users.h"

namespace anchor::fuzz {

inline kv::Store at_newest_level(kv::Store store) {
  store.apply(kv::by(kv::kAdmin, kv::ChangeSettings{{{"feature_level", kv::kFeatureLevel}}}));
  ANCHOR_ASSERT(store.settings().feature_level == kv::kFeatureLevel);
  return store;
}

}  // namespace anchor::fuzz
