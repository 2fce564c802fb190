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

namespace rc {

template <>
struct Arbitrary<anchor::raft::ServerId> : anchor::Randomised<anchor::raft::ServerId> {};
template <>
struct Arbitrary<anchor::raft::LogPosition> : anchor::Randomised<anchor::raft::LogPosition> {};
template <>
struct Arbitrary<anchor::raft::Member> : anchor::Randomised<anchor::raft::Member> {};
template <>
struct Arbitrary<anchor::raft::SharedConfiguration>
    : anchor::Randomised<anchor::raft::SharedConfiguration> {};
template <>
struct Arbitrary<anchor::raft::Entry> : anchor::Randomised<anchor::raft::Entry> {};
template <>
struct Arbitrary<anchor::raft::Message> : anchor::Randomised<anchor::raft::Message> {};

}  // namespace rc
