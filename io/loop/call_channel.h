#pragma once

#include <uv.h>

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <new>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace anchor::io {

// Carries function calls from one thread to the event loop of another, in order and in batches.
// The sender must limit how many calls are under way.
//
// A channel that was not opened connects a thread to itself: each call is a plain function call.
class CallChannel {
 public:
  CallChannel() = default;
  CallChannel(const CallChannel&) = delete;
  CallChannel& operator=(const CallChannel&) = delete;

  // Makes calls run on this loop. open() and close() require that no other thread uses the channel
  // or the loop.
  void open(uv_loop_t* receiver);
  // Ends the delivery of calls. The loop must run once more before the channel is destroyed.
  void close();

  // Calls `function` on the receiving thread after the next flush(). The arguments are moved or
  // copied, as for std::thread, and are destroyed on that thread.
  template <typename Function, typename... Arguments>
  void call(Function function, Arguments&&... arguments) {
    if (direct_) {
      std::invoke(function, std::forward<Arguments>(arguments)...);
    } else {
      using Stored = StoredCall<Function, std::decay_t<Arguments>...>;
      static_assert(sizeof(Stored) <= kBlockBytes && alignof(Stored) == alignof(Call));
      Block& block = block_with_room(sizeof(Stored));
      block.calls.push_back(new (&block.memory[block.used_bytes])
                                Stored(std::move(function), std::forward<Arguments>(arguments)...));
      block.used_bytes += sizeof(Stored);
    }
  }
  // Hands the calls over, and wakes the receiver. Call before the sender's loop waits.
  void flush();

 private:
  static constexpr std::size_t kBlockBytes = 32 << 10;

  struct Call {
    virtual ~Call() = default;
    virtual void run() = 0;
  };
  template <typename Function, typename... Arguments>
  struct StoredCall final : Call {
    template <typename... Given>
    explicit StoredCall(Function called, Given&&... given)
        : function(std::move(called)), arguments(std::forward<Given>(given)...) {}
    void run() override { std::apply(function, std::move(arguments)); }

    Function function;
    std::tuple<Arguments...> arguments;
  };
  // Memory for calls. Blocks return to the sender, so that a call allocates nothing.
  struct Block {
    ~Block() { clear(); }
    void clear();

    std::vector<Call*> calls;
    std::size_t used_bytes = 0;
    alignas(Call) std::array<std::byte, kBlockBytes> memory;
  };
  using Blocks = std::vector<std::unique_ptr<Block>>;

  Block& block_with_room(std::size_t bytes);
  void receive();

  bool direct_ = true;
  bool closed_ = false;
  Blocks filling_;  // used only by the sender
  uv_async_t wake_{};
  Blocks running_;  // used only by the receiver

  std::mutex mutex_;  // guards the members below
  Blocks sent_;
  Blocks spare_;
};

}  // namespace anchor::io
