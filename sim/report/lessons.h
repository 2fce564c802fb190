#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace anchor::sim {

// A trace of sim/lessons/, whose comments tell a story (docs/internals/lessons.md).
struct Lesson {
  // The experiment with which a lesson ends.
  struct Change {
    std::size_t line = 0;
    std::string from{};
    std::string to{};
    std::string effect{};
  };

  // Returns the trace with the change.
  std::string changed_text() const;

  std::string name{};  // of its file, without ".trace"
  std::string title{};
  std::string text{};
  // The paragraphs before and after the steps, without the title and the change.
  std::vector<std::string> opening{};
  std::vector<std::string> closing{};
  Change change{};
};

// Returns the last paragraphs of a trace. If they end with a lesson's experiment, that is told in a
// sentence.
std::vector<std::string> with_change_in_words(std::vector<std::string> closing);

// Returns the lessons in their order.
const std::vector<Lesson>& lessons();

}  // namespace anchor::sim
