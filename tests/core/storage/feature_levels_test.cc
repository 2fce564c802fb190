#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/crc32c.h"
#include "core/kv/store/store_restorer.h"
#include "tests/core/codec/golden.h"
#include "tests/core/kv/compressed_values.h"
#include "tests/core/kv/sample_users.h"
#include "tests/core/storage/snapshots.h"

// Servers of different versions compare digests and exchange snapshots. So for each feature level,
// the same commands must always give the same digest and the same bytes.
namespace anchor::storage::feature_levels_test {
namespace {

// Returns commands that leave keys, history, leases, and sessions with each kind of stored answer.
std::vector<kv::Command> writes() {
  const Bytes value = Bytes::copy_of("value");
  const kv::KeyRange keys = kv::KeyRange::of_prefix("a");
  const std::vector<kv::CommandBody> bodies{
      kv::DeleteRange{keys},
      kv::Put{"a1", value, kv::Always{}, true, kv::LeaseId(1)},
      kv::Put{"a2", value, kv::Always{}, true, {}, 5s},
      kv::Put{"a2", value, kv::IfAbsent{}},
      kv::Transaction{{}, {kv::PutOperation{"a3", value, true}, kv::GetOperation{keys}}, {}},
      kv::Delete{"a3", kv::Always{}, true}};
  std::vector<kv::Command> commands{kv::GrantLease{9s}, put_of("a", "first")};
  kv::SessionId session;
  for (const kv::CommandBody& body : bodies) {
    commands.emplace_back(kv::OpenSession{});
    commands.emplace_back(body, kv::SessionWrite{++session, 1});
  }
  return commands;
}

kv::Store after_writes(kv::Store store) {
  for (const kv::Command& command : writes()) store.apply(kv::by(kv::kAnna, command));
  return store;
}

kv::Store level_two() {
  kv::Store store = after_writes(kv::with_users());
  const kv::Role ops{"ops", {kv::Right::kOperate, kv::Right::kBackup}, {kv::KeyRange()}};
  store.apply(kv::by(kv::kAdmin, kv::ChangeAccess{kv::SetRole{ops}}));
  store.apply(kv::by(kv::kAdmin, kv::ChangeAccess{kv::AddUser{"carl", {"ops", "app"}, "", "p"}}));
  return store;
}

// Expects that a snapshot of a format that is only read has this state, and returns the snapshot.
Snapshot expect_state_in(const std::string& name, const kv::Store& store) {
  Snapshot read =
      read_file(Bytes::copy_of(file_text(codec::golden_path("snapshot", name)))).value();
  EXPECT_EQ(read.store.digest(), store.digest()) << name;
  EXPECT_EQ(read.store.recomputed_digest(), store.digest()) << name;
  EXPECT_EQ(file_of(read.meta, raised(read.store)), file_of(read.meta, raised(store))) << name;
  return read;
}

// The digest and the file are those of a version that knows only level 1.
TEST(FeatureLevels, LevelOneHasRecordedDigestAndSnapshot) {
  const kv::Store store = after_writes({});
  EXPECT_EQ(store.digest(), 0x3eee21293d167722U);
  expect_state_in("level_1", store);
}

TEST(FeatureLevels, LevelTwoHasRecordedDigestAndSnapshot) {
  EXPECT_EQ(level_two().digest(), 0x450148791083f444U);
  expect_state_in("level_2", level_two());
}

// The user dora of level_four_commands(), with her password.
constexpr Caller kDora{UserId(9), 10};

std::vector<kv::Command> level_four_commands() {
  const kv::LeaseId chosen(std::uint64_t{7} << 60);
  const kv::Transaction inner{
      {}, {kv::PutOperation{"a4", Bytes::copy_of("nested"), true, chosen}}, {}};
  const kv::ViewOperation past{kv::KeyRange::of_prefix("a"), kv::Revision(4)};
  return {kv::by(kv::kAdmin, kv::ChangeAccess{kv::AddUser{"dora", {"app"}, "", "old"}}),
          kv::by(kv::kAnna, kv::GrantLease{30s, chosen}),
          kv::by(kv::kAnna, kv::Transaction{{}, {inner, past}, {}}),
          kv::by(kv::kAdmin, kv::Compact{kv::Revision(3)}),
          kv::by(kDora, kv::LogIn{kv::token_hash('l'), 100, 900}),
          // Level 5 drops this login when the next is added; level 4 keeps it behind the older one.
          kv::by(kDora, kv::LogIn{kv::token_hash('m'), 100, 200}),
          kv::by(kDora, kv::LogIn{kv::token_hash('n'), 100, 800}),
          kv::by(kDora, kv::LogIn{kv::token_hash('o'), 700, 990})};
}

kv::Command by_admin(const kv::ChangeAccess& change) {
  return kv::by(kv::kAdmin, change);
}

// Requires: level_four_commands() were applied before.
std::vector<kv::Command> level_five_commands() {
  kv::Transaction long_list;
  long_list.success.assign(kv::kExtendedOperations,
                           kv::DeleteOperation{kv::KeyRange::of_key("a1")});
  long_list.success.emplace_back(kv::PutOperation{"a5", Bytes::copy_of("long")});
  return {kv::by(kDora, kv::LogIn{kv::token_hash('l'), 750, 1500, 1}),
          kv::by(kDora, kv::ChangeAccess{kv::ChangeOwnPassword{"new"}}),
          kv::by(kv::kBert, kv::ChangeAccess{kv::ReplaceOwnToken{kv::token_hash('x')}}),
          by_admin({kv::AddUser{"system:node"}}),
          by_admin({kv::AddRole{"nodes"}}),
          by_admin({kv::GrantKeys{"nodes", kv::KeyRange::of_prefix("n"), true, false}}),
          by_admin({kv::GrantRole{"system:node", "nodes"}}),
          by_admin({kv::GrantRole{"carl", "app", false}}),
          by_admin({kv::AddUser{"root", {"root"}, "", "secret"}}),
          by_admin({kv::SwitchAccess{false}}),
          kv::ChangeAccess{kv::EnableForRoot{}},
          kv::by(kv::kAnna, long_list)};
}

// The state and the results after the commands of all levels. A level refuses those of later ones.
struct Outcome {
  explicit Outcome(std::uint64_t level) {
    apply(kv::by(kv::kAdmin, kv::ChangeSettings{{{"feature_level", level}}}));
    for (const kv::Command& command : level_four_commands()) apply(command);
    for (const kv::Command& command : level_five_commands()) apply(command);
  }

  void apply(const kv::Command& command) {
    const std::uint64_t before = store.digest();
    const kv::CommandResult result = store.apply(kv::encode_command(command));
    results_checksum = crc32c(kv::encode_result(result).view(), results_checksum);
    effects += store.digest() == before ? '-' : '+';
  }

  kv::Store store = level_two();
  std::uint32_t results_checksum = 0;
  std::string effects;  // for each command, whether it has changed the digest
};

// The numbers and files of the next tests are those of the release 1ac75ca.
TEST(FeatureLevels, LevelThreeHasRecordedResultsDigestAndSnapshot) {
  const Outcome outcome(3);
  EXPECT_EQ(outcome.effects, "++---------------++--");
  EXPECT_EQ(outcome.results_checksum, 0x634e954dU);
  EXPECT_EQ(outcome.store.digest(), 0x4a9c2e753eb62fa4U);
  expect_state_in("level_3", outcome.store);
}

TEST(FeatureLevels, LevelFourHasRecordedResultsDigestAndSnapshot) {
  const Outcome outcome(4);
  EXPECT_EQ(outcome.effects, "+++++++++--------++--");
  EXPECT_EQ(outcome.results_checksum, 0x2f867bc2U);
  EXPECT_EQ(outcome.store.digest(), 0x976de9c7092a326eU);
  expect_state_in("level_4", outcome.store);
}

TEST(FeatureLevels, LevelFiveHasRecordedResultsDigestAndSnapshot) {
  const Outcome outcome(5);
  EXPECT_EQ(outcome.effects, "+++++++++++++++++++++");
  EXPECT_EQ(outcome.results_checksum, 0x46ae535bU);
  EXPECT_EQ(outcome.store.digest(), 0x9b12a57d47070c4eU);

  raft::Configuration members = *meta_at(9, 2).configuration;
  members.accepts_hosts = true;
  members.members.back().join_token = 99;
  members.members.back().number = 77;
  members.members.back().urls = {{"https://b:1"}, {"https://b:2"}};
  EXPECT_EQ(*expect_state_in("level_5", outcome.store).meta.configuration, members);
}

TEST(FeatureLevels, LevelFiveHasRecordedRefusals) {
  const std::vector<kv::Command> commands{
      by_admin({kv::GrantRole{"anna", "nodes", false}}),
      by_admin({kv::GrantRole{"unknown", "nodes"}}),
      by_admin({kv::GrantKeys{"nodes", kv::KeyRange::of_prefix("other")}}),
      by_admin({kv::AddRole{"nodes"}}),
      by_admin({kv::ChangeOwnPassword{"has presented a token"}}),
      kv::by(kv::kAnna, kv::ChangeAccess{kv::EnableForRoot{}}),
      kv::by(kv::kAnna, kv::LogIn{kv::token_hash('l'), 750, 1600, 99})};
  kv::Store store = Outcome(5).store;
  const std::uint64_t digest = store.digest();
  int number = 0;
  for (const kv::Command& command : commands) {
    codec::expect_golden("command", "level_5_refusal_" + std::to_string(++number),
                         kv::encode_result(store.apply(kv::encode_command(command))));
    EXPECT_EQ(store.digest(), digest) << number;
  }
}

TEST(FeatureLevels, EachLevelHasRecordedLimitOfOperations) {
  for (const auto& [level, limit] :
       {std::pair(3U, 128U), {4U, 256U}, {5U, 4096U}, {6U, 4096U}, {7U, 4096U}}) {
    kv::Store store = Outcome(level).store;
    for (const unsigned length : {limit, limit + 1}) {
      kv::Transaction transaction;
      transaction.success.assign(length, kv::GetOperation{kv::KeyRange::of_key("absent")});
      const auto result = store.apply(kv::encode_command(kv::by(kv::kAdmin, transaction)));
      EXPECT_EQ(std::holds_alternative<kv::TransactionDone>(result), length == limit) << length;
    }
  }
}

TEST(FeatureLevels, LevelFiveHasRecordedSnapshotWithImportedLease) {
  kv::Leases leases;
  leases.grant(10s, false, kv::kUnknownHolder);
  kv::Store::Restorer restorer(
      {kv::Revision(1), kv::Revision(1), leases.next_id(), kv::SessionId(1), {.feature_level = 5}});
  ASSERT_TRUE(restorer.add_lease(leases.table().tree().begin().item()));
  expect_state_in("level_5_imported_lease", restorer.finish().value());
}

TEST(FeatureLevels, TimeOfCommandChangesNeitherResultNorDigest) {
  kv::Store plain = Outcome(5).store;
  kv::Store timed = plain;
  for (const kv::Command& command : writes()) {
    const Bytes bytes = kv::encode_command(kv::by(kv::kAnna, command));
    EXPECT_EQ(timed.apply(kv::with_time(bytes, 1'800'000'000)), plain.apply(bytes));
  }
  EXPECT_EQ(timed.digest(), plain.digest());
}

TEST(FeatureLevels, LevelFiveHasRecordedCommands) {
  int number = 0;
  for (const kv::Command& command : level_five_commands()) {
    codec::expect_golden("command", "level_5_" + std::to_string(++number),
                         kv::encode_command(command));
  }
  const Bytes put = kv::encode_command(put_of("a", "first"));
  codec::expect_golden("command", "put_with_time", kv::with_time(put, 1'800'000'000));
}

kv::Command by_server(kv::Command command) {
  return kv::by(Caller::server(), std::move(command));
}

// Returns commands that leave plain and compressed values, and two dictionaries. Requires:
// the store is Outcome(6).store.
std::vector<kv::Command> level_six_commands(kv::Revision revision) {
  const auto put = [](const char* key, char letter, std::uint32_t dictionary) {
    return kv::PutOperation{
        .key = key, .value = kv::compressed_run(key, letter, dictionary), .compressed = true};
  };
  const kv::Compare unchanged{"a6", kv::CompareTarget::kModRevision, kv::CompareOperator::kEqual,
                              revision.next().value()};
  const kv::ViewOperation view{kv::KeyRange::of_key("a6")};
  return {
      by_server(kv::AddDictionary{1, Bytes::copy_of("first dictionary")}),
      kv::by(kv::kAnna, kv::Put{"a6", put("a6", 'a', 1).value, kv::Always{}, false, {}, {}, true}),
      kv::by(kv::kAnna, put_of("a7", std::string(200, 'b'))),
      by_server(kv::AddDictionary{2, Bytes()}),
      kv::by(kv::kAdmin, kv::ChangeCompression{{{"secret/"}}, true}),
      by_server(kv::AddDictionary{5, Bytes::copy_of("third dictionary")}),
      kv::by(kv::kAnna, kv::Transaction{{unchanged}, {put("a6", 'c', 5)}, {view}}),
      by_server(kv::Recompress{{{"a7", revision + 2, put("a7", 'b', 5).value, true}}}),
      by_server(kv::DropDictionary{2}),
      kv::by(kv::kAnna, kv::Transaction{{}, {put("a8", 'd', 2)}, {}}),
      kv::by(kv::kAdmin, kv::ChangeSettings{{{"compression", 0}}})};
}

// The numbers and files of this test are those of the release 904213af (0.4.0).
TEST(FeatureLevels, LevelSixHasRecordedCommandsResultsDigestAndSnapshot) {
  Outcome outcome(6);
  int number = 0;
  for (const kv::Command& command : level_six_commands(outcome.store.revision())) {
    codec::expect_golden("command", "level_6_" + std::to_string(++number),
                         kv::encode_command(command));
    outcome.apply(command);
  }
  EXPECT_EQ(outcome.effects, Outcome(5).effects + "+++++++++-+");
  EXPECT_EQ(outcome.results_checksum, 0x9db653a6U);
  EXPECT_EQ(outcome.store.digest(), 0x3b311cb971820fa3U);
  const Bytes file = file_of(meta_at(9, 2), outcome.store);
  codec::expect_golden("snapshot", "level_6", file);
  const kv::Store read = read_file(file).value().store;
  EXPECT_EQ(read.digest(), outcome.store.digest());
  EXPECT_EQ(read.compression().items(), 2U);
  EXPECT_EQ(read.find("a7")->copy_of_value(), std::string(200, 'b'));
}

// The numbers and files of this test are those of the release 085f5cad (0.5.0).
TEST(FeatureLevels, LevelSevenDiffersFromSixOnlyInItsNumberWhileLoginsHaveRoom) {
  Outcome outcome(7);
  for (const kv::Command& command : level_six_commands(outcome.store.revision()))
    outcome.apply(command);
  EXPECT_EQ(outcome.effects, Outcome(5).effects + "+++++++++-+");
  EXPECT_EQ(outcome.results_checksum, 0xa17b813dU);
  EXPECT_EQ(outcome.store.digest(), 0xcff8bb6e1a52424dU);
  codec::expect_golden("snapshot", "level_7", file_of(meta_at(9, 2), outcome.store));
}

// Logs in, and returns which of the first logins remain, as in "-++-".
std::string after_login(kv::Store& store, const Caller& caller, std::uint64_t now_s) {
  store.apply(kv::by(caller, kv::LogIn{kv::token_hash('l'), now_s, 900}));
  std::string remaining;
  for (std::uint64_t number = 1; number <= 6; ++number)
    remaining += store.logins().table().find(number) != nullptr ? '+' : '-';
  return remaining;
}

TEST(FeatureLevels, FromLevelSevenFullTableDropsExpiredLoginsAndThenThoseOfLargestHolder) {
  // The administrator has the logins 1 and 2, Anna the other odd ones, and Bert the even ones.
  kv::Store six = kv::at_level(6, kv::with_users());
  for (const std::uint64_t expires_s : {100U, 200U})
    six.apply(kv::by(kv::kAdmin, kv::LogIn{kv::token_hash('l'), 1, expires_s}));
  while (six.logins().table().size() < kv::Logins::kMaxCount) {
    for (const Caller& caller : {kv::kAnna, kv::kBert})
      six.apply(kv::by(caller, kv::LogIn{kv::token_hash('l'), 1, 300}));
  }
  six.apply(kv::by(kv::kAnna, kv::LogIn{kv::token_hash('l'), 1, 400, /*renews=*/3}));
  kv::Store seven = kv::at_level(7, six);
  kv::Store restored = read_file(file_of(meta_at(9, 2), seven)).value().store;

  EXPECT_EQ(after_login(six, kv::kAnna, 1), "-+++++");
  for (kv::Store* store : {&seven, &restored}) {
    EXPECT_EQ(after_login(*store, kv::kAnna, 0), "+++-++") << "of equals, the newer user loses";
    EXPECT_EQ(after_login(*store, kv::kAdmin, 99), "+++--+") << "the renewed login stays";
    EXPECT_EQ(after_login(*store, kv::kBert, 100), "-++--+");
    EXPECT_EQ(after_login(*store, kv::kBert, 100), "-++---");
    EXPECT_EQ(store->logins().table().size(), kv::Logins::kMaxCount);
  }
  EXPECT_EQ(restored.digest(), seven.digest());
}

TEST(FeatureLevels, OfflineRaiseEqualsCommandAndLeavesHigherLevelsAlone) {
  for (std::uint64_t level = 2; level <= kv::kFeatureLevel; ++level) {
    kv::Store store = Outcome(level).store;
    const kv::Store offline = raised(store);
    if (level < kv::kLowestLevel)
      store.apply(by_server(kv::ChangeSettings{kv::raise_to_lowest_level()}));
    EXPECT_EQ(offline.digest(), store.digest()) << level;
    EXPECT_EQ(offline.settings().compresses(), level >= kv::kLowestLevel);
  }
}

TEST(FeatureLevels, SnapshotKeepsUsersRolesAndOwners) {
  kv::Store store = raised(level_two());
  // These roles fill several blocks.
  for (int i = 0; i < 10; ++i) {
    const kv::Role role{std::to_string(i), {}, {kv::KeyRange::of_prefix(std::string(16'000, 'k'))}};
    store.apply(kv::by(kv::kAdmin, kv::ChangeAccess{kv::SetRole{role}}));
  }
  auto read = read_file(file_of(meta_at(9, 2), store));
  ASSERT_TRUE(read) << read.error().message;
  EXPECT_EQ(read->store.access().find_token(kv::token_hash('a')), kv::kAnna);
  std::vector<kv::Command> commands = writes();
  commands.emplace_back(kv::ChangeAccess{kv::AddToken{"carl", kv::token_hash('c')}});
  for (const Caller& caller : {Caller(), kv::kBert, kv::kAnna, kv::kAdmin}) {
    for (const kv::Command& command : commands) {
      EXPECT_EQ(read->store.apply(kv::by(caller, command)), store.apply(kv::by(caller, command)));
    }
  }
  EXPECT_EQ(read->store.digest(), store.digest());
}

}  // namespace
}  // namespace anchor::storage::feature_levels_test
