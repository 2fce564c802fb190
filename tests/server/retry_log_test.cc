#include "server/process/retry_log.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

namespace anchor::server::retry_log_test {
namespace {

class RetriedFailure : public testing::Test {
 protected:
  // Returns the lines since the last call, as "level message;".
  std::string new_lines() {
    std::string lines;
    for (; next_ < log_.events().next_id(); ++next_) {
      const auto event = nlohmann::json::parse(log_.events().at(next_));
      lines += event.value("level", "") + " " + event.value("message", "") + ";";
    }
    return lines;
  }

  Log log_{LogLevel::kError, LogFormat::kJson, "n1"};
  std::uint64_t next_ = log_.events().next_id();
  RetryLog failures_{log_};
  const Instant start_{1s};
  const Instant late_ = start_ + RetryLog::kGracePeriod;
};

TEST_F(RetriedFailure, BecomesOneWarningIfItLasts) {
  failures_.failed("a", "down", start_);
  failures_.failed("a", "down", late_ - 1ms);
  EXPECT_EQ(new_lines(), "info down;");
  failures_.failed_again("a", late_);
  EXPECT_EQ(new_lines(), "warn down;");
  failures_.failed("a", "down", late_ + 1s);
  failures_.failed_again("b", late_);
  EXPECT_EQ(new_lines(), "");
}

TEST_F(RetriedFailure, OnlySuccessBeginsNewGracePeriod) {
  failures_.failed("a", "down", start_);
  failures_.failed("a", "refuses", late_);
  failures_.succeeded("a");
  failures_.failed("a", "down", late_);
  EXPECT_EQ(new_lines(), "info down;warn refuses;info down;");
}

TEST_F(RetriedFailure, IsWarningImmediatelyWithoutGrace) {
  failures_.warn_once("b", "invalid");
  failures_.warn_once("b", "invalid");
  EXPECT_EQ(new_lines(), "warn invalid;");
}

TEST_F(RetriedFailure, OfTlsIsOneWarningImmediately) {
  failures_.failed("a", Error{"down"}, start_);
  failures_.failed("a", Error{"untrusted", Error::Kind::kTlsFailed}, start_);
  failures_.failed_again("a", start_);
  failures_.failed_again("a", late_);
  EXPECT_EQ(new_lines(), "info down;warn untrusted;");
}

}  // namespace
}  // namespace anchor::server::retry_log_test
