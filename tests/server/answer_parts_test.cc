#include "server/api/answer_parts.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "core/base/text.h"

namespace anchor::server::answer_parts_test {
namespace {

nlohmann::json rendered(const std::string& value, const kv::Item::Fields& fields = {}) {
  std::string text;
  append_item(text, *kv::Item::create("key", as_bytes(value), fields));
  return nlohmann::json::parse(text);
}

// Values are checked and escaped in blocks.
TEST(RenderedItem, KeepsASpecialByteAtEveryPosition) {
  for (const std::size_t size : {1, 15, 16, 17, 33, 513}) {
    for (std::size_t at = 0; at < size; ++at) {
      for (const int byte : {0, 0x1f, 0x20, 0x22, 0x5c, 0x7f, 0x80, 0xff}) {
        std::string value(size, 'a');
        value[at] = static_cast<char>(byte);
        ASSERT_EQ(rendered(value)["value"], byte < 0x80 ? value : base64(as_bytes(value)));
      }
    }
  }
  EXPECT_EQ(rendered(std::string(600, '\1'))["value"], std::string(600, '\1'));
}

TEST(RenderedItem, KeepsNumbersOfEveryWidth) {
  for (int bits = 0; bits < 64; ++bits) {
    const std::uint64_t power = std::uint64_t{1} << bits;
    const nlohmann::json expected = {{"key", "key"},
                                     {"value", "v"},
                                     {"create_revision", power - 1},
                                     {"mod_revision", power},
                                     {"version", UINT64_MAX >> bits},
                                     {"lease", power + 1}};
    EXPECT_EQ(rendered("v", {kv::Revision(power - 1), kv::Revision(power), UINT64_MAX >> bits,
                             kv::LeaseId(power + 1)}),
              expected);
  }
}

}  // namespace
}  // namespace anchor::server::answer_parts_test
