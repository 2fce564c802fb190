@0xd6b8f0a3c25e7194;
# Requests to the leader that change the cluster, and its answers; see core/raft/types/admin.h.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("anchor::proto");

using Record = import "record.capnp";

struct AdminRequest {
  union {
    addServer :group {
      id @0 :Text;
      address @1 :Text;
      httpAddress @2 :Text;
      joinToken @3 :UInt64;
      learner @4 :Bool;
      number @14 :UInt64;
      urls @15 :Record.MemberUrls;
      onlyIfAdded @16 :Bool;
    }
    moveServer :group {
      id @5 :Text;
      incarnation @6 :UInt64;
      address @7 :Text;
      httpAddress @8 :Text;
      startNumber @13 :UInt64;  # of the moved process; zero: sent by an operator
      urls @17 :Record.MemberUrls;
      keepsAddress @18 :Bool;
    }
    removeServer :group {
      id @9 :Text;
      force @10 :Bool;
    }
    promoteServer @11 :Text;
    transferLeadership @12 :Text;  # empty: the leader chooses
  }
}

enum AdminRefusal {
  changeInProgress @0;
  notReady @1;
  notFound @2;
  quorumAtRisk @3;
  identityTaken @4;
}

struct AdminAnswer {
  union {
    configurationChanged :group {
      index @0 :UInt64;
      configuration @1 :Record.Configuration;
    }
    leadershipTransferred @2 :Text;
    refused :group {
      reason @3 :AdminRefusal;
      message @4 :Text;
    }
  }
}
