#include "sim/report/lessons.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "sim/report/embedded_files.h"
#include "sim/trace/trace.h"

namespace anchor::sim {
namespace {

// Removes the last paragraph, and returns it without its label.
std::string take_labelled(std::vector<std::string>& paragraphs, std::string_view label) {
  ANCHOR_ASSERT(!paragraphs.empty() && paragraphs.back().starts_with(label));
  std::string text = paragraphs.back().substr(label.size());
  paragraphs.pop_back();
  return text;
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
  Lesson lesson{.name = std::string(file.name.substr(0, file.name.rfind('.'))),
                .title = story.opening.front(),
                .text = std::string(file.content),
                .opening = {story.opening.begin() + 1, story.opening.end()},
                .closing = std::move(story.closing)};
  Lesson::Change& change = lesson.change;
  change.effect = take_labelled(lesson.closing, "then: ");
  change.to = take_labelled(lesson.closing, "to: ");
  change.from = take_labelled(lesson.closing, "change: ");
  const std::string_view before =
      file.content.substr(0, position_of_line(lesson.text, change.from));
  change.line = 1 + static_cast<std::size_t>(std::ranges::count(before, '\n'));
  return lesson;
}

}  // namespace

std::string Lesson::changed_text() const {
  return std::string(text).replace(position_of_line(text, change.from), change.from.size(),
                                   change.to);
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
