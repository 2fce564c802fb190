#pragma once

#include <rapidcheck.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/codec/record_codec.h"
#include "core/discovery/founding.h"
#include "core/kv/command.h"
#include "core/kv/lease_query.h"
#include "tests/core/raft/raft_generators.h"

// Arbitrary values of the core's types, for rapidcheck. They are well-formed, so that codecs accept
// them, but otherwise as large and unusual as possible.

namespace rc {

template <>
struct Arbitrary<anchor::codec::StableState> {
  static Gen<anchor::codec::StableState> arbitrary();
};

// --- Founding -----------------------------------------------------------------------------------

template <>
struct Arbitrary<anchor::Founder> {
  static Gen<anchor::Founder> arbitrary();
};

template <>
struct Arbitrary<anchor::FoundingProposal> {
  static Gen<anchor::FoundingProposal> arbitrary();
};

template <>
struct Arbitrary<anchor::FoundingHello> {
  static Gen<anchor::FoundingHello> arbitrary();
};

// --- Key-value ----------------------------------------------------------------------------------

template <>
struct Arbitrary<anchor::kv::Condition> {
  static Gen<anchor::kv::Condition> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::Put> {
  static Gen<anchor::kv::Put> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::Delete> {
  static Gen<anchor::kv::Delete> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::KeyRange> {
  static Gen<anchor::kv::KeyRange> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::DeleteRange> {
  static Gen<anchor::kv::DeleteRange> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::Compare> {
  static Gen<anchor::kv::Compare> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::Operation> {
  static Gen<anchor::kv::Operation> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::Transaction> {
  static Gen<anchor::kv::Transaction> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::GrantLease> {
  static Gen<anchor::kv::GrantLease> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::RevokeLease> {
  static Gen<anchor::kv::RevokeLease> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::ExpireLeases> {
  static Gen<anchor::kv::ExpireLeases> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::LeaseStatus> {
  static Gen<anchor::kv::LeaseStatus> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::CloseSession> {
  static Gen<anchor::kv::CloseSession> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::ExpireSessions> {
  static Gen<anchor::kv::ExpireSessions> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::ChangeSettings> {
  static Gen<anchor::kv::ChangeSettings> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::ChangeAccess> {
  static Gen<anchor::kv::ChangeAccess> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::CheckDigest> {
  static Gen<anchor::kv::CheckDigest> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::JudgeDigest> {
  static Gen<anchor::kv::JudgeDigest> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::Command> {
  static Gen<anchor::kv::Command> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::ItemRef> {
  static Gen<anchor::kv::ItemRef> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::OperationResult> {
  static Gen<anchor::kv::OperationResult> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::CommandResult> {
  static Gen<anchor::kv::CommandResult> arbitrary();
};

}  // namespace rc
