#include "io/loop/call_channel.h"

#include "core/base/assert.h"
#include "io/loop/uv_support.h"

namespace anchor::io {

void CallChannel::open(uv_loop_t* receiver) {
  direct_ = false;
  wake_.data = this;
  const int error = uv_async_init(
      receiver, &wake_, [](uv_async_t* wake) { static_cast<CallChannel*>(wake->data)->receive(); });
  ANCHOR_ASSERT(error == 0);
}

void CallChannel::close() {
  closed_ = true;
  uv_close(as_uv_handle(wake_), nullptr);
}

CallChannel::Block& CallChannel::block_with_room(std::size_t bytes) {
  if (!filling_.empty() && filling_.back()->used_bytes + bytes <= kBlockBytes) {
    return *filling_.back();
  }
  const std::lock_guard lock(mutex_);
  if (spare_.empty()) return *filling_.emplace_back(std::make_unique_for_overwrite<Block>());
  filling_.push_back(std::move(spare_.back()));
  spare_.pop_back();
  return *filling_.back();
}

void CallChannel::flush() {
  if (filling_.empty() || closed_) return;
  {
    const std::lock_guard lock(mutex_);
    for (auto& block : filling_) sent_.push_back(std::move(block));
  }
  filling_.clear();
  uv_async_send(&wake_);
}

void CallChannel::receive() {
  constexpr std::size_t kSpareBlocks = 16;
  std::unique_lock lock(mutex_);
  running_.swap(sent_);
  lock.unlock();
  for (const auto& block : running_) {
    for (Call* each : block->calls) each->run();
    block->clear();
  }
  lock.lock();
  for (auto& block : running_) {
    if (spare_.size() < kSpareBlocks) spare_.push_back(std::move(block));
  }
  lock.unlock();
  running_.clear();
}

void CallChannel::Block::clear() {
  for (Call* each : calls) std::destroy_at(each);
  calls.clear();
  used_bytes = 0;
}

}  // namespace anchor::io
