#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "io/http/http_message.h"

namespace anchor::io {

// A piece of a body whose content is decided, but whose bytes are not made yet. Any thread may make
// them.
struct HttpSection {
  HttpParts parts{};           // must not pause
  std::size_t size_bytes = 0;  // an estimate; not zero if there are parts
  // Destroying the parts before their end may take long.
  bool holds_much = false;
};

// Returns a section whose bytes are made already; one without parts if the text is empty.
inline HttpSection section_of(std::string text) {
  const std::size_t bytes = text.size();
  if (bytes == 0) return {};
  return {[part = std::optional(std::move(text))]() mutable {
            return std::exchange(part, std::nullopt);
          },
          bytes};
}

// Returns the next section of a body; nullopt after the last; or one without parts if there is no
// more yet, until HttpResponder::resume() is called.
using HttpSections = std::move_only_function<std::optional<HttpSection>()>;

// Returns the parts of all sections, for a body that is decided and made on the same thread.
inline HttpParts parts_of(HttpSections sections) {
  return [sections = std::move(sections),
          current = HttpParts()]() mutable -> std::optional<std::string> {
    while (true) {
      if (auto part = current ? current() : std::nullopt) return part;
      current = nullptr;
      std::optional<HttpSection> next = sections();
      if (!next) return std::nullopt;
      if (!next->parts) return std::string();
      current = std::move(next->parts);
    }
  };
}

}  // namespace anchor::io
