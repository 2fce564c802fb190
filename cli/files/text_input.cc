#include "cli/files/text_input.h"

#include <unistr.h>

#include <array>
#include <cerrno>
#include <iterator>
#include <sstream>
#include <utility>

#include "io/storage/file.h"

namespace anchor::cli {
namespace {

// Returns the encoding that the first bytes show.
TextEncoding encoding_of_start(std::string_view start) {
  using namespace std::string_view_literals;
  if (start.starts_with("\xff\xfe\0\0"sv)) return {4, std::endian::little};
  if (start.starts_with("\0\0\xfe\xff"sv)) return {4, std::endian::big};
  if (start.starts_with("\xff\xfe")) return {2, std::endian::little};
  if (start.starts_with("\xfe\xff")) return {2, std::endian::big};
  if (start.size() < 2 || (start[0] == '\0') == (start[1] == '\0')) return {};
  return {2, start[0] == '\0' ? std::endian::big : std::endian::little};
}

// Removes the first character from text in UTF-16 or UTF-32, and returns it. A surrogate without
// its partner is returned as it is. Returns nullopt if the text ends within the character. iconv()
// is no help here: a static program would have to load its converters from the system.
std::optional<ucs4_t> take_wide_character(std::string_view& text, const TextEncoding& encoding) {
  const std::size_t size = encoding.unit_bytes;
  const auto unit = [&](std::size_t number) {
    ucs4_t value = 0;
    for (std::size_t i = 0; i < size; ++i) {
      const std::size_t place = encoding.order == std::endian::big ? i : size - 1 - i;
      value = value << 8 | static_cast<std::uint8_t>(text[number * size + place]);
    }
    return value;
  };
  if (text.size() < size) return std::nullopt;
  ucs4_t character = unit(0);
  std::size_t units = 1;
  const bool begins_pair = size == 2 && (character & 0xfc00) == 0xd800;
  if (begins_pair) {
    if (text.size() < 2 * size) return std::nullopt;
    const std::array pair{static_cast<std::uint16_t>(character),
                          static_cast<std::uint16_t>(unit(1))};
    if (ucs4_t joined = 0; ::u16_mbtoucr(&joined, pair.data(), pair.size()) == 2) {
      character = joined;
      units = 2;
    }
  }
  text.remove_prefix(units * size);
  return character;
}

}  // namespace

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
  if (first) encoding_ = encoding_of_start(raw_);
  TRY(convert());
  while (first && piece_.starts_with("\xef\xbb\xbf")) piece_.erase(0, 3);
  record_bytes_ += piece_.size();
  if (!piece_.contains('\0')) return {};
  return failure(
      "binary data in an unknown format. Save a spreadsheet as CSV. "
      "A database cannot be read from a pipe");
}

Result<void> TextInput::convert() {
  if (encoding_.unit_bytes == 1) {
    piece_ = std::exchange(raw_, {});
    return {};
  }
  constexpr const char* kDamaged =
      "the file begins as UTF-16 or UTF-32, but is damaged or truncated";
  piece_.clear();
  std::string_view unread = raw_;
  while (const auto character = take_wide_character(unread, encoding_)) {
    std::array<std::uint8_t, 4> bytes{};
    const int size = ::u8_uctomb(bytes.data(), *character, bytes.size());
    if (size < 0) return failure(kDamaged);
    piece_.append(reinterpret_cast<const char*>(bytes.data()), size);
  }
  // A character may continue in the next piece.
  if (!unread.empty() && source_.eof()) return failure(kDamaged);
  raw_.erase(0, raw_.size() - unread.size());
  return {};
}

Result<std::string> read_small_text(const std::string& path) {
  auto bytes = TRY(io::read_small_file(path, 1 << 20));
  std::istringstream source(std::move(bytes));
  TextInput input(source);
  std::string text(std::istreambuf_iterator<char>(&input), {});
  if (input.error()) return failure(path + " is not a text file");
  return text;
}

}  // namespace anchor::cli
