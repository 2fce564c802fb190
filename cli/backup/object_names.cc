#include "cli/backup/object_names.h"

#include <array>
#include <ranges>

#include "core/base/text.h"
#include "core/kv/types/capabilities.h"
#include "io/text/json_bytes.h"

namespace anchor::cli::backup {
namespace {

// The first number of a name has a fixed width, so that names sort by it.
std::string leading(std::uint64_t number) {
  const std::string digits = std::to_string(number);
  return std::string(20 - digits.size(), '0') + digits;
}

std::string field(char letter, std::uint64_t number) {
  return std::string{'-', letter} + std::to_string(number);
}

// Returns the leading number, and those after each of the letters.
template <std::size_t Count>
std::optional<std::array<std::uint64_t, Count>> numbers_of(std::string_view name,
                                                           const char (&letters)[Count]) {
  std::array<std::uint64_t, Count> numbers{};
  std::size_t count = 0;
  for (const auto part : std::views::split(name, '-')) {
    std::string_view text(part.begin(), part.end());
    if (count == Count || (count > 0 && !text.starts_with(letters[count - 1]))) return std::nullopt;
    if (count > 0) text.remove_prefix(1);
    const auto number = parse_number(text);
    if (!number || *number > io::kLastNumber) return std::nullopt;
    numbers.at(count++) = *number;
  }
  return count == Count ? std::optional(numbers) : std::nullopt;
}

// Returns ".zst" or ".zst.key-" with the key's id, if the name ends with that; otherwise nothing.
std::string suffix_of(const std::string& name) {
  const std::string suffix = name.substr(std::min(name.find('.'), name.size()));
  constexpr std::string_view kEncrypted = ".zst.key-";
  const bool encrypted = suffix.starts_with(kEncrypted) && suffix.size() == kEncrypted.size() + 8;
  return encrypted || suffix == ".zst" ? suffix : "";
}

std::string_view stem_of(const std::string& name) {
  return std::string_view(name).substr(0, name.find('.'));
}

// Refuses another spelling of the numbers, since the object would not be found by its name().
template <typename Object>
std::optional<Object> if_named(Object object, const char* folder, const Listed& listed) {
  return object.name() == folder + listed.name ? std::optional(std::move(object)) : std::nullopt;
}

}  // namespace

Layout layout_at(std::uint64_t feature_level) {
  if (kv::level_has(feature_level, kv::Capability::kPrefixChanges)) return Layout::kFourth;
  if (kv::level_has(feature_level, kv::Capability::kFairLogins)) return Layout::kThird;
  return kv::level_has(feature_level, kv::Capability::kCompression) ? Layout::kSecond
                                                                    : Layout::kFirst;
}

std::string layout_folder(Layout layout) {
  return {'v', static_cast<char>('1' + static_cast<int>(layout)), '/'};
}

std::string cluster_folder(raft::ClusterId id, Layout layout) {
  return hex16(id.value()) + "/" + layout_folder(layout);
}

NameRange numbered(std::uint64_t low, std::uint64_t high, std::size_t most) {
  return {leading(low), leading(high), most};
}

std::string SnapshotObject::name() const {
  return kSnapshotFolder + leading(index) + field('r', revision) + field('t', time_ms) +
         (complete_ms ? field('c', *complete_ms) : "") + suffix;
}

std::optional<SnapshotObject> SnapshotObject::parse(const Listed& listed) {
  const std::string_view stem = stem_of(listed.name);
  const auto numbers = numbers_of(stem.substr(0, stem.find("-c")), "rt");
  const std::string suffix = suffix_of(listed.name);
  if (!numbers || suffix.empty()) return std::nullopt;
  const auto [index, revision, time_ms] = *numbers;
  SnapshotObject snapshot{index, revision, time_ms, suffix, listed.size_bytes};
  if (const auto all = numbers_of(stem, "rtc")) snapshot.complete_ms = all->back();
  return if_named(std::move(snapshot), kSnapshotFolder, listed);
}

std::string SegmentObject::name() const {
  return kLogFolder + leading(first) + field('l', last) + field('g', gap_from) +
         field('s', snapshot) + field('h', highest_revision) + field('r', reached.revision) +
         field('t', reached.time_ms) + suffix;
}

std::optional<SegmentObject> SegmentObject::parse(const Listed& listed) {
  const auto numbers = numbers_of(stem_of(listed.name), "lgshrt");
  const std::string suffix = suffix_of(listed.name);
  if (!numbers || suffix.empty()) return std::nullopt;
  const auto [first, last, gap, snapshot, highest, revision, time_ms] = *numbers;
  if (first == 0 || last < first || gap > first) return std::nullopt;
  return if_named(SegmentObject{first, last, gap, snapshot, highest, Reached{revision, time_ms},
                                suffix, listed.size_bytes},
                  kLogFolder, listed);
}

std::string KeptObject::name() const {
  return kKeptFolder + leading(index);
}

std::optional<KeptObject> KeptObject::parse(const Listed& listed) {
  const auto numbers = numbers_of(listed.name, "");
  return numbers ? if_named(KeptObject{numbers->front()}, kKeptFolder, listed) : std::nullopt;
}

std::string JumpObject::name() const {
  return kClockFolder + leading(number) + field('s', snapshot) + field('f', jump.from_ms) +
         field('t', jump.to_ms);
}

std::optional<JumpObject> JumpObject::parse(const Listed& listed) {
  const auto numbers = numbers_of(listed.name, "sft");
  if (!numbers) return std::nullopt;
  const auto [number, snapshot, from_ms, to_ms] = *numbers;
  return if_named(JumpObject{number, snapshot, {from_ms, to_ms}}, kClockFolder, listed);
}

std::string ClaimObject::name() const {
  return kClaimFolder + leading(number) + field('a', agent) + field('l', last) +
         field('s', snapshot) + field('t', time_ms);
}

std::optional<ClaimObject> ClaimObject::parse(const Listed& listed) {
  const auto numbers = numbers_of(listed.name, "alst");
  if (!numbers) return std::nullopt;
  const auto [number, agent, last, snapshot, time_ms] = *numbers;
  return if_named(ClaimObject{number, agent, last, snapshot, time_ms}, kClaimFolder, listed);
}

}  // namespace anchor::cli::backup
