#include "sim/report/lessons.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <regex>
#include <string>
#include <vector>

#include "core/base/assert.h"
#include "tests/paths.h"
#include "tests/sim/traces.h"

namespace anchor::sim::lessons_test {
namespace {

// A lesson that is written by hand, and what its `then:` tells the reader about the changed trace.
struct Story {
  const char* name;
  // The expectation at which the changed trace ends, and what is the case instead.
  const char* ends_at;
  const char* instead;
  // Steps that hold in the place of that line and all later ones.
  const char* sequel;
};

constexpr auto kStories = std::to_array<Story>({
    {.name = "1-election",
     .ends_at = "expect n2 term 3 within 2s",
     .instead = "it is 2",
     .sequel = "expect no-leader within 0s for 5s\n"
               "expect n3 term 2\n"},
    {.name = "2-minority",
     .ends_at = "expect key colour is red for 100ms",
     .instead = "it is blue",
     .sequel = "expect key colour is blue\n"
               "expect n1 leads\n"
               "expect n1 term 2\n"},
    {.name = "3-figure-8",
     .ends_at = "expect key winner absent for 150ms",
     .instead = "it is alice",
     .sequel = "expect key winner is alice\n"
               "crash n1 power\n"
               "heal\n"
               "restart n5\n"
               "drop pre-vote-request from n2,n3,n4 for 5s\n"
               "expect no-leader within 0s for 5s\n"},
    {.name = "4-members",
     .ends_at = "expect answer refused within 0s",
     .instead = "the answer is: unknown",
     .sequel = "expect no-leader within 0s for 5s\n"
               "expect n1 commit 4\n"},
    {.name = "5-paused-lock",
     .ends_at = "expect key report is \"final by Bob\" within 0s",
     .instead = "it is \"second draft by Alice\"",
     .sequel = "keep-alive bob\n"
               "expect answer ok\n"},
    {.name = "6-damaged-disk",
     .ends_at = "expect no-leader for 700ms",
     .instead = "n2 leads",
     .sequel = "expect n2 leads\n"
               "expect n1 down\n"
               "get balance at n3\n"
               "expect answer found is 250\n"},
    {.name = "7-slow-link",
     .ends_at = "expect answer ok within 0s",
     .instead = "the answer is: unknown",
     .sequel = "expect answer unknown\n"},
});

const Lesson& lesson_of(const Story& story) {
  const auto found = std::ranges::find(lessons(), std::string(story.name), &Lesson::name);
  ANCHOR_ASSERT(found != lessons().end(), std::string(story.name));
  return *found;
}

// Replays the trace. Returns its notes, its skipped lines and any violation that it does not
// expect, one on each line.
std::string complaints_about(const Trace& trace) {
  std::string complaints;
  const auto add = [&](const TraceLine& line, const std::string& text) {
    complaints += "line " + std::to_string(line.number) + ": " + text + "\n";
  };
  SimulationResult result = replay(trace, {.skipped = add, .noted = add});
  judge_expected_violation(trace, result);
  if (result.violation)
    complaints += result.violation->invariant + ": " + result.violation->detail + "\n";
  return complaints;
}

TEST(Lessons, RunWithoutNotesOrSkippedLines) {
  EXPECT_EQ(lessons().size(), 8U);
  for (const Lesson& lesson : lessons())
    EXPECT_EQ(complaints_about(parsed(lesson.text)), "") << lesson.name;
}

// A story that depended on its seed would break with the next change of timing in the core.
TEST(Lessons, StoriesHoldWithOtherSeeds) {
  for (const Story& story : kStories) {
    Trace trace = parsed(lesson_of(story).text);
    for (std::uint64_t seed = 101; seed <= 105; ++seed) {
      trace.setup.seed = seed;
      EXPECT_EQ(complaints_about(trace), "") << story.name << " with seed " << seed;
    }
  }
}

TEST(Lessons, NameFilesThatExist) {
  const std::regex path(R"(\b(core|docs|sim|tests)/[\w./-]*\w)");
  std::size_t count = 0;
  for (const Lesson& lesson : lessons()) {
    for (std::sregex_iterator match(lesson.text.begin(), lesson.text.end(), path);
         match != std::sregex_iterator(); ++match) {
      EXPECT_TRUE(std::filesystem::exists(source_path(match->str())))
          << lesson.name << " names " << match->str();
      ++count;
    }
  }
  EXPECT_GE(count, kStories.size());
}

TEST(Lessons, ChangedStoriesEndAtTheAnnouncedLine) {
  for (const Story& story : kStories) {
    const Lesson& lesson = lesson_of(story);
    const std::string line = story.ends_at;
    EXPECT_TRUE(lesson.change.effect.contains("`" + line + "`")) << story.name;
    const std::string verdict = verdict_of(parsed(lesson.changed_text()));
    EXPECT_TRUE(verdict.starts_with("expectation: ")) << story.name << ": " << verdict;
    EXPECT_TRUE(verdict.ends_with(": " + line + ", but " + story.instead))
        << story.name << ": " << verdict;
  }
}

TEST(Lessons, ChangedStoriesGoOnAsAnnounced) {
  for (const Story& story : kStories) {
    const std::string text = lesson_of(story).changed_text();
    const std::size_t end = text.find("\n" + std::string(story.ends_at) + "\n");
    ASSERT_NE(end, std::string::npos) << story.name;
    EXPECT_EQ(verdict_of(parsed(text.substr(0, end + 1) + story.sequel)), "held") << story.name;
  }
}

TEST(Lessons, ShorterLeasePreventsTheStaleRead) {
  const Trace trace = parsed(lessons().back().changed_text());
  const auto skipped = [](const TraceLine& line, const std::string& reason) {
    ADD_FAILURE() << "line " << line.number << " is skipped: " << reason;
  };
  const SimulationResult result = replay(trace, {.skipped = skipped});
  EXPECT_EQ(result.violation.value_or(Violation()).detail, "");
  EXPECT_EQ(result.writes, 2U);
  EXPECT_EQ(result.reads, 1U) << "only the read before the cut is answered";
}

TEST(Lessons, ReportOfTheTraceTellsTheExperimentInWords) {
  using Texts = std::vector<std::string>;
  EXPECT_EQ(with_change_in_words({"The end.", "change: a", "to: b", "then: It holds."}),
            (Texts{"The end.", "The experiment changes `a` to `b`. It holds."}));
  const Texts incomplete{"The end.", "change: a", "to: b"};
  EXPECT_EQ(with_change_in_words(incomplete), incomplete);
}

}  // namespace
}  // namespace anchor::sim::lessons_test
