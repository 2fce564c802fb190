#pragma once

#include <rapidcheck.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/raft/types/admin.h"
#include "core/raft/types/configuration.h"
#include "core/raft/types/message.h"
#include "tests/core/base/base_generators.h"

// Generates arbitrary values of Raft's types for rapidcheck. They are well-formed, so that codecs
// accept them, but otherwise include very large and unusual values.

namespace rc {

// --- Parts of logs and messages ------------------------------------------------------------------

template <>
struct Arbitrary<anchor::raft::ServerId> {
  static Gen<anchor::raft::ServerId> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::Peer> {
  static Gen<anchor::raft::Peer> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::LogPosition> {
  static Gen<anchor::raft::LogPosition> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::HardState> {
  static Gen<anchor::raft::HardState> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::Member> {
  static Gen<anchor::raft::Member> arbitrary();
};

// Each member is a voter, an outgoing voter, both, or a learner.
template <>
struct Arbitrary<anchor::raft::SharedConfiguration> {
  static Gen<anchor::raft::SharedConfiguration> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::Entry> {
  static Gen<anchor::raft::Entry> arbitrary();
};

// --- Administrators' requests and their answers --------------------------------------------------

template <>
struct Arbitrary<anchor::raft::AddServer> {
  static Gen<anchor::raft::AddServer> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::MoveServer> {
  static Gen<anchor::raft::MoveServer> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::RemoveServer> {
  static Gen<anchor::raft::RemoveServer> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::PromoteServer> {
  static Gen<anchor::raft::PromoteServer> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::TransferLeadership> {
  static Gen<anchor::raft::TransferLeadership> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::AdminRequest> {
  static Gen<anchor::raft::AdminRequest> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::ConfigurationChanged> {
  static Gen<anchor::raft::ConfigurationChanged> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::LeadershipTransferred> {
  static Gen<anchor::raft::LeadershipTransferred> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::AdminRefused> {
  static Gen<anchor::raft::AdminRefused> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::AdminAnswer> {
  static Gen<anchor::raft::AdminAnswer> arbitrary();
};

// --- Messages -----------------------------------------------------------------------------------

template <>
struct Arbitrary<anchor::raft::RequestVote> {
  static Gen<anchor::raft::RequestVote> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::VoteReply> {
  static Gen<anchor::raft::VoteReply> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::FreshnessStamp> {
  static Gen<anchor::raft::FreshnessStamp> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::AppendEntries> {
  static Gen<anchor::raft::AppendEntries> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::AppendAccepted> {
  static Gen<anchor::raft::AppendAccepted> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::AppendRejected> {
  static Gen<anchor::raft::AppendRejected> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::ReadIndexRequest> {
  static Gen<anchor::raft::ReadIndexRequest> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::ReadIndexReply> {
  static Gen<anchor::raft::ReadIndexReply> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::SnapshotFile> {
  static Gen<anchor::raft::SnapshotFile> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::InstallSnapshot> {
  static Gen<anchor::raft::InstallSnapshot> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::SnapshotAccepted> {
  static Gen<anchor::raft::SnapshotAccepted> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::TimeoutNow> {
  static Gen<anchor::raft::TimeoutNow> arbitrary() { return gen::just(anchor::raft::TimeoutNow{}); }
};

template <>
struct Arbitrary<anchor::raft::MembershipQuery> {
  static Gen<anchor::raft::MembershipQuery> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::NotMember> {
  static Gen<anchor::raft::NotMember> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::ForwardRequest> {
  static Gen<anchor::raft::ForwardRequest> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::ForwardReply> {
  static Gen<anchor::raft::ForwardReply> arbitrary();
};

template <>
struct Arbitrary<anchor::raft::Message> {
  static Gen<anchor::raft::Message> arbitrary();
};

}  // namespace rc
