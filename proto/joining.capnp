@0xc4a51f0e9b7d2386;
# The request of a server to join a cluster or to register its new address, sent to a member; see
# core/discovery/joining.h.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("anchor::proto");

using Admin = import "admin.capnp";

struct JoinRequest {
  clusterId @0 :UInt64;  # zero: any cluster
  request @1 :Admin.AdminRequest;  # addServer or moveServer
  featureLevel @2 :UInt64 = 1;  # the newest that the server knows
}

struct JoinReply {
  clusterId @0 :UInt64;  # of the server that answers; zero: it has no cluster
  union {
    answer @1 :Admin.AdminAnswer;
    notNow @2 :Text;  # the reason
  }
  accessControl @3 :Bool;
}

# The file "joining". A joining server stores it to repeat the same request after a restart.
struct JoinToken {
  serverId @0 :Text;
  token @1 :UInt64;
}
