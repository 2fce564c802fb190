#pragma once

#include "sim/actors/driver.h"
#include "sim/world/choices.h"

namespace anchor::sim {

// Fills nearly half of Setup::memory_bytes with plain values, and turns compression on. Then
// writes, deletes, restarts and changes the rules of compression. MemoryUse has the check.
void fill_memory(Driver& driver, Choices& choices);

}  // namespace anchor::sim
