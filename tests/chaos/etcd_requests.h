#pragma once

#include "tests/chaos/grpc_client.h"
#include "tests/chaos/requests.h"

// Translates the requests of clients into etcd's API, and their answers back.
namespace anchor::chaos {

GrpcRequest to_grpc(const Request& request);

// Stores the answer in each part. Returns false if no server may answer the request so.
bool take(const GrpcAnswer& answer, Request& request);

// Returns whether the answer is an error that faults or an overload explain.
bool is_transient(const GrpcAnswer& answer);

}  // namespace anchor::chaos
