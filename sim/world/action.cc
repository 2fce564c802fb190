#include "sim/world/action.h"

#include "core/base/large_variant_members.h"

template class anchor::OutOfLine<anchor::sim::Action::Variant>;
