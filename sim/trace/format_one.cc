#include "sim/trace/format_one.h"

#include <algorithm>
#include <string>

#include "core/base/text.h"

namespace anchor::sim {
namespace {

// Replaces each number that follows the word `name`.
template <typename Change>
void change_numbers_after(Words& words, std::string_view name, const Change& change) {
  for (std::size_t at = 1; at < words.size(); ++at) {
    if (words[at - 1] != name) continue;
    if (const auto number = parse_number(words[at])) words[at] = std::to_string(change(*number));
  }
}

}  // namespace

void FormatOne::translate_settings(Words& words) {
  std::erase(words, "defers-snapshots");
}

void FormatOne::end_head(Setup& setup) {
  if (setup.first_level == 0 || setup.first_level >= kv::kLowestLevel) return;
  adds_entry_ = setup.first_level == 1 && setup.restored_keys == 0;
  setup.first_level = kv::kLowestLevel;
  if (setup.training_bytes == Setup().training_bytes) setup.training_bytes = kNoTraining;
}

void FormatOne::translate_step(Words& words) const {
  const std::string verb = words.empty() ? "" : words.front();
  if (verb == "set" || (verb == "etcd" && std::ranges::count(words, "set") > 0)) {
    change_numbers_after(words, "feature_level", [](std::uint64_t level) {
      return level == 0 ? level : std::max(level, kv::kLowestLevel);
    });
  }
  if (!adds_entry_) return;
  const auto shifted = [](std::uint64_t index) { return index < 2 ? index : index + 1; };
  if (verb == "drop" || verb == "delay" || verb == "repeat")
    change_numbers_after(words, "index", shifted);
  if (verb != "expect" || words.size() < 4 || words[1] == "key") return;
  change_numbers_after(words, "commit", shifted);
  if (words[2] == "log" && (words[3] + ",").starts_with("1,")) words[3].insert(0, "1,");
}

}  // namespace anchor::sim
