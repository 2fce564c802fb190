#pragma once

#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/raft/types/configuration.h"
#include "core/raft/types/raft_types.h"
#include "core/raft/upkeep/member_records.h"
#include "proto/record.capnp.h"

namespace anchor::codec {

// Entries have the same encoding in messages and in the log.
void write_entry(proto::Entry::Builder builder, const raft::Entry& entry);
// The command of the returned entry is a slice of `buffer`, from which `reader` must read.
Result<raft::Entry> read_entry(proto::Entry::Reader reader, const Bytes& buffer);
// Returns the approximate number of bytes that write_entry() needs.
std::size_t entry_size_bytes(const raft::Entry& entry);

void write_urls(proto::MemberUrls::Builder builder, const raft::MemberUrls& urls);
raft::MemberUrls read_urls(proto::MemberUrls::Reader reader);

void write_configuration(proto::Configuration::Builder builder,
                         const raft::Configuration& configuration);
// Returns a valid configuration, or an error.
Result<raft::SharedConfiguration> read_configuration(proto::Configuration::Reader reader);

// Requires: the list has room for all records.
void write_member_records(capnp::List<proto::MemberRecord>::Builder builder,
                          const std::vector<raft::MemberRecord>& records);
Result<std::vector<raft::MemberRecord>> read_member_records(
    capnp::List<proto::MemberRecord>::Reader reader);

// Returns an error if the id is empty or longer than 255 bytes.
Result<raft::ServerId> read_server_id(capnp::Text::Reader text);
// Requires: the list has room for all ids.
void write_ids(capnp::List<capnp::Text>::Builder builder, const std::vector<raft::ServerId>& ids);
Result<std::vector<raft::ServerId>> read_ids(capnp::List<capnp::Text>::Reader reader);

}  // namespace anchor::codec
