#pragma once

#include <optional>

#include "core/kv/store/store_state.h"

namespace anchor::io {

// Trains a dictionary on the store's values. Returns nullopt unless it is clearly better than the
// current one, or than none, on the values of keys that it was not trained on. Takes some tenths of
// a second and about 30 MiB if the values are compressible, and otherwise next to nothing.
std::optional<kv::AddDictionary> train_dictionary(const kv::StoreState& store);

}  // namespace anchor::io
