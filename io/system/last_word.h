// A process that ends abruptly appends a few bytes to a file, so that the next start can say why.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace anchor::io {

struct LastWord {
  static constexpr std::size_t kBytes = 6;

  int code = 0;  // the exit code, or the number of the signal
  bool is_signal = false;
};

// Duplicates the descriptor, which must have O_APPEND. Only one thread may call this.
void set_file_for_last_word(int descriptor);
// Does nothing without such a file. Any thread and any signal handler may call this.
void leave_last_word(LastWord word);
// Returns nullopt unless the bytes begin with a last word.
std::optional<LastWord> decode_last_word(std::string_view bytes);

}  // namespace anchor::io
