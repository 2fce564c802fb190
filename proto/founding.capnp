@0xa3d1f2c47be05916;
# The messages with which servers bootstrap a cluster; see core/discovery/founding.h.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("anchor::proto");

struct Founder {
  id @0 :Text;
  address @1 :Text;
  httpAddress @2 :Text;
}

# The proposed members of a cluster. A server that accepts a proposal stores it before it answers.
struct FoundingProposal {
  clusterId @0 :UInt64;
  founders @1 :List(Founder);
  featureLevel @2 :UInt64 = 1;
  acceptsHosts @3 :Bool;  # feature level 5
}

struct FoundingRequest {
  union {
    hello @0 :FoundingHello;
    prepare @1 :FoundingProposal;
    outcome @2 :UInt64;  # asks for the outcome of the proposal with this cluster id
  }
}

struct FoundingHello {
  founder @0 :Founder;
  # A random number for each start. It distinguishes servers with the same name.
  nonce @1 :UInt64;
  expect @2 :UInt32;
  seen @3 :List(Text);
  # Whether the server has accepted a proposal whose outcome it does not know yet.
  prepared @4 :Bool;
  featureLevel @5 :UInt64 = 1;  # the highest at which the server would create a cluster
}

enum ProposalOutcome {
  committed @0;
  aborted @1;
  undecided @2;
}

struct FoundingReply {
  union {
    hello @0 :FoundingHello;
    member :group {
      clusterId @1 :UInt64;
      id @2 :Text;
      members @3 :List(Text);
    }
    accepted :group {
      clusterId @4 :UInt64;
      from @5 :Text;
    }
    refused @6 :Text;  # the reason
    outcome :group {
      clusterId @7 :UInt64;
      from @8 :Text;
      outcome @9 :ProposalOutcome;
    }
  }
}
