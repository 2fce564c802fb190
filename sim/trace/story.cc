#include "sim/trace/story.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/text.h"
#include "sim/trace/words.h"

namespace anchor::sim {

void StoryReader::take_comment(std::string_view comment) {
  const std::string_view text =
      trimmed(comment.substr(std::min(comment.find_first_not_of('#'), comment.size())));
  const auto begins_with = [&](std::string_view mark) { return text.starts_with(mark); };
  const bool is_command = begins_with("$ ");
  if (in_paragraph_ && !text.empty() && !is_command &&
      std::ranges::none_of(kChangeLabels, begins_with)) {
    pending_.back() += " " + harmless(text);
    return;
  }
  if (!text.empty()) pending_.push_back(harmless(text));
  in_paragraph_ = !text.empty() && !is_command;
}

void StoryReader::end_head_line() {
  move_pending_to(story_.opening);
}

void StoryReader::end_step(std::size_t line) {
  if (!pending_.empty()) move_pending_to(story_.narration[line]);
}

Story StoryReader::finish() {
  move_pending_to(story_.closing);
  return std::move(story_);
}

void StoryReader::move_pending_to(Story::Paragraphs& paragraphs) {
  std::ranges::move(pending_, std::back_inserter(paragraphs));
  pending_.clear();
  in_paragraph_ = false;
}

}  // namespace anchor::sim
