#include <gtest/gtest.h>

#include <string>

#include "sim/actors/simulation.h"
#include "sim/world/compressor.h"
#include "tests/paths.h"
#include "tests/sim/traces.h"

namespace anchor::sim::compression_test {
namespace {

// Returns the dictionary with this number that is trained on a value that ends with dots.
kv::SharedDictionary trained(std::uint32_t number) {
  kv::Store store;
  store.apply(kv::Command(kv::ChangeSettings{{{"feature_level", 6}}}));
  store.apply(kv::Command(kv::Put{"k", Bytes::copy_of(std::string(100, '.')), kv::Always{}}));
  while (store.compression().rules().next_number < number)
    store.apply(kv::Command(kv::ChangeCompression{.retires_dictionaries = true}));
  return std::make_shared<const kv::Dictionary>(number,
                                                train_dictionary(store).value().bytes.view());
}

// Returns nullopt if the dictionary does not expand the value.
std::optional<std::string> expansion(const kv::Dictionary& dictionary, const Bytes& bytes) {
  const kv::CompressedValue value(bytes.view());
  Buffer plain(value.plain_size());
  if (!dictionary.expand(value, plain.span())) return std::nullopt;
  return std::string(std::move(plain).freeze().text());
}

TEST(SimulatedCompressor, FramesExpandOnlyWithTheirDictionary) {
  const kv::SharedDictionary dictionary = trained(2);
  for (const std::size_t head : {0U, 5U, 300U, 200'000U}) {
    for (const std::size_t dots : {100U, 250U, 400'000U}) {
      const std::string plain = std::string(head, 'a') + "b" + std::string(dots, '.');
      const Bytes value = compress_value(*dictionary, "k", as_bytes(plain)).value_or(Bytes());
      if (value.empty()) continue;
      EXPECT_TRUE(expansion(*dictionary, value) == plain) << head << " " << dots;
      EXPECT_FALSE(expansion(*trained(1), value));
      EXPECT_FALSE(expansion(*trained(3), value));
    }
  }
}

TEST(SimulatedCompressor, CompressesRunsButNoShortValues) {
  const kv::Dictionary empty(1, {});
  const std::string run = "a" + std::string(60, 'x');
  EXPECT_EQ(expansion(empty, compress_value(empty, "k", as_bytes(run)).value()), run);
  EXPECT_FALSE(compress_value(empty, "k", as_bytes(std::string(20, 'x'))));
  EXPECT_FALSE(compress_value(empty, "k", {}));
}

TEST(SimulatedCompression, ProfileReachesEachCase) {
  CompressionCounts counts;
  for (std::uint64_t seed = 1; seed <= 60 && std::ranges::min(counts.of) == 0; ++seed) {
    const auto result =
        simulate({.seed = seed, .time = 5s, .profile = find_profile("compression")});
    EXPECT_FALSE(result.violation) << seed << " " << result.violation->invariant;
    counts.add(result.compression);
  }
  for (std::size_t i = 0; i < counts.of.size(); ++i)
    EXPECT_GT(counts.of[i], 0U) << CompressionCounts::kNames[i];
}

TEST(SimulatedCompression, WriteWithDroppedDictionaryIsSentAgain) {
  const Trace trace = parsed(file_text(source_path("tests/regressions/dictionary-dropped.trace")));
  const SimulationResult result = replay(trace);
  EXPECT_FALSE(result.violation);
  EXPECT_EQ(result.compression.of[CompressionCounts::kResent], 1U);
}

}  // namespace
}  // namespace anchor::sim::compression_test
