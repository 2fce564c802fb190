@0x9ea4daaa6a40a374;
# Stored records, and the configurations in the log and in messages.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("anchor::proto");

struct Member {
  id @0 :Text;
  incarnation @1 :UInt64;
  address @2 :Text;
  httpAddress @3 :Text;
  joinToken @4 :UInt64;
  awaitsPromotion @5 :Bool;
  # The other fields need feature level 5.
  acceptsHosts @6 :Bool;  # of the configuration, whose struct must keep its size
  number @7 :UInt64;
  urls @8 :MemberUrls;
}

# A Member of the size that released servers write: the bytes of their snapshots are frozen.
struct ShortMember {
  id @0 :Text;
  incarnation @1 :UInt64;
  address @2 :Text;
  httpAddress @3 :Text;
  joinToken @4 :UInt64;
  awaitsPromotion @5 :Bool;
}

struct MemberUrls {
  peer @0 :List(Text);
  client @1 :List(Text);
}

struct Configuration {
  members @0 :List(Member);
  voters @1 :List(Text);
  outgoingVoters @2 :List(Text);
  learners @3 :List(Text);
}

struct Entry {
  index @0 :UInt64;
  term @1 :UInt64;
  payload :union {
    noOp @2 :Void;
    command @3 :Data;
    configuration @4 :Configuration;
  }
}

# A record of the database "logs". The checksum of its frame covers the cluster, index and term, so
# that a misplaced record is detected.
struct LogRecord {
  clusterId @0 :UInt64;
  entry @1 :Entry;
}

# The members that a server received when it joined, in the database "stable". They apply until the
# server's log has a configuration.
struct Membership {
  clusterId @0 :UInt64;
  configuration @1 :Configuration;
}

# The term and index that a member is known to have reached (core/raft/upkeep/member_records.h).
struct MemberRecord {
  id @0 :Text;
  incarnation @1 :UInt64;
  boot @2 :UInt64;
  startNumber @3 :UInt64;
  term @4 :UInt64;
  index @5 :UInt64;
}

# A server's records of all members, in the database "stable". Optional.
struct MemberRecords {
  clusterId @0 :UInt64;
  records @1 :List(MemberRecord);
}

# The newest hard state: in the database "stable", and in the file "hardstate".
struct HardState {
  clusterId @0 :UInt64;
  serverId @1 :Text;
  incarnation @2 :UInt64;
  boot @3 :UInt64;
  term @4 :UInt64;
  votedFor @5 :Text;  # empty: no vote
  votedForIncarnation @6 :UInt64;
  longestPromiseUs @7 :UInt64;
  distrusted @8 :UInt64;
  notes @9 :DatabaseNotes;  # from feature level 5 on
}

# What a server must still know if it loses its database.
struct DatabaseNotes {
  level @0 :UInt64;
  accessIndex @1 :UInt64;
  contradicted @2 :Bool;
  logEndUnknown @3 :Bool;
  members @4 :Configuration;  # absent if it is too large
  mayBeCopy @5 :Bool;  # from feature level 8 on
}

# The commit index, in the database "stable". Optional: without it, a server that starts knows only
# the entries in its newest snapshot to be committed, until a leader sends a higher index.
struct CommitIndex {
  clusterId @0 :UInt64;
  index @1 :UInt64;
}
