#include "sim/world/compressor.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <string>
#include <utility>

#include "core/kv/store/recompression.h"

namespace anchor::sim {
namespace {

// A dictionary has one byte that is not zstd's magic number, the piece, and padding.
constexpr std::size_t kPieceAt = 1;
constexpr std::size_t kPieceBytes = 16;
constexpr char kDictionaryPadding = '#';

// Writes a frame with a single segment, and without a checksum or a dictionary's ID.
class ZstdFrame {
 public:
  explicit ZstdFrame(std::size_t plain_bytes) : left_(plain_bytes) {
    const bool small = plain_bytes <= UINT8_MAX;
    append_number(0xFD2FB528, 4);
    append_number(small ? 0x20 : 0xA0, 1);
    append_number(plain_bytes, small ? 1 : 4);
  }

  // Adds raw blocks, and RLE blocks for a run at the end of the text.
  void add_text(std::string_view text) {
    constexpr std::size_t kBlockBytes = 128 << 10;
    for (; !text.empty(); text.remove_prefix(std::min(text.size(), kBlockBytes))) {
      const std::string_view part = text.substr(0, kBlockBytes);
      const std::size_t raw = part.find_last_not_of(part.back()) + 1;
      if (raw > 0) add_block(Block::kRaw, part.substr(0, raw), raw);
      add_block(Block::kRle, part.substr(raw, 1), part.size() - raw);
    }
  }

  // Adds a block that copies kPieceBytes from this distance. It has no literals and one sequence,
  // whose three tables have one symbol each. So its bit stream holds only the offset's low bits,
  // and the offset's highest bit marks the end of that stream.
  void add_match(std::size_t distance) {
    const std::size_t offset = distance + 3;
    const auto offset_code = static_cast<char>(std::bit_width(offset) - 1);
    std::string block{0, 1, 0x54, 0, offset_code, static_cast<char>(kPieceBytes - 3)};
    for (std::size_t rest = offset; rest != 0; rest >>= 8) block += static_cast<char>(rest);
    add_block(Block::kCompressed, block, kPieceBytes);
  }

  ByteView bytes() const { return as_bytes(bytes_); }

 private:
  enum class Block : std::uint8_t { kRaw, kRle, kCompressed };

  void add_block(Block type, std::string_view content, std::size_t plain_bytes) {
    left_ -= plain_bytes;
    const std::size_t size = type == Block::kRle ? plain_bytes : content.size();
    append_number(size << 3 | static_cast<std::size_t>(type) << 1 | (left_ == 0 ? 1U : 0U), 3);
    bytes_ += content;
  }
  void append_number(std::uint64_t number, std::size_t bytes) {
    for (; bytes > 0; --bytes, number >>= 8) bytes_ += static_cast<char>(number);
  }

  std::string bytes_;
  std::size_t left_;  // of the plain bytes
};

kv::Compress compressor_of(const kv::StoreState& store) {
  return [current = store.compression().current()](std::string_view key, ByteView plain) {
    return compress_value(*current, key, plain);
  };
}

}  // namespace

std::optional<Bytes> compress_value(const kv::Dictionary& dictionary, std::string_view key,
                                    ByteView plain) {
  const std::string_view content = dictionary.bytes().text();
  const std::string_view text = as_text(plain);
  const std::size_t at = content.size() < kPieceAt + kPieceBytes
                             ? std::string_view::npos
                             : text.find(content.substr(kPieceAt, kPieceBytes));
  ZstdFrame frame(text.size());
  frame.add_text(text.substr(0, at));
  if (at != std::string_view::npos) {
    frame.add_match(at + content.size() - kPieceAt);
    frame.add_text(text.substr(at + kPieceBytes));
  }
  if (kv::CompressedValue::kHeaderBytes + frame.bytes().size() >= text.size()) return std::nullopt;
  return kv::CompressedValue::encode(key, plain, dictionary.number(), frame.bytes());
}

std::optional<kv::AddDictionary> train_dictionary(const kv::StoreState& store) {
  constexpr std::size_t kSamples = 8;
  constexpr std::uint64_t kDistances = 61;
  std::string longest;
  for (const kv::ItemRef& sample : kv::training_samples(store, kSamples)) {
    if (sample->value_size() > longest.size()) sample->copy_value_to(longest);
  }
  if (longest.size() < kPieceBytes) return std::nullopt;
  const std::uint64_t number = store.compression().rules().next_number;
  std::string content(kPieceAt, kDictionaryPadding);
  content += longest.substr(longest.size() - kPieceBytes);
  content.append(number % kDistances, kDictionaryPadding);
  return kv::AddDictionary{number, Bytes::copy_of(content)};
}

void compress_request(const kv::StoreState& store, ClientRequest& request) {
  auto* command = std::get_if<kv::Command>(&request.body);
  if (command == nullptr || !store.compression().current()) return;
  if (kv::compress_values(command->body, store.compression(), compressor_of(store)))
    request.dictionary = store.compression().current();
}

CompressionJobDone carry_out_job(const CompressionJob& job) {
  // A pass over a few keys takes several jobs.
  constexpr std::size_t kStepBytes = 1500;
  CompressionJobDone done;
  if (!job.recompress_from) {
    if (auto trained = train_dictionary(job.store)) done.command = *std::move(trained);
    return done;
  }
  kv::RecompressionStep step = kv::recompress_from(job.store, *job.recompress_from, kStepBytes,
                                                   compressor_of(job.store), job.expansion);
  if (!step.command.values.empty()) done.command = std::move(step.command);
  done.next = std::move(step.next);
  return done;
}

}  // namespace anchor::sim
