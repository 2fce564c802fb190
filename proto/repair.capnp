@0xc58d480f87762e3f;
# How a member with damaged data asks the others for what it lacks (core/repair/repair_messages.h).

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("anchor::proto");
using Record = import "record.capnp";

struct RepairPosition {
  index @0 :UInt64;
  term @1 :UInt64;
}

struct RepairSnapshot {
  position @0 :RepairPosition;
  sizeBytes @1 :UInt64;
  checksum @2 :UInt64;
}

struct RepairHole {
  first @0 :UInt64;
  last @1 :UInt64;
  committed @2 :Bool;
  needsSnapshot @3 :Bool;
  later @4 :List(RepairPosition);
  term @5 :UInt64;
}

struct RepairTail {
  after @0 :RepairPosition;
  term @1 :UInt64;
}

struct RepairTailReport {
  serverId @0 :Text;
  incarnation @1 :UInt64;
  term @2 :UInt64;
  end @3 :RepairPosition;
}

struct RepairQuestion {
  clusterId @0 :UInt64;
  serverId @1 :Text;
  incarnation @2 :UInt64;
  hole @3 :RepairHole;
  keepsLog @4 :Bool;
  snapshot @5 :RepairSnapshot;
  offset @6 :UInt64;
  tail @7 :RepairTail;
}

struct RepairAnswer {
  refusal @0 :Text;
  members @1 :Record.Configuration;
  leads @2 :Bool;
  acknowledged @3 :UInt64;
  entries @4 :List(Record.Entry);
  snapshot @5 :RepairSnapshot;
  savesSnapshot @6 :Bool;
  chunk @7 :Data;
  tail @8 :RepairTailReport;
}

# The file snapshots/fetched (core/repair/fetched_file.h).
struct RepairFetched {
  clusterId @0 :UInt64;
  serverId @1 :Text;
  incarnation @2 :UInt64;
  boot @3 :UInt64;
  after @4 :RepairPosition;
  followsSnapshot @5 :Bool;
  entries @6 :List(Record.Entry);
  acknowledged @7 :UInt64;
}
