@0xbf8562da77c135ec;
# Commands of the key-value store as log entries carry them, and the store's answers.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("anchor::proto");

struct Condition {
  union {
    always @0 :Void;
    ifAbsent @1 :Void;
    ifPresent @2 :Void;
    ifModRevision @3 :UInt64;
  }
}

struct Command {
  union {
    put :group {
      key @0 :Data;
      value @1 :Data;
      condition @2 :Condition;
      wantPrevious @3 :Bool;
      lease @16 :UInt64;  # zero: none
      ttlUs @17 :UInt64;  # zero: no lease is granted
      compressed @29 :Bool;  # feature level 6
    }
    delete :group {
      key @4 :Data;
      condition @5 :Condition;
      wantPrevious @6 :Bool;
    }
    deleteRange @7 :KeyRange;
    transaction @8 :Transaction;
    openSession @9 :Void;
    closeSession @10 :UInt64;
    expireSessions @11 :List(IdleSession);
    changeSettings @12 :List(SettingValue);
    checkDigest @14 :UInt64;
    judgeDigest @15 :DigestCheck;
    grantLeaseUs @18 :UInt64;
    revokeLease @19 :UInt64;
    expireLeases @20 :ExpireLeases;
    changeAccess @21 :ChangeAccess;  # feature level 2
    # Feature level 4:
    extendedTransaction @23 :ExtendedTransaction;
    grantLeaseWithId @24 :LeaseWithId;
    compact @25 :UInt64;
    logIn @26 :LogIn;
    renewLogin @27 :LoginRenewal;  # feature level 5
    # Feature level 6:
    guardedPut @30 :GuardedPut;
    changeCompression @31 :ChangeCompression;
    addDictionary @32 :Dictionary;
    dropDictionary @33 :UInt64;
    recompress @34 :List(RecompressedValue);
    # Feature level 8:
    changePrefixes @35 :ChangePrefixes;
    dropHistory @36 :UInt64;
    setPrefixQuota @37 :PrefixQuota;
    setUserQuota @38 :UserQuota;
    revokeLeasesOf @39 :UInt64;  # the id of their owner
  }
  session @13 :SessionWrite;  # null: none
  caller @22 :Caller;  # null: anonymous
  # Feature level 5: the leader's Unix time, in its first command of each second; otherwise zero.
  timeS @28 :UInt32;
}

struct DigestCheck {
  number @0 :UInt64;
  union {
    noMajority @1 :Void;
    digest @2 :UInt64;
  }
}

enum DigestVerdict {
  agrees @0;
  differs @1;
  noMajority @2;
  obsolete @3;
}

struct SessionWrite {
  session @0 :UInt64;
  sequence @1 :UInt64;
}

struct ExpireLeases {
  term @0 :UInt64;
  leases @1 :List(UInt64);
  grantedBefore @2 :UInt64;
}

struct LeaseWithId {
  id @0 :UInt64;
  ttlUs @1 :UInt64;
}

struct LogIn {
  tokenHash @0 :Data;
  nowS @1 :UInt64;
  expiresS @2 :UInt64;
}

struct LoginRenewal {
  logIn @0 :LogIn;
  number @1 :UInt64;
}

struct LeaseQuery {
  lease @0 :UInt64;
  keepAlive @1 :Bool;
}

struct LeaseAnswer {
  union {
    unknown @0 :Void;
    status :group {
      ttlUs @1 :UInt64;
      remainingUs @2 :UInt64;
      keys @3 :List(Data);
      moreKeys @4 :Bool;
      owner @5 :UInt64;
      ownerName @6 :Data;
    }
  }
}

struct IdleSession {
  session @0 :UInt64;
  lastSequence @1 :UInt64;
}

struct SettingValue {
  name @0 :Text;
  value @1 :UInt64;
}

struct KeyRange {
  start @0 :Data;
  union {
    unbounded @1 :Void;
    end @2 :Data;
  }
}

enum CompareTarget {
  version @0;
  createRevision @1;
  modRevision @2;
  lease @3;
  value @4;
  exists @5;
  etcdLease @6;
}

enum CompareOperator {
  equal @0;
  notEqual @1;
  less @2;
  greater @3;
}

struct Compare {
  key @0 :Data;
  target @1 :CompareTarget;
  compare @2 :CompareOperator;
  union {
    number @3 :UInt64;
    bytes @4 :Data;
  }
  range @5 :KeyRange;  # null: the key
}

struct Operation {
  union {
    put :group {
      key @0 :Data;
      value @1 :Data;
      wantPrevious @2 :Bool;
      lease @9 :UInt64;
      keepsValue @10 :Bool;
      keepsLease @11 :Bool;
      compressed @15 :Bool;  # feature level 6
    }
    delete :group {
      range @3 :KeyRange;
      wantPrevious @4 :Bool;
    }
    get :group {
      range @5 :KeyRange;
      limit @6 :UInt64;
      keysOnly @7 :Bool;
      reverse @8 :Bool;
    }
    view :group {
      range @12 :KeyRange;
      revision @13 :UInt64;
    }
    nested @14 :Void;  # the next of ExtendedTransaction.transactions
  }
}

struct Transaction {
  compare @0 :List(Compare);
  success @1 :List(Operation);
  failure @2 :List(Operation);
}

# A command of its own, because older servers would ignore the new fields of a transaction.
struct ExtendedTransaction {
  # The outermost first, then the nested ones in the order in which they begin.
  transactions @0 :List(Transaction);
  originProcess @1 :UInt64;
  originRequest @2 :UInt64;
}

# A transaction that puts a compressed value if the key has this modRevision. The general form has
# the key up to four times, which may take as much space as the value.
struct GuardedPut {
  key @0 :Data;
  value @1 :Data;
  modRevision @2 :UInt64;
  lease @3 :UInt64;
  # The list `failure` has a view of the key, and so the transaction is extended.
  viewsOtherwise @4 :Bool;
  originProcess @5 :UInt64;
  originRequest @6 :UInt64;
}

struct ChangeCompression {
  excluded @0 :List(Data);  # null: unchanged
  retiresDictionaries @1 :Bool;
}

# A command of its own, because older servers would ignore new fields of ChangeCompression.
struct ChangePrefixes {
  change @0 :ChangeCompression;
  # At least one of these lists has an element.
  added @1 :List(Data);
  removed @2 :List(Data);
}

struct Limit {
  most @0 :UInt64;  # the largest number: unlimited
}

# In both quotas, a limit that is null stays as it is.
struct PrefixQuota {
  prefix @0 :Data;
  bytes @1 :Limit;
  keys @2 :Limit;
}

struct UserQuota {
  user @0 :Data;
  leases @1 :Limit;
  sessions @2 :Limit;
}

struct QuotaExceeded {
  resource @0 :UInt8;
  subject @1 :Data;
  used @2 :UInt64;
  limit @3 :UInt64;
}

struct LeasesRevoked {
  revision @0 :UInt64;
  count @1 :UInt64;
  deleted @2 :UInt64;
}

struct Dictionary {
  number @0 :UInt64;
  bytes @1 :Data;
}

struct RecompressedValue {
  key @0 :Data;
  modRevision @1 :UInt64;
  value @2 :Data;
  compressed @3 :Bool;
}

struct KeyValue {
  key @0 :Data;
  value @1 :Data;
  createRevision @2 :UInt64;
  modRevision @3 :UInt64;
  version @4 :UInt64;
  lease @5 :UInt64;
}

# Sessions store these answers, so digests depend on the layout. A new answer must fit into the
# existing space: make it one pointer.
struct CommandResult {
  union {
    putDone :group {
      revision @0 :UInt64;
      previous @1 :KeyValue;  # null: none
      lease @27 :UInt64;
    }
    deleteDone :group {
      revision @2 :UInt64;
      deleted @3 :Bool;
      previous @4 :KeyValue;
    }
    conditionFailed :group {
      revision @5 :UInt64;
      modRevision @6 :UInt64;
    }
    invalidCommand @7 :Void;
    rangeDeleted :group {
      revision @8 :UInt64;
      deleted @9 :UInt64;
    }
    transactionDone :group {
      revision @10 :UInt64;
      succeeded @11 :Bool;
      results @12 :List(OperationResult);
    }
    sessionOpened :group {
      session @13 :UInt64;
      ttlUs @14 :UInt64;
    }
    sessionClosed @15 :Void;
    sessionsExpired @16 :UInt64;
    settingsChanged @17 :List(SettingValue);
    overQuota @18 :UInt64;  # the store's revision
    sessionUnknown @19 :Void;
    sessionExpired @20 :Void;
    sessionOutOfOrder @21 :UInt64;  # the last sequence number
    sessionsFull @22 :Void;
    resultTooLarge @23 :Void;
    digestNoted :group {
      number @24 :UInt64;
      digest @25 :UInt64;
    }
    digestJudged @26 :DigestVerdict;
    leaseGranted :group {
      lease @28 :UInt64;
      ttlUs @29 :UInt64;
    }
    leaseRevoked :group {
      revision @30 :UInt64;
      deleted @31 :UInt64;
    }
    leasesExpired :group {
      revision @32 :UInt64;
      count @33 :UInt64;
      deleted @34 :UInt64;
    }
    leaseUnknown @35 :Void;
    leasesFull @36 :Void;
    accessChanged @37 :AccessChanged;
    changeRefused @38 :ChangeRefused;
    denied @39 :Denied;
    compactionDone @40 :UInt64;  # the store's revision
    loggedIn @41 :UInt64;
    unmet @42 :UInt8;
    compressionChanged @43 :UInt64;
    dictionaryDropped @44 :Void;
    # Feature level 8:
    quotaSet @45 :Void;
    quotaExceeded @46 :QuotaExceeded;
    leasesRevoked @47 :LeasesRevoked;
    leasesReserved @48 :Void;
    sessionsReserved @49 :Void;
  }
}

struct OperationResult {
  union {
    put :group {
      previous @0 :KeyValue;  # null: none
    }
    delete :group {
      deleted @1 :UInt64;
      previous @2 :List(KeyValue);
    }
    get :group {
      items @3 :List(KeyValue);
      count @4 :UInt64;
      more @5 :Bool;
      keysOnly @6 :Bool;
    }
    view :group {
      items @7 :List(KeyValue);
      revision @8 :UInt64;
    }
    nestedSucceeded @9 :Bool;
  }
}

# --- Access control; see core/base/caller.h and core/kv/users/access.h ---

struct Caller {
  user @0 :UInt64;
  credential @1 :UInt64;
  kind @2 :UInt8;
}

# Digests depend on the layout of Role, Credential, User and KeyRange. Do not add fields to them.
struct Role {
  name @0 :Data;
  rights @1 :List(UInt8);
  read @2 :List(KeyRange);
  write @3 :List(KeyRange);
}

struct Credential {
  number @0 :UInt64;
  hash @1 :Data;
}

struct User {
  id @0 :UInt64;
  name @1 :Data;
  roles @2 :List(Data);
  tokens @3 :List(Credential);
  password @4 :Credential;  # null: none
}

# Each kind of change uses some of the first four fields. The others are null.
struct ChangeAccess {
  name @0 :Data;
  roles @1 :List(Data);
  tokenHash @2 :Data;
  passwordHash @3 :Data;
  union {
    setRole @4 :Role;
    removeRole @5 :Void;
    addUser @6 :Void;
    changeUser @7 :Void;
    removeUser @8 :Void;
    addToken @9 :Void;
    revokeToken @10 :UInt64;
    recoverRoot @11 :Void;
    switchAccess @12 :Bool;
    changeOwnPassword @13 :Void;  # feature level 5
    replaceOwnToken @14 :Void;  # feature level 5, like those that follow
    addRole @15 :Void;
    grantRole @16 :Bool;  # false: revoke; `roles` has the one role
    grantKeys @17 :GrantKeys;
    enableForRoot @18 :Void;
  }
  asEtcd @19 :Bool;  # has an effect only with the setting etcd_rules
}

struct GrantKeys {
  keys @0 :KeyRange;
  reads @1 :Bool;
  writes @2 :Bool;
}

struct AccessChanged {
  name @0 :Data;
  tokenNumber @1 :UInt64;
  enabled @2 :Bool;
}

struct ChangeRefused {
  reason @0 :UInt8;
  message @1 :Data;
}

struct Denied {
  right @0 :UInt8;
  user @1 :Data;
  keys @2 :KeyRange;
}
