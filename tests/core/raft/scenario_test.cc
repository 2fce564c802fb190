#include "tests/core/raft/scenario.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "tests/paths.h"

// Runs the scenarios in tests/scenarios, which show step by step how servers elect a leader,
// replicate, and so on. After an intended change of behaviour, run this test with
// ANCHOR_WRITE_GOLDEN=1 to update the transcripts, and review the difference.
namespace anchor::raft::scenario_test {
namespace {

std::filesystem::path scenarios() {
  return source_path("tests/scenarios");
}

std::vector<std::string> names() {
  std::vector<std::string> found;
  for (const auto& file : std::filesystem::directory_iterator(scenarios())) {
    if (file.path().extension() == ".txt") found.push_back(file.path().stem());
  }
  std::ranges::sort(found);
  return found;
}

// Runs the commands in a transcript. Returns the transcript with their current results.
std::string carried_out(const std::string& text) {
  Scenario scenario;
  std::istringstream lines(text);
  std::string result;
  for (std::string line; std::getline(lines, line);) {
    const bool command = line.starts_with("> ");
    if (!command && !line.starts_with("#") && !line.empty()) continue;
    result += line + "\n";
    if (command) result += scenario.run(line.substr(2));
  }
  return result;
}

class Scenarios : public testing::TestWithParam<std::string> {};

TEST_P(Scenarios, MatchTheirTranscripts) {
  const std::filesystem::path path = scenarios() / (GetParam() + ".txt");
  const std::string text = file_text(path);
  ASSERT_FALSE(text.empty());
  const std::string now = carried_out(text);
  if (std::getenv("ANCHOR_WRITE_GOLDEN") != nullptr) std::ofstream(path) << now;
  EXPECT_EQ(now, file_text(path));
}

INSTANTIATE_TEST_SUITE_P(All, Scenarios, testing::ValuesIn(names()),
                         [](const auto& tested) { return tested.param; });

}  // namespace
}  // namespace anchor::raft::scenario_test
