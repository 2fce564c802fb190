#include "cli/http/event_stream.h"

#include <utility>

#include "core/kv/types/limits.h"

namespace anchor::cli {
namespace {

// An event has up to two keys and values, and JSON writes a control character as six bytes.
constexpr std::size_t kLongestLine = (kv::kKeyBytes + kv::kLargeValueBytes) * 2 * 6 + 1024;

}  // namespace

bool EventStream::feed(std::string_view bytes) {
  while (true) {
    const std::size_t end = bytes.find('\n');
    if (end == std::string_view::npos) {
      rest_ += bytes;
      return !has_overflowed();
    }
    rest_ += bytes.substr(0, end);
    bytes.remove_prefix(end + 1);
    if (!take_line(std::exchange(rest_, {}))) return false;
  }
}

bool EventStream::has_overflowed() const {
  return rest_.size() > kLongestLine;
}

bool EventStream::take_line(std::string_view line) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  // An empty line ends an event. An event without data is ignored.
  if (line.empty()) {
    const StreamEvent event = std::exchange(event_, {});
    return event.data.empty() || take_(event);
  }
  const std::size_t colon = line.find(':');
  if (colon == 0 || colon == std::string_view::npos) return true;  // a heartbeat
  const std::string_view name = line.substr(0, colon);
  std::string_view value = line.substr(colon + 1);
  if (value.starts_with(' ')) value.remove_prefix(1);
  if (name == "id") event_.id = value;
  if (name == "event") event_.type = value;
  if (name == "data") event_.data += value;
  return true;
}

}  // namespace anchor::cli
