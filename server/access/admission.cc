#include "server/access/admission.h"

namespace anchor::server {

kv::Right right_for(Needs needs) {
  switch (needs) {
    case Needs::kNothing:
    case Needs::kAnyone:
    case Needs::kUser:
    case Needs::kUserOrAsking:
    case Needs::kLogin:
    case Needs::kKeys:
    case Needs::kOwner:
    case Needs::kUserEvenIfOff:
      return kv::Right::kUser;
    case Needs::kMonitor:
    case Needs::kMonitorUnlessEtcd:
      return kv::Right::kMonitor;
    case Needs::kOperate:
      return kv::Right::kOperate;
    case Needs::kBackup:
      return kv::Right::kBackup;
    case Needs::kUnspecified:
    case Needs::kRoot:
    case Needs::kRootEvenIfOff:
      break;
  }
  return kv::Right::kRoot;
}

bool may_reuse_admission(Needs needs) {
  switch (needs) {
    case Needs::kUser:
    case Needs::kUserOrAsking:
    case Needs::kKeys:
    case Needs::kOwner:
      return true;
    case Needs::kUnspecified:
    case Needs::kNothing:
    case Needs::kAnyone:
    case Needs::kLogin:
    case Needs::kMonitor:
    case Needs::kMonitorUnlessEtcd:
    case Needs::kOperate:
    case Needs::kBackup:
    case Needs::kRoot:
    case Needs::kUserEvenIfOff:
    case Needs::kRootEvenIfOff:
      break;
  }
  return false;
}

}  // namespace anchor::server
