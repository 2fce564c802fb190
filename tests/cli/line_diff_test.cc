#include "cli/undo/line_diff.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>

namespace anchor::cli::undo::line_diff_test {
namespace {

std::size_t longest_common_subsequence(const Lines& a, const Lines& b) {
  std::vector<std::size_t> row(b.size() + 1);
  for (const std::string_view line : a) {
    const std::vector<std::size_t> above = row;
    for (std::size_t j = 0; j < b.size(); ++j)
      row[j + 1] = line == b[j] ? above[j] + 1 : std::max(row[j], above[j + 1]);
  }
  return row.back();
}

Lines patched(const Lines& before, const Lines& after) {
  Lines result;
  std::size_t at = 0;
  for (const LineChange& change : changed_lines(before, after)) {
    while (at < change.before) result.push_back(before.at(at++));
    EXPECT_EQ(result.size(), change.after);
    for (std::size_t i = 0; i < change.added; ++i) result.push_back(after.at(change.after + i));
    at += change.removed;
  }
  EXPECT_LE(at, before.size());
  while (at < before.size()) result.push_back(before[at++]);
  return result;
}

TEST(LineDiff, LinesKeepTheirEnds) {
  EXPECT_EQ(lines_of(""), Lines());
  EXPECT_EQ(lines_of("a\r\n\nb"), (Lines{"a\r\n", "\n", "b"}));
}

TEST(LineDiff, FindsFewestChangesThatGiveOtherText) {
  const Lines kinds = lines_of("a\nb\nc\nd\n");
  std::seed_seq seed{1};
  std::mt19937 random(seed);
  for (int round = 0; round < 3000; ++round) {
    const auto text = [&] {
      Lines lines(random() % 12);
      for (std::string_view& line : lines) line = kinds[random() % (2 + round % 3)];
      return lines;
    };
    const Lines before = text();
    const Lines after = text();
    ASSERT_EQ(patched(before, after), after) << round;
    std::size_t removed = 0;
    for (const LineChange& change : changed_lines(before, after)) removed += change.removed;
    ASSERT_EQ(before.size() - removed, longest_common_subsequence(before, after)) << round;
  }
}

TEST(LineDiff, TooManyChangesBecomeOne) {
  std::string before = "same\n";
  std::string after = before;
  for (int i = 0; i < 1500; ++i) {
    before += "old" + std::to_string(i) + "\nsame\n";
    after += "new" + std::to_string(i) + "\nsame\n";
  }
  EXPECT_EQ(changed_lines(lines_of(before), lines_of(after)),
            (std::vector<LineChange>{{1, 2999, 1, 2999}}));
}

}  // namespace
}  // namespace anchor::cli::undo::line_diff_test
