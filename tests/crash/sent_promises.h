#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "tests/crash/peer_traffic.h"
#include "tests/crash/recovered_image.h"

namespace anchor::crash {

// What the servers have told each other up to some moment, and what their disks must hold for it.
class Promises {
 public:
  // Requires: messages are added in the order of time.
  void add(const SentMessage& sent);

  // Returns an error that names a promise of the server which its image breaks.
  Result<void> check(std::size_t server, const RecoveredImage& image) const;

  // The numbers of messages so far, of all servers.
  std::size_t vote_count() const { return vote_count_; }
  std::size_t acknowledgement_count() const { return acknowledgement_count_; }

 private:
  struct Server {
    bool is_member = false;
    // The cluster whose bootstrap the server has accepted, unless that was aborted.
    std::optional<raft::ClusterId> accepted{};
    std::uint64_t boot = 0;
    std::uint64_t term = 0;
    std::map<std::uint64_t, std::string> vote_in_term{};
    std::map<std::uint64_t, std::uint64_t> acknowledged_in_term{};  // the highest index
  };
  // The terms of entries, by index.
  using Log = std::map<std::uint64_t, std::uint64_t>;

  void add_message(Server& sender, const raft::Message& message);
  void add_reply(Server& sender, const FoundingReply& reply);
  static Result<void> check_hard_state(const Server& server, const StoredVote& stored,
                                       const std::string& copy);
  Result<void> check_entries(std::uint64_t term, std::uint64_t index,
                             const RecoveredImage& image) const;
  std::optional<std::uint64_t> entry_term(std::uint64_t leader_term, std::uint64_t index) const;

  std::array<Server, kServers.size()> servers_;
  // What the leader of each term has shown of its log.
  std::map<std::uint64_t, Log> log_of_leader_;
  std::size_t vote_count_ = 0;
  std::size_t acknowledgement_count_ = 0;
};

}  // namespace anchor::crash
