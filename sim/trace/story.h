#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace anchor::sim {

// A lesson ends with three paragraphs that begin with these labels: a line of its trace, what to
// replace it with, and what happens then.
inline constexpr auto kChangeLabels =
    std::to_array<std::string_view>({"change: ", "to: ", "then: "});

// The comments of a trace, as paragraphs without line breaks.
struct Story {
  using Paragraphs = std::vector<std::string>;

  Paragraphs opening{};  // before the trace's first line, and among its settings
  // By the line of the step that they precede or end.
  std::map<std::size_t, Paragraphs> narration{};
  Paragraphs closing{};  // after the last step
};

// Collects a story from the lines of a trace, in their order.
class StoryReader {
 public:
  // Takes the comment of each line, from its '#' on; an empty text if the line has none. A
  // paragraph ends there, at an empty comment, and before a command ("$ ") or one of kChangeLabels.
  void take_comment(std::string_view comment);
  // These give the comments so far to the line that has just been read.
  void end_head_line();
  void end_step(std::size_t line);

  Story finish();

 private:
  void move_pending_to(Story::Paragraphs& paragraphs);

  Story story_;
  Story::Paragraphs pending_;
  bool in_paragraph_ = false;
};

}  // namespace anchor::sim
