#include "server/node/node_compression.h"

#include <memory>

#include "core/base/crc32c.h"
#include "core/kv/store/recompression.h"
#include "io/compression/dictionary_training.h"

namespace anchor::server {
namespace {

// Takes a few milliseconds.
constexpr std::size_t kRecompressedBytes = 1 << 20;

// Keeps the compressor on the store's current dictionary, and resets it if there is none.
void follow_dictionary(std::optional<io::ValueCompressor>& compressor, const kv::Store& store) {
  kv::SharedDictionary current = store.compression().current();
  if (!current) return compressor.reset();
  if (!compressor || compressor->dictionary() != current) compressor.emplace(std::move(current));
}

kv::Compress compress_with(std::optional<io::ValueCompressor>& compressor) {
  return [&compressor](std::string_view key, ByteView plain) {
    return compressor->compress(key, plain);
  };
}

CompressionJobDone carry_out_job(const CompressionJob& job,
                                 std::optional<io::ValueCompressor>& compressor) {
  CompressionJobDone done;
  if (!job.recompress_from) {
    if (auto trained = io::train_dictionary(job.store)) done.command = *std::move(trained);
    return done;
  }
  follow_dictionary(compressor, job.store);
  kv::RecompressionStep step =
      kv::recompress_from(job.store, *job.recompress_from, kRecompressedBytes,
                          compress_with(compressor), job.expansion);
  if (!step.command.values.empty()) done.command = std::move(step.command);
  done.next = std::move(step.next);
  if (!done.next) compressor.reset();
  return done;
}

}  // namespace

kv::SharedDictionary NodeCompression::compress(kv::CommandBody& command,
                                               const PreparedValues& prepared) {
  follow_dictionary(for_clients_, store_);
  if (!for_clients_) return nullptr;
  const auto compress_value = [&](std::string_view key, ByteView plain) {
    if (prepared.dictionary == for_clients_->dictionary()) {
      const auto found = prepared.by_key.find(key);
      if (found != prepared.by_key.end() && found->second.plain_bytes == plain.size() &&
          found->second.plain_checksum == crc32c(plain)) {
        return found->second.compressed;
      }
    }
    return for_clients_->compress(key, plain);
  };
  if (!kv::compress_values(command, store_.compression(), compress_value)) return nullptr;
  return for_clients_->dictionary();
}

// The job's copy of the state is destroyed on the other thread, because that may take a while.
void NodeCompression::run(CompressionJob job) {
  auto done = std::make_shared<CompressionJobDone>();
  lane_.run(
      [this, done, held = std::make_shared<CompressionJob>(std::move(job))]() mutable {
        *done = carry_out_job(*std::exchange(held, nullptr), for_jobs_);
      },
      [this, done] { input_(std::move(*done)); });
}

}  // namespace anchor::server
