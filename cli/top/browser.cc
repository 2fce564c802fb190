#include "cli/top/browser.h"

#include <algorithm>
#include <utility>

#include "io/http/percent_encoding.h"

namespace anchor::cli::top {

constexpr int kPageKeys = 200;

void Browser::look_for(std::string prefix) {
  *this = Browser();
  prefix_ = std::move(prefix);
}

std::string Browser::page_target() const {
  // A stale read is sufficient for browsing, and does not involve the other nodes.
  std::string target = "/kv/?prefix=" + io::percent_encoded(prefix_) +
                       "&keys=true&consistency=stale&limit=" + std::to_string(kPageKeys);
  if (backwards_) target += "&reverse=true";
  if (!bound_.empty()) target += (backwards_ ? "&end=" : "&start=") + io::percent_encoded(bound_);
  return target;
}

std::optional<std::string> Browser::value_target() const {
  const KeyValue* const key = chosen();
  if (key == nullptr) return std::nullopt;
  const Value* const here = value();
  if (here != nullptr && here->mod_revision == key->mod_revision) return std::nullopt;
  return "/kv/" + io::percent_encoded(key->key) + "?consistency=stale";
}

void Browser::take_denial() {
  look_for(prefix_);
  denied_ = true;
}

void Browser::take_page(KeyPage page) {
  if (backwards_) std::ranges::reverse(page.keys);
  const bool whole = bound_.empty();
  if (whole) count_ = page.count;
  // There are no keys beyond this bound, so show the first or the last page.
  if (page.keys.empty() && !whole) return turn_to("", !backwards_, landing_);

  const KeyValue* const before = chosen();
  const auto same = before == nullptr || landing_ != Landing::kSameKey
                        ? page.keys.end()
                        : std::ranges::lower_bound(page.keys, before->key, {}, &KeyValue::key);
  const int last = std::max(static_cast<int>(page.keys.size()) - 1, 0);
  if (landing_ == Landing::kFirst) {
    cursor_ = 0;
  } else if (landing_ == Landing::kLast) {
    cursor_ = last;
  } else if (same != page.keys.end()) {
    cursor_ = static_cast<int>(same - page.keys.begin());
  }
  cursor_ = std::min(cursor_, last);
  landing_ = Landing::kSameKey;
  page_ = std::move(page);
}

void Browser::take_value(std::string key, std::uint64_t mod_revision, std::string bytes) {
  value_ = Value{std::move(key), mod_revision, std::move(bytes)};
}

const KeyValue* Browser::chosen() const {
  if (!page_ || page_->keys.empty()) return nullptr;
  return &page_->keys[static_cast<std::size_t>(cursor_)];
}

const Browser::Value* Browser::value() const {
  const KeyValue* const key = chosen();
  return key != nullptr && value_ && value_->key == key->key ? &*value_ : nullptr;
}

void Browser::move(int steps) {
  if (!page_ || page_->keys.empty()) return;
  const auto size = static_cast<int>(page_->keys.size());
  const int next = cursor_ + steps;
  cursor_ = std::clamp(next, 0, size - 1);
  // `more` refers to the end towards which the page was read. At the other end there are more keys
  // if the page has a bound.
  const bool more_after = backwards_ ? !bound_.empty() : page_->more;
  const bool more_before = backwards_ ? page_->more : !bound_.empty();
  if (next >= size && more_after) {
    // The smallest key after the last one of this page.
    turn_to(page_->keys.back().key + '\0', false, Landing::kFirst);
  } else if (next < 0 && more_before) {
    turn_to(page_->keys.front().key, true, Landing::kLast);
  }
}

void Browser::move_to_first() {
  turn_to("", false, Landing::kFirst);
  cursor_ = 0;
}

void Browser::move_to_last() {
  turn_to("", true, Landing::kLast);
  if (page_) cursor_ = std::max(static_cast<int>(page_->keys.size()) - 1, 0);
}

void Browser::turn_to(std::string bound, bool backwards, Landing landing) {
  bound_ = std::move(bound);
  backwards_ = backwards;
  landing_ = landing;
}

}  // namespace anchor::cli::top
