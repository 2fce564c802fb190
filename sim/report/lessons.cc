#include "sim/report/lessons.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "sim/report/embedded_files.h"
#include "sim/trace/story.h"
#include "sim/trace/trace.h"

namespace anchor::sim {
namespace {

// Removes the experiment from the end of the paragraphs, if they have one. Its line stays zero.
std::optional<Lesson::Change> take_change(Story::Paragraphs& closing) {
  Lesson::Change change;
  const std::array<std::string*, kChangeLabels.size()> parts{&change.from, &change.to,
                                                             &change.effect};
  if (closing.size() < parts.size()) return std::nullopt;
  const std::size_t first = closing.size() - parts.size();
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const std::string_view label = kChangeLabels[i];
    if (!closing[first + i].starts_with(label)) return std::nullopt;
    *parts[i] = closing[first + i].substr(label.size());
  }
  closing.resize(first);
  return change;
}

// Returns the position at which this whole line begins.
std::size_t position_of_line(const std::string& text, const std::string& line) {
  const std::size_t before = text.find("\n" + line + "\n");
  ANCHOR_ASSERT(before != std::string::npos);
  return before + 1;
}

Lesson lesson_of(const EmbeddedFile& file) {
  Result<Trace> trace = parse_trace(file.content);
  ANCHOR_ASSERT(trace && trace->story.opening.size() > 1);
  Story& story = trace->story;
  std::optional<Lesson::Change> change = take_change(story.closing);
  ANCHOR_ASSERT(change.has_value());
  Lesson lesson{.name = std::string(file.name.substr(0, file.name.rfind('.'))),
                .title = story.opening.front(),
                .text = std::string(file.content),
                .opening = {story.opening.begin() + 1, story.opening.end()},
                .closing = std::move(story.closing),
                .change = *std::move(change)};
  const std::string_view before =
      file.content.substr(0, position_of_line(lesson.text, lesson.change.from));
  lesson.change.line = 1 + static_cast<std::size_t>(std::ranges::count(before, '\n'));
  return lesson;
}

}  // namespace

std::string Lesson::changed_text() const {
  return std::string(text).replace(position_of_line(text, change.from), change.from.size(),
                                   change.to);
}

std::vector<std::string> with_change_in_words(std::vector<std::string> closing) {
  if (const auto change = take_change(closing)) {
    closing.push_back("The experiment changes `" + change->from + "` to `" + change->to + "`. " +
                      change->effect);
  }
  return closing;
}

const std::vector<Lesson>& lessons() {
  static const std::vector<Lesson> kAll = [] {
    std::vector<Lesson> all;
    for (const EmbeddedFile& file : lesson_files()) all.push_back(lesson_of(file));
    return all;
  }();
  return kAll;
}

}  // namespace anchor::sim
