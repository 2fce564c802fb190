// Snapshots in etcd's format, written and read again. tests/etcd has etcd itself read them.

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/raft/types/configuration.h"
#include "io/etcd/bolt_writer.h"
#include "io/etcd/etcd_passwords.h"
#include "io/etcd/etcd_rights.h"
#include "io/etcd/etcd_snapshot.h"
#include "io/import/etcd_database.h"
#include "io/tls/secrets.h"
#include "tests/core/base/sample_values.h"
#include "tests/core/kv/compressed_values.h"
#include "tests/core/kv/sample_users.h"

namespace anchor::cli::etcd_format_test {
namespace {

using Records = std::vector<io::BoltWriter::Record>;
using Buckets = std::map<std::string, Records>;

std::string database_of(const Buckets& buckets) {
  std::vector<io::BoltWriter::Bucket> all;
  for (const auto& [name, records] : buckets)
    all.push_back(io::BoltWriter::bucket_of(name, records));
  io::BoltWriter writer(std::move(all));
  std::string file;
  while (writer.append_next(file)) {
  }
  EXPECT_EQ(file.size(), writer.size_bytes());
  return file;
}

Records records_in(const std::string& file, const std::string& bucket) {
  Records records;
  EXPECT_TRUE(io::Bolt::open(file).value().for_each(bucket, [&](auto key, auto value) {
    records.push_back({std::string(key), std::string(value)});
    return Result<void>();
  }));
  return records;
}

std::string snapshot_of(const kv::Store& store) {
  const auto members = std::make_shared<const raft::Configuration>(
      raft::founding_configuration({{.id = raft::ServerId("n1")}}));
  io::EtcdSnapshotWriter writer(
      {raft::ClusterId(7), {raft::Index(9), raft::Term(2)}, raft::Index(1), members}, store);
  std::string file;
  for (std::string piece = writer.next(); !piece.empty(); piece = writer.next()) {
    EXPECT_LE(piece.size(), 256U << 10);
    file += piece;
  }
  const std::size_t pages = file.size() - 32;
  EXPECT_EQ(file.substr(pages), io::sha256(file.substr(0, pages)));
  return file;
}

// Returns the file as it is after etcd has restored it.
std::string used_by_etcd(const std::string& file) {
  Buckets buckets{{"members", {{"1", "{}"}}}};
  for (const char* name :
       {"key", "meta", "lease", "auth", "authUsers", "authRoles", "anchor", "anchorLeases"})
    buckets[name] = records_in(file, name);
  return database_of(buckets);
}

Result<kv::Store> imported(const std::string& file, io::KeySet::Renaming renaming = {}) {
  io::KeySet keys(std::move(renaming));
  EXPECT_TRUE(io::read_etcd(io::Bolt::open(file).value(), keys));
  return keys.to_store(keys.origin() ? keys.origin()->settings : kv::Settings{.feature_level = 6});
}

using Levels = std::map<std::string, std::uint64_t>;

// Returns the feature level of each state in anchor's bucket.
Levels levels_in(const std::string& file) {
  Levels levels;
  for (const auto& [key, value] : records_in(file, "anchor")) {
    if (storage::SnapshotReader reader; key.starts_with("state") && reader.take(as_bytes(value)))
      levels[key] = reader.finish().value().store.settings().feature_level;
  }
  return levels;
}

TEST(BoltWriter, KeepsRecordsOfAllSizes) {
  Random random(1);
  for (const std::size_t count : {0, 1, 2, 3, 100, 20'000}) {
    Records records;
    for (std::size_t i = 0; i < count; ++i) {
      const std::size_t longest = random.next() % 50 == 0 ? 30'000 : 300;
      records.push_back({std::to_string(100'000 + i) + std::string(random.next() % longest, 'k'),
                         std::string(random.next() % longest, 'v')});
    }
    const Records read = records_in(database_of({{"a", {}}, {"b", records}}), "b");
    EXPECT_TRUE(std::ranges::equal(read, records, [](const auto& a, const auto& b) {
      return a.key == b.key && a.value == b.value;
    })) << count;
  }
}

class EtcdFormat : public testing::Test {
 protected:
  EtcdFormat() {
    using kv::by, kv::kAdmin, kv::kAnna;
    const Bytes value = Bytes::copy_of("value");
    for (const kv::Command& command :
         {by(kAdmin, kv::ChangeSettings{{{"feature_level", 6}, {"session_count", 77}}}),
          by(kAdmin, kv::ChangeAccess{kv::ChangeUser{"anna", {}, bcrypt_}}),
          by(kAdmin, kv::ChangeAccess{kv::ChangeUser{"bert", {}, "scrypt"}}),
          by(kAnna, kv::GrantLease{1500ms}), by(kAnna, kv::OpenSession{}),
          by(kAnna, kv::Put{"a2", value, kv::Always{}, false, kv::LeaseId(1)}),
          by(kAnna, kv::Put{"a1", value, kv::Always{}, false, {}, 5s}),
          by(kAnna, kv::Put{"a3", value, kv::Always{}}), by(kAnna, kv::Put{"a3", {}, kv::Always{}}),
          by(kAnna, kv::Put{"a3", Bytes::copy_of(std::string(600'000, 'x')), kv::Always{}}),
          by(kAnna, kv::Put{"a4", value, kv::Always{}}),
          by(kAnna, kv::Delete{"a4", kv::Always{}})}) {
      store_.apply(command);
    }
  }

  const std::string bcrypt_ = "$2a$04$" + std::string(53, 'x');
  kv::Store store_ = kv::with_users();
};

TEST_F(EtcdFormat, RestoresAllButTheHistory) {
  const kv::Store restored = imported(snapshot_of(store_)).value();
  EXPECT_EQ(restored.tree().size(), 3U);
  store_.skip_ahead(0);
  EXPECT_EQ(restored.digest(), store_.digest());
  EXPECT_EQ(restored.sessions().next_id(), kv::SessionId(2));
}

TEST_F(EtcdFormat, KeepsLevel7) {
  const std::string file = snapshot_of(kv::at_level(7, store_));
  EXPECT_EQ(levels_in(file), (Levels{{"state7", 7}}));
  EXPECT_EQ(imported(file).value().settings().feature_level, 7U);
}

TEST_F(EtcdFormat, UsersAndLeasesOfLevel7FitLevel6) {
  const std::string file = snapshot_of(kv::at_level(7, store_));
  io::KeySet keys({});
  ASSERT_TRUE(io::read_etcd(io::Bolt::open(file).value(), keys));
  const kv::Store older = keys.to_store({.feature_level = 6}).value();
  EXPECT_EQ(older.access().digest(), store_.access().digest());
  EXPECT_EQ(older.leases().table().digest(), store_.leases().table().digest());
}

TEST_F(EtcdFormat, HasPlainValuesAndNoDictionaryButKeepsExcludedPrefixes) {
  kv::Store store = kv::compressing_store();
  store.apply(kv::compressed_for(store, kv::Command(kv::json_put("a"))));
  const Bytes dictionary = store.compression().current()->bytes();
  store.apply(kv::Command(kv::ChangeCompression{std::vector<std::string>{"secret/"}}));
  ASSERT_TRUE(store.find("a")->is_compressed());
  const std::string file = snapshot_of(store);
  for (const auto& record : records_in(file, "anchor"))
    EXPECT_FALSE(record.value.contains(dictionary.text()));
  EXPECT_EQ(levels_in(file), (Levels{{"state6", 6}}));
  const kv::Store back = imported(file).value();
  EXPECT_EQ(as_text(back.find("a")->stored_value()), kv::json_put("a").value.text());
  EXPECT_EQ(back.compression().rules().excluded, std::vector<std::string>{"secret/"});
}

TEST_F(EtcdFormat, LastRecordHasRevisionOfTheLastDelete) {
  const std::string last = records_in(snapshot_of(store_), "key").back().key;
  EXPECT_EQ(io::big_endian_number(last), store_.revision().value());
  EXPECT_TRUE(last.ends_with('t'));
}

TEST_F(EtcdFormat, LastRecordHasRevisionWithoutHistory) {
  store_.apply(kv::by(kv::kAdmin, kv::Put{"anchor-revision", {}, kv::Always{}}));
  store_.skip_ahead(1000);
  const std::string file = snapshot_of(store_);
  EXPECT_EQ(io::big_endian_number(records_in(file, "key").back().key), store_.revision().value());
  EXPECT_EQ(imported(file).value().tree().size(), 4U);
}

TEST_F(EtcdFormat, TokensDoNotReturnAfterEtcdHasUsedTheFile) {
  const kv::Store back = imported(used_by_etcd(snapshot_of(store_))).value();
  EXPECT_TRUE(back.access().enabled());
  EXPECT_FALSE(back.access().find_token(kv::token_hash('a')));
  EXPECT_EQ(back.access().find_user("anna")->password->hash, bcrypt_);
  EXPECT_FALSE(back.access().find_user("bert")->password);
  EXPECT_EQ(*back.access().roles().at("app"), *store_.access().roles().at("app"));
  EXPECT_EQ(back.revision(), store_.revision());
  EXPECT_EQ(back.find("a2")->fields(), store_.find("a2")->fields());
  EXPECT_EQ(back.leases().find(kv::LeaseId(1))->ttl, 2s);
}

TEST_F(EtcdFormat, WarningNamesUsersThatEtcdWouldRefuse) {
  const std::string warning = io::etcd_password_warning(store_.access());
  EXPECT_TRUE(warning.contains("passwords of these users: bert.")) << warning;
  EXPECT_TRUE(warning.contains("tokens of these users: admin, anna")) << warning;
  EXPECT_EQ(io::etcd_password_warning({}), "");
}

TEST_F(EtcdFormat, LeasesLoseTheirOwnersWithTheUsers) {
  const std::string file = snapshot_of(store_);
  io::KeySet keys({});
  keys.leave_out_users();
  ASSERT_TRUE(io::read_etcd(io::Bolt::open(file).value(), keys));
  EXPECT_TRUE(keys.access()->users().empty());
  EXPECT_EQ(keys.leases().find(kv::LeaseId(1))->owner, kv::kUnknownHolder);
}

TEST_F(EtcdFormat, RenamedKeysDoNotFitTheRoles) {
  EXPECT_TRUE(
      imported(snapshot_of(store_), {.prefix = "x/"}).error().message.contains("--without-users"));
}

TEST(EtcdUsers, WhatDoesNotFitIsAnError) {
  const auto error_for = [](const Buckets& buckets) {
    const std::string file = database_of(buckets);
    return io::read_etcd_users(io::Bolt::open(file).value()).error().message;
  };
  EXPECT_TRUE(error_for({{"authUsers", {{"two words", ""}}}}).contains("user 'two words'"));
  EXPECT_TRUE(error_for({{"authRoles", {{"a/b", ""}}}}).contains("role 'a/b'"));
  EXPECT_TRUE(error_for({{"authUsers", {{"a", "\x12\x01x"}}}}).contains("bcrypt"));
  EXPECT_TRUE(error_for({{"authUsers", {{"a", "\x1a\x01x"}}}}).contains("no role 'x'"));
  EXPECT_TRUE(
      error_for({{"auth", {{"authEnabled", "\x01"}}}}).contains("no user with the role root"));
}

TEST(EtcdUsers, PasswordThatEtcdRefusesIsDropped) {
  const std::string record = "\x12\x3c$2a$04$" + std::string(53, 'x') + "\x22\x02\x08\x01";
  const std::string file = database_of({{"authUsers", {{"a", record}}}});
  EXPECT_FALSE(io::read_etcd_users(io::Bolt::open(file).value())->find_user("a")->password);
}

TEST(EtcdUsers, PasswordsThatBcryptWouldCutShortGetAnotherHash) {
  const std::string hash = io::etcd_password_hash("secret", 10).value();
  EXPECT_TRUE(hash.starts_with("$2a$10$") && io::is_bcrypt_hash(hash));
  EXPECT_EQ(io::verify_password("secret", hash), true);
  EXPECT_EQ(io::verify_password(std::string("secret\0x", 8), hash), false);
  const std::string longer(73, 'x');
  EXPECT_EQ(io::verify_password(longer + "y", io::etcd_password_hash(longer, 10).value()), false);
  EXPECT_FALSE(io::is_bcrypt_hash("$2a$15$" + hash.substr(7)));
}

TEST(EtcdUsers, HashesHaveTheGivenCost) {
  EXPECT_TRUE(io::etcd_password_hash("secret", 5)->starts_with("$2a$05$"));
  EXPECT_TRUE(io::etcd_password_hash("secret", 0)->starts_with("$2a$04$"));
  EXPECT_EQ(io::verify_password("", io::kEmptyPasswordHash), true);
}

TEST(EtcdUsers, TakeoverAndSnapshotKeepNamesAndRoleRoot) {
  const auto taken_over = [](const std::string& file) {
    io::KeySet keys({});
    EXPECT_TRUE(io::read_etcd(io::Bolt::open(file).value(), keys, io::EtcdOrigin::kDirectory));
    return keys.to_store({.feature_level = 6, .etcd_rules = 1}).value();
  };
  const Records users{{"two words", "\x1a\x03" + std::string("a/b")}};
  for (const Records& roles : {Records{{"a/b", ""}}, Records{{"a/b", ""}, {"root", ""}}}) {
    const kv::Store store = taken_over(database_of({{"authUsers", users}, {"authRoles", roles}}));
    EXPECT_EQ(store.access().find_user("two words")->roles, std::vector<std::string>{"a/b"});
    EXPECT_EQ(store.access().has_added_root_role(), roles.size() == 2);
    const std::string file = snapshot_of(store);
    EXPECT_EQ(records_in(file, "authRoles").size(), roles.size());
    EXPECT_EQ(imported(file)->access().digest(), store.access().digest());
    EXPECT_EQ(taken_over(used_by_etcd(file)).access().digest(), store.access().digest());
  }
}

kv::Store restored_from(const std::string& file) {
  io::KeySet keys({});
  keys.allow_compression();
  EXPECT_TRUE(io::read_etcd(io::Bolt::open(file).value(), keys));
  return keys.to_store(keys.origin().value().settings).value();
}

TEST(EtcdRestore, QuotasFollowTheirKeys) {
  kv::Store store;
  store.apply(kv::ChangeSettings{{{"feature_level", kv::kFeatureLevel}}});
  for (const std::string prefix : {"a/x/", "b/"}) {
    store.apply(kv::Put{prefix + "y/key", Bytes::copy_of("value"), {}});
    store.apply(kv::SetPrefixQuota{.prefix = prefix, .keys = 1});
  }
  const std::string file = snapshot_of(store);
  const auto limited = [&](io::KeySet::Renaming renaming) {
    const kv::Store copy = imported(file, std::move(renaming)).value();
    std::string prefixes;
    for (const auto& quota : copy.quotas().list(copy.access()).of_prefixes)
      prefixes += quota.prefix + " ";
    return prefixes;
  };
  EXPECT_EQ(limited({}), "a/x/ b/ ");
  EXPECT_EQ(limited({.strip = "a/", .prefix = "new/"}), "new/x/ ");
  EXPECT_EQ(limited({.strip = "b/y/", .prefix = "new/"}), "new/ ");
  EXPECT_EQ(limited({.strip = "b/", .prefix = ""}), "");
  const std::string longer(kv::Quotas::kPrefixBytes - 2, 'n');
  EXPECT_EQ(limited({.strip = "", .prefix = longer}), longer + "b/ ");

  io::KeySet keys({});
  ASSERT_TRUE(io::read_etcd(io::Bolt::open(file).value(), keys));
  EXPECT_FALSE(keys.to_store({.feature_level = 7}));
}

TEST(EtcdRestore, OwnValuesAreCompressedAgainByTheirRules) {
  for (const std::uint64_t on : {1U, 0U}) {
    kv::Store store;
    store.apply(kv::ChangeSettings{{{"feature_level", kv::kFeatureLevel}, {"compression", on}}});
    store.apply(kv::ChangeCompression{std::vector<std::string>{"99"}});
    for (std::uint64_t key = 0; key < 100; ++key)
      store.apply(kv::Put{std::to_string(key), Bytes::copy_of(json_value(90'000, key)), {}});
    const std::string file = snapshot_of(store);
    const kv::Store restored = restored_from(file);
    EXPECT_EQ(restored.compression().items(), on * 99);
    EXPECT_FALSE(restored.find("99")->is_compressed());
    EXPECT_EQ(restored.find("7")->copy_of_value(), json_value(90'000, 7));
    EXPECT_EQ(restored.digest_before_compression(), imported(file).value().digest());
  }
}

TEST(EtcdRestore, ValuesThatWereNotExpandedYetKeepTheirDictionary) {
  const std::vector<kv::Command> changes{kv::ChangeCompression{std::vector<std::string>{"key/"}},
                                         kv::ChangeSettings{{{"compression", 0}}}};
  for (const kv::Command& change : changes) {
    kv::Store store = kv::compressing_store();
    for (std::uint64_t key = 0; key < 100; ++key)
      store.apply(
          kv::compressed_for(store, kv::json_put("key/" + std::to_string(key), key, 90'000)));
    store.apply(change);
    const kv::Store restored = restored_from(snapshot_of(store));
    const kv::ItemRef item = restored.find("key/7");
    ASSERT_TRUE(item->is_compressed());
    EXPECT_TRUE(restored.compression().is_retired(item->dictionary()->number()));
    EXPECT_EQ(item->dictionary()->bytes(), kv::dictionary_numbered(1).bytes);
    EXPECT_EQ(item->copy_of_value(), json_value(90'000, 7));
    EXPECT_LT(restored.stored_bytes(), store.size_bytes() / 10);
  }
}

TEST(EtcdRestore, SnapshotHasNoDictionaryIfEachValueHasItsForm) {
  kv::Store store = kv::compressing_store();
  store.apply(kv::compressed_for(store, kv::json_put("key")));
  store.apply(kv::json_put("/registry/secrets/a"));
  ASSERT_TRUE(store.find("key")->is_compressed());
  for (const auto& record : records_in(snapshot_of(store), "anchor"))
    EXPECT_NE(record.key, io::kAnchorRetiredDictionaryKey);
}

TEST(EtcdRestore, UnusableRetiredDictionaryHarmsNoValue) {
  kv::Store store = kv::compressing_store();
  for (std::uint64_t key = 0; key < 100; ++key)
    store.apply(kv::json_put("/registry/secrets/" + std::to_string(key), key, 90'000));
  const auto with_dictionary = [file = snapshot_of(store)](const std::string& dictionary) {
    Buckets buckets;
    for (const char* name : {"key", "meta", "lease", "members", "anchor", "anchorLeases"})
      buckets[name] = records_in(file, name);
    buckets["anchor"].push_back({std::string(io::kAnchorRetiredDictionaryKey), dictionary});
    return database_of(buckets);
  };
  // zstd's magic number announces tables, which are missing.
  for (const std::string& damaged :
       {"\x37\xa4\x30\xec" + std::string(99, '\xff'), random_value(99)}) {
    const kv::Store restored = restored_from(with_dictionary(damaged));
    EXPECT_EQ(restored.compression().held().at(0).dictionary->bytes().text(), damaged);
    EXPECT_EQ(restored.find("/registry/secrets/7")->copy_of_value(), json_value(90'000, 7));
  }
  const std::string file = with_dictionary(std::string(kv::Compression::kDictionaryBytes + 1, 'd'));
  io::KeySet keys({});
  const auto read = io::read_etcd(io::Bolt::open(file).value(), keys);
  ASSERT_FALSE(read);
  EXPECT_TRUE(read.error().message.contains("dictionary that is too large"));
}

}  // namespace
}  // namespace anchor::cli::etcd_format_test
