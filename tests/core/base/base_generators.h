#pragma once

#include <rapidcheck.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/caller.h"
#include "core/base/strong.h"
#include "core/base/time.h"

// Arbitrary values of the basic types, for rapidcheck.

namespace anchor {

// Generates a value of one of `Kinds`, all equally likely, as a `Variant`.
template <typename Variant, typename... Kinds>
rc::Gen<Variant> any_of_kinds() {
  return rc::gen::oneOf(rc::gen::map(rc::gen::arbitrary<Kinds>(),
                                     [](Kinds kind) { return Variant(std::move(kind)); })...);
}

// Generates an object of type T: build<Point>(field(&Point::x), field(&Point::y, small_number())).
// rapidcheck's own gen::build does the same, but takes several times as long to compile.
template <typename T, typename... Fields>
rc::Gen<T> build(const Fields&... fields) {
  return rc::gen::exec([=] {
    T value{};
    (fields(value), ...);
    return value;
  });
}
template <typename T, typename Value>
auto field(Value T::* member, const rc::Gen<Value>& values = rc::gen::arbitrary<Value>()) {
  return [=](T& value) { value.*member = *values; };
}

template <typename T>
rc::Gen<std::optional<T>> any_optional() {
  return rc::gen::oneOf(rc::gen::just(std::optional<T>()),
                        rc::gen::map(rc::gen::arbitrary<T>(),
                                     [](T value) { return std::optional(std::move(value)); }));
}

inline rc::Gen<Duration> any_duration(Duration longest = Duration::max()) {
  return rc::gen::map(rc::gen::inRange<Duration::rep>(0, longest.count()),
                      [](Duration::rep count) { return Duration(count); });
}

inline rc::Gen<Instant> any_instant() {
  return rc::gen::map(any_duration(), [](Duration since) { return Instant(since + Duration(1)); });
}

inline rc::Gen<Caller> any_caller() {
  return rc::gen::element(Caller(), Caller::server(), Caller{UserId(3), UINT64_MAX},
                          Caller{UserId(UINT64_MAX), 4, Caller::Kind::kLock});
}

}  // namespace anchor

namespace rc {

template <typename Tag>
struct Arbitrary<anchor::Strong<Tag>> {
  static Gen<anchor::Strong<Tag>> arbitrary() {
    // Half of the numbers are small, so that equal ones occur.
    return gen::map(gen::oneOf(gen::inRange<std::uint64_t>(0, 5), gen::arbitrary<std::uint64_t>()),
                    [](std::uint64_t value) { return anchor::Strong<Tag>(value); });
  }
};

template <>
struct Arbitrary<anchor::Bytes> {
  static Gen<anchor::Bytes> arbitrary() {
    return gen::map(gen::arbitrary<std::string>(),
                    [](const std::string& text) { return anchor::Bytes::copy_of(text); });
  }
};

}  // namespace rc
