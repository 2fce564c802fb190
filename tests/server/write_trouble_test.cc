#include "server/node/write_trouble.h"

#include <gtest/gtest.h>

namespace anchor::server::write_trouble_test {
namespace {

TEST(WriteTrouble, LastsOnlyWhileItGoesOnForMoreThanAMoment) {
  WriteTrouble trouble;
  EXPECT_FALSE(trouble.lasting(Instant(1s)));
  trouble.note(WriteTrouble::kLogTooLong, Instant(10s));
  trouble.note(WriteTrouble::kLogTooLong, Instant(11s));
  EXPECT_FALSE(trouble.lasting(Instant(12s)));
  trouble.note(WriteTrouble::kOverloaded, Instant(12s));
  EXPECT_EQ(trouble.lasting(Instant(13s)), WriteTrouble::kOverloaded);
  EXPECT_FALSE(trouble.lasting(Instant(15s)));
  trouble.note(WriteTrouble::kOverloaded, Instant(15s));
  EXPECT_FALSE(trouble.lasting(Instant(15s)));
}

}  // namespace
}  // namespace anchor::server::write_trouble_test
