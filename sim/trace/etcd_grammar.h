#pragma once

#include "sim/trace/syntax.h"

namespace anchor::sim {

// Describes what follows the verb "etcd".
void describe_etcd(Syntax& syntax, EtcdCall& call);

}  // namespace anchor::sim
