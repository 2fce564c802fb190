#pragma once

#include <string_view>

#include "core/kv/types/item.h"

namespace anchor::server {

// Returns the plain value of an event's item, valid until this thread's next call. Each thread
// keeps the values that it has expanded last, so that an event is not expanded for every watch.
std::string_view event_value(const kv::ItemRef& item);

}  // namespace anchor::server
