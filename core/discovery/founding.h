#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/random.h"
#include "core/base/time.h"
#include "core/kv/types/capabilities.h"
#include "core/raft/types/configuration.h"
#include "core/raft/types/raft_types.h"

namespace anchor {

// --- Messages: each request has one reply, or is lost -------------------------------------------

struct Founder {
  raft::ServerId id;
  std::string address;
  std::string http_address;

  friend bool operator==(const Founder&, const Founder&) = default;
};

// A proposed cluster. Invariant: founders ascend by id without repeats; the coordinator is the
// first.
struct FoundingProposal {
  raft::ClusterId cluster_id;
  std::vector<Founder> founders;
  // The level at which the cluster starts: the lowest in the founders' hellos.
  std::uint64_t feature_level = 1;
  bool accepts_hosts = false;  // as in raft::Configuration

  const raft::ServerId& coordinator() const { return founders.front().id; }
  friend bool operator==(const FoundingProposal&, const FoundingProposal&) = default;
};
bool valid(const FoundingProposal& proposal);
// Returns why a server with a level below kv::kLowestLevel creates no cluster, and what to do.
std::string low_level_refusal(const raft::ServerId& id, std::uint64_t level);

// Announces a server to others, with the servers that it has heard from.
struct FoundingHello {
  Founder founder;
  std::uint64_t nonce = 0;
  std::uint32_t expect = 0;
  std::vector<raft::ServerId> seen{};  // ascending, including the sender
  bool prepared = false;
  std::uint64_t feature_level = 1;  // the sender's Founding::Options::feature_level

  friend bool operator==(const FoundingHello&, const FoundingHello&) = default;
};
struct OutcomeQuery {
  raft::ClusterId cluster_id;
};
using FoundingRequest = std::variant<FoundingHello, FoundingProposal, OutcomeQuery>;

// The reply of a server that is already a member of a cluster.
struct AlreadyMember {
  raft::ClusterId cluster_id;
  raft::ServerId id;
  std::vector<raft::ServerId> members{};
};
struct ProposalAccepted {
  raft::ClusterId cluster_id;
  raft::ServerId from;
};
struct FoundingRefused {
  std::string reason;
};
enum class ProposalOutcome : std::uint8_t { kCommitted, kAborted, kUndecided };
struct OutcomeAnswer {
  raft::ClusterId cluster_id;
  raft::ServerId from;
  ProposalOutcome outcome = ProposalOutcome::kUndecided;
};
using FoundingReply =
    std::variant<FoundingHello, AlreadyMember, ProposalAccepted, FoundingRefused, OutcomeAnswer>;

// --- The protocol -------------------------------------------------------------------------------

// Bootstraps one cluster from servers without data, exactly once (two-phase commit with presumed
// abort: Mohan, Lindsay and Obermarck, 1986).
//
// The servers send hellos to all addresses that they were given. When a server sees exactly as many
// servers as expected, all of them see the same ones, and its own id is the smallest, it becomes
// the coordinator and proposes a cluster. The others store the proposal that they accept, and
// accept no other until they know its outcome. When all have accepted, the coordinator stores its
// own member's state: from that moment the cluster exists. The others ask for the outcome. A
// coordinator that does not know a proposal never committed it.
class Founding {
 public:
  struct Options {
    Founder self;
    // Number of servers that form the cluster; at least 1.
    std::uint32_t expect = 1;
    std::vector<std::string> peers{};
    std::uint64_t seed = 0;
    Duration interval = 200ms;
    // If not empty, the ids of the `expect` servers that form the cluster; others are ignored. Any
    // two proposals then have the same founders, so at most one is committed, however many servers
    // there are and whichever of them see each other.
    std::vector<raft::ServerId> founders{};
    // The highest feature level at which this server creates a cluster. Below kv::kLowestLevel, it
    // only learns the outcome of a stored proposal, or that its cluster exists.
    std::uint64_t feature_level = kv::kFeatureLevel;
    // The cluster accepts certificates for hosts. All founders must agree.
    bool accepts_hosts = false;
    // A server with one of these ids counts only at this address.
    std::map<raft::ServerId, std::string> addresses{};
  };

  // A request to an address.
  struct Call {
    std::string address;
    FoundingRequest request;
  };
  struct Output {
    // Must be stored durably before anything else is done, including the reply to the request. If
    // the inner optional is nullopt, the stored proposal must be deleted.
    std::optional<std::optional<FoundingProposal>> store{};
    std::vector<Call> calls{};
    // The cluster exists and includes this server, which must now store its member's state.
    std::optional<FoundingProposal> founded{};
    // Set if this server cannot be a founder: the reason, and what to do. The process then ends.
    std::optional<std::string> rejected{};
    // The cluster would have to be created, but this server's level is too low. The process ends.
    bool lacks_level = false;
    // Messages for the operator.
    std::vector<std::string> notes{};
  };

  // `accepted` is the proposal that an earlier start of this server has stored, if any.
  Founding(Options options, std::optional<FoundingProposal> accepted);

  // Sends hellos and pending questions if it is time. Requires: `now` does not go back.
  Output step(Instant now);
  Instant deadline() const { return due_; }

  // Replaces the addresses to which hellos are sent.
  void set_peers(std::vector<std::string> peers) { options_.peers = std::move(peers); }
  // While held, this server neither makes nor accepts a new proposal.
  void set_held(bool held) { held_ = held; }

  // Returns the reply to another server's request.
  FoundingReply answer(const FoundingRequest& request, Output& output);
  // Processes the reply of the peer at `address`.
  Output replied(const std::string& address, const FoundingReply& reply);

 private:
  struct Seen {
    FoundingHello hello;
    Instant heard;
    Instant there_since;  // since when all hellos with this id have had the same addresses
  };
  // The subject of a note.
  enum class Subject : std::uint8_t { kView, kSameId, kAddress, kProposal, kRefusal };
  // The state of a coordinator.
  struct Coordination {
    FoundingProposal proposal;
    std::map<raft::ServerId, bool> accepted;
  };

  const std::string& address_of(const Founder& founder) const;
  bool is_misplaced(const Founder& founder) const;
  FoundingHello hello() const;
  std::vector<raft::ServerId> seen_ids() const;
  void take_hello(const FoundingHello& from, Output& output);
  void take_member(const AlreadyMember& member, const std::string& address, Output& output);
  FoundingReply consider(const FoundingProposal& proposal, Output& output);
  void take_acceptance(const ProposalAccepted& acceptance, Output& output);
  void take_outcome(const OutcomeAnswer& answer, Output& output);
  void propose_if_complete(Output& output);
  bool levels_suffice(Output& output);
  bool views_agree(Output& output);
  void note(Subject subject, std::string text, Output& output);

  Options options_;
  Random random_;
  std::uint64_t nonce_;
  Instant now_{};
  Instant due_{};
  bool held_ = false;
  // The other servers, by id.
  std::map<raft::ServerId, Seen> seen_;
  std::optional<FoundingProposal> accepted_;
  std::optional<Coordination> coordination_;
  // The last note on each subject. A note is not repeated until another one on its subject came.
  std::map<Subject, std::string> last_notes_;
};

// Returns a member's reply to a server that belongs to no cluster.
FoundingReply answer_as_member(raft::ClusterId cluster_id, const raft::ServerId& self,
                               const raft::Configuration& configuration,
                               const FoundingRequest& request);

// The initial state of each founder: the configuration is the first entry, in term 1.
raft::Configuration founding_configuration(const FoundingProposal& proposal);
raft::Entry founding_entry(const FoundingProposal& proposal);

}  // namespace anchor
