#pragma once

#include "tests/core/raft/raft_cluster.h"

// What the tests of elections, votes and leaders share.
namespace anchor::raft {

inline Start with_log(std::vector<std::uint64_t> terms) {
  return {.log_terms = std::move(terms)};
}

inline RequestVote vote_request(std::uint64_t term, LogPosition last) {
  return {.campaign_term = Term(term), .pre_vote = false, .last = last};
}

inline VoteReply vote(std::uint64_t term) {
  return {.campaign_term = Term(term), .granted = true};
}

inline AppendEntries heartbeat(std::uint64_t round = 1) {
  return {.previous = {}, .commit_index = {}, .round = Round(round), .entries = {}};
}

// Returns whether the server votes in `term` for server 2, whose last log entry is at `last`.
inline bool grants(Server& server, std::uint64_t term, LogPosition last) {
  server.hear(2, Term(term), vote_request(term, last));
  server.complete_writes();
  const std::vector<VoteReply> replies = server.take<VoteReply>(2);
  return replies.size() == 1 && replies.front().granted;
}

}  // namespace anchor::raft
