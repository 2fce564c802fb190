#pragma once

#include <uv.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/bytes.h"

namespace anchor::io {

template <typename Handle>
uv_handle_t* as_uv_handle(Handle& handle) {
  return reinterpret_cast<uv_handle_t*>(&handle);
}

inline uv_stream_t* as_uv_stream(uv_tcp_t& tcp) {
  return reinterpret_cast<uv_stream_t*>(&tcp);
}

// libuv takes output buffers without const, but does not write to them.
inline void to_uv_buffers(const std::vector<ByteView>& pieces, std::vector<uv_buf_t>& buffers) {
  buffers.clear();
  for (const ByteView piece : pieces) {
    auto* data = const_cast<char*>(reinterpret_cast<const char*>(piece.data()));
    buffers.push_back(uv_buf_init(data, static_cast<unsigned>(piece.size())));
  }
}

inline std::string describe_uv_error(std::string_view what, int error) {
  return std::string(what) + ": " + uv_strerror(error);
}

// Counts an owner's handles and requests that a loop still holds, so that the owner knows when it
// is closed. The counter must outlive the handles and requests.
class HandleCount {
 public:
  void add() { ++count_; }
  void remove() {
    ANCHOR_ASSERT(count_ > 0);
    if (--count_ == 0 && none_left_) std::exchange(none_left_, nullptr)();
  }
  // Calls `none_left` once, when the loop holds nothing; immediately if that is so now.
  void when_none_left(std::function<void()> none_left) {
    if (count_ == 0) return none_left();
    none_left_ = std::move(none_left);
  }
  bool none() const { return count_ == 0; }

 private:
  std::size_t count_ = 0;
  std::function<void()> none_left_;
};

// A deleter for libuv handles. The owner may release a handle at any time; its memory is freed when
// libuv has closed it.
template <typename Handle>
struct CloseHandle {
  void operator()(Handle* handle) const {
    uv_close(handle->uv_handle(), [](uv_handle_t* closed) {
      auto* gone = static_cast<Handle*>(closed->data);
      HandleCount& count = gone->open_handles;
      delete gone;
      count.remove();
    });
  }
};

}  // namespace anchor::io
