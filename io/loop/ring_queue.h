#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

namespace anchor::io {

// A queue that reuses its memory. std::deque allocates for every few large elements that pass
// through it. Adding an element invalidates references to the others.
template <typename T>
class RingQueue {
 public:
  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  T& operator[](std::size_t index) { return *place(index); }
  T& front() { return *place(0); }
  T& back() { return *place(size_ - 1); }

  void push_back(T&& element) {
    if (size_ == places_.size()) grow();
    place(size_++).emplace(std::move(element));
  }
  void pop_front() {
    place(0).reset();
    ++first_;
    --size_;
  }
  // Frees the memory if the queue is empty.
  void trim() {
    if (empty()) places_ = Places();
  }

 private:
  using Places = std::vector<std::optional<T>>;

  std::optional<T>& place(std::size_t index) {
    return places_[(first_ + index) & (places_.size() - 1)];
  }
  void grow() {
    Places larger(std::max<std::size_t>(1, 2 * size_));
    for (std::size_t i = 0; i < size_; ++i) larger[i] = std::move(place(i));
    places_ = std::move(larger);
    first_ = 0;
  }

  Places places_;  // none, or a power of two
  std::size_t first_ = 0;
  std::size_t size_ = 0;
};

}  // namespace anchor::io
