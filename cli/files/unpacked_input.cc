#include "cli/files/unpacked_input.h"

#define ZLIB_CONST
#include <zlib.h>
#include <zstd.h>

#include <array>
#include <cerrno>
#include <span>
#include <utility>

#include "core/base/assert.h"
#include "io/storage/file.h"

namespace anchor::cli {

class UnpackedInput::Decoder {
 public:
  Decoder() = default;
  virtual ~Decoder() = default;
  Decoder(const Decoder&) = delete;
  Decoder& operator=(const Decoder&) = delete;

  // Decodes from `input` into `room`, and removes what it has used from the front of both.
  virtual Result<void> decode(std::string_view& input, std::span<char>& room) = 0;
  // Returns whether the data may end here. A file may consist of several complete parts.
  bool complete() const { return complete_; }

 protected:
  bool complete_ = false;
};

namespace {

using namespace std::string_view_literals;

constexpr std::size_t kUnpackedPieceBytes = 256 << 10;

bool is_gzip(std::string_view start) {
  return start.starts_with("\x1f\x8b\x08");
}

// pzstd begins with a skippable frame.
bool is_zstd(std::string_view start) {
  return start.starts_with("\x28\xb5\x2f\xfd") || start.starts_with("\x50\x2a\x4d\x18");
}

class GzipDecoder final : public UnpackedInput::Decoder {
 public:
  GzipDecoder() {
    constexpr int kWithGzipHeader = 16;
    ANCHOR_ASSERT(inflateInit2(&stream_, MAX_WBITS + kWithGzipHeader) == Z_OK, "out of memory");
  }
  ~GzipDecoder() override { inflateEnd(&stream_); }

  Result<void> decode(std::string_view& input, std::span<char>& room) override {
    if (complete_) {
      // Tapes and some tools pad the file with zeros.
      while (input.starts_with('\0')) input.remove_prefix(1);
      if (input.empty()) return {};
      inflateReset(&stream_);
    }
    stream_.next_in = reinterpret_cast<const Bytef*>(input.data());
    stream_.avail_in = static_cast<uInt>(input.size());
    stream_.next_out = reinterpret_cast<Bytef*>(room.data());
    stream_.avail_out = static_cast<uInt>(room.size());
    const int result = inflate(&stream_, Z_NO_FLUSH);
    input.remove_prefix(input.size() - stream_.avail_in);
    room = room.last(stream_.avail_out);
    complete_ = result == Z_STREAM_END;
    if (complete_ || result == Z_OK || result == Z_BUF_ERROR) return {};
    return failure(std::string("the gzip data is damaged: ") +
                   (stream_.msg != nullptr ? stream_.msg : zError(result)));
  }

 private:
  z_stream stream_{};
};

class ZstdDecoder final : public UnpackedInput::Decoder {
 public:
  ZstdDecoder() {
    ANCHOR_ASSERT(context_ != nullptr, "out of memory");
    // All that `zstd --long` writes. The window takes memory only as it fills.
    constexpr int kWindowLog = 31;
    ZSTD_DCtx_setParameter(context_, ZSTD_d_windowLogMax, kWindowLog);
  }
  ~ZstdDecoder() override { ZSTD_freeDCtx(context_); }

  Result<void> decode(std::string_view& input, std::span<char>& room) override {
    if (complete_ && input.empty()) return {};
    ZSTD_inBuffer from{input.data(), input.size(), 0};
    ZSTD_outBuffer to{room.data(), room.size(), 0};
    const std::size_t result = ZSTD_decompressStream(context_, &to, &from);
    if (ZSTD_isError(result) != 0) {
      return failure(std::string("cannot unpack the zstd data: ") + ZSTD_getErrorName(result));
    }
    input.remove_prefix(from.pos);
    room = room.subspan(to.pos);
    complete_ = result == 0;
    return {};
  }

 private:
  ZSTD_DCtx* context_ = ZSTD_createDCtx();
};

}  // namespace

bool is_packed(std::string_view start) {
  return is_gzip(start) || is_zstd(start);
}

std::optional<std::string> describe_wrapping(std::string_view start) {
  struct Wrapping {
    std::size_t offset;
    std::string_view sign;
    const char* description;
  };
  static constexpr auto kWrappings = std::to_array<Wrapping>({
      {0, "\xfd\x37zXZ\0"sv, "compressed with xz; unpack it with 'xz -dc'"},
      {4, "1AY&SY", "compressed with bzip2; unpack it with 'bzip2 -dc'"},
      {0, "\x04\x22\x4d\x18", "compressed with lz4; unpack it with 'lz4 -dc'"},
      {0, "PK\x03\x04", "a zip archive or a spreadsheet; extract it first, or save it as CSV"},
      {0, "7z\xbc\xaf\x27\x1c", "a 7z archive; extract it first"},
      {257, "ustar\0"sv, "a tar archive; extract it first"},
      {257, "ustar  \0"sv, "a tar archive; extract it first"},
      {0, "age-encryption.org/v1\n", "encrypted with age; decrypt it first"},
      {0, "-----BEGIN AGE ENCRYPTED FILE", "encrypted with age; decrypt it first"},
      {0, "-----BEGIN PGP MESSAGE", "encrypted with PGP; decrypt it first"},
      {0, "\x8c\x0d\x04", "encrypted with PGP; decrypt it first"},
      {0, "Salted__", "encrypted with 'openssl enc'; decrypt it first"},
  });
  for (const auto& [offset, sign, description] : kWrappings) {
    if (start.size() > offset && start.substr(offset).starts_with(sign)) return description;
  }
  if (is_packed(start)) return "compressed twice; unpack it once";
  return std::nullopt;
}

UnpackedInput::UnpackedInput(std::istream& source) : source_(source) {}

UnpackedInput::~UnpackedInput() = default;

std::string_view UnpackedInput::peek() {
  sgetc();
  return {gptr(), egptr()};
}

std::string_view UnpackedInput::take() {
  const std::string_view piece = peek();
  gbump(static_cast<int>(piece.size()));
  return piece;
}

UnpackedInput::int_type UnpackedInput::underflow() {
  if (error_) return traits_type::eof();
  if (const Result<void> read = read_piece(); !read) {
    error_ = read.error();
    piece_.clear();
  }
  setg(piece_.data(), piece_.data(), piece_.data() + piece_.size());
  return piece_.empty() ? traits_type::eof() : traits_type::to_int_type(piece_.front());
}

Result<void> UnpackedInput::read_source() {
  raw_.resize(kUnpackedPieceBytes);
  source_.read(raw_.data(), kUnpackedPieceBytes);
  // A directory can be opened, but reading it fails.
  if (source_.bad()) return std::unexpected(io::system_error("cannot read", errno));
  raw_.resize(source_.gcount());
  undecoded_ = raw_;
  if (source_bytes_ == 0 && is_gzip(raw_)) decoder_ = std::make_unique<GzipDecoder>();
  if (source_bytes_ == 0 && is_zstd(raw_)) decoder_ = std::make_unique<ZstdDecoder>();
  source_bytes_ += raw_.size();
  return {};
}

Result<void> UnpackedInput::read_piece() {
  if (!decoder_) {
    TRY(read_source());
  }
  if (!decoder_) {
    piece_.swap(raw_);
    return {};
  }
  piece_.resize(kUnpackedPieceBytes);
  std::span<char> room(piece_);
  while (!room.empty()) {
    TRY(undecoded_.empty() ? read_source() : Result<void>());
    const bool at_end = undecoded_.empty();
    const std::size_t before = room.size();
    TRY(decoder_->decode(undecoded_, room));
    if (!at_end || room.size() < before) continue;
    if (!decoder_->complete()) return failure("the compressed data is truncated");
    break;
  }
  piece_.resize(piece_.size() - room.size());
  unpacked_bytes_ += piece_.size();
  if (unpacked_bytes_ <= kFreeBytes + kMostRatio * (source_bytes_ - undecoded_.size())) return {};
  return failure(
      "it unpacks to more than 1 GiB plus 1,100 times its size; if that is right, unpack it with "
      "'zstd -dc'");
}

}  // namespace anchor::cli
