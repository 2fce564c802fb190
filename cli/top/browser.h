#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/diagnosis/health/status.h"

namespace anchor::cli::top {

using monitor::KeyPage;
using monitor::KeyValue;

// Browses keys one page at a time, because the store may hold many millions.
class Browser {
 public:
  struct Value {
    std::string key{};
    std::uint64_t mod_revision = 0;
    std::string bytes{};
  };

  const std::string& prefix() const { return prefix_; }
  // Starts again with the keys that begin with `prefix`.
  void look_for(std::string prefix);

  // Returns the request target for the page to show, percent-encoded.
  std::string page_target() const;
  // Returns the request target for the selected key's value; nullopt if no key is selected or its
  // value is current.
  std::optional<std::string> value_target() const;
  void take_page(KeyPage page);
  // Call when the user may not read the keys with this prefix.
  void take_denial();
  void take_value(std::string key, std::uint64_t mod_revision, std::string bytes);

  // Returns the page; null before the first reply.
  const KeyPage* page() const { return page_ ? &*page_ : nullptr; }
  // Returns the number of keys with the prefix; nullopt if unknown.
  std::optional<std::uint64_t> count() const { return count_; }
  bool denied() const { return denied_; }
  int cursor() const { return cursor_; }
  // Returns the selected key; null if there is none.
  const KeyValue* chosen() const;
  // Returns the selected key's value; null until it has arrived.
  const Value* value() const;

  // Moves the cursor. Beyond either end of the page, requests the adjacent page.
  void move(int steps);
  void move_to_first();
  void move_to_last();

 private:
  enum class Landing : std::uint8_t { kSameKey, kFirst, kLast };

  void turn_to(std::string bound, bool backwards, Landing landing);

  std::string prefix_{};
  // The key at which the page begins or, if `backwards_`, before which it ends. Empty: the first or
  // the last page.
  std::string bound_{};
  bool backwards_ = false;
  Landing landing_ = Landing::kFirst;
  std::optional<KeyPage> page_{};
  std::optional<std::uint64_t> count_{};
  bool denied_ = false;
  int cursor_ = 0;
  std::optional<Value> value_{};
};

}  // namespace anchor::cli::top
