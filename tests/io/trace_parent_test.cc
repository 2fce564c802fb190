#include "io/http/trace_parent.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace anchor::io::trace_parent_test {
namespace {

const std::string kIds = "00f1e2d3c4b5a697ff00000000000001-000000000000abcd";

std::string ids_in(const std::vector<HttpHeader>& headers) {
  const auto parent = TraceParent::find(headers);
  return parent ? parent->trace_id() + "-" + parent->span_id() : "none";
}
std::string ids_of(const std::string& value) {
  return ids_in({{"Host", "db1"}, {"TraceParent", value}});
}

TEST(TraceParent, KeepsIdsWhateverTheFlagsAre) {
  for (const char* flags : {"-00", "-01", "-ff"}) EXPECT_EQ(ids_of("00-" + kIds + flags), kIds);
}

TEST(TraceParent, AllowsMoreFieldsOnlyInLaterVersions) {
  EXPECT_EQ(ids_of("01-" + kIds + "-01-more"), kIds);
  EXPECT_EQ(ids_of("01-" + kIds + "-01more"), "none");
  EXPECT_EQ(ids_of("00-" + kIds + "-01-more"), "none");
  EXPECT_EQ(ids_of("ff-" + kIds + "-01"), "none");
}

TEST(TraceParent, IgnoresIdsOfOnlyZeros) {
  const std::string zeros(16, '0');
  const std::string ones(16, '1');
  EXPECT_EQ(ids_of("00-" + zeros + zeros + "-" + ones + "-01"), "none");
  EXPECT_EQ(ids_of("00-" + ones + ones + "-" + zeros + "-01"), "none");
  EXPECT_NE(ids_of("00-" + zeros + ones + "-" + ones + "-01"), "none");
}

TEST(TraceParent, IgnoresShortValuesAndWrongCharacters) {
  const std::string valid = "00-" + kIds + "-01";
  for (std::size_t i = 0; i < valid.size(); ++i) {
    EXPECT_EQ(ids_of(valid.substr(0, i)), "none") << i;
    for (const char wrong : {'A', 'g', ' ', '\xff', valid[i] == '-' ? '0' : '-'}) {
      std::string value = valid;
      value[i] = wrong;
      EXPECT_EQ(ids_of(value), "none") << value;
    }
  }
}

TEST(TraceParent, NeedsExactlyOneHeader) {
  const std::string valid = "00-" + kIds + "-01";
  EXPECT_EQ(ids_in({{"grandparent", valid}}), "none");
  EXPECT_EQ(ids_in({{"traceparent", valid}, {"traceparent", valid}}), "none");
}

}  // namespace
}  // namespace anchor::io::trace_parent_test
