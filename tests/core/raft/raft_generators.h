#pragma once

#include "core/raft/types/configuration.h"
#include "core/raft/types/message.h"
#include "tests/core/base/base_generators.h"

// Arbitrary values of Raft's types. They are well-formed, so that codecs accept them, but otherwise
// include very large and unusual values.
namespace anchor::raft {

void randomise(ServerId& id);
void randomise(Peer& peer);
void randomise(LogPosition& position);
void randomise(HardState& state);
void randomise(Member& member);
// Each member is a voter, an outgoing voter, both, or a learner.
void randomise(SharedConfiguration& configuration);
void randomise(Entry& entry);
void randomise(Message& message);

}  // namespace anchor::raft
