@0xddfb4dbf3c75f791;
# Snapshot files: one frame for the header, one for each block, one for the footer. The block with
# the rules of compression comes first, then those of dictionaries, of items, of changes, of leases,
# of sessions, of users and roles, of logins, the compaction, and the quotas.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("anchor::proto");

using Command = import "command.capnp";
using Record = import "record.capnp";

# Each frame names its cluster and log position, which its checksum covers, so that a frame of
# another snapshot is detected.
struct SnapshotFrame {
  clusterId @0 :UInt64;
  index @1 :UInt64;
  term @2 :UInt64;
  union {
    header @3 :SnapshotHeader;
    block @4 :SnapshotBlock;
    footer @5 :SnapshotFooter;
  }
}

struct SnapshotHeader {
  formatVersion @0 :UInt32;
  configurationIndex @1 :UInt64;
  configuration @2 :Record.Configuration;
  revision @3 :UInt64;
  itemCount @4 :UInt64;
  compactedRevision @5 :UInt64;
  nextSession @6 :UInt64;
  settings @7 :List(Command.SettingValue);
  digestCheckNumber @8 :UInt64;
  digestCheckDigest @9 :UInt64;
  nextLease @10 :UInt64;
}

# Keys ascend within a block and from block to block, as do the revisions of changes, the leases and
# the sessions.
struct SnapshotBlock {
  ordinal @0 :UInt64;  # from zero
  union {
    items @1 :List(Command.KeyValue);
    changes @2 :List(Change);
    sessions @3 :List(Command.KeyValue);
    leases @4 :List(Command.KeyValue);
    access @5 :List(Command.KeyValue);  # format 4
    logins @6 :List(Command.KeyValue);  # format 5
    compaction @7 :Compaction;  # format 5
    undos @8 :List(Undo);  # format 5, in place of changes
    # Format 6. The records (core/storage/item_records.h) are in place of items and undos.
    compression @9 :CompressionRules;
    dictionary @10 :Command.Dictionary;
    itemRecords @11 :Data;
    undoRecords @12 :Data;
    quotas @13 :Quotas;  # feature level 8
  }
}

struct Quotas {
  ofPrefixes @0 :List(Command.PrefixQuota);
  ofUsers @1 :List(Command.UserQuota);
}

struct CompressionRules {
  excluded @0 :List(Data);
  nextNumber @1 :UInt64;
  firstUsable @2 :UInt64;
  retiredAt @3 :UInt64;
}

struct Compaction {
  revision @0 :UInt64;
}

struct Change {
  revision @0 :UInt64;
  before @1 :Command.KeyValue;  # null: none
  after @2 :Command.KeyValue;
}

# A change without the item that it wrote: that item is current, or it is in the key's next Undo.
struct Undo {
  revision @0 :UInt64;
  item @1 :Command.KeyValue;  # before the change; only the key if the change created it
}

# The footer has a fixed size, so that it can be located from the end of the file.
struct SnapshotFooter {
  blockCount @0 :UInt64;
  itemCount @1 :UInt64;
  digest @2 :UInt64;    # of the store
  checksum @3 :UInt64;  # of the file; core/storage/snapshot_codec.h
}
