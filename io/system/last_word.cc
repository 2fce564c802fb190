#include "io/system/last_word.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <tuple>

namespace anchor::io {
namespace {

// It is never closed, so its number cannot become that of a file with data.
std::atomic<int> last_word_descriptor = -1;

std::array<char, LastWord::kBytes> encode_last_word(LastWord word) {
  return {'A',
          'N',
          'R',
          word.is_signal ? 'S' : 'X',
          static_cast<char>(word.code),
          static_cast<char>(~word.code)};
}

}  // namespace

void set_file_for_last_word(int descriptor) {
  if (const int own = last_word_descriptor; own >= 0) {
    ::dup3(descriptor, own, O_CLOEXEC);
  } else {
    last_word_descriptor = ::fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
  }
}

void leave_last_word(LastWord word) {
  const auto bytes = encode_last_word(word);
  if (const int own = last_word_descriptor; own >= 0)
    std::ignore = ::write(own, bytes.data(), bytes.size());
}

std::optional<LastWord> decode_last_word(std::string_view bytes) {
  if (bytes.size() < LastWord::kBytes) return std::nullopt;
  const LastWord word{static_cast<unsigned char>(bytes[4]), bytes[3] == 'S'};
  const auto expected = encode_last_word(word);
  return bytes.starts_with({expected.data(), expected.size()}) ? std::optional(word) : std::nullopt;
}

}  // namespace anchor::io
