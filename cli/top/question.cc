#include "cli/top/question.h"

#include <algorithm>

#include "core/base/text.h"
#include "io/diagnosis/health/verdict.h"

namespace anchor::cli::top {
namespace {

std::string count_of(int number, const char* what) {
  return std::to_string(number) + " " + what + (number == 1 ? "" : "s");
}

// Returns "3 voters, 2 up, a majority is 2, tolerates 0".
std::string quorum_text(const Quorum& quorum) {
  const int left = quorum.tolerates();
  return count_of(quorum.voters, "voter") + ", " + std::to_string(quorum.up) +
         " up, a majority is " + std::to_string(quorum.majority()) +
         (left < 0 ? ": WRITES STOP" : ", tolerates " + std::to_string(left));
}

// Returns the quorum before and after a voter is added (`change` is 1) or removed (-1).
std::vector<std::string> before_and_after(const Cluster& cluster, const std::string& id,
                                          int change) {
  const Quorum before = quorum_of(cluster);
  Quorum after = before;
  after.voters += change;
  if (takes_part(cluster, id)) after.up += change;
  return {"before: " + quorum_text(before), "after:  " + quorum_text(after)};
}

std::vector<std::string> removal(const Question& question, const Cluster& cluster) {
  std::vector<std::string> lines{question.node + " is removed from the cluster permanently."};
  const Node* const node = cluster.node(question.node);
  if (node != nullptr && votes(cluster, *node)) {
    for (std::string& line : before_and_after(cluster, question.node, -1)) {
      lines.push_back(std::move(line));
    }
  } else {
    lines.emplace_back("It does not vote, so the quorum does not change.");
  }
  return lines;
}

std::string name_of(Action action) {
  switch (action) {
    case Action::kTransfer:
      return "transfer";
    case Action::kAdd:
      return "add";
    case Action::kPromote:
      return "promote";
    case Action::kRemove:
      return "remove";
    case Action::kSnapshot:
      break;
  }
  return "snapshot";
}

}  // namespace

std::string Task::command_line() const {
  if (words.empty())
    return "curl -X POST " + shell_word((scheme.empty() ? "http://" : scheme) + endpoint + target);
  std::string line = "anchorctl";
  for (const std::string& word : words) line += " " + shell_word(word);
  return line;
}

Task anchorctl(const Cluster& cluster, std::vector<std::string> arguments) {
  const bool named = std::ranges::any_of(
      arguments, [](const std::string& word) { return word.starts_with("--endpoints"); });
  // Name the displayed cluster, because the environment may name another one.
  if (!named)
    arguments.insert(arguments.begin(),
                     {"--endpoints", cluster.scheme() + command_endpoint(cluster)});
  return {.words = std::move(arguments)};
}

std::variant<Question, Refusal> ask_for(Action action, const Model& model) {
  const Node* const node = chosen_node(model);
  if (action == Action::kAdd) return Question{.action = action};
  if (node == nullptr || node->id.empty()) {
    return Refusal{name_of(action) + ": select a node whose id is known"};
  }
  const std::string leader = diagnose(model.cluster).leader_id;
  if (action == Action::kTransfer) {
    if (leader.empty()) return Refusal{"transfer: there is no leader"};
    if (node->id == leader) return Question{.action = action};
    if (!votes(model.cluster, *node)) {
      return Refusal{"transfer: " + node->id + " does not vote; promote it first"};
    }
  }
  if (action == Action::kPromote && votes(model.cluster, *node)) {
    return Refusal{"promote: " + node->id + " is already a voter"};
  }
  if (action == Action::kSnapshot && !node->answers()) {
    return Refusal{"snapshot: " + node->id + " does not answer"};
  }
  return Question{.action = action, .node = node->id};
}

std::vector<std::string> explanation(const Question& question, const Cluster& cluster) {
  switch (question.action) {
    case Action::kTransfer:
      return {diagnose(cluster).leader_id + " transfers leadership to " +
                  (question.node.empty() ? "the best prepared voter." : question.node + "."),
              "Writes wait for a moment."};
    case Action::kAdd:
      return {"Adds a server to the members. Then start it with --peers.",
              "It votes once it has caught up."};
    case Action::kPromote: {
      std::vector<std::string> lines{question.node + " becomes a voter once it has caught up."};
      for (std::string& line : before_and_after(cluster, question.node, 1)) {
        lines.push_back(std::move(line));
      }
      return lines;
    }
    case Action::kRemove:
      return removal(question, cluster);
    case Action::kSnapshot:
      break;
  }
  return {question.node + " takes a snapshot now, and compacts its log."};
}

std::string wanted_text(const Question& question) {
  if (question.action == Action::kAdd) return "its id and peer address:";
  if (question.action == Action::kRemove) return "to remove it, type its id:";
  return {};
}

Task task_of(const Question& question, const Cluster& cluster) {
  switch (question.action) {
    case Action::kTransfer:
      if (question.node.empty()) return anchorctl(cluster, {"cluster", "transfer"});
      return anchorctl(cluster, {"cluster", "transfer", question.node});
    case Action::kAdd: {
      auto words = split_words(question.typed).value_or(std::vector<std::string>());
      if (words.empty()) words.emplace_back("ID");
      if (words.size() == 1) words.emplace_back("HOST:PORT");
      words.insert(words.begin(), {"member", "add"});
      return anchorctl(cluster, std::move(words));
    }
    case Action::kPromote:
      return anchorctl(cluster, {"member", "promote", question.node});
    case Action::kRemove:
      return anchorctl(cluster, {"member", "remove", question.node, "--yes"});
    case Action::kSnapshot:
      break;
  }
  const Node* const node = cluster.node(question.node);
  return {.endpoint = node == nullptr ? command_endpoint(cluster) : node->endpoint,
          .target = "/snapshot",
          .scheme = cluster.scheme()};
}

bool is_answered(const Question& question) {
  if (question.action == Action::kRemove) return question.typed == question.node;
  if (question.action != Action::kAdd) return true;
  const auto words = split_words(question.typed);
  return words && words->size() == 2;
}

std::optional<std::vector<std::string>> split_words(std::string_view line) {
  std::vector<std::string> words;
  bool in_word = false;
  char quote = '\0';
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (quote == '\0' && c == ' ') {
      in_word = false;
      continue;
    }
    if (!in_word) words.emplace_back();
    in_word = true;
    if (c == quote) {
      quote = '\0';
    } else if (quote == '\0' && (c == '\'' || c == '"')) {
      quote = c;
    } else if (quote != '\'' && c == '\\' && i + 1 < line.size()) {
      words.back() += line[++i];
    } else {
      words.back() += c;
    }
  }
  if (quote != '\0') return std::nullopt;
  return words;
}

}  // namespace anchor::cli::top
