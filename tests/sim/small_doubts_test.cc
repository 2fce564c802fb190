// Enumerates the small cases of a doubted last commit among three members.

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/traces.h"

namespace anchor::sim::small_doubts_test {
namespace {

// n1 leads, and acknowledges a write. Servers are named by their digits.
struct Case {
  std::string lagging;    // has crashed before the write
  std::string damaged;    // has the write only in a damaged last commit
  std::string torn;       // has an incomplete commit that was never acknowledged
  bool compacts = false;  // the holder has the write only in a snapshot
};
const std::array<Case, 9> kCases{{{"3", "2", "", true},
                                  {"3", "2", ""},
                                  {"3", "1", ""},
                                  {"3", "2", "1"},
                                  {"3", "1", "3"},
                                  {"", "2", ""},
                                  {"", "23", ""},
                                  {"", "12", "3"},
                                  {"3", "", "123"}}};

// A history has a digit for each start, a dash for a wait beyond the grace period, and a slash for
// a second crash of all servers.
std::vector<std::string> all_histories() {
  std::set<std::string> firsts{""};
  std::vector<std::string> lasts;
  std::string order = "123";
  do {
    for (std::size_t count = 1; count <= 3; ++count) firsts.insert(order.substr(0, count) + "/");
    firsts.insert(order.substr(0, 1) + "-/");
    for (const char* first_wait : {"", "-"}) {
      for (const char* second_wait : {"", "-"})
        lasts.push_back(order.substr(0, 1) + first_wait + order[1] + second_wait + order[2]);
    }
  } while (std::ranges::next_permutation(order).found);
  std::vector<std::string> histories;
  for (const std::string& first : firsts) {
    for (const std::string& last : lasts) histories.push_back(first + last);
  }
  return histories;
}

// Returns whether a quorum must end up with the write: its holders, and the damaged servers that
// have run beside one within the grace period of any start.
bool must_survive(const Case& given, const std::string& history) {
  std::set<char> holders;
  for (const char server : {'1', '2', '3'}) {
    if (!(given.lagging + given.damaged).contains(server)) holders.insert(server);
  }
  std::string running;
  std::string waiting;
  for (const char event : history) {
    if (event == '/') running.clear();
    if (event == '/' || event == '-') waiting.clear();
    if (given.damaged.contains(event)) waiting += event;
    running += event;
    if (std::ranges::any_of(running, [&](char each) { return holders.contains(each); }))
      holders.insert(waiting.begin(), waiting.end());
  }
  return holders.size() >= 2;
}

std::string lines_of(const Case& given, const std::string& history, int level) {
  std::string lines = "feature-level " + std::to_string(level) +
                      "\nelection-timeout 200ms\nheartbeat-interval 60ms\ntorn-commit-grace "
                      "1500ms\nelect n1\nput a old\nwait 1ms\n";
  const auto add = [&lines](const char* verb, const std::string& servers, const char* rest) {
    for (const char server : servers)
      lines.append(verb).append(" n").append(1, server).append(rest);
  };
  add("crash", given.lagging, "\n");
  if (given.compacts) lines.insert(0, "snapshot-bytes 1000\ntrailing-bytes 0\n");
  lines += given.compacts ? "put a new\nput b large pad 2000\n" : "put a new\nwait 1ms\n";
  add("rot", given.damaged, " last-commit\n");
  add("rot", given.torn, " torn-commit\n");
  if (given.compacts) lines += "wait 3s\n";
  for (const char event : "/" + history) {
    if (event == '/') add("crash", "123", " power\n");
    if (event == '-') lines += "wait 2500ms\n";
    if (event != '/' && event != '-') add("restart", {event}, "\nwait 450ms\n");
  }
  return lines + "wait 1s\n";
}

class SmallDoubts : public testing::TestWithParam<std::size_t> {};

TEST_P(SmallDoubts, WriteSurvivesIfItsHolderHasAnsweredAnyStart) {
  const Case& given = kCases.at(GetParam());
  std::size_t losses = 0;
  for (const std::string& history : all_histories()) {
    std::string lines = lines_of(given, history, 7);
    if (must_survive(given, history))
      lines += "expect a-leader within 5s\nget a\nexpect answer found is new\n";
    const SimulationResult result = replay(trace_of(lines));
    ASSERT_FALSE(result.violation) << history << ": " << result.violation->detail << "\n" << lines;
    losses += result.excuse.empty() ? 0 : 1;
  }
  // The damage does hit the write.
  EXPECT_EQ(losses > 0, (given.lagging + given.damaged).size() == 2);
}

TEST_P(SmallDoubts, WriteInStampedCommitAlwaysSurvives) {
  for (const std::string& history : all_histories()) {
    const std::string lines = lines_of(kCases.at(GetParam()), history, 8) +
                              "expect a-leader within 5s\nget a\nexpect answer found is new\n";
    const SimulationResult result = replay(trace_of(lines));
    ASSERT_FALSE(result.violation) << history << ": " << result.violation->detail << "\n" << lines;
    ASSERT_EQ(result.excuse, "") << history;
  }
}

INSTANTIATE_TEST_SUITE_P(Each, SmallDoubts, testing::Range<std::size_t>(0, kCases.size()));

}  // namespace
}  // namespace anchor::sim::small_doubts_test
