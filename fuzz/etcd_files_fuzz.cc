// Reads the input as each file of etcd's that a takeover reads beside the database (bolt_fuzz.cc
// has that), as the mark, and as another server's standing. A log that is accepted is compared with
// a database, and the result must make a plan that other servers accept.

#include <protozero/pbf_writer.hpp>
#include <string>

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/codec/standing_codec.h"
#include "core/discovery/takeover.h"
#include "fuzz/round_trip.h"
#include "io/etcd/bolt_writer.h"
#include "io/import/etcd_holdings.h"
#include "io/import/protobuf.h"

namespace anchor::io {
namespace {

// A fuzzer cannot guess checksums. So each field of the input becomes a record of that type.
std::string log_of_fields(std::string_view input) {
  std::string file;
  std::uint32_t checksum = 0;
  static_cast<void>(visit_protobuf(input, [&](const ProtobufValue& value) {
    const std::string data(value.bytes.value_or(""));
    std::string record;
    protozero::pbf_writer to(record);
    to.add_uint64(1, value.field);
    to.add_uint32(2, checksum = crc32c(as_bytes(data), checksum));
    to.add_bytes(3, data);
    for (int at = 0; at < 8; ++at) file.push_back(static_cast<char>(record.size() >> 8 * at));
    file += record;
    return Result<void>();
  }));
  return file;
}

std::string snapshot_file_of(std::string_view input) {
  std::string file;
  protozero::pbf_writer to(file);
  to.add_uint32(1, crc32c(as_bytes(input)));
  to.add_bytes(2, input.data(), input.size());
  return file;
}

const Bolt& sample_database() {
  static const std::string kBytes = [] {
    BoltWriter writer({BoltWriter::bucket_of("lease", {{std::string("\0\0\0\0\0\0\0\1", 8), ""}}),
                       BoltWriter::bucket_of("members", {{"1", R"({"id":1,"name":"a",
                           "peerURLs":["http://127.0.0.1:2380"]})"}})});
    std::string bytes;
    while (writer.append_next(bytes)) {
    }
    return bytes;
  }();
  static const Bolt kDatabase = *Bolt::open(kBytes);
  return kDatabase;
}

// The input also serves as the store of the v2 API.
void check_log(std::string_view file, std::string_view input) {
  EtcdLog log(0);
  if (!log.add_file(file)) return;
  const auto base = log.base();
  if (!base) return;
  const auto holdings =
      holdings_of(sample_database(), log, {base->roles.value_or(EtcdRoles{{1, false}}), input});
  if (!holdings) return;
  Takeover takeover({.self = {raft::ServerId("a"), "a:1", "a:2"}, .holdings = *holdings}, {});
  takeover.step({});
  const Standing standing = takeover.standing();
  ANCHOR_ASSERT(codec::decode_standing(codec::encode_standing(standing)) == standing);
}

void check_standing(const Bytes& frame) {
  static_cast<void>(codec::decode_takeover_mark(frame));
  const auto standing = codec::decode_standing(frame);
  const auto* other = standing ? std::get_if<EtcdStanding>(&*standing) : nullptr;
  if (other == nullptr) return;
  if (other->plan) ANCHOR_ASSERT(raft::valid(members_before_snapshot(*other->plan)));
  EtcdHoldings own = other->holdings;
  ++own.member;
  Takeover takeover({.self = {raft::ServerId("a"), "a:1", "a:2"}, .holdings = own}, {});
  for (const std::string& address : takeover.step({}).calls) {
    if (takeover.replied(address, standing).outcome) return;
  }
  ANCHOR_ASSERT(!takeover.progress().empty());
}

void check(std::string_view input) {
  check_log(input, input);
  check_log(log_of_fields(input), input);
  static_cast<void>(read_etcd_snapshot_file(input));
  const std::string file = snapshot_file_of(input);
  if (const auto snapshot = read_etcd_snapshot_file(file)) {
    // A member's id, and a snapshot at index 0.
    EtcdLog log(0);
    ANCHOR_ASSERT(log.add_file(log_of_fields({"\x0a\x02\x08\x01\x2a\x00", 6})).has_value());
    static_cast<void>(holdings_of(sample_database(), log, *snapshot));
  }
  static_cast<void>(data_of_foreign_log(input));
  check_standing(fuzz::mend_frame(as_bytes(input)));
}

}  // namespace
}  // namespace anchor::io

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  anchor::io::check({reinterpret_cast<const char*>(data), size});
  return 0;
}
