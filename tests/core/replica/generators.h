#pragma once

#include "core/codec/record_codec.h"
#include "core/discovery/founding.h"
#include "core/kv/commands/command.h"
#include "core/kv/commands/lease_query.h"
#include "tests/core/raft/raft_generators.h"

// Arbitrary values of the core's types. They are well-formed, so that codecs accept them, but
// otherwise as large and unusual as possible.
namespace anchor {

void randomise(FoundingProposal& proposal);
void randomise(FoundingHello& hello);

namespace codec {
void randomise(StableState& state);
}

namespace kv {
void randomise(LeaseStatus& status);
void randomise(ChangeAccess& change);
void randomise(Command& command);
void randomise(CommandResult& result);
}  // namespace kv

}  // namespace anchor
