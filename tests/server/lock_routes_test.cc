#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>

#include "tests/server/routes_fixture.h"

// Locks.
namespace anchor::server::lock_routes_test {
namespace {

AcquireLock acquire_of(std::string_view target) {
  return std::get<AcquireLock>(parse_kv(kPost, target).body);
}
ReleaseLock release_of(std::string_view target) {
  return std::get<ReleaseLock>(parse_kv(kDelete, target).body);
}

TEST(LockRoutes, PostAcquiresLockByName) {
  const AcquireLock at_once = acquire_of("/lock/a?ttl=10s");
  EXPECT_EQ(at_once.name, "a");
  EXPECT_EQ(at_once.ttl, 10s);
  EXPECT_EQ(at_once.wait, Duration());
  const AcquireLock patient = acquire_of("/lock/a?wait=1h&ttl=1s");
  EXPECT_EQ(patient.ttl, 1s);
  EXPECT_EQ(patient.wait, std::chrono::hours(1));
  EXPECT_EQ(acquire_of("/lock/a?ttl=10s&wait=0s").wait, Duration());
}

TEST(LockRoutes, DeleteReleasesLockByToken) {
  const ReleaseLock release = release_of("/lock/a?token=12");
  EXPECT_EQ(release.name, "a");
  EXPECT_EQ(release.token, kv::Revision(12));
  EXPECT_EQ(release_of("/lock/a?token=9007199254740991").token, kv::Revision(9007199254740991));
}

// Names are decoded once and not normalized.
TEST(LockRoutes, NamesAreBytes) {
  for (const auto& [text, name] : {std::pair<std::string, std::string>{"a/b//c", "a/b//c"},
                                   {"a%2Fb", "a/b"},
                                   {"../x", "../x"},
                                   {"%2525", "%25"},
                                   {"%FF%fe", "\xff\xfe"},
                                   {"a%00b", std::string("a\0b", 3)},
                                   {"a+b", "a+b"},
                                   {"/", "/"},
                                   {"%3Fttl", "?ttl"},
                                   {std::string(4000, 'n'), std::string(4000, 'n')}}) {
    EXPECT_EQ(acquire_of("/lock/" + text + "?ttl=10s").name, name) << text;
    EXPECT_EQ(release_of("/lock/" + text + "?token=1").name, name) << text;
  }
}

TEST(LockAnswers, AcquiredLockHasTokenAndLease) {
  const HttpResponse acquired =
      answer(kPost, "/lock/a?ttl=3s", LockAnswer(LockAcquired{kv::Revision(12), kv::LeaseId(3)}));
  EXPECT_EQ(acquired.status, 200);
  EXPECT_TRUE(has_line(acquired, "Content-Type: application/json"));
  EXPECT_EQ(body_of(acquired), "{\"token\":12,\"lease\":3}\n");
}

TEST(LockAnswers, LockOfAnotherClientIsConflict) {
  expect_error(answer(kPost, "/lock/a?ttl=3s&wait=1s", LockAnswer(LockBusy{})), 409, "lock_held");
}

TEST(LockAnswers, ReleaseReportsWhetherLockWasHeld) {
  const HttpResponse released = answer(kDelete, "/lock/a?token=3", LockAnswer(LockReleased{}));
  EXPECT_EQ(released.status, 200);
  EXPECT_EQ(body_of(released), "{\"released\":true}\n");
  expect_error(answer(kDelete, "/lock/a?token=3", LockAnswer(LockNotHeld{})), 404, "not_found");
}

}  // namespace
}  // namespace anchor::server::lock_routes_test
