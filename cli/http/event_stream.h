#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace anchor::cli {

// An event of a stream of Server-Sent Events. Missing fields are empty.
struct StreamEvent {
  std::string id{};
  std::string type{};
  std::string data{};
};

// Parses a stream of Server-Sent Events as its bytes arrive.
class EventStream {
 public:
  // Called with each complete event. Returns false to stop the stream.
  using Take = std::function<bool(const StreamEvent&)>;
  explicit EventStream(Take take) : take_(std::move(take)) {}

  // Parses the next bytes. Returns false if the stream should be closed: `take` has stopped it, or
  // a line is too long to come from anchor.
  bool feed(std::string_view bytes);
  // Returns whether a line was too long.
  bool has_overflowed() const;

 private:
  bool take_line(std::string_view line);

  Take take_;
  std::string rest_;  // the beginning of an incomplete line
  StreamEvent event_;
};

}  // namespace anchor::cli
