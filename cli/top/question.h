#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/top/top_model.h"

namespace anchor::cli::top {

// An action to run, which can be shown as an equivalent shell command.
struct Task {
  // Arguments of anchorctl; empty if the task is a POST request to a node.
  std::vector<std::string> words{};
  std::string endpoint{};
  std::string target{};
  std::string scheme{};  // empty for http://

  std::string command_line() const;
};

// Returns the task that runs anchorctl with these arguments on the displayed cluster.
Task anchorctl(const Cluster& cluster, std::vector<std::string> arguments);

// Why an action is not possible. ask_for() returns this or the question that the user must answer
// first.
struct Refusal {
  std::string why{};
};
std::variant<Question, Refusal> ask_for(Action action, const Model& model);

// Returns lines that explain the action and its consequences.
std::vector<std::string> explanation(const Question& question, const Cluster& cluster);
// Returns a short description of the text to type; empty if "y" is enough.
std::string wanted_text(const Question& question);
// Returns the task that the action will run, with placeholders for text that was not typed yet.
Task task_of(const Question& question, const Cluster& cluster);
// Returns whether the typed text is a valid answer.
bool is_answered(const Question& question);

// Splits a command line into words, with quotes as in a shell. Nullopt if a quote is not closed.
std::optional<std::vector<std::string>> split_words(std::string_view line);

}  // namespace anchor::cli::top
