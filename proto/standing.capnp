@0xe5b8c3a1d97f4062;
# What a server tells any other about itself; see core/discovery/standing.h.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("anchor::proto");

using Record = import "record.capnp";

struct EtcdMember {
  id @0 :UInt64;
  name @1 :Text;
  address @2 :Text;
  urls @3 :Record.MemberUrls;
  isLearner @4 :Bool;
}

struct EtcdHoldings {
  cluster @0 :UInt64;
  member @1 :UInt64;
  members @2 :List(EtcdMember);
  consistentIndex @3 :UInt64;
  appliedIndex @4 :UInt64;
  lastWrite @5 :UInt64;
  lastMemberChange @6 :UInt64;
  isRestored @7 :Bool;
  restoredDigest @8 :UInt64;
  logEnd @9 :EtcdLogEnd;
  plainBytes @10 :UInt64;
  storedBytes @11 :UInt64;
}

struct TakeoverRoom {
  memoryBytes @0 :UInt64;
  freeDiskBytes @1 :UInt64;
  reserveBytes @2 :UInt64;
  quotaBytes @3 :UInt64;
}

struct EtcdLogEnd {
  commitIndex @0 :UInt64;
  lastIndex @1 :UInt64;
  lastOtherWrite @2 :UInt64;
  revocations @3 :List(UInt64);
}

struct TakeoverPlan {
  clusterId @0 :UInt64;
  source @1 :UInt64;
  members @2 :Record.Configuration;
  fingerprints @3 :List(UInt64);
  hasAccessControl @4 :Bool;
}

struct Standing {
  union {
    empty @0 :Void;
    damaged @1 :Void;
    forcing @2 :Void;
    etcd :group {
      id @3 :Text;
      address @4 :Text;
      httpAddress @5 :Text;
      holdings @6 :EtcdHoldings;
      plan @7 :TakeoverPlan;  # may be absent
      room @11 :TakeoverRoom;  # may be absent
      featureLevel @12 :UInt8 = 7;  # version 0.5.0 does not send it
    }
    member :group {
      clusterId @8 :UInt64;
      members @9 :Record.Configuration;
      leader @10 :Text;  # empty if none is known
    }
  }
}

# Stored in the folder of etcd's log.
struct TakeoverMark {
  consistentIndex @0 :UInt64;  # of the database beside it
  plan @1 :TakeoverPlan;       # absent once the directory is that of a member of anchor
}
