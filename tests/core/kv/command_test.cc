#include "core/kv/commands/command.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <set>
#include <string>

#include "tests/core/codec/damaged_bytes.h"
#include "tests/core/codec/golden.h"
#include "tests/core/kv/sample_users.h"
#include "tests/core/replica/generators.h"

namespace anchor::kv::command_test {
namespace {

using codec::expect_golden;

Put example_put(Condition condition = Always{}) {
  return {.key = "config/x",
          .value = Bytes::copy_of("a value"),
          .condition = condition,
          .want_previous = true};
}

ItemRef example_item() {
  return Item::create("config/x", as_bytes("a value"),
                      {.create_revision = Revision(2),
                       .mod_revision = Revision(7),
                       .version = 3,
                       .lease = LeaseId(4)});
}

RC_GTEST_PROP(CommandCodec, RoundTripsCommands, (const Command& command)) {
  RC_ASSERT((decode_command(encode_command(command)) == command));
}

RC_GTEST_PROP(CommandCodec, RoundTripsChangesOfUsers, (const ChangeAccess& change)) {
  const Bytes bytes = encode_command(change);
  RC_ASSERT(changes_access(bytes));
  RC_ASSERT((decode_command(bytes) == Command(change)));
}

TEST(CommandCodec, RoundTripsAnswersAboutAccess) {
  const auto again = []<typename Kind>(const Kind& result) {
    return std::get<Kind>(decode_result(encode_result(result)).value());
  };
  const Denied denied{Right::kWrite, "anna", {"a", "b"}};
  EXPECT_EQ(again(denied), denied);
  const AccessChanged changed = again(AccessChanged{"anna", 7, true});
  EXPECT_TRUE(changed.name == "anna" && changed.token_number == 7 && changed.enabled);
  const ChangeRefused refused = again(ChangeRefused{ChangeRefused::Reason::kLevelUnknown, "n2"});
  EXPECT_TRUE(refused.reason == ChangeRefused::Reason::kLevelUnknown && refused.message == "n2");
}

RC_GTEST_PROP(CommandCodec, RoundTripsResults, (const CommandResult& result)) {
  RC_ASSERT((decode_result(encode_result(result)) == result));
}

RC_GTEST_PROP(CommandCodec, RefusesArbitraryBytesOrRoundTripsThem, (const Bytes& garbage)) {
  const auto command = decode_command(garbage);
  RC_ASSERT((!command || decode_command(encode_command(*command)) == command));
  const auto result = decode_result(garbage);
  RC_ASSERT((!result || decode_result(encode_result(*result)) == result));
}

TEST(CommandCodec, CommandsMatchGoldenFiles) {
  expect_golden("command", "put", encode_command(example_put()));
  expect_golden("command", "put_if_absent", encode_command(example_put(IfAbsent{})));
  expect_golden("command", "put_if_present", encode_command(example_put(IfPresent{})));
  expect_golden("command", "put_if_mod_revision",
                encode_command(example_put(IfModRevision{Revision(7)})));
  expect_golden("command", "delete",
                encode_command(Delete{"config/x", IfModRevision{Revision(7)}, true}));
  Put leased = example_put();
  leased.lease = LeaseId(4);
  expect_golden("command", "put_with_lease", encode_command(leased));
  leased = example_put();
  leased.ttl = 30s;
  expect_golden("command", "put_with_ttl", encode_command(leased));
  expect_golden("command", "grant_lease", encode_command(GrantLease{30s}));
  expect_golden("command", "revoke_lease", encode_command(RevokeLease{LeaseId(4)}));
  expect_golden("command", "expire_leases",
                encode_command(ExpireLeases{.term = 9, .leases = {LeaseId(4), LeaseId(5)}}));
}

TEST(CommandCodec, AccessControlMatchesGoldenFiles) {
  int number = 0;
  for (const Command& command : access_setup()) {
    expect_golden("command", "access_" + std::to_string(++number), encode_command(command, kAdmin));
  }
  expect_golden("command", "denied", encode_result(Denied{Right::kWrite, "anna", {"a", "b"}}));
}

// Has each extended part, and two levels of nesting.
Command example_extended() {
  const Compare compare{"", CompareTarget::kEtcdLease, CompareOperator::kLess, 7U, KeyRange{"a"}};
  const Transaction inner{{}, {ViewOperation{{"a", "b"}, Revision(2)}}, {}};
  const Transaction outer{{compare}, {inner}, {PutOperation{"a", {}, true, {}, true, true}}};
  Command command(Transaction{{}, {outer, DeleteOperation{{"b"}}}, {inner}});
  command.origin = {11, 12};
  return command;
}

TEST(CommandCodec, EtcdLevelMatchesGoldenFiles) {
  expect_golden("command", "extended_transaction", encode_command(example_extended()));
  expect_golden("command", "grant_lease_with_id", encode_command(GrantLease{30s, LeaseId(9)}));
  expect_golden("command", "compact", encode_command(Compact{Revision(3)}));
  expect_golden("command", "log_in", encode_command(LogIn{token_hash('t'), 100, 400}, kAnna));
  Tree tree;
  tree.put(example_item());
  const ViewResult view{RangeView(tree, {}, Revision(7))};
  expect_golden("command", "extended_transaction_done",
                encode_result(TransactionDone{Revision(8), true, {NestedResult{true}, view}}));
  expect_golden("command", "compaction_done", encode_result(CompactionDone{Revision(8)}));
  expect_golden("command", "logged_in", encode_result(LoggedIn{5}));
  expect_golden("command", "unmet", encode_result(Unmet{Unmet::Reason::kLeaseExists}));
}

// Sessions store answers, so their bytes are in digests and snapshots. The golden file has those
// of the versions before Capability::kExtendedCommands.
TEST(CommandCodec, ResultOfPlainTransactionMatchesGoldenFile) {
  const TransactionDone done{Revision(8),
                             true,
                             {PutResult{example_item()}, DeleteResult{1, {example_item()}},
                              GetResult{{example_item()}, 2, true}}};
  expect_golden("command", "plain_transaction_done", encode_result(done));
}

TEST(CommandCodec, DamagedExtendedTransactionsAreRefusedOrDecodeToOthers) {
  const Bytes bytes = encode_command(example_extended());
  std::set<std::string> errors;
  for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    const auto command = decode_command(codec::with_flipped_bit(bytes, bit));
    if (command) {
      EXPECT_EQ(decode_command(encode_command(*command)), command) << bit;
    } else {
      errors.insert(command.error().message);
    }
  }
  EXPECT_TRUE(errors.contains("a transaction is missing, or is nested too deeply"));
  EXPECT_TRUE(errors.contains("a transaction is in the wrong form"));
}

TEST(CommandCodec, RefusesTransactionsThatAreNestedTooDeeply) {
  Transaction transaction;
  for (std::size_t depth = 1; depth <= kTransactionDepth + 1; ++depth) {
    transaction = {{}, {}, {transaction}};
    EXPECT_EQ(decode_command(encode_command(transaction)).has_value(), depth <= kTransactionDepth);
  }
}

TEST(CommandCodec, RefusesUnknownReasonAndViewWithInvalidKey) {
  EXPECT_FALSE(decode_result(encode_result(Unmet{static_cast<Unmet::Reason>(4)})));
  Tree tree;
  tree.put(Item::create(std::string(kKeyBytes + 1, 'k'), {}, {}));
  const ViewResult view{RangeView(tree, {}, Revision(7))};
  EXPECT_FALSE(decode_result(encode_result(TransactionDone{Revision(8), true, {view}})));
}

TEST(CommandCodec, ReadsCommandsOfReleasedVersions) {
  const auto released = [](const char* name) {
    return decode_command(codec::released_bytes("command", name).at(0));
  };
  EXPECT_EQ(released("put"), Command(example_put()));
  EXPECT_EQ(released("expire_leases"), Command(ExpireLeases{9, {LeaseId(4), LeaseId(5)}}));
}

TEST(CommandCodec, OnlyLeadersProposeExpiryAndDigestChecks) {
  EXPECT_TRUE(only_leaders_propose(encode_command(ExpireLeases{.term = 9, .leases = {}})));
  EXPECT_TRUE(only_leaders_propose(encode_command(ExpireSessions{})));
  EXPECT_TRUE(only_leaders_propose(encode_command(CheckDigest{7})));
  EXPECT_TRUE(only_leaders_propose(encode_command(JudgeDigest{7, 8})));
  EXPECT_FALSE(only_leaders_propose(encode_command(RevokeLease{LeaseId(4)})));
  EXPECT_FALSE(only_leaders_propose(encode_command(example_put())));
  EXPECT_FALSE(only_leaders_propose(Bytes::copy_of("no command")));
}

RC_GTEST_PROP(CommandCodec, IdentifiesLeaderOnlyCommandsWhenEncoded, (const Command& command)) {
  RC_ASSERT(only_leaders_propose(encode_command(command)) == only_leaders_propose(command.body));
}

RC_GTEST_PROP(LeaseQuery, RoundTrips, (std::uint64_t id, bool keep_alive)) {
  const LeaseQuery query{LeaseId(id), keep_alive};
  RC_ASSERT((decode_lease_query(encode_lease_query(query)) == query));
}

RC_GTEST_PROP(LeaseQuery, AnswerRoundTrips, (const LeaseStatus& status)) {
  RC_ASSERT((decode_lease_answer(encode_lease_answer(status)).value() == LeaseAnswer(status)));
  RC_ASSERT(!decode_lease_answer(encode_lease_answer(std::nullopt)).value());
}

RC_GTEST_PROP(LeaseQuery, ArbitraryBytesAreRefusedOrRoundTrip, (const Bytes& garbage)) {
  const auto query = decode_lease_query(garbage);
  RC_ASSERT((!query || decode_lease_query(encode_lease_query(*query)) == query));
  const auto answer = decode_lease_answer(garbage);
  RC_ASSERT((!answer || decode_lease_answer(encode_lease_answer(*answer)) == answer));
}

TEST(LeaseQuery, MatchesGoldenFiles) {
  expect_golden("command", "lease_query", encode_lease_query({LeaseId(4), true}));
  const LeaseStatus status{.ttl = 30s, .remaining = 20s, .keys = {"a", "b"}, .more_keys = true};
  expect_golden("command", "lease_answer", encode_lease_answer(status));
  expect_golden("command", "lease_answer_unknown", encode_lease_answer(std::nullopt));
  EXPECT_EQ(decode_lease_answer(codec::released_bytes("command", "lease_answer").at(0)).value(),
            status);
  EXPECT_EQ(
      decode_lease_answer(codec::released_bytes("command", "lease_answer_unknown").at(0)).value(),
      LeaseAnswer());
}

TEST(CommandCodec, ResultsMatchGoldenFiles) {
  expect_golden("command", "put_done", encode_result(PutDone{Revision(8), example_item()}));
  expect_golden("command", "put_done_without_previous", encode_result(PutDone{Revision(8)}));
  expect_golden("command", "delete_done",
                encode_result(DeleteDone{Revision(8), true, example_item()}));
  expect_golden("command", "condition_failed",
                encode_result(ConditionFailed{Revision(8), Revision(7)}));
  expect_golden("command", "invalid_command", encode_result(InvalidCommand{}));
  expect_golden("command", "lease_granted", encode_result(LeaseGranted{LeaseId(4), 30s}));
  expect_golden("command", "lease_revoked", encode_result(LeaseRevoked{Revision(8), 2}));
  expect_golden("command", "leases_expired", encode_result(LeasesExpired{Revision(8), 3, 4}));
  expect_golden("command", "lease_unknown", encode_result(LeaseUnknown{}));
  expect_golden("command", "leases_full", encode_result(LeasesFull{}));
}

// A command has no checksum of its own: the frame around it has one. The decoder may therefore
// return another command, but only one that can be encoded again.
TEST(CommandCodec, DamagedBytesAreRefusedOrDecodeToAnotherCommand) {
  const Bytes bytes = encode_command(example_put(IfModRevision{Revision(7)}));
  for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    const auto command = decode_command(codec::with_flipped_bit(bytes, bit));
    if (!command) continue;
    EXPECT_EQ(decode_command(encode_command(*command)), command) << bit;
  }
  EXPECT_FALSE(decode_command(Bytes()));
  EXPECT_FALSE(decode_command(bytes.slice(0, bytes.size() - 1)));
}

TEST(CommandCodec, DecodesValueWithoutCopying) {
  const Bytes bytes = encode_command(example_put());
  const auto command = decode_command(bytes);
  ASSERT_TRUE(command) << command.error().message;
  EXPECT_TRUE(codec::is_slice_of(std::get<Put>(command->body).value, bytes));
}

TEST(CommandCodec, DecodesUnalignedBytes) {
  const Command command = example_put();
  EXPECT_EQ(decode_command(codec::misaligned(encode_command(command))), command);
}

TEST(CommandCodec, CarriesKeysWithNulBytesAndLargeValues) {
  const Put put{.key = std::string("a\0b\0", 4),
                .value = Bytes::copy_of(std::string(1 << 20, 'v')),
                .condition = Always{}};
  EXPECT_EQ(decode_command(encode_command(put)), Command(put));
}

TEST(CommandCodec, RefusesConditionOnRevisionZero) {
  EXPECT_FALSE(decode_command(encode_command(example_put(IfModRevision{Revision(0)}))));
}

TEST(CommandResult, ComparisonCoversAllFields) {
  const CommandResult done = PutDone{Revision(8), example_item()};
  EXPECT_EQ(done, CommandResult(PutDone{Revision(8), example_item()}));
  EXPECT_FALSE(done == CommandResult(PutDone{Revision(9), example_item()}));
  EXPECT_FALSE(done == CommandResult(PutDone{Revision(8)}));
  EXPECT_FALSE(done == CommandResult(DeleteDone{Revision(8), true, example_item()}));
  EXPECT_FALSE(CommandResult(DeleteDone{Revision(8), true}) ==
               CommandResult(DeleteDone{Revision(8), false}));
  EXPECT_FALSE(CommandResult(ConditionFailed{Revision(8), Revision(7)}) ==
               CommandResult(ConditionFailed{Revision(8), Revision(6)}));
}

}  // namespace
}  // namespace anchor::kv::command_test
