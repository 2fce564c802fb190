#include "io/import/etcd_holdings.h"

#include <gtest/gtest.h>

#include <protozero/pbf_writer.hpp>

#include "core/base/crc32c.h"
#include "io/etcd/bolt_writer.h"
#include "io/import/etcd_database.h"
#include "tests/paths.h"

namespace anchor::io {
namespace {

using ProtobufField = std::pair<std::uint32_t, std::variant<std::uint64_t, std::string>>;

std::string protobuf_of(const std::vector<ProtobufField>& fields) {
  std::string bytes;
  protozero::pbf_writer to(bytes);
  for (const auto& [field, value] : fields) {
    if (const auto* text = std::get_if<std::string>(&value)) to.add_bytes(field, *text);
    if (const auto* number = std::get_if<std::uint64_t>(&value)) to.add_uint64(field, *number);
  }
  return bytes;
}

std::string record_of_member(std::uint64_t id, const std::string& more = "") {
  const std::string number = std::to_string(id);
  return R"({"id":)" + number + R"(,"name":"m)" + number + R"(","peerURLs":["http://h:)" + number +
         R"("])" + more + "}";
}

// Member 1 of etcd, whose database is at entry 10, and whose log goes on from there.
class EtcdHoldingsTest : public testing::Test {
 protected:
  EtcdHoldingsTest() {
    add_record(1, protobuf_of({{1, 1U}, {2, 7U}}));
    add_record(5, protobuf_of({{1, 10U}, {2, 1U}, {3, protobuf_of({{1, 1U}, {1, 2U}})}}));
    commit(10);
  }

  void add_record(std::uint64_t type, const std::string& data) {
    checksum_ = crc32c(as_bytes(data), checksum_);
    const std::string record = protobuf_of({{1, type}, {2, checksum_}, {3, data}});
    const std::uint64_t padding = -record.size() % 8;
    const std::uint64_t head = record.size() | (padding > 0 ? (0x80 | padding) << 56 : 0);
    for (int at = 0; at < 8; ++at) log_.push_back(static_cast<char>(head >> 8 * at));
    log_ += record + std::string(padding, '\0');
  }
  void add_entry(std::uint64_t index, std::uint64_t type, const std::string& data) {
    add_record(2, protobuf_of({{1, type}, {2, 2U}, {3, index}, {4, data}}));
  }
  void request(std::uint64_t index, std::uint32_t field, const std::string& body = "") {
    add_entry(index, 0, protobuf_of({{field, body}, {100, "header"}}));
  }
  void grant(std::uint64_t index, std::uint64_t id) { request(index, 8, protobuf_of({{2, id}})); }
  void revoke(std::uint64_t index, std::uint64_t id) { request(index, 9, protobuf_of({{1, id}})); }
  void change(std::uint64_t index, std::uint64_t type, std::uint64_t id, const std::string& json) {
    add_entry(index, 1, protobuf_of({{2, type}, {3, id}, {4, json}}));
  }
  void commit(std::uint64_t index) { add_record(3, protobuf_of({{3, index}})); }

  Result<EtcdHoldings> holdings() const {
    const auto number = [](char last) { return std::string(7, '\0') + last; };
    BoltWriter writer({BoltWriter::bucket_of("alarm", alarms_),
                       BoltWriter::bucket_of("lease", {{number(5), ""}}),
                       BoltWriter::bucket_of("members", members_),
                       BoltWriter::bucket_of("meta", {{"consistent_index", number(10)}})});
    std::string bytes;
    while (writer.append_next(bytes)) {
    }
    EtcdLog log(10);
    const Result<void> added = log.add_file(log_ + std::string(100, '\0'));
    const auto base = added ? log.base() : std::unexpected(added.error());
    if (!base) return std::unexpected(base.error());
    return holdings_of(*Bolt::open(bytes), log, {*base->roles, tree_});
  }
  // Returns the applied index, the last write and the last change of members, or the error.
  std::string indexes() const {
    const auto found = holdings();
    if (!found) return found.error().message;
    return std::to_string(found->applied_index) + " " + std::to_string(found->last_write) + " " +
           std::to_string(found->last_member_change);
  }

  std::string log_;
  std::string tree_;
  std::uint32_t checksum_ = 0;
  std::vector<BoltWriter::Record> members_{{"1", record_of_member(1)}, {"2", record_of_member(2)}};
  std::vector<BoltWriter::Record> alarms_;
};

TEST_F(EtcdHoldingsTest, RequestsThatChangeNothingAreNotWrites) {
  add_entry(11, 0, "");
  add_entry(12, 0, protobuf_of({{1, 9U}, {2, "PUT"}, {3, "/0/version"}, {4, "3.4.0"}, {5, 0U}}));
  std::uint64_t index = 12;
  for (const std::uint32_t field : {7, 10, 11, 1012, 1301}) request(++index, field);
  commit(index);
  EXPECT_EQ(indexes(), "17 0 0");
}

TEST_F(EtcdHoldingsTest, EveryOtherRequestIsWrite) {
  for (const std::uint32_t field : {4, 5, 6, 1000, 1100, 1203, 5555}) {
    request(11, field);
    EXPECT_EQ(indexes(), "10 11 0") << field;
  }
  commit(11);
  EXPECT_EQ(indexes(), "10 11 0");
}

TEST_F(EtcdHoldingsTest, ReportsRevocationsAfterLastOtherWrite) {
  revoke(11, 5);
  request(12, 4);
  revoke(13, 5);
  add_entry(14, 0, "");
  EXPECT_EQ(holdings().value().log_end, (EtcdLogEnd{10, 14, 12, {13}}));
}

TEST_F(EtcdHoldingsTest, ReplacedEntryDoesNotCount) {
  request(11, 4);
  request(12, 4);
  add_entry(11, 0, "");
  EXPECT_EQ(indexes(), "10 0 0");
}

TEST_F(EtcdHoldingsTest, CommittedLeaseEntriesAreAppliedIfDatabaseShowsThem) {
  grant(11, 5);
  grant(12, 6);
  revoke(13, 6);
  EXPECT_EQ(indexes(), "10 13 0");
  commit(13);
  EXPECT_EQ(indexes(), "13 13 0");
  grant(14, 8);
  commit(14);
  EXPECT_EQ(indexes(), "13 14 0");
}

TEST_F(EtcdHoldingsTest, LeaseThatIsGrantedAgainDoesNotHideItsRevocation) {
  revoke(11, 5);
  grant(12, 5);
  commit(12);
  EXPECT_EQ(indexes(), "10 12 0");
}

TEST_F(EtcdHoldingsTest, ChangeOfMembersIsPendingUntilDatabaseShowsIt) {
  change(11, 3, 3, record_of_member(3, R"(,"isLearner":true)"));
  commit(11);
  EXPECT_EQ(indexes(), "10 0 11");
  EXPECT_EQ(holdings()->members.size(), 2U);
  members_.push_back({"3", record_of_member(3, R"(,"isLearner":true)")});
  EXPECT_EQ(indexes(), "11 0 11");
  EXPECT_TRUE(holdings()->members.at(2).is_learner);
  change(12, 0, 3, R"({"id":3,"peerURLs":null,"isPromote":true})");
  commit(12);
  EXPECT_EQ(indexes(), "11 0 12");
}

TEST_F(EtcdHoldingsTest, MembersThatRestoreHasLeftInDatabaseAreIgnored) {
  members_.push_back({"9", record_of_member(9)});
  const auto found = holdings();
  ASSERT_TRUE(found);
  ASSERT_EQ(found->members.size(), 2U);
  EXPECT_EQ(found->members[1].address, "h:2");
}

// etcd 3.5.1 to 3.5.19 keep each member's first record.
TEST_F(EtcdHoldingsTest, RolesAndUrlsComeFromSnapshotAndLog) {
  const std::string learner = R"(,"isLearner":true)";
  members_ = {{"1", record_of_member(1)},
              {"2", record_of_member(2, learner)},
              {"3", record_of_member(3, learner)}};
  tree_ = R"({"Root":{"Children":{"0":{"Children":{"members":{"Children":{"2":{"Children":
      {"raftAttributes":{"Value":"{\"peerURLs\":[\"http://moved:2\"]}"}}}}}}}}}})";
  log_.clear();
  checksum_ = 0;
  add_record(1, protobuf_of({{1, 1U}}));
  add_record(5, protobuf_of({{1, 6U}, {3, protobuf_of({{1, 1U}, {1, 2U}})}}));
  change(7, 3, 3, record_of_member(3, learner));
  change(8, 0, 3, R"({"id":3,"isPromote":true})");
  change(9, 2, 3, R"({"id":3,"peerURLs":["http://moved:3"]})");
  change(10, 2, 1, R"({"id":1,"peerURLs":["http://moved:2"]})");
  commit(10);
  const auto found = holdings();
  ASSERT_TRUE(found);
  std::string members;
  for (const EtcdMember& each : found->members)
    members += each.address + (each.is_learner ? "? " : " ");
  EXPECT_EQ(members, "h:1 moved:2 moved:3 ");
}

TEST_F(EtcdHoldingsTest, DatabaseBehindItsSnapshotLacksWrites) {
  add_record(5, protobuf_of({{1, 90U}, {2, 2U}, {3, protobuf_of({{1, 1U}})}}));
  commit(90);
  EXPECT_EQ(indexes(), "10 90 0");
}

TEST_F(EtcdHoldingsTest, RefusesGapAndCorruptMember) {
  alarms_.push_back({protobuf_of({{1, 1U}, {2, 2U}}), ""});
  EXPECT_EQ(indexes(), "etcd has raised the alarm CORRUPT for this member");
  request(12, 7);
  EXPECT_EQ(indexes(), "a part of the log is missing");
}

TEST_F(EtcdHoldingsTest, NoDamagedByteHidesWrite) {
  request(11, 4, "a put");
  add_entry(12, 0, "");
  const std::string sound = log_;
  for (std::size_t at = 0; at < sound.size(); ++at) {
    for (const char byte : {'\0', static_cast<char>(sound[at] ^ 1)}) {
      log_ = sound;
      log_[at] = byte;
      const auto found = holdings();
      EXPECT_TRUE(!found || found->last_write == 11) << at;
    }
  }
}

TEST(EtcdDatabase, RecordOfBumpedRevisionIsNoKey) {
  const auto revision = [](char number) {
    return std::string(7, '\0') + number + "_" + std::string(8, '\0');
  };
  const std::string item = protobuf_of({{1, "k"}, {2, 2U}, {3, 2U}, {4, 1U}, {5, "v"}});
  BoltWriter writer({BoltWriter::bucket_of("key", {{revision(2), item}, {revision(100), ""}})});
  std::string bytes;
  while (writer.append_next(bytes)) {
  }
  KeySet keys(KeySet::Renaming{});
  ASSERT_TRUE(read_etcd(*Bolt::open(bytes), keys));
  EXPECT_EQ(keys.keys().size(), 1U);
  EXPECT_EQ(keys.to_store()->revision(), kv::Revision(100));
}

TEST(EtcdDatabase, OwnFileOfLevel5IsReadWholeAndRaisedWithoutCompression) {
  const std::string bytes = file_text(source_path("tests/samples/anchor-level-5.db"));
  KeySet keys(KeySet::Renaming{});
  ASSERT_TRUE(read_etcd(*Bolt::open(bytes), keys));
  kv::Settings settings = keys.origin().value().settings;
  kv::Store store = keys.to_store(settings).value();
  EXPECT_EQ(store.digest(), 0x461b46018ffa356dU) << "as version 0.5.0 reads it";

  store.raise_to_lowest_level();
  settings.feature_level = kv::kLowestLevel;
  EXPECT_EQ(keys.to_store(settings).value().digest(), store.digest());
  EXPECT_FALSE(keys.to_store().value().settings().compresses());
  EXPECT_TRUE(keys.to_store_with_exactly(settings).value().settings().compresses());
}

}  // namespace
}  // namespace anchor::io
