#include "core/start/peer_port.h"

#include <gtest/gtest.h>

namespace anchor::start::peer_port_test {
namespace {

using enum ConsentStep;
using enum PeerPort::Kind;

constexpr ClusterConsent kUnprotected{.can_be_recorded = true};
constexpr ClusterConsent kAtOlderLevel{.is_protected = true};
constexpr ClusterConsent kUnrecorded{.is_protected = true, .can_be_recorded = true};
constexpr ClusterConsent kRecorded{true, true, true};
constexpr PeerPort kClosed{.is_marked = true};

TEST(PeerPort, IsClosedOnlyIfInsecureAndMarked) {
  EXPECT_TRUE(kClosed.is_closed());
  EXPECT_FALSE(PeerPort().is_closed());
  EXPECT_FALSE((PeerPort{.is_chosen = true, .is_marked = true}).is_closed());
  EXPECT_FALSE((PeerPort{.kind = kTransition, .is_marked = true}).is_closed());
  EXPECT_FALSE((PeerPort{.kind = kCertified, .is_marked = true}).is_closed());
}

TEST(PeerPort, CopyIsMarkedIfProtectedWithoutConsent) {
  EXPECT_TRUE(marks_copy({}, kAtOlderLevel));
  EXPECT_TRUE(marks_copy({}, kUnrecorded));
  EXPECT_TRUE(marks_copy({.kind = kCertified, .is_chosen = true}, kUnrecorded));
  EXPECT_FALSE(marks_copy({}, kRecorded));
  EXPECT_FALSE(marks_copy({}, kUnprotected));
  EXPECT_FALSE(marks_copy({.is_chosen = true}, kUnrecorded));
}

TEST(PeerPort, OpenInsecurePortRecordsItsConsentAndIsNeverClosed) {
  EXPECT_EQ(next_consent_step({}, kUnrecorded), kRecord);
  for (const ClusterConsent& cluster : {kUnprotected, kAtOlderLevel, kRecorded})
    EXPECT_EQ(next_consent_step({}, cluster), kNone);
}

TEST(PeerPort, ClosedPortOpensOnlyByConsentOrWithoutAccessControl) {
  EXPECT_EQ(next_consent_step(kClosed, kAtOlderLevel), kNone);
  EXPECT_EQ(next_consent_step(kClosed, kUnrecorded), kNone);
  EXPECT_EQ(next_consent_step(kClosed, kRecorded), kUnmark);
  EXPECT_EQ(next_consent_step(kClosed, kUnprotected), kUnmark);
  EXPECT_EQ(next_consent_step({.is_chosen = true, .is_marked = true}, kAtOlderLevel), kUnmark);
}

TEST(PeerPort, SecurePortIsMarkedWithoutConsent) {
  EXPECT_EQ(next_consent_step({kCertified}, kAtOlderLevel), kMark);
  EXPECT_EQ(next_consent_step({kCertified}, kUnrecorded), kMark);
  EXPECT_EQ(next_consent_step({kCertified}, kRecorded), kNone);
  EXPECT_EQ(next_consent_step({kCertified}, kUnprotected), kNone);
  EXPECT_EQ(next_consent_step({kTransition}, kUnrecorded), kMark);
  EXPECT_EQ(next_consent_step({kTransition}, kAtOlderLevel), kNone);
}

TEST(PeerPort, NeedlessConsentIsWithdrawn) {
  EXPECT_EQ(next_consent_step({kCertified}, {true, true, true, true}), kWithdraw);
}

}  // namespace
}  // namespace anchor::start::peer_port_test
