#pragma once

#include <variant>

namespace anchor {

// A std::variant that is copied, moved and destroyed by functions of one source file.
//
// For a plain std::variant, the compiler generates several functions for each of these operations
// and each alternative, and repeats that in every file that holds the variant. For the variants
// that most of anchor uses, this would be a large part of the build's time.
//
// Exactly one source file must include large_variant_members.h, and instantiate the class:
//   template class OutOfLine<kv::CommandResult::Variant>;
template <typename V>
class OutOfLine : public V {
 public:
  using Variant = V;
  using V::V;

  OutOfLine() = default;
  OutOfLine(const OutOfLine& other);
  OutOfLine(OutOfLine&& other) noexcept;
  OutOfLine& operator=(const OutOfLine& other);
  OutOfLine& operator=(OutOfLine&& other) noexcept;
  ~OutOfLine();
};

template <typename... Alternatives>
using LargeVariant = OutOfLine<std::variant<Alternatives...>>;

}  // namespace anchor

template <typename V>
struct std::variant_size<anchor::OutOfLine<V>> : std::variant_size<V> {};
