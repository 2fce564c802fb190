#include "cli/files/text_input.h"

#include <cerrno>
#include <iterator>
#include <sstream>
#include <utility>

#include "io/storage/file.h"

namespace anchor::cli {
namespace {

// Returns the encoding that the first bytes show; null for UTF-8.
const char* wide_encoding(std::string_view start) {
  using namespace std::string_view_literals;
  if (start.starts_with("\xff\xfe\0\0"sv)) return "UTF-32LE";
  if (start.starts_with("\0\0\xfe\xff"sv)) return "UTF-32BE";
  if (start.starts_with("\xff\xfe")) return "UTF-16LE";
  if (start.starts_with("\xfe\xff")) return "UTF-16BE";
  if (start.size() < 2 || (start[0] == '\0') == (start[1] == '\0')) return nullptr;
  return start[0] == '\0' ? "UTF-16BE" : "UTF-16LE";
}

}  // namespace

TextInput::~TextInput() {
  if (converter_) ::iconv_close(*converter_);
}

std::string_view TextInput::peek() {
  sgetc();
  return {gptr(), egptr()};
}

std::uint64_t TextInput::line() {
  const std::string_view text(std::exchange(counted_, gptr()), gptr());
  for (auto at = text.find('\n'); at != text.npos; at = text.find('\n', at + 1)) ++line_;
  return line_;
}

TextInput::int_type TextInput::underflow() {
  if (error_) return traits_type::eof();
  line();
  if (const Result<void> read = read_piece(); !read) {
    error_ = read.error();
    piece_.clear();
  }
  counted_ = piece_.data();
  setg(counted_, counted_, counted_ + piece_.size());
  return piece_.empty() ? traits_type::eof() : traits_type::to_int_type(piece_.front());
}

Result<void> TextInput::read_piece() {
  constexpr std::size_t kPieceBytes = 64 << 10;
  // The largest value takes 9 MiB in JSON if each byte is escaped.
  constexpr std::size_t kRecordBytes = 10 << 20;
  if (record_bytes_ > kRecordBytes) {
    return failure("line " + std::to_string(line_) +
                   ": a record is larger than 10 MiB: its value exceeds the limit of 1.5 MiB, or a "
                   "closing quote is missing");
  }
  const std::size_t kept = raw_.size();
  raw_.resize(kept + kPieceBytes);
  source_.read(raw_.data() + kept, kPieceBytes);
  if (source_.bad()) return std::unexpected(io::system_error("cannot read", errno));
  raw_.resize(kept + source_.gcount());
  const bool first = !std::exchange(begun_, true);
  if (const char* encoding = first ? wide_encoding(raw_) : nullptr) {
    iconv_t opened = ::iconv_open("UTF-8", encoding);
    if (reinterpret_cast<std::intptr_t>(opened) == -1)
      return std::unexpected(io::system_error(std::string("cannot convert ") + encoding, errno));
    converter_ = opened;
  }
  if (Result<void> converted = convert(); !converted) return converted;
  while (first && piece_.starts_with("\xef\xbb\xbf")) piece_.erase(0, 3);
  record_bytes_ += piece_.size();
  if (!piece_.contains('\0')) return {};
  return failure(
      "binary data in an unknown format. Save a spreadsheet as CSV. "
      "A database cannot be read from a pipe");
}

Result<void> TextInput::convert() {
  if (!converter_) {
    piece_ = std::exchange(raw_, {});
    return {};
  }
  piece_.resize(2 * raw_.size());
  char* from = raw_.data();
  char* to = piece_.data();
  std::size_t unread = raw_.size();
  std::size_t room = piece_.size();
  ::iconv(*converter_, &from, &unread, &to, &room);
  // A character may continue in the next piece.
  if (unread > 0 && (errno != EINVAL || source_.eof()))
    return failure("the file begins as UTF-16 or UTF-32, but is damaged or truncated");
  piece_.resize(piece_.size() - room);
  raw_.erase(0, raw_.size() - unread);
  return {};
}

Result<std::string> read_small_text(const std::string& path) {
  auto bytes = io::read_small_file(path, 1 << 20);
  if (!bytes) return bytes;
  std::istringstream source(*std::move(bytes));
  TextInput input(source);
  std::string text(std::istreambuf_iterator<char>(&input), {});
  if (input.error()) return failure(path + " is not a text file");
  return text;
}

}  // namespace anchor::cli
