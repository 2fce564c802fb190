@0xe67d8d470372a07f;
# Messages between servers. core/raft/types/message.h describes their fields.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("anchor::proto");

using Admin = import "admin.capnp";
using Command = import "command.capnp";
using Record = import "record.capnp";

struct Message {
  clusterId @0 :UInt64;
  from @1 :Text;
  fromIncarnation @2 :UInt64;
  fromBoot @3 :UInt64;
  to @4 :Text;
  toIncarnation @42 :UInt64;
  term @5 :UInt64;

  body :union {
    requestVote :group {
      campaignTerm @6 :UInt64;
      preVote @7 :Bool;
      lastIndex @8 :UInt64;
      lastTerm @9 :UInt64;
      transfer @36 :Bool;
    }
    voteReply :group {
      campaignTerm @10 :UInt64;
      preVote @11 :Bool;
      granted @12 :Bool;
      logEndUnknown @70 :Bool;
    }
    appendEntries :group {
      previousIndex @13 :UInt64;
      previousTerm @14 :UInt64;
      commitIndex @15 :UInt64;
      round @16 :UInt64;
      entries @17 :List(Record.Entry);
      # See Dating in core/raft/types/message.h. The echo is by the receiver's clock, the age by the
      # sender's. If the echo is zero, all three are absent.
      datingBoot @52 :UInt64;
      datingEchoUs @53 :UInt64;
      datingAgeUs @54 :UInt64;
      memberRecords @66 :List(Record.MemberRecord);
      timeoutMs @76 :UInt16;
      allowsShortPromise @98 :Bool;
    }
    appendAccepted :group {
      matchIndex @18 :UInt64;
      round @19 :UInt64;
      promiseUs @55 :UInt64;
      sentUs @56 :UInt64;
      snapshotWanted @63 :UInt64;
      shortOfDisk @64 :Bool;
      shortOfMemory @68 :Bool;
      tellsLogEnd @71 :Bool;  # whether the next field is set
      logEndUnknown @72 :Bool;
      appliesLate @73 :Bool;
      awaitsCommits @99 :Bool;
    }
    appendRejected :group {
      previousIndex @20 :UInt64;
      hintIndex @21 :UInt64;
      hintTerm @22 :UInt64;
      round @23 :UInt64;
      promiseUs @57 :UInt64;
      sentUs @58 :UInt64;
    }
    readIndexRequest :group {
      context @24 :UInt64;
      lease @59 :Bool;
    }
    readIndexReply :group {
      context @25 :UInt64;
      requesterBoot @26 :UInt64;
      readIndex @27 :UInt64;
      byLease @60 :Bool;
    }
    forwardRequest :group {
      sequence @28 :UInt64;
      leaderBoot @29 :UInt64;
      leaderTerm @30 :UInt64;
      body :union {
        command @31 :Data;
        admin @37 :Admin.AdminRequest;
        query @65 :Data;
      }
      caller @67 :Command.Caller;  # null: anonymous
      connection @74 :UInt64;
      withdraws @75 :Bool;
    }
    forwardReply :group {
      requesterBoot @32 :UInt64;
      sequence @33 :UInt64;
      outcome @34 :ForwardOutcome;
      result :union {
        command @35 :Data;
        admin @38 :Admin.AdminAnswer;
      }
      # With the outcome shortOfDisk, which older servers understand: it is memory that is short.
      shortOfMemory @69 :Bool;
    }
    timeoutNow :group {
      unused @39 :Void;  # keeps the group's place in the union
      chosen @77 :Bool;
    }
    membershipQuery @40 :Void;
    installSnapshot :group {
      index @43 :UInt64;
      term @44 :UInt64;
      sizeBytes @45 :UInt64;
      checksum @46 :UInt64;
      offset @47 :UInt64;
      chunk @48 :Data;
    }
    snapshotAccepted :group {
      index @49 :UInt64;
      term @50 :UInt64;
      receivedBytes @51 :UInt64;
      tellsGap @78 :Bool;  # whether the next field is set
      gap @79 :Bool;
    }
    notMember :group {
      configurationIndex @41 :UInt64;
    }
    digestReport :group {
      index @61 :UInt64;
      digest @62 :UInt64;
      mayBeCopy @97 :Bool;
    }
    # The last four are sent only to a server whose hello has `takesHeartbeats`.
    heartbeat :group {
      round @80 :UInt64;
      silenceUs @81 :UInt64;
      timeoutMs @82 :UInt16;
      allowsShortPromise @100 :Bool;
    }
    heartbeatReply :group {
      round @83 :UInt64;
      promiseUs @84 :UInt64;
      sentUs @85 :UInt64;
      receiving @96 :Bool;
    }
    ping :group {
      sentUs @86 :UInt64;
    }
    pong :group {
      echoUs @87 :UInt64;
      lagUs @88 :UInt64;
      syncUs @89 :UInt64;
      distanceUs @90 :UInt64;
      priority @91 :UInt32;
      rests @92 :Bool;
      unreached @93 :UInt32;
      unixTimeUs @94 :UInt64;
      blockedForUs @95 :UInt32;
    }
  }
}

enum ForwardOutcome {
  applied @0;
  notApplied @1;
  overloaded @2;
  unknown @3;
  shortOfDisk @4;
  denied @5;  # feature level 2
}
