#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/random.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/raft/types/admin.h"
#include "core/raft/types/raft_types.h"

namespace anchor {

// How a server joins a cluster, and how a member that has a new address registers it. The server
// asks the members that it can reach, each over a separate connection, until a committed
// configuration includes it.

// An AddServer or a MoveServer request.
struct JoinRequest {
  // Zero if the member that is asked may belong to any cluster.
  raft::ClusterId cluster_id;
  raft::AdminRequest request;
  // The newest feature level that the server knows.
  std::uint64_t feature_level = 1;

  friend bool operator==(const JoinRequest&, const JoinRequest&) = default;
};

// The member could not carry out the request, or does not know its outcome. The server must ask
// again.
struct NotNow {
  std::string reason;

  friend bool operator==(const NotNow&, const NotNow&) = default;
};

struct JoinReply {
  // The cluster of the server that answers; zero if it belongs to none.
  raft::ClusterId cluster_id;
  std::variant<raft::AdminAnswer, NotNow> answer;
  bool access_control = false;  // is on in the cluster

  friend bool operator==(const JoinReply&, const JoinReply&) = default;
};

// The identity that a joining server stores, so that it repeats the same request after a restart:
// the members recognize the server by its token.
struct JoinToken {
  raft::ServerId id;
  std::uint64_t token = 0;

  friend bool operator==(const JoinToken&, const JoinToken&) = default;
};

// A committed configuration includes this server, at its address.
struct Joined {
  raft::ClusterId cluster_id;
  raft::Peer self;
  raft::SharedConfiguration configuration;
  // Zero if access control is off. Otherwise the server must apply the log up to here before it
  // serves clients: earlier states may have no access control, or users that were removed since.
  raft::Index access_index{};
  raft::Index configuration_index{};
};

// Asks the members one at a time. It has no clock and does no I/O.
class Joining {
 public:
  struct Options {
    // A MoveServer request must have the cluster's id.
    JoinRequest request;
    // Addresses of members. Requires: at least one.
    std::vector<std::string> peers;
    std::uint64_t seed = 0;
    // The pause after all members were asked without success. The maximum doubles each time up to
    // `backoff_max`; each pause is drawn from its upper half.
    Duration backoff_min = 100ms;
    Duration backoff_max = 2s;
    // Another address at which an operator may have added this server. Every second round of
    // requests has it. Requires: empty, or the request is an AddServer with `only_if_added`.
    std::string other_address{};
  };
  struct Call {
    std::string address;
    JoinRequest request;
  };
  struct Output {
    std::optional<Call> call{};
    // Either of these two ends the process of joining.
    std::optional<Joined> joined{};
    // Set if the cluster refuses this server for good: the reason, and what to do.
    std::optional<std::string> rejected{};
    // Messages for the operator, without repeats.
    std::vector<std::string> notes{};
  };

  explicit Joining(Options options);

  // Returns the next call if it is time. Requires: `now` does not go back.
  Output step(Instant now);
  // Returns when to call step(); nullopt while a reply is awaited, and after the end.
  std::optional<Instant> deadline() const;
  // Replaces the addresses to ask. Requires: at least one address, and no reply is awaited.
  void set_peers(std::vector<std::string> peers);

  // Processes the member's reply, or the error if there was none. Must be called once for each
  // call.
  Output replied(const Result<JoinReply>& reply);

 private:
  void take_answer(const JoinReply& reply, Output& output);
  void take_configuration(const JoinReply& reply, const raft::ConfigurationChanged& changed,
                          Output& output);
  void next_peer();
  void note(const std::string& text, Output& output);
  bool adds() const { return std::holds_alternative<raft::AddServer>(options_.request.request); }

  Options options_;
  Random random_;
  Instant now_{};
  Instant due_{};
  bool waiting_ = false;
  bool over_ = false;
  std::size_t next_ = 0;  // index of the next peer to ask
  Duration backoff_;
  // The last note on each peer and own address, so that the same note is not repeated.
  std::map<std::string, std::string> last_notes_;
};

}  // namespace anchor
