#pragma once

#include <rapidcheck.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/codec/record_codec.h"
#include "core/discovery/founding.h"
#include "core/kv/commands/command.h"
#include "core/kv/commands/lease_query.h"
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
struct Arbitrary<anchor::kv::LeaseStatus> {
  static Gen<anchor::kv::LeaseStatus> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::ChangeAccess> {
  static Gen<anchor::kv::ChangeAccess> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::Command> {
  static Gen<anchor::kv::Command> arbitrary();
};

template <>
struct Arbitrary<anchor::kv::CommandResult> {
  static Gen<anchor::kv::CommandResult> arbitrary();
};

}  // namespace rc
