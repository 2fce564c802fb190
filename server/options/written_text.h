#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace anchor::server {

// Text as editors save it and people paste it: configuration files and the bodies of requests.

// Returns the text in UTF-8 without a byte-order mark. Converts UTF-16, which shows by its
// byte-order mark or by the zero bytes of its first character. Any other encoding is an error.
Result<std::string> read_written_text(std::string_view bytes);

// Returns "line 3, column 14" for the character at `offset`. Requires: the text is UTF-8.
std::string place_in(std::string_view text, std::size_t offset);

// Returns the character at `offset`, in UTF-8; empty at the end of the text.
std::string_view character_at(std::string_view text, std::size_t offset);

// Describes a character that looks like another one and comes from a web page or a word processor,
// such as a typographic quotation mark. Returns an empty text for any other character.
std::string lookalike(std::string_view character);

}  // namespace anchor::server
