#pragma once

#include <cstdint>
#include <optional>

#include "core/kv/store/store_state.h"

namespace anchor::io {

enum class Training : std::uint8_t {
  kForTheStore,
  // The store has samples of data that may not fit into the memory, so any gain counts.
  kForManyMore,
};

// Trains a dictionary on the store's values. Returns nullopt unless it is clearly better than the
// current one, or than none, on the values of keys that it was not trained on. Takes some tenths of
// a second and about 30 MiB if the values are compressible, and otherwise next to nothing.
std::optional<kv::AddDictionary> train_dictionary(const kv::StoreState& store,
                                                  Training purpose = Training::kForTheStore);

}  // namespace anchor::io
