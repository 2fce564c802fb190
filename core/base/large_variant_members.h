#pragma once

#include "core/base/large_variant.h"

// Only for the source files that instantiate a LargeVariant.
namespace anchor {

template <typename V>
OutOfLine<V>::OutOfLine(const OutOfLine& other) = default;
template <typename V>
OutOfLine<V>::OutOfLine(OutOfLine&& other) noexcept = default;
template <typename V>
OutOfLine<V>& OutOfLine<V>::operator=(const OutOfLine& other) = default;
template <typename V>
OutOfLine<V>& OutOfLine<V>::operator=(OutOfLine&& other) noexcept = default;
template <typename V>
OutOfLine<V>::~OutOfLine() = default;

}  // namespace anchor
