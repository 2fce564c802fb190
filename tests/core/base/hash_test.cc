#include "core/base/hash.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <array>
#include <string>

namespace anchor::hash_test {
namespace {

using Texts = std::array<std::string, kHashLanes>;

RC_GTEST_PROP(HashProperty, TogetherEqualsOneByOne, (const Texts& texts, const Hashes& earlier)) {
  std::array<ByteView, kHashLanes> bytes;
  Hashes expected{};
  for (std::size_t i = 0; i < kHashLanes; ++i) {
    bytes[i] = as_bytes(texts[i]);
    expected[i] = hash_bytes(bytes[i], earlier[i]);
  }
  RC_ASSERT(hash_together(bytes, earlier) == expected);
}

}  // namespace
}  // namespace anchor::hash_test
