@0xdf0be2edee230baa;
# The Cap'n Proto RPC interface between servers. core/codec defines the contents of frames.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("anchor::proto");

# Identifies a server. Only the server that connected makes calls.
struct Hello {
  protocolVersion @0 :UInt32;
  clusterId @1 :UInt64;
  serverId @2 :Text;
  incarnation @3 :UInt64;
  boot @4 :UInt64;
  # The address for connections from other servers, "host:port".
  address @5 :Text;
  # The state at the start of the process (ServerStart in core/raft/types/message.h).
  startNumber @6 :UInt64;
  startTerm @7 :UInt64;
  startIndex @8 :UInt64;
  # The newest feature level that the server knows.
  featureLevel @9 :UInt64 = 1;
  # The server's peer port refuses plain connections.
  requiresTls @10 :Bool;
  # Always true. Version 0.5.0 calls Peer.report only then.
  makesReports @11 :Bool;
  # At the start of the process, its log may have been shorter than before.
  logEndUnknown @12 :Bool;
  # Always true. Version 0.5.0 sends heartbeats and pings only then.
  takesHeartbeats @13 :Bool;
}

# Why a process is refused although its server is a member of the cluster.
enum StartRefusal {
  none @0;
  outdated @1;
  duplicate @2;
}

# The bootstrap capability.
interface Gate {
  # Returns a capability for sending messages (`peer`), or the reason for a refusal. If `removedAt`
  # is not zero, the refusal is permanent: the configuration with this index removed the sender.
  # With `removedAt` or `start`, `welcome` identifies the server that refuses.
  # `replaced` says that the receiver's cluster is a successor of the sender's.
  # `lacksOnlyEntries` says that an outdated sender has the right boot and term.
  # With `forHeartbeats` this is the sender's second connection, which lasts no longer than its
  # first.
  handshake @0 (hello :Hello, receiver :Text, forHeartbeats :Bool)
      -> (refusal :Text, welcome :Hello, peer :Peer, removedAt :UInt64, start :StartRefusal,
          replaced :Bool, lacksOnlyEntries :Bool);

  # Sends a bootstrap message (core/discovery/founding.h) to a server without a cluster.
  found @1 (message :Data) -> (reply :Data);

  # Asks a member to add the sender to its cluster, or to register the sender's new address
  # (core/discovery/joining.h). Returns when the outcome is known.
  join @2 (request :Data) -> (reply :Data);

  # Asks for data that a damaged member lacks (core/repair/repair_messages.h). `staysOpen`: the next
  # question may use this connection. Only a refusal, or a server that is too old, lacks it.
  repair @3 (question :Data) -> (answer :Data, staysOpen :Bool);

  # Asks what the server has in its directory (core/discovery/standing.h).
  standing @4 () -> (standing :Data);
}

interface Peer {
  # Delivers frames with one message each, in order. Returns when the receiver has handled them, so
  # that the sender can limit the calls in flight.
  #
  # With `mayWait`, the receiver may keep the call open for any time, to return replies in it:
  # those to AppendEntries, to requests for a read index and to forwarded requests. `waitedUs` is
  # that time.
  deliver @0 (frames :List(Data), mayWait :Bool) -> (replies :List(Data), waitedUs :UInt64);

  # Returns the bodies of the receiver's /status, /members, /readyz and /events, and its own part
  # of /clients. The passwords are those of server/access/known_passwords.h, and the backups those
  # of server/node/known_backups.h.
  report @1 (fromEvent :UInt64, passwordsDigest :UInt64)
    -> (status :Text, members :Text, readiness :Text, events :Text, passwords :Data, clients :Text,
        backups :Text);

  # Returns a part of the receiver's condensed record (io/peer/peer_records.h).
  record @2 (fromMs :UInt64, untilMs :UInt64, offset :UInt64) -> (state :UInt8, bytes :Data);
}
