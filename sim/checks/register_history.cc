#include "sim/checks/register_history.h"

#include <algorithm>
#include <set>

#include "core/base/hash.h"
#include "core/base/random.h"

namespace anchor::sim {
namespace {

class OrderSearch {
 public:
  OrderSearch(const std::vector<RegisterOperation>& operations, std::uint64_t most_steps)
      : operations_(operations), placed_(operations.size(), false), steps_left_(most_steps) {
    for (std::size_t i = 0; i < operations.size(); ++i)
      (operations[i].returned == RegisterOperation::kNever ? open_ : answered_).push_back(i);
  }

  Searched run() {
    path_.push_back({});
    for (; steps_left_ > 0 && !path_.empty(); --steps_left_) {
      Step& step = path_.back();
      while (step.first < answered_.size() && placed_[answered_[step.first]]) ++step.first;
      if (step.first == answered_.size()) return Searched::kLinearizable;
      if (!step.choices) step.choices = candidates(step.first);
      if (!step.choices->empty()) {
        const std::size_t next = step.choices->back();
        step.choices->pop_back();
        try_next(step, next);
        continue;
      }
      if (step.placed) placed_[*step.placed] = false;
      path_.pop_back();
    }
    return path_.empty() ? Searched::kNotLinearizable : Searched::kGaveUp;
  }

 private:
  struct Step {
    std::optional<std::size_t> placed{};
    const std::string* value = nullptr;
    std::uint64_t set = 0;  // a hash of all placed operations
    std::size_t first = 0;  // no earlier element of answered_ is unplaced
    std::optional<std::vector<std::size_t>> choices{};
  };

  static bool meets(RegisterOperation::Requires required, const std::string* value) {
    return required == RegisterOperation::Requires::kNothing ||
           (required == RegisterOperation::Requires::kPresent) == (value != nullptr);
  }

  // Returns the operations that were called before any unplaced one returned, the likeliest last.
  std::vector<std::size_t> candidates(std::size_t first) const {
    std::uint64_t earliest = RegisterOperation::kNever;
    std::vector<std::size_t> found;
    const auto collect = [&](const std::vector<std::size_t>& all, std::size_t from) {
      for (; from < all.size() && operations_[all[from]].called < earliest; ++from) {
        if (placed_[all[from]]) continue;
        found.push_back(all[from]);
        earliest = std::min(earliest, operations_[all[from]].returned);
      }
    };
    collect(answered_, first);
    collect(open_, 0);
    std::ranges::sort(found, std::ranges::greater(), [&](std::size_t each) {
      return std::pair(operations_[each].returned, ~each);
    });
    return found;
  }

  void try_next(const Step& from, std::size_t next) {
    const RegisterOperation& operation = operations_[next];
    if (!meets(operation.found, from.value)) return;
    if (operation.found_value && (from.value == nullptr || *from.value != *operation.found_value))
      return;
    const std::string* value = from.value;
    if (operation.writes && meets(operation.condition, value))
      value = operation.value ? &*operation.value : nullptr;
    // Without an effect, it may as well never have happened.
    if (operation.returned == RegisterOperation::kNever && value == from.value) return;
    const std::uint64_t set = from.set ^ mix64(next);
    if (!seen_.insert(value == nullptr ? set : hash_bytes(as_bytes(*value), set)).second) return;
    placed_[next] = true;
    path_.push_back({next, value, set, from.first});
  }

  const std::vector<RegisterOperation>& operations_;
  std::vector<std::size_t> answered_;
  std::vector<std::size_t> open_;
  std::vector<bool> placed_;
  std::vector<Step> path_;
  std::set<std::uint64_t> seen_;
  std::uint64_t steps_left_;
};

}  // namespace

Searched search_order(const std::vector<RegisterOperation>& operations, std::uint64_t most_steps) {
  return OrderSearch(operations, most_steps).run();
}

}  // namespace anchor::sim
