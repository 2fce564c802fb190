#pragma once

#include <rapidcheck.h>

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/caller.h"
#include "core/base/strong.h"
#include "core/base/time.h"

// Arbitrary values for property tests. Call these functions within a property.
//
// A generator of rapidcheck takes long to compile, for each type again. So only numbers and text
// come from generators. Any other type has an overload of randomise(), in its own namespace.
namespace anchor {

inline std::uint64_t draw_below(std::uint64_t bound) {
  return *rc::gen::resize(rc::kNominalSize, rc::gen::inRange<std::uint64_t>(0, bound));
}
inline bool draw_flag() {
  return draw_below(2) == 1;
}
// Half of the numbers are small, so that equal ones occur.
inline std::uint64_t draw_number() {
  return draw_flag() ? *rc::gen::arbitrary<std::uint64_t>() : draw_below(5);
}
template <typename T>
T draw_one_of(std::initializer_list<T> values) {
  return values.begin()[draw_below(values.size())];
}

template <std::integral T>
void randomise(T& number) {
  number = *rc::gen::arbitrary<T>();
}
inline void randomise(std::string& text) {
  text = *rc::gen::arbitrary<std::string>();
}
inline void randomise(Bytes& bytes) {
  bytes = Bytes::copy_of(*rc::gen::arbitrary<std::string>());
}
template <typename Tag>
void randomise(Strong<Tag>& number) {
  number = Strong<Tag>(draw_number());
}
inline void randomise(Duration& duration, Duration longest = Duration::max()) {
  duration = Duration(*rc::gen::inRange<Duration::rep>(0, longest.count()));
}
inline void randomise(Instant& instant) {
  Duration since{};
  randomise(since);
  instant = Instant(since + Duration(1));
}
inline void randomise(Caller& caller) {
  caller = draw_one_of({Caller(), Caller::server(), Caller{UserId(3), UINT64_MAX},
                        Caller{UserId(UINT64_MAX), 4, Caller::Kind::kLock}});
}

template <typename T>
void randomise(std::optional<T>& value) {
  value.reset();
  if (draw_flag()) randomise(value.emplace());
}
// Lists get longer from case to case, as rapidcheck's do.
template <typename T>
void randomise(std::vector<T>& list) {
  list.resize(*rc::gen::inRange<std::uint64_t>(0, rc::kNominalSize + 1));
  for (T& element : list) randomise(element);
}
// All alternatives are equally likely.
template <typename... Kinds>
void randomise(std::variant<Kinds...>& value) {
  const std::uint64_t chosen = draw_below(sizeof...(Kinds));
  std::uint64_t index = 0;
  ((index++ == chosen ? randomise(value.template emplace<Kinds>()) : void()), ...);
}

template <typename... Fields>
void randomise_all(Fields&... fields) {
  (randomise(fields), ...);
}

// Returns at least one element. The elements are sorted by their ids, which differ.
template <typename T>
std::vector<T> draw_sorted_by_id() {
  std::vector<T> list;
  randomise(list);
  if (list.empty()) randomise(list.emplace_back());
  std::ranges::stable_sort(list, {}, &T::id);
  const auto repeated = std::ranges::unique(list, {}, &T::id);
  list.erase(repeated.begin(), repeated.end());
  return list;
}

}  // namespace anchor

// Makes each class with a randomise() usable as the parameter of a property.
template <typename T>
  requires std::is_class_v<T> && requires(T& value) { randomise(value); }
struct rc::Arbitrary<T> {
  static rc::Gen<T> arbitrary() {
    return rc::gen::exec([] {
      T value{};
      randomise(value);
      return value;
    });
  }
};
