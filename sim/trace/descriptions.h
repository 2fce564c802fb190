#pragma once

#include <string>

#include "core/replica/replica_io.h"
#include "sim/world/witness.h"

namespace anchor::sim {

// Short texts for people. Keys and values in them are quoted and escaped as in a trace.

std::string request_text(const RequestBody& body);
// The first word is one of: ok, found, absent, failed, busy, denied, refused, unknown. `outcome` is
// null if the connection broke.
std::string answer_text(const Outcome* outcome);
// Returns only that first word.
std::string answer_word(const Outcome* outcome);
// Returns an empty text if the read has no events.
std::string watch_text(const WatchRead& read);
std::string entry_text(const raft::Entry& entry);
// Returns what a message says beyond its kind, term and index; often nothing.
std::string message_detail(const raft::Message& message);
std::string message_text(const raft::Message& message);
// Returns an empty text for inputs that mean little to a reader.
std::string input_text(const Input& input);

}  // namespace anchor::sim
