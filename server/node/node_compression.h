#pragma once

#include <uv.h>

#include <functional>
#include <optional>
#include <utility>

#include "core/replica/replica_io.h"
#include "io/compression/value_compressor.h"
#include "io/loop/work_lane.h"

namespace anchor::server {

// Compresses the values of this server's clients, and runs the replica's CompressionJob on another
// thread.
class NodeCompression {
 public:
  // `store` is the replica's, and must outlive this object.
  NodeCompression(uv_loop_t* loop, const kv::Store& store, std::function<void(Input)> input)
      : store_(store), input_(std::move(input)), lane_(loop) {}

  // Compresses the command's values in place. Returns their dictionary; null if all stay plain.
  kv::SharedDictionary compress(kv::CommandBody& command);
  void run(CompressionJob job);
  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed) { lane_.stop(std::move(closed)); }

 private:
  const kv::Store& store_;
  const std::function<void(Input)> input_;
  std::optional<io::ValueCompressor> for_clients_;
  // Belongs to the lane's thread while a job runs.
  std::optional<io::ValueCompressor> for_jobs_;
  io::WorkLane lane_;
};

}  // namespace anchor::server
