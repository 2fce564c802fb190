#include "server/requests/answer_queue.h"

#include <gtest/gtest.h>

#include <barrier>
#include <string>

namespace anchor::server::answer_queue_test {
namespace {

class QueueOfAnswers : public testing::Test {
 protected:
  void SetUp() override { ASSERT_EQ(uv_loop_init(&loop_), 0); }
  void TearDown() override { EXPECT_EQ(uv_loop_close(&loop_), 0); }

  void add(io::HttpTicket ticket, char name, std::uint64_t client = 0) {
    queue_.add(
        ticket,
        {[this, name] { worked_ += name; },
         [this, name](const auto& job) { (job.has_run ? answered_ : dropped_) += name; }, client});
  }
  void expect_in_order(const std::string& names) {
    uv_run(&loop_, UV_RUN_DEFAULT);
    EXPECT_EQ(worked_, names);
    EXPECT_EQ(answered_, names);
  }

  uv_loop_t loop_{};
  AnswerQueue queue_{&loop_, 16};
  std::string worked_;
  std::string answered_;
  std::string dropped_;
};

TEST_F(QueueOfAnswers, ConnectionsTakeTurns) {
  for (const char name : {'a', 'b', 'c', 'd'}) add({2, static_cast<std::uint64_t>(name)}, name);
  add({1, 1}, 'x');
  add({1, 2}, 'y');
  expect_in_order("abxcyd");
}

TEST_F(QueueOfAnswers, DropsAbandonedReadsButNoWrite) {
  for (const std::uint64_t connection : {1U, 2U, 3U}) queue_.read_begun({connection, 0}, false);
  queue_.abandon({1, 0});
  add({1, 0}, 'a');
  add({2, 0}, 'b');
  add({3, 0}, 'c');
  add({4, 0}, 'w');
  queue_.abandon({3, 0});
  queue_.abandon({4, 0});
  expect_in_order("bw");
  EXPECT_EQ(dropped_, "ac");
}

TEST_F(QueueOfAnswers, FewReadsOfHalfClosedConnectionsRunLast) {
  for (std::uint64_t connection = 0; connection < 10; ++connection) {
    queue_.read_begun({connection, 0}, true);
    queue_.abandon({connection, 0});
    add({connection, 0}, static_cast<char>('0' + connection));
  }
  add({10, 0}, 'x');
  expect_in_order("0x23456789");
  EXPECT_EQ(dropped_, "1");
}

TEST_F(QueueOfAnswers, RefusesOnlyTheClientThatFillsIt) {
  for (std::uint64_t i = 0; i < 18; ++i) add({i, 0}, 'a');
  add({20, 0}, 'x', 1);
  expect_in_order("aax" + std::string(15, 'a'));
  EXPECT_EQ(dropped_, "a");
}

TEST_F(QueueOfAnswers, StopsReadOfHalfClosedConnectionOnlyForAnother) {
  const std::stop_source stop;
  queue_.read_begun({1, 0}, true);
  queue_.abandon({1, 0});
  queue_.add({1, 0}, {.work = [] {}, .done = [](const auto&) {}, .stop = stop});
  EXPECT_FALSE(stop.stop_requested());
  add({2, 0}, 'a');
  EXPECT_TRUE(stop.stop_requested());
  expect_in_order("a");
}

TEST_F(QueueOfAnswers, StopsRunningReadWhoseClientHasLeft) {
  const std::stop_source stop;
  queue_.read_begun({1, 0}, false);
  queue_.add({1, 0}, {.work = [] {}, .done = [](const auto&) {}, .stop = stop});
  EXPECT_FALSE(stop.stop_requested());
  queue_.abandon({1, 0});
  EXPECT_TRUE(stop.stop_requested());
  expect_in_order("");
}

TEST_F(QueueOfAnswers, WorkersRunAtTheSameTime) {
  AnswerQueue queue(&loop_, 16, 3);
  std::barrier all_run(3);
  for (std::uint64_t connection = 0; connection < 6; ++connection) {
    queue.add({connection, 0}, {[&] { all_run.arrive_and_wait(); },
                                [this](const auto& job) { answered_ += job.has_run ? 'x' : '-'; }});
  }
  uv_run(&loop_, UV_RUN_DEFAULT);
  EXPECT_EQ(answered_, "xxxxxx");
}

}  // namespace
}  // namespace anchor::server::answer_queue_test
