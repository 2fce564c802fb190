#pragma once

// Encoding and decoding of users, roles and their changes. Decoding accepts untrusted input.

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/kv/users/access.h"
#include "proto/command.capnp.h"

namespace anchor::kv {

void write_caller(proto::Caller::Builder to, const Caller& caller);
// A caller of an unknown kind is anonymous.
Caller read_caller(proto::Caller::Reader from);

void write_access_change(proto::ChangeAccess::Builder to, const ChangeAccess& command);
Result<ChangeAccess> read_access_change(proto::ChangeAccess::Reader from);

// Equal values have equal encodings.
Bytes encode_role(const Role& role);
Result<Role> decode_role(const Bytes& bytes);
Bytes encode_user(const User& user);
Result<User> decode_user(const Bytes& bytes);

}  // namespace anchor::kv
