#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/core/replica/replicas.h"

namespace anchor::past_views_test {
namespace {

constexpr std::size_t kReads = 20;

std::vector<const kv::Item*> items_of(const kv::RangeView& view) {
  std::vector<const kv::Item*> items;
  for (kv::RangeView::Reader reader(view); reader.peek();) items.push_back(reader.next().get());
  EXPECT_EQ(view.count(), items.size());
  return items;
}

// A new view of a revision near 100 needs more work than a step has.
class ReadsOfPast : public testing::Test {
 protected:
  ReadsOfPast() : servers_(with_leader({.work_per_step = 256})), leader_(servers_[1]) {
    commit(kv::ChangeSettings{{{"history_revisions", 1000}}});
    for (int i = 0; i < 200; ++i) commit(kv::Put{std::to_string(i * 7 % 150), {}, kv::Always{}});
    servers_.heartbeat(1);
  }

  void commit(kv::Command command) {
    leader_.ask(std::move(command), 10s);
    servers_.settle();
  }
  const Outcome& read(const kv::KeyRange& range, kv::Revision at) {
    return leader_.outcome(
        leader_.ask(Read{.of = range, .consistency = Consistency::kStale, .at_revision = at}, 10s));
  }
  // Sends all reads together, at revisions that are this far apart.
  std::size_t steps_for_burst(std::uint64_t apart) {
    std::vector<RequestId> ids;
    for (std::size_t i = 0; i < kReads; ++i) {
      const Read page{.of = kv::KeyRange(), .at_revision = kv::Revision(90 + i * apart)};
      ids.push_back(leader_.ask(page, 10s));
    }
    servers_.settle();
    const auto is_answered = [this](RequestId id) { return leader_.answered(id); };
    std::size_t steps = 0;
    for (; !std::ranges::all_of(ids, is_answered) && steps <= kReads; ++steps) {
      EXPECT_EQ(leader_.replica().deadline(), leader_.now());
      leader_.step();
    }
    for (const RequestId id : ids) EXPECT_TRUE(leader_.answer<RangeRead>(id));
    return steps;
  }

  Servers servers_;
  Server& leader_;
};

TEST_F(ReadsOfPast, OfManyRevisionsTakeManySteps) {
  EXPECT_GT(steps_for_burst(1), kReads / 2);
}

TEST_F(ReadsOfPast, OfOneRevisionShareTheirWork) {
  EXPECT_EQ(steps_for_burst(0), 0U);
}

TEST_F(ReadsOfPast, AnswerAsTheStoreDoes) {
  const std::vector<kv::KeyRange> ranges{{"2", "7"}, {"21", "49"}, {"5", "3"}, {"1", "5"},
                                         {"3", "8"}, {"4"},        {},         {"14"}};
  for (const kv::Revision at : {kv::Revision(60), kv::Revision(140), kv::Revision(170)}) {
    for (const kv::KeyRange& range : ranges) {
      EXPECT_EQ(items_of(std::get<RangeRead>(read(range, at)).view),
                items_of(leader_.store().view(range, at).value()));
    }
  }
}

TEST_F(ReadsOfPast, DoNotOutliveCompaction) {
  EXPECT_TRUE(std::holds_alternative<RangeRead>(read({}, kv::Revision(100))));
  commit(kv::ChangeSettings{{{"history_revisions", 10}}});
  EXPECT_TRUE(std::holds_alternative<RevisionCompacted>(read({}, kv::Revision(100))));
}

}  // namespace
}  // namespace anchor::past_views_test
