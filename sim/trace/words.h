#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "sim/world/tcp_flow.h"

namespace anchor::sim {

// The words of a line in a trace. A word keeps its quotes, so that a text differs from a keyword.
using Words = std::vector<std::string>;

// Splits at white space, up to a comment. Each parenthesis is a word. If the line may
// not split as its writer meant, `note` gets the reason. `comment` gets the rest, from the '#' on.
Result<Words> split_words(std::string_view line, std::string* note = nullptr,
                          std::string_view* comment = nullptr);
std::string join_words(const Words& words);

// Returns a word for any bytes, in quotes if they are not plain or `always_quoted` is set.
std::string word_of(std::string_view bytes, bool always_quoted = false);
// Returns the bytes of a word from split_words().
std::string bytes_of_word(std::string_view word);
// Returns the text with \xNN for each byte that could disturb a terminal or the direction of text.
std::string harmless(std::string_view text);

// Returns "50us", "300ms" or "1.25s", without loss.
std::string time_word(Duration time);
// Returns seconds with this many decimals, at most six.
std::string seconds_word(Instant time, std::size_t decimals = 6);

// Parses "500kbit", "20Mbit", "1Gbit" or "unlimited". The units are per second.
Result<Bandwidth> parse_bandwidth(std::string_view word);
// Requires: the bandwidth is a whole number of kbit.
std::string bandwidth_word(Bandwidth bandwidth);

}  // namespace anchor::sim
