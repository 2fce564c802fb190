#pragma once

#include <uv.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/replica/replica_io.h"
#include "io/compression/value_compressor.h"
#include "io/loop/work_lane.h"

namespace anchor::server {

// The values of one request, as the thread of its connection has compressed them.
struct PreparedValues {
  struct Value {
    std::size_t plain_bytes = 0;
    std::uint32_t plain_checksum = 0;
    std::optional<Bytes> compressed{};  // nullopt if that saves too little
  };
  kv::SharedDictionary dictionary{};
  // Lacks the keys that the request may write in more than one place.
  std::map<std::string, Value, std::less<>> by_key{};
};

// Compresses the values of this server's clients, and runs the replica's CompressionJob on another
// thread.
class NodeCompression {
 public:
  // `store` is the replica's, and must outlive this object.
  NodeCompression(uv_loop_t* loop, const kv::Store& store, std::function<void(Input)> input)
      : store_(store), input_(std::move(input)), lane_(loop) {}

  // Compresses the command's values in place. Returns their dictionary; null if all stay plain.
  // Uses the `prepared` values, unless the rules have changed.
  kv::SharedDictionary compress(kv::CommandBody& command, const PreparedValues& prepared);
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
