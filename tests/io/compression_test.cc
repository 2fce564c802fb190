#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/base/text.h"
#include "core/kv/store/store.h"
#include "io/compression/common_strings.h"
#include "io/compression/dictionary_training.h"
#include "io/compression/value_compressor.h"
#include "tests/core/base/sample_values.h"

namespace anchor::io::compression_test {
namespace {

kv::SharedDictionary dictionary_from(std::string_view bytes) {
  return std::make_shared<const kv::Dictionary>(7, as_bytes(bytes));
}

std::string base64_value(std::size_t size, std::uint64_t seed) {
  return base64(as_bytes(random_value(size / 4 * 3, seed)));
}

TEST(MayCompress, AcceptsTextButNeitherSmallNorRandomValues) {
  EXPECT_FALSE(may_compress({}));
  EXPECT_FALSE(may_compress(as_bytes(json_value(kLeastCompressedBytes - 1))));
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    const std::size_t size = kLeastCompressedBytes + seed * seed;
    EXPECT_TRUE(may_compress(as_bytes(json_value(size, seed)))) << size;
    EXPECT_FALSE(may_compress(as_bytes(random_value(size, seed)))) << size;
  }
}

TEST(ValueCompressor, WritesValuesThatExpandWithEmptyOrRawDictionary) {
  for (const std::string& bytes : {std::string(), json_value(2000, 9)}) {
    ValueCompressor compressor(dictionary_from(bytes));
    for (const std::size_t size : {kv::kLargeValueBytes, 1000UZ, 200'000UZ}) {
      const std::string plain = json_value(size);
      const Bytes value = compressor.compress("key", as_bytes(plain)).value();
      ASSERT_TRUE(kv::CompressedValue::is_well_formed(value.view()));
      EXPECT_TRUE(kv::CompressedValue(value.view()).is_intact("key"));
      EXPECT_EQ(kv::CompressedValue(value.view()).dictionary(), 7U);
      const auto item = kv::Item::create_stored("key", {value.view(), compressor.dictionary()}, {});
      EXPECT_TRUE(item->value_is_sound());
      EXPECT_TRUE(item->copy_of_value() == plain);
    }
  }
}

TEST(ValueCompressor, LeavesValuePlainUnlessItSavesAnEighthAndContinuesAfterwards) {
  // The sampled bytes are equal, and all others are random.
  std::string deceptive = random_value(6400);
  for (std::size_t at = 0; at < deceptive.size(); at += 100) deceptive[at] = 'v';
  ASSERT_TRUE(may_compress(as_bytes(deceptive)));
  ValueCompressor compressor(dictionary_from(json_value(2000, 9)));
  EXPECT_FALSE(compressor.compress("key", as_bytes(deceptive)));
  EXPECT_TRUE(compressor.compress("key", as_bytes(json_value(1000))));
}

TEST(ValueCompressor, LeavesValuesPlainIfZstdRefusesDictionary) {
  ValueCompressor compressor(dictionary_from("\x37\xa4\x30\xec" + std::string(100, '\xff')));
  EXPECT_FALSE(compressor.compress("key", as_bytes(json_value(1000))));
}

// Adds the value under each of `keys` keys.
void add_samples(SampleValues& samples, std::string_view value, std::uint32_t keys) {
  for (std::uint32_t key = 0; key < keys; ++key) {
    samples.bytes += value;
    samples.sizes.push_back(value.size());
    samples.keys.push_back(key);
  }
}

using Strings = std::vector<std::string_view>;

TEST(CommonStrings, NeedEightKeysHoweverOftenTheyOccur) {
  SampleValues samples;
  add_samples(samples, "under-eight-keys", 8);
  for (int write = 0; write < 50; ++write) add_samples(samples, "ONLY_SEVEN_HAVE_IT", 7);
  EXPECT_EQ(common_strings("ONLY_SEVEN_HAVE_IT under-eight-keys", samples),
            Strings{"under-eight-keys"});
}

TEST(CommonStrings, AreCutWhereTheirCombinationIsRareAndOrderedByFrequency) {
  SampleValues samples;
  add_samples(samples, "user=administrator", 20);
  add_samples(samples, "HOST:DATABASE", 9);
  add_samples(samples, "user=administratorHOST:DATABASE", 7);
  EXPECT_EQ(common_strings("user=administratorHOST:DATABASE", samples),
            (Strings{"HOST:DATABASE", "user=administrator"}));
}

TEST(CommonStrings, DoNotSpanTwoSamples) {
  SampleValues samples;
  add_samples(samples, "abcdefg", 20);
  EXPECT_EQ(common_strings("abcdefgabcdefg", samples), Strings());
}

class Training : public testing::Test {
 protected:
  Training() { store_.apply(kv::ChangeSettings{{{"feature_level", 6}}}); }

  // Writes the value that `value_of` returns for each number below `count`.
  void write(const std::string& prefix, std::uint64_t count, const auto& value_of) {
    for (std::uint64_t i = 0; i < count; ++i)
      store_.apply(kv::Put{prefix + std::to_string(i), Bytes::copy_of(value_of(i)), kv::Always{}});
  }
  void write_objects() {
    write("object/", 1000, [](std::uint64_t i) { return json_value(600, i); });
  }
  void write_secret(const std::string& prefix, std::uint64_t keys) {
    write(prefix, keys, [&](std::uint64_t i) { return json_value(400, i) + secret_; });
  }
  // Returns whether a new dictionary has any eight bytes of the secret.
  bool reveals_secret() const {
    const kv::AddDictionary trained = train_dictionary(store_).value();
    for (std::size_t at = 0; at + 8 <= secret_.size(); ++at) {
      if (trained.bytes.text().contains(secret_.substr(at, 8))) return true;
    }
    return false;
  }

  kv::Store store_;
  const std::string secret_ = base64_value(64, 77);
};

TEST_F(Training, OnJsonGivesDictionaryThatHelpsAndIsNotReplacedByItsLike) {
  write_objects();
  const kv::AddDictionary trained = train_dictionary(store_).value();
  ASSERT_EQ(store_.apply(trained), kv::CommandResult(kv::CompressionChanged{}));
  const std::string unseen = json_value(600, 5000);
  const auto size_with = [&](kv::SharedDictionary dictionary) {
    return ValueCompressor(std::move(dictionary)).compress("a", as_bytes(unseen)).value().size();
  };
  EXPECT_LT(size_with(store_.compression().current()), size_with(dictionary_from("")) / 2);
  EXPECT_FALSE(train_dictionary(store_));
}

TEST_F(Training, OnSmallRandomOrBase64ValuesGivesNoDictionary) {
  EXPECT_FALSE(train_dictionary(store_));
  write("small/", 500, [](std::uint64_t i) { return json_value(256, i); });
  write("random/", 500, [](std::uint64_t i) { return random_value(1000, i); });
  EXPECT_FALSE(train_dictionary(store_));
  write("base64/", 500, [](std::uint64_t i) { return base64_value(4000, i); });
  EXPECT_FALSE(train_dictionary(store_));
}

TEST_F(Training, OnOneKeyGivesEmptyDictionary) {
  write("only/", 1, [](std::uint64_t) { return json_value(1 << 20); });
  EXPECT_EQ(train_dictionary(store_).value().bytes.size(), 0U);
}

TEST_F(Training, TakesNothingFromSecretUnderSevenKeysHoweverOftenItIsWritten) {
  write_objects();
  for (int round = 0; round < 200; ++round) write_secret("few/", 7);
  EXPECT_FALSE(reveals_secret());
  write_secret("many/", 200);
  EXPECT_TRUE(reveals_secret());
}

TEST_F(Training, TakesNothingFromExcludedPrefixes) {
  write_objects();
  write_secret("/registry/secrets/", 200);
  EXPECT_FALSE(reveals_secret());
  store_.apply(kv::ChangeCompression{{{"other/"}}});
  EXPECT_TRUE(reveals_secret());
}

}  // namespace
}  // namespace anchor::io::compression_test
