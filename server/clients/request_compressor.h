#pragma once

#include <optional>

#include "io/compression/value_compressor.h"
#include "server/node/node_compression.h"
#include "server/routes/routes.h"

namespace anchor::server {

// Compresses the values of requests on an I/O thread, which spares the main thread that work.
class RequestCompressor {
 public:
  // Call when the store's rules or its current dictionary have changed.
  void follow(const kv::Compression& compression);
  PreparedValues prepare(const ParsedRequest& request);

 private:
  kv::Compression rules_;  // without dictionaries
  std::optional<io::ValueCompressor> compressor_;
};

}  // namespace anchor::server
