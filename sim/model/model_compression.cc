#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "core/base/assert.h"
#include "sim/model/model.h"

// The model's values are plain. Beside each it notes the form in which a store must hold it.
namespace anchor::sim {

std::pair<Bytes, Model::Form> Model::expanded(const Bytes& value) const {
  const kv::CompressedValue header(value.view());
  Buffer plain(header.plain_size());
  const bool intact = dictionaries_.at(header.dictionary())->expand(header, plain.span());
  ANCHOR_ASSERT(intact, "a committed value does not expand");
  return {std::move(plain).freeze(), Form{header.dictionary(), header.plain_size() - value.size()}};
}

std::optional<kv::CommandResult> Model::expand_puts(kv::CommandBody& body) {
  std::optional<kv::CommandResult> refusal;
  forms_.clear();
  kv::for_each_put(body, [&](auto& put) {
    if (!std::exchange(put.compressed, false)) return;
    if (!has_compression_level()) {
      refusal = kv::InvalidCommand{};
    } else if (!dictionaries_.contains(kv::CompressedValue(put.value.view()).dictionary())) {
      refusal = kv::DictionaryDropped{};
    } else {
      const auto [plain, form] = expanded(put.value);
      put.value = plain;
      forms_[{put.key, std::string(plain.text())}] = form;
    }
  });
  return refusal;
}

Model::Form Model::form_of_put(const std::string& key, const Bytes& value) const {
  if (forms_.empty()) return {};
  const auto found = forms_.find({key, std::string(value.text())});
  return found == forms_.end() ? Form() : found->second;
}

std::map<std::uint64_t, Model::DictionaryUse> Model::dictionary_uses() const {
  std::map<std::uint64_t, DictionaryUse> uses;
  if (dictionaries_.empty()) return uses;
  for (const auto& [number, dictionary] : dictionaries_) uses[number] = {};
  for (const auto& [key, state] : present_) {
    if (state.form.dictionary == 0) continue;
    DictionaryUse& use = uses.at(state.form.dictionary);
    ++use.items;
    use.saved_bytes += state.form.saved_bytes;
  }
  for (const Changed& changed : history_) {
    for (const Form& form : changed.replaced)
      uses.at(form.dictionary).undo_saved_bytes += form.saved_bytes;
  }
  return uses;
}

bool Model::is_excluded(const std::string& key) const {
  return std::ranges::any_of(compression_rules_.excluded,
                             [&](const std::string& prefix) { return key.starts_with(prefix); });
}

void Model::retire_dictionaries() {
  ++compression_rules_.next_number;
  compression_rules_.first_usable = compression_rules_.next_number;
  compression_rules_.retired_at = states_.back().revision;
}

std::optional<kv::CommandResult> Model::run_for_compression(const kv::CommandBody& body) {
  const bool reached = has_compression_level();
  if (const auto* command = std::get_if<kv::ChangeCompression>(&body))
    return reached ? change_compression(*command) : kv::InvalidCommand{};
  if (const auto* command = std::get_if<kv::AddDictionary>(&body))
    return reached ? add_dictionary(*command) : kv::InvalidCommand{};
  if (const auto* command = std::get_if<kv::DropDictionary>(&body))
    return reached ? drop_dictionary(*command) : kv::InvalidCommand{};
  if (const auto* command = std::get_if<kv::Recompress>(&body))
    return reached ? recompress(*command) : kv::InvalidCommand{};
  return std::nullopt;
}

kv::CommandResult Model::change_compression(const kv::ChangeCompression& change) {
  std::optional<std::vector<std::string>> excluded = change.excluded;
  if (!change.added.empty() || !change.removed.empty()) {
    const std::vector<std::string> before = excluded.value_or(compression_rules_.excluded);
    std::set<std::string> after(before.begin(), before.end());
    for (const std::string& prefix : change.removed) {
      if (std::ranges::count(before, prefix) == 0)
        return kv::ChangeRefused{kv::ChangeRefused::Reason::kNotFound};
      after.erase(prefix);
    }
    after.insert(change.added.begin(), change.added.end());
    if (after.size() > kv::Compression::kExcludedMost)
      return kv::ChangeRefused{kv::ChangeRefused::Reason::kLimit};
    excluded.emplace(after.begin(), after.end());
  }
  if (excluded) {
    if (excluded->size() > kv::Compression::kExcludedMost) return kv::InvalidCommand{};
    bool excludes_more = false;
    for (const std::string& prefix : *excluded) {
      if (!kv::valid_key(prefix)) return kv::InvalidCommand{};
      excludes_more |= !is_excluded(prefix);
    }
    if (excludes_more) retire_dictionaries();
    const std::set<std::string> sorted(excluded->begin(), excluded->end());
    compression_rules_.excluded.assign(sorted.begin(), sorted.end());
  }
  if (change.retires_dictionaries) retire_dictionaries();
  return kv::CompressionChanged{};
}

kv::CommandResult Model::add_dictionary(const kv::AddDictionary& add) {
  if (settings_.compression == 0 || add.number != compression_rules_.next_number ||
      dictionaries_.size() == kv::Compression::kHeldMost ||
      add.bytes.size() > kv::Compression::kDictionaryBytes) {
    return kv::InvalidCommand{};
  }
  dictionaries_[add.number] = std::make_shared<const kv::Dictionary>(
      static_cast<std::uint32_t>(add.number), add.bytes.view());
  ++compression_rules_.next_number;
  std::uint64_t& first_usable = compression_rules_.first_usable;
  std::vector<std::uint64_t> usable;
  for (auto at = dictionaries_.lower_bound(first_usable); at != dictionaries_.end(); ++at)
    usable.push_back(at->first);
  const bool many = dictionaries_.size() > kv::Compression::kUsableMost;
  if (many && usable.size() >= kv::Compression::kUsableMost)
    first_usable = usable[usable.size() - kv::Compression::kUsableMost];
  return kv::CompressionChanged{};
}

kv::CommandResult Model::drop_dictionary(const kv::DropDictionary& drop) {
  if (!dictionaries_.contains(drop.number)) return kv::InvalidCommand{};
  const DictionaryUse use = dictionary_uses().at(drop.number);
  const bool current = drop.number == dictionaries_.rbegin()->first &&
                       drop.number >= compression_rules_.first_usable;
  if (current || use.items > 0 || use.undo_saved_bytes > 0) return kv::InvalidCommand{};
  dictionaries_.erase(drop.number);
  return kv::CompressionChanged{};
}

kv::CommandResult Model::recompress(const kv::Recompress& recompress) {
  kv::CompressionChanged changed;
  for (const kv::Recompress::Value& each : recompress.values) {
    const auto state = present_.find(each.key);
    if (state == present_.end() || state->second.mod_revision != each.mod_revision) continue;
    std::pair<Bytes, Form> stored{each.value, {}};
    if (each.compressed) {
      const std::uint64_t number = kv::CompressedValue(each.value.view()).dictionary();
      if (!dictionaries_.contains(number) || number < compression_rules_.first_usable ||
          is_excluded(each.key)) {
        continue;
      }
      stored = expanded(each.value);
    }
    if (stored.first != state->second.value) continue;
    state->second.form = keys_.at(each.key).back().state->form = stored.second;
    ++changed.values;
  }
  return changed;
}

}  // namespace anchor::sim
