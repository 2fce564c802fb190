#include "tests/core/replica/generators.h"

#include "tests/core/kv/commands.h"

namespace anchor::kv::generators {
namespace {

template <typename T = std::uint64_t>
T any_number() {
  return T(draw_number());
}
std::string any_text() {
  return *rc::gen::arbitrary<std::string>();
}
Bytes any_bytes() {
  return Bytes::copy_of(any_text());
}
template <typename T>
std::vector<T> any_list(T (*element)()) {
  std::vector<T> list;
  for (std::uint64_t count = draw_below(4); count > 0; --count) list.push_back(element());
  return list;
}

KeyRange any_range() {
  return {any_text(), draw_flag() ? std::optional(any_text()) : std::nullopt};
}

Compare any_compare() {
  Compare compare{any_text(), static_cast<CompareTarget>(draw_below(7)),
                  static_cast<CompareOperator>(draw_below(4)), any_number()};
  if (draw_flag()) compare.with = any_bytes();
  if (draw_below(8) == 7) compare.range = any_range();
  return compare;
}

Transaction any_transaction();

// Most operations are not extended, so that many transactions are not.
Operation any_operation() {
  const std::uint64_t kind = draw_below(16);
  if (kind < 6) {
    return PutOperation{any_text(), any_bytes(), draw_flag(), any_number<LeaseId>(),
                        kind == 4,  kind == 5};
  }
  if (kind < 10) return DeleteOperation{any_range(), draw_flag()};
  if (kind < 14) return GetOperation{any_range(), any_number(), draw_flag(), draw_flag()};
  if (kind == 14) return ViewOperation{any_range(), any_number<Revision>()};
  return any_transaction();
}

Transaction any_transaction() {
  return {any_list(any_compare), any_list(any_operation), any_list(any_operation)};
}

ChangeAccess any_change() {
  const std::string name = any_text();
  const std::string hash = any_text();
  const std::vector<std::string> roles = any_list(any_text);
  return draw_one_of<ChangeAccess>(
      {{SetRole{
           {name, {Right::kBackup, Right::kMonitor}, any_list(any_range), any_list(any_range)}}},
       {RemoveRole{name}},
       {AddUser{name, roles, hash, any_text()}},
       {ChangeUser{name, roles, hash}},
       {ChangeUser{name, std::vector<std::string>(), std::nullopt}},
       {ChangeUser{name, std::nullopt, ""}},
       {RemoveUser{name}},
       {AddToken{name, hash}},
       {RevokeToken{name, any_number()}},
       {RecoverRoot{hash}},
       {SwitchAccess{draw_flag()}}});
}

ExpireSessions::Idle any_idle() {
  return {any_number<SessionId>(), any_number()};
}
SettingValue any_setting() {
  return {std::string(kSettings[draw_below(kSettings.size())].name), any_number()};
}

std::optional<std::uint64_t> any_limit() {
  return draw_flag() ? std::optional(any_number()) : std::nullopt;
}

CommandBody any_body() {
  if (draw_below(4) == 3) return any_transaction();
  return draw_one_of<CommandBody>(
      {Put{any_text(), any_bytes(), draw_condition(), draw_flag(), any_number<LeaseId>(),
           any_number<Duration>()},
       Delete{any_text(), draw_condition(), draw_flag()},
       DeleteRange{any_range()},
       OpenSession{},
       CloseSession{any_number<SessionId>()},
       ExpireSessions{any_list(any_idle)},
       ChangeSettings{any_list(any_setting)},
       CheckDigest{any_number()},
       JudgeDigest{any_number(), draw_flag() ? std::optional(any_number()) : std::nullopt},
       GrantLease{any_number<Duration>(), any_number<LeaseId>()},
       RevokeLease{any_number<LeaseId>()},
       ExpireLeases{any_number(), any_list(any_number<LeaseId>), any_number<LeaseId>()},
       any_change(),
       Compact{any_number<Revision>()},
       LogIn{any_text(), any_number(), any_number(), any_number()},
       ChangeCompression{draw_flag() ? std::optional(any_list(any_text)) : std::nullopt,
                         draw_flag(), any_list(any_text), any_list(any_text)},
       DropHistory{any_number<Revision>()},
       SetPrefixQuota{any_text(), any_limit(), any_limit()},
       SetUserQuota{any_text(), any_limit(), any_limit()},
       RevokeLeasesOf{any_number<UserId>()},
       AddDictionary{any_number(), any_bytes()},
       DropDictionary{any_number()},
       Recompress{{{any_text(), any_number<Revision>(), any_bytes()}}}});
}

Command any_command() {
  Command command(any_body());
  if (draw_flag()) command.session = SessionWrite{any_number<SessionId>(), any_number()};
  anchor::randomise(command.caller);
  const auto* transaction = std::get_if<Transaction>(&command.body);
  if (transaction != nullptr && is_extended(*transaction)) {
    command.origin = {any_number(), any_number()};
  }
  return command;
}

ItemRef any_item() {
  const std::string key = "k" + any_text();
  const Bytes value = any_bytes();
  return Item::create(
      key, value.view(),
      {any_number<Revision>(), any_number<Revision>(), any_number(), any_number<LeaseId>()});
}
ItemRef any_previous() {
  return draw_flag() ? any_item() : ItemRef();
}

OperationResult any_operation_result() {
  Tree tree;
  for (const ItemRef& item : any_list(any_item)) tree.put(item);
  return draw_one_of<OperationResult>(
      {PutResult{any_previous()}, DeleteResult{any_number(), any_list(any_item)},
       GetResult{any_list(any_item), any_number(), draw_flag(), draw_flag()},
       ViewResult{RangeView(tree, {}, any_number<Revision>())}, NestedResult{draw_flag()}});
}

CommandResult any_result() {
  const auto revision = any_number<Revision>();
  if (draw_below(4) == 3)
    return TransactionDone{revision, draw_flag(), any_list(any_operation_result)};
  return draw_one_of<CommandResult>(
      {PutDone{revision, any_previous(), any_number<LeaseId>()},
       DeleteDone{revision, draw_flag(), any_previous()},
       ConditionFailed{revision, any_number<Revision>()},
       RangeDeleted{revision, any_number()},
       SessionOpened{SessionId(7), Duration(5)},
       SessionClosed{},
       SessionsExpired{3},
       SettingsChanged{},
       OverQuota{},
       SessionUnknown{},
       SessionExpired{},
       SessionOutOfOrder{4},
       SessionsFull{draw_flag()},
       ResultTooLarge{},
       InvalidCommand{},
       LeaseGranted{LeaseId(9), Duration(6)},
       LeaseRevoked{revision, 2},
       LeasesExpired{revision, 3, 4},
       LeaseUnknown{},
       LeasesFull{draw_flag()},
       LeasesRevoked{revision, 5, 6},
       QuotaSet{},
       QuotaExceeded{static_cast<QuotaExceeded::Resource>(draw_below(4)), any_text(), 7, 8},
       CompactionDone{revision},
       LoggedIn{any_number()},
       CompressionChanged{any_number()},
       DictionaryDropped{},
       Unmet{static_cast<Unmet::Reason>(draw_below(4))}});
}

}  // namespace
}  // namespace anchor::kv::generators

namespace anchor {

void randomise(Founder& founder) {
  randomise_all(founder.id, founder.address, founder.http_address);
}
void randomise(FoundingProposal& proposal) {
  proposal.cluster_id = raft::ClusterId(*rc::gen::positive<std::uint64_t>());
  proposal.founders = draw_sorted_by_id<Founder>();
}
void randomise(FoundingHello& hello) {
  randomise_all(hello.founder, hello.nonce, hello.expect, hello.seen, hello.prepared);
}

void codec::randomise(StableState& state) {
  randomise_all(state.cluster_id, state.self, state.boot, state.hard_state);
}

void kv::randomise(LeaseStatus& status) {
  status.ttl = Duration(*rc::gen::arbitrary<Duration::rep>());
  status.remaining = Duration(*rc::gen::arbitrary<Duration::rep>());
  randomise_all(status.keys, status.more_keys, status.owner, status.owner_name);
}
void kv::randomise(ChangeAccess& change) {
  change = generators::any_change();
}
void kv::randomise(Command& command) {
  command = generators::any_command();
}
void kv::randomise(CommandResult& result) {
  result = generators::any_result();
}

}  // namespace anchor
