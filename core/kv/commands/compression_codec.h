#pragma once

#include "core/kv/commands/command.h"
#include "proto/command.capnp.h"

// The part of command_codec.cc for the commands of Capability::kCompression.
namespace anchor::kv {

// Writes the transaction as a GuardedPut. Returns false and writes nothing if it is not one.
bool write_guarded_put(proto::Command::Builder to, const Transaction& transaction,
                       const Origin& origin);
void write_command(proto::Command::Builder to, const ChangeCompression& change);
void write_command(proto::Command::Builder to, const AddDictionary& add);
void write_command(proto::Command::Builder to, const Recompress& recompress);

// Returns a command's value as a slice of `buffer`; an error if it is compressed and malformed.
Result<Bytes> read_value(capnp::Data::Reader from, bool compressed, const Bytes& buffer);
Result<CommandBody> read_guarded_put(proto::GuardedPut::Reader from, const Bytes& buffer);
ChangeCompression read_change_compression(proto::ChangeCompression::Reader from);
Result<CommandBody> read_change_prefixes(proto::ChangePrefixes::Reader from);
Result<CommandBody> read_recompress(capnp::List<proto::RecompressedValue>::Reader from,
                                    const Bytes& buffer);

}  // namespace anchor::kv
