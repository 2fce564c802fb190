#pragma once

// A request of etcd's API, as the thread of its connection hands it to the main loop.

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/time.h"

namespace google::protobuf {
class Message;
}  // namespace google::protobuf

namespace anchor::etcd {

struct Probe;
struct Status;

// Names the rows of the table in service/etcd_methods.cc, which says all else about a method.
enum class Method : std::uint8_t {
  kPut,
  kRange,
  kRangeStream,
  kTxn,
  kDeleteRange,
  kCompact,
  kWatch,
  kLeaseGrant,
  kLeaseKeepAlive,
  kLeaseRevoke,
  kLeaseTimeToLive,
  kLeaseLeases,
  kMemberList,
  kMemberAdd,
  kMemberRemove,
  kMemberUpdate,
  kMemberPromote,
  kMoveLeader,
  kHashKv,
  kSnapshot,
  kStatus,
  kAlarm,
  kDefragment,
  kAuthenticate,
  kAuthStatus,
  kAuthEnable,
  kAuthDisable,
  kUserAdd,
  kUserList,
  kUserDelete,
  kUserChangePassword,
  kUserGrantRole,
  kUserRevokeRole,
  kRoleAdd,
  kRoleList,
  kRoleDelete,
  kRoleGrantPermission,
  kRoleRevokePermission,
  kUserGet,
  kRoleGet,
  kLock,
  kUnlock,
  kCampaign,
  kProclaim,
  kLeader,
  kObserve,
  kResign,
  kHealthCheck,
  kHealthWatch,
  // These are plain requests of HTTP.
  kVersion,
  kProbe,
  kMetrics,
  kNotFound,
  kUnimplemented,
};

enum class Form : std::uint8_t { kGrpc, kJson };

// A client's message, in the type that its method takes; or what is wrong with it.
struct Decoded {
  std::shared_ptr<google::protobuf::Message> message{};
  std::shared_ptr<const Status> fault{};
};

struct Request {
  Method method{};
  Form form{};
  // The client prefers an error to waiting for a leader.
  bool needs_leader = false;
  // The time after which the client no longer waits for the call.
  std::optional<Duration> timeout{};
  // Of a stream, only the fault can be set.
  Decoded body{};
  bool client_streams = false;
  // All messages of a JSON stream. Those of a gRPC stream arrive later.
  std::vector<Decoded> messages{};
  std::shared_ptr<const Probe> probe{};  // for Method::kProbe
};

}  // namespace anchor::etcd
