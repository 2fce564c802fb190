#include "sim/report/report_page.h"

#include <gtest/gtest.h>

#include <regex>
#include <string>

#include "sim/checks/promises.h"
#include "sim/report/explanation.h"
#include "tests/paths.h"
#include "tests/sim/traces.h"

namespace anchor::sim::report_test {
namespace {

struct Chronicled {
  Journal journal;
  std::optional<Violation> violation;
};

Chronicled chronicle(const Trace& trace) {
  Chronicler chronicler;
  const SimulationResult result =
      replay(trace, {[&](Driver& driver) { chronicler.observe(driver); }});
  EXPECT_EQ(result.hash, replay(trace).hash);
  return {chronicler.finish(Instant(result.simulated)), result.violation};
}

TEST(Explanation, TellsWhoLedWhatWasCutAndWhatBrokeWhichPromise) {
  const auto [journal, violation] =
      chronicle(parsed(file_text(source_path("tests/regressions/lease-needs-clocks.trace"))));
  const std::string text =
      std::regex_replace(explanation_text(explain(journal, violation)), std::regex("\\s+"), " ");
  for (const char* part :
       {"promise-broken is violated at", "dissertation, section 6.4.1", "n1 led in term 2",
        "n1 cut from n2, n3", "It happened when n2 took a step",
        "n1: put k old -> ok at revision 2", "log: 1 of term 1, 2-3 of term 2"}) {
    EXPECT_TRUE(text.contains(part)) << part << " in: " << text;
  }
}

TEST(Explanation, OfLongRunFitsOnePage) {
  const Trace trace = record({.seed = 2, .time = 8s, .profile = find_profile("default")}).trace;
  const auto [journal, violation] = chronicle(trace);
  EXPECT_LE(std::ranges::count(explanation_text(explain(journal, violation)), '\n'), 60);
}

TEST(Promises, CoverEveryInvariantOfTheManual) {
  const std::string manual = file_text(source_path("docs/internals/simulator.md"));
  const std::regex id("(\\| |, )`([a-z-]+)`(?=,| \\|)");
  std::size_t count = 0;
  for (auto at = std::sregex_iterator(
           manual.begin() + static_cast<std::ptrdiff_t>(manual.find("## Invariants")), manual.end(),
           id);
       at != std::sregex_iterator(); ++at, ++count)
    EXPECT_NE(promise_of((*at)[2].str()), nullptr) << (*at)[2];
  EXPECT_GT(count, 90U);
}

TEST(ReportPage, KeysAndValuesCannotEndItsData) {
  const auto [journal, violation] =
      chronicle(trace_of(R"(put "</script><b>" "<!--\xff/*SCRIPT*/")"));
  const std::string page = report_page(journal, violation, "<i>");
  for (const char* markup : {"<b>", "<!--", "<i>", "\xff"})
    EXPECT_FALSE(page.contains(markup)) << markup;
  EXPECT_TRUE(page.contains(R"(\u003c/script>\u003cb>)"));
}

TEST(ReportPage, HoldsHundredThousandEventsInFiveMegabytes) {
  std::string lines = "servers 7\nelect n1\n";
  for (int put = 0; put < 4500; ++put) lines += "put key-" + std::to_string(put) + " value at n2\n";
  const auto [journal, violation] = chronicle(trace_of(lines));
  const std::string page = report_page(journal, violation, "");
  EXPECT_LT(page.size(), 5'000'000U);
  const std::string field = "\"shownEvents\":";
  EXPECT_GE(std::stoul(page.substr(page.rfind(field) + field.size(), 9)), 100'000U);
}

}  // namespace
}  // namespace anchor::sim::report_test
