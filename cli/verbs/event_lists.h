#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/command/context.h"
#include "cli/http/client.h"
#include "io/text/json_fields.h"

namespace anchor::cli {

// Which events `anchorctl events` shows.
struct EventWish {
  std::uint64_t from = 0;  // an id
  std::optional<std::uint64_t> since_ms{};

  // Returns whether the event is late enough.
  bool includes(const io::Json& event) const;
};

// The past events of one server.
struct EventList {
  std::vector<io::Json> events{};
  std::uint64_t next_id = 0;
  std::string gap{};                           // why events may be missing; empty if none are
  std::string member{};                        // empty if unknown
  std::map<std::string, std::string> peers{};  // the endpoints of the other members, by id
};

std::expected<EventList, Failure> list_events(const std::string& endpoint, const EventWish& wish,
                                              const Context& context);

// Names the members that have no list; empty if there are none. `asked` is the number of endpoints,
// with those that have failed.
std::string absent_members_text(const std::vector<EventList>& lists, std::size_t asked);

}  // namespace anchor::cli
