#include "io/compression/dictionary_training.h"

#include <zdict.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/kv/store/recompression.h"
#include "io/compression/common_strings.h"
#include "io/compression/value_compressor.h"

namespace anchor::io {
namespace {

constexpr std::size_t kSampleCount = 4000;
// Of one value, and of all that a dictionary is trained on.
constexpr std::size_t kSampleBytes = 32 << 10;
constexpr std::size_t kTrainingBytes = 5 << 20;
constexpr std::size_t kContentBytes = 128 << 10;
// Room for the entropy tables.
constexpr std::size_t kTableBytes = 4 << 10;

struct SampleSets {
  SampleValues training;
  // Values of other keys, on which dictionaries are compared.
  SampleValues trial;
};

SampleSets sample_sets_of(const kv::StoreState& store) {
  std::vector<kv::ItemRef> items = kv::training_samples(store, kSampleCount);
  std::erase_if(items, [](const auto& item) { return item->value_size() < kLeastCompressedBytes; });
  // In this order, the limit on bytes prefers no kind of key.
  std::ranges::sort(items, {}, [](const kv::ItemRef& item) { return item->hash(); });
  SampleSets sets;
  std::map<std::string_view, std::uint32_t> numbers;
  // Bounds the time for very large values.
  std::size_t expanded = 0;
  for (const kv::ItemRef& item : items) {
    if (sets.training.bytes.size() >= kTrainingBytes || expanded >= 32 * kTrainingBytes) break;
    const kv::PlainValue value(*item);
    if (item->is_compressed()) expanded += item->value_size();
    if (!may_compress(value.view())) continue;
    const std::uint32_t key =
        numbers.emplace(item->key(), static_cast<std::uint32_t>(numbers.size())).first->second;
    SampleValues& set = key % 5 == 0 ? sets.trial : sets.training;
    if (set.bytes.size() >= kTrainingBytes) continue;
    const std::string_view part = value.text().substr(0, kSampleBytes);
    set.bytes += part;
    set.sizes.push_back(part.size());
    set.keys.push_back(key);
  }
  return sets;
}

// Returns an empty dictionary if the samples have too little in common. zstd chooses pieces of
// single samples, which may hold anything, so only their common strings are kept.
std::string dictionary_for(const SampleValues& samples, std::size_t content_bytes) {
  const auto count = static_cast<unsigned>(samples.sizes.size());
  std::string trained(std::min(content_bytes, samples.bytes.size() / 8), '\0');
  std::size_t size = ZDICT_trainFromBuffer(trained.data(), trained.size(), samples.bytes.data(),
                                           samples.sizes.data(), count);
  if (ZDICT_isError(size) != 0) return {};
  const std::size_t tables = ZDICT_getDictHeaderSize(trained.data(), size);
  if (ZDICT_isError(tables) != 0) return {};
  std::string content;
  for (const std::string_view string :
       common_strings(std::string_view(trained).substr(tables, size - tables), samples)) {
    content += string;
  }
  std::string dictionary(content.size() + kTableBytes, '\0');
  size = ZDICT_finalizeDictionary(
      dictionary.data(), dictionary.size(), content.data(), content.size(), samples.bytes.data(),
      samples.sizes.data(), count,
      {.compressionLevel = kCompressionLevel, .notificationLevel = 0, .dictID = 0});
  dictionary.resize(ZDICT_isError(size) != 0 ? 0 : size);
  return dictionary;
}

std::size_t stored_size_with(kv::SharedDictionary dictionary, const SampleValues& values) {
  ValueCompressor compressor(std::move(dictionary));
  ByteView rest = as_bytes(values.bytes);
  std::size_t sum = 0;
  for (const std::size_t size : values.sizes) {
    const std::optional<Bytes> compressed = compressor.compress({}, rest.first(size));
    sum += compressed ? compressed->size() : size;
    rest = rest.subspan(size);
  }
  return sum;
}

}  // namespace

std::optional<kv::AddDictionary> train_dictionary(const kv::StoreState& store, Training purpose) {
  // Base64 of random bytes shrinks to 75 %, which is not worth the time of every read and write.
  constexpr std::size_t kPercentOfPlain = 66;
  constexpr std::size_t kPercentOfCurrent = 88;
  const SampleSets sets = sample_sets_of(store);
  if (sets.trial.sizes.empty()) return std::nullopt;
  // In a small store, a large dictionary would take more than it saves.
  const std::size_t content_bytes =
      purpose == Training::kForManyMore
          ? kContentBytes
          : std::clamp<std::uint64_t>(store.size_bytes() / 64, kContentBytes / 8, kContentBytes);
  const std::string trained = dictionary_for(sets.training, content_bytes);
  const kv::SharedDictionary current = store.compression().current();
  const std::size_t most = current ? stored_size_with(current, sets.trial) * kPercentOfCurrent
                                   : sets.trial.bytes.size() * kPercentOfPlain;
  const auto candidate = std::make_shared<const kv::Dictionary>(0, as_bytes(trained));
  // Without a successor, all values of retired dictionaries would be expanded.
  const bool is_needed =
      purpose == Training::kForManyMore || (!current && store.compression().items() > 0);
  if (!is_needed && 100 * stored_size_with(candidate, sets.trial) > most) return std::nullopt;
  return kv::AddDictionary{store.compression().rules().next_number, candidate->bytes()};
}

}  // namespace anchor::io
