#pragma once

#include <optional>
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
std::string change_text(const kv::Change& change);
// Returns an empty text if the read has no events.
std::string watch_text(const WatchRead& read);
// Returns "term 2: follows leader n1", for example, with the term that the server is in.
std::string event_text(const raft::Event& event);
// Returns whether the method is a call with one answer, and no part of a stream.
bool has_one_answer(const EtcdMethod& method);
// Returns that answer as the nearest outcome of anchor's own API; nullopt for other events.
std::optional<Outcome> answer_in(const EtcdEvent& event);

// A response of a stream of etcd's API.
struct StreamNews {
  std::string text;  // of several changes, only the last
  std::size_t changes = 0;
  bool is_error = false;

  std::string summary() const {
    return (changes > 1 ? std::to_string(changes) + " changes, up to " : "") + text;
  }
};
// Returns nullopt for other events.
std::optional<StreamNews> news_in(const EtcdEvent& event);

std::string entry_text(const raft::Entry& entry);
// Returns what a message says beyond its kind, term and index; often nothing.
std::string message_detail(const raft::Message& message);
std::string message_text(const raft::Message& message);
// Returns an empty text for inputs that mean little to a reader.
std::string input_text(const Input& input);

}  // namespace anchor::sim
