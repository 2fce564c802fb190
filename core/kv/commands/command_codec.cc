#include "core/kv/commands/command.h"

#include "core/kv/commands/compression_codec.h"
#include "core/kv/commands/quota_codec.h"
#include "core/kv/types/item_codec.h"
#include "core/kv/users/access_codec.h"
#include "core/wire/flat_message.h"
#include "proto/command.capnp.h"

// Encoding and decoding of the commands in log entries. Their answers are in result_codec.cc.
namespace anchor::kv {
namespace {

// --- To bytes -----------------------------------------------------------------------------------

std::uint64_t microseconds_of(Duration duration) {
  return static_cast<std::uint64_t>(duration.count());
}

struct ConditionWriter {
  proto::Condition::Builder builder;
  void operator()(const Always&) { builder.setAlways(); }
  void operator()(const IfAbsent&) { builder.setIfAbsent(); }
  void operator()(const IfPresent&) { builder.setIfPresent(); }
  void operator()(const IfModRevision& condition) {
    builder.setIfModRevision(condition.revision.value());
  }
};

void write_compare(proto::Compare::Builder to, const Compare& compare) {
  to.setKey(wire::as_data(compare.key));
  if (compare.range) write_range(to.initRange(), *compare.range);
  to.setTarget(static_cast<proto::CompareTarget>(compare.target));
  to.setCompare(static_cast<proto::CompareOperator>(compare.compare));
  if (const auto* bytes = std::get_if<Bytes>(&compare.with)) {
    to.setBytes(wire::as_data(bytes->view()));
  } else {
    to.setNumber(std::get<std::uint64_t>(compare.with));
  }
}

struct OperationWriter {
  proto::Operation::Builder builder;
  void operator()(const PutOperation& put) {
    auto to = builder.initPut();
    to.setKey(wire::as_data(put.key));
    to.setValue(wire::as_data(put.value.view()));
    to.setWantPrevious(put.want_previous);
    to.setLease(put.lease.value());
    to.setKeepsValue(put.keeps_value);
    to.setKeepsLease(put.keeps_lease);
    to.setCompressed(put.compressed);
  }
  void operator()(const DeleteOperation& erase) {
    auto to = builder.initDelete();
    write_range(to.initRange(), erase.range);
    to.setWantPrevious(erase.want_previous);
  }
  void operator()(const GetOperation& get) {
    auto to = builder.initGet();
    write_range(to.initRange(), get.range);
    to.setLimit(get.limit);
    to.setKeysOnly(get.keys_only);
    to.setReverse(get.reverse);
  }
  void operator()(const ViewOperation& view) {
    auto to = builder.initView();
    write_range(to.initRange(), view.range);
    to.setRevision(view.revision.value());
  }
  void operator()(const Transaction&) { builder.setNested(); }
};

void write_operations(capnp::List<proto::Operation>::Builder to,
                      const std::vector<Operation>& operations) {
  for (unsigned i = 0; i < to.size(); ++i) std::visit(OperationWriter{to[i]}, operations[i]);
}

void write_transaction(proto::Transaction::Builder to, const Transaction& transaction) {
  auto compare = to.initCompare(static_cast<unsigned>(transaction.compare.size()));
  for (unsigned i = 0; i < compare.size(); ++i) write_compare(compare[i], transaction.compare[i]);
  write_operations(to.initSuccess(static_cast<unsigned>(transaction.success.size())),
                   transaction.success);
  write_operations(to.initFailure(static_cast<unsigned>(transaction.failure.size())),
                   transaction.failure);
}

// Appends the transaction, then those that are nested in it.
void list_transactions(const Transaction& transaction, std::vector<const Transaction*>& all) {
  all.push_back(&transaction);
  for (const auto* list : {&transaction.success, &transaction.failure}) {
    for (const Operation& operation : *list) {
      if (const auto* nested = std::get_if<Transaction>(&operation))
        list_transactions(*nested, all);
    }
  }
}

struct CommandWriter {
  proto::Command::Builder builder;
  const Origin& origin;
  void operator()(const Put& put) {
    auto to = builder.initPut();
    to.setKey(wire::as_data(put.key));
    to.setValue(wire::as_data(put.value.view()));
    std::visit(ConditionWriter{to.initCondition()}, put.condition);
    to.setWantPrevious(put.want_previous);
    to.setLease(put.lease.value());
    to.setTtlUs(microseconds_of(put.ttl));
    to.setCompressed(put.compressed);
  }
  void operator()(const Delete& erase) {
    auto to = builder.initDelete();
    to.setKey(wire::as_data(erase.key));
    std::visit(ConditionWriter{to.initCondition()}, erase.condition);
    to.setWantPrevious(erase.want_previous);
  }
  void operator()(const DeleteRange& erase) { write_range(builder.initDeleteRange(), erase.range); }
  void operator()(const Transaction& transaction) {
    if (write_guarded_put(builder, transaction, origin)) return;
    if (!is_extended(transaction)) return write_transaction(builder.initTransaction(), transaction);
    std::vector<const Transaction*> all;
    list_transactions(transaction, all);
    auto to = builder.initExtendedTransaction();
    auto list = to.initTransactions(static_cast<unsigned>(all.size()));
    for (unsigned i = 0; i < list.size(); ++i) write_transaction(list[i], *all[i]);
    to.setOriginProcess(origin.process);
    to.setOriginRequest(origin.request);
  }
  void operator()(const Compact& compact) { builder.setCompact(compact.revision.value()); }
  void operator()(const LogIn& login) {
    if (login.renews != 0) builder.initRenewLogin().setNumber(login.renews);
    auto to = login.renews != 0 ? builder.getRenewLogin().initLogIn() : builder.initLogIn();
    to.setTokenHash(wire::as_data(login.token_hash));
    to.setNowS(login.now_s);
    to.setExpiresS(login.expires_s);
  }
  void operator()(const GrantLease& grant) {
    if (grant.id == LeaseId()) return builder.setGrantLeaseUs(microseconds_of(grant.ttl));
    auto to = builder.initGrantLeaseWithId();
    to.setId(grant.id.value());
    to.setTtlUs(microseconds_of(grant.ttl));
  }
  void operator()(const RevokeLease& revoke) { builder.setRevokeLease(revoke.id.value()); }
  void operator()(const ExpireLeases& expire) {
    auto to = builder.initExpireLeases();
    to.setTerm(expire.term);
    to.setGrantedBefore(expire.granted_before.value());
    auto leases = to.initLeases(static_cast<unsigned>(expire.leases.size()));
    for (unsigned i = 0; i < leases.size(); ++i) leases.set(i, expire.leases[i].value());
  }
  void operator()(const OpenSession&) { builder.setOpenSession(); }
  void operator()(const CloseSession& close) { builder.setCloseSession(close.id.value()); }
  void operator()(const ExpireSessions& expire) {
    auto to = builder.initExpireSessions(static_cast<unsigned>(expire.sessions.size()));
    for (unsigned i = 0; i < to.size(); ++i) {
      to[i].setSession(expire.sessions[i].id.value());
      to[i].setLastSequence(expire.sessions[i].last_sequence);
    }
  }
  void operator()(const ChangeSettings& change) {
    auto to = builder.initChangeSettings(static_cast<unsigned>(change.values.size()));
    for (unsigned i = 0; i < to.size(); ++i) {
      to[i].setName(wire::as_capnp(change.values[i].name));
      to[i].setValue(change.values[i].value);
    }
  }
  void operator()(const ChangeAccess& change) {
    write_access_change(builder.initChangeAccess(), change);
  }
  void operator()(const ChangeCompression& change) { write_command(builder, change); }
  void operator()(const AddDictionary& add) { write_command(builder, add); }
  void operator()(const DropDictionary& drop) { builder.setDropDictionary(drop.number); }
  void operator()(const Recompress& recompress) { write_command(builder, recompress); }
  void operator()(const DropHistory& drop) { builder.setDropHistory(drop.through.value()); }
  void operator()(const SetPrefixQuota& quota) { write_quota(builder.initSetPrefixQuota(), quota); }
  void operator()(const SetUserQuota& quota) { write_quota(builder.initSetUserQuota(), quota); }
  void operator()(const RevokeLeasesOf& revoke) { builder.setRevokeLeasesOf(revoke.owner.value()); }
  void operator()(const CheckDigest& check) { builder.setCheckDigest(check.number); }
  void operator()(const JudgeDigest& judge) {
    auto to = builder.initJudgeDigest();
    to.setNumber(judge.number);
    if (judge.digest) {
      to.setDigest(*judge.digest);
    } else {
      to.setNoMajority();
    }
  }
};

// --- From bytes ---------------------------------------------------------------------------------

Duration duration_of(std::uint64_t microseconds) {
  return Duration(static_cast<Duration::rep>(microseconds));
}

Bytes as_slice(capnp::Data::Reader data, const Bytes& buffer) {
  const ByteView view = wire::as_view(data);
  return view.empty() ? Bytes() : buffer.slice(view);
}

Result<Condition> read_condition(proto::Condition::Reader from) {
  switch (from.which()) {
    case proto::Condition::ALWAYS:
      return Always{};
    case proto::Condition::IF_ABSENT:
      return IfAbsent{};
    case proto::Condition::IF_PRESENT:
      return IfPresent{};
    case proto::Condition::IF_MOD_REVISION:
      if (from.getIfModRevision() == 0) return failure("a condition names revision zero");
      return IfModRevision{Revision(from.getIfModRevision())};
  }
  return failure("this version does not support this kind of condition");
}

Result<Compare> read_compare(proto::Compare::Reader from, const Bytes& buffer) {
  Compare compare{.key = as_string(from.getKey()),
                  .target = static_cast<CompareTarget>(from.getTarget()),
                  .compare = static_cast<CompareOperator>(from.getCompare()),
                  .with = {}};
  if (compare.target > CompareTarget::kEtcdLease || compare.compare > CompareOperator::kGreater) {
    return failure("this version does not support this kind of comparison");
  }
  if (from.hasRange()) {
    compare.range = TRY(read_range(from.getRange()));
  }
  switch (from.which()) {
    case proto::Compare::NUMBER:
      compare.with = from.getNumber();
      return compare;
    case proto::Compare::BYTES:
      compare.with = as_slice(from.getBytes(), buffer);
      return compare;
  }
  return failure("this version does not support this kind of comparison value");
}

// What the reading of a command's transactions has in common.
struct TransactionInput {
  const Bytes& buffer;
  capnp::List<proto::Transaction>::Reader list{};  // empty unless the command is extended
  unsigned next = 0;
  std::size_t depth = 0;
};

Result<Transaction> read_transaction(proto::Transaction::Reader from, TransactionInput& input);

Result<Transaction> read_next_transaction(TransactionInput& input) {
  if (input.next == input.list.size() || input.depth++ > kTransactionDepth) {
    return failure("a transaction is missing, or is nested too deeply");
  }
  auto transaction = read_transaction(input.list[input.next++], input);
  --input.depth;
  return transaction;
}

Result<Operation> read_operation(proto::Operation::Reader from, TransactionInput& input) {
  switch (from.which()) {
    case proto::Operation::PUT: {
      const auto put = from.getPut();
      auto value = TRY(read_value(put.getValue(), put.getCompressed(), input.buffer));
      return PutOperation{.key = as_string(put.getKey()),
                          .value = std::move(value),
                          .want_previous = put.getWantPrevious(),
                          .lease = LeaseId(put.getLease()),
                          .keeps_value = put.getKeepsValue(),
                          .keeps_lease = put.getKeepsLease(),
                          .compressed = put.getCompressed()};
    }
    case proto::Operation::DELETE: {
      const auto erase = from.getDelete();
      auto range = TRY(read_range(erase.getRange()));
      return DeleteOperation{std::move(range), erase.getWantPrevious()};
    }
    case proto::Operation::GET: {
      const auto get = from.getGet();
      auto range = TRY(read_range(get.getRange()));
      return GetOperation{.range = std::move(range),
                          .limit = get.getLimit(),
                          .keys_only = get.getKeysOnly(),
                          .reverse = get.getReverse()};
    }
    case proto::Operation::VIEW: {
      auto range = TRY(read_range(from.getView().getRange()));
      return ViewOperation{std::move(range), Revision(from.getView().getRevision())};
    }
    case proto::Operation::NESTED: {
      auto nested = TRY(read_next_transaction(input));
      return nested;
    }
  }
  return failure("this version does not support this kind of operation");
}

// Appends the result of `read` for each element. Stops at the first error.
template <typename List, typename Out, typename Read>
Result<void> read_list(const List& from, std::vector<Out>& to, Read read) {
  to.reserve(from.size());
  for (const auto& each : from) {
    auto element = TRY(read(each));
    to.push_back(std::move(element));
  }
  return {};
}

Result<Transaction> read_transaction(proto::Transaction::Reader from, TransactionInput& input) {
  const auto compare = [&](proto::Compare::Reader each) {
    return read_compare(each, input.buffer);
  };
  const auto operation = [&](proto::Operation::Reader each) { return read_operation(each, input); };
  Transaction transaction;
  auto read = read_list(from.getCompare(), transaction.compare, compare);
  if (read) read = read_list(from.getSuccess(), transaction.success, operation);
  if (read) read = read_list(from.getFailure(), transaction.failure, operation);
  if (!read) return std::unexpected(read.error());
  return transaction;
}

// Requires: the command is a transaction, extended or not.
Result<CommandBody> read_any_transaction(proto::Command::Reader from, const Bytes& buffer) {
  TransactionInput input{buffer};
  const bool extended = from.isExtendedTransaction();
  if (extended) input.list = from.getExtendedTransaction().getTransactions();
  auto read =
      TRY(extended ? read_next_transaction(input) : read_transaction(from.getTransaction(), input));
  if (is_extended(read) != extended) return failure("a transaction is in the wrong form");
  return read;
}

Result<CommandBody> read_lease_with_id(proto::LeaseWithId::Reader from) {
  if (from.getId() == 0) return failure("a lease has the id zero");
  return GrantLease{duration_of(from.getTtlUs()), LeaseId(from.getId())};
}

ExpireLeases read_expire_leases(proto::ExpireLeases::Reader from) {
  ExpireLeases expire{from.getTerm(), {}, LeaseId(from.getGrantedBefore())};
  for (const std::uint64_t id : from.getLeases()) expire.leases.emplace_back(id);
  return expire;
}

ExpireSessions read_expire_sessions(capnp::List<proto::IdleSession>::Reader from) {
  ExpireSessions expire;
  for (const auto& idle : from)
    expire.sessions.push_back({SessionId(idle.getSession()), idle.getLastSequence()});
  return expire;
}

Result<CommandBody> read_put(proto::Command::Put::Reader put, const Bytes& buffer) {
  auto condition = TRY(read_condition(put.getCondition()));
  auto value = TRY(read_value(put.getValue(), put.getCompressed(), buffer));
  return Put{.key = as_string(put.getKey()),
             .value = std::move(value),
             .condition = condition,
             .want_previous = put.getWantPrevious(),
             .lease = LeaseId(put.getLease()),
             .ttl = duration_of(put.getTtlUs()),
             .compressed = put.getCompressed()};
}

Result<CommandBody> read_delete(proto::Command::Delete::Reader erase) {
  auto condition = TRY(read_condition(erase.getCondition()));
  return Delete{.key = as_string(erase.getKey()),
                .condition = condition,
                .want_previous = erase.getWantPrevious()};
}

Result<CommandBody> read_judge_digest(proto::DigestCheck::Reader from) {
  switch (from.which()) {
    case proto::DigestCheck::NO_MAJORITY:
      return JudgeDigest{.number = from.getNumber()};
    case proto::DigestCheck::DIGEST:
      return JudgeDigest{from.getNumber(), from.getDigest()};
  }
  return failure("this version does not support this kind of digest verdict");
}

LogIn read_login(proto::LogIn::Reader from, std::uint64_t renews) {
  return {as_string(from.getTokenHash()), from.getNowS(), from.getExpiresS(), renews};
}

Result<CommandBody> read_login_renewal(proto::LoginRenewal::Reader from) {
  if (from.getNumber() == 0) return failure("the renewal names no login");
  return read_login(from.getLogIn(), from.getNumber());
}

Result<CommandBody> read_any_quota(proto::Command::Reader from) {
  if (from.isSetPrefixQuota()) return read_quota(from.getSetPrefixQuota());
  return read_quota(from.getSetUserQuota());
}

AddDictionary read_add_dictionary(proto::Command::Reader from, const Bytes& buffer) {
  const auto added = from.getAddDictionary();
  return {added.getNumber(), as_slice(added.getBytes(), buffer)};
}

Result<CommandBody> read_body(proto::Command::Reader from, const Bytes& buffer) {
  switch (from.which()) {
    case proto::Command::PUT:
      return read_put(from.getPut(), buffer);
    case proto::Command::DELETE:
      return read_delete(from.getDelete());
    case proto::Command::DELETE_RANGE:
      return DeleteRange{TRY(read_range(from.getDeleteRange()))};
    case proto::Command::TRANSACTION:
    case proto::Command::EXTENDED_TRANSACTION:
      return read_any_transaction(from, buffer);
    case proto::Command::COMPACT:
      return Compact{Revision(from.getCompact())};
    case proto::Command::DROP_HISTORY:
      return DropHistory{Revision(from.getDropHistory())};
    case proto::Command::LOG_IN:
      return read_login(from.getLogIn(), 0);
    case proto::Command::RENEW_LOGIN:
      return read_login_renewal(from.getRenewLogin());
    case proto::Command::GRANT_LEASE_WITH_ID:
      return read_lease_with_id(from.getGrantLeaseWithId());
    case proto::Command::GRANT_LEASE_US:
      return GrantLease{duration_of(from.getGrantLeaseUs())};
    case proto::Command::REVOKE_LEASE:
      return RevokeLease{LeaseId(from.getRevokeLease())};
    case proto::Command::REVOKE_LEASES_OF:
      return RevokeLeasesOf{UserId(from.getRevokeLeasesOf())};
    case proto::Command::SET_PREFIX_QUOTA:
    case proto::Command::SET_USER_QUOTA:
      return read_any_quota(from);
    case proto::Command::EXPIRE_LEASES:
      return read_expire_leases(from.getExpireLeases());
    case proto::Command::OPEN_SESSION:
      return OpenSession{};
    case proto::Command::CLOSE_SESSION:
      return CloseSession{SessionId(from.getCloseSession())};
    case proto::Command::EXPIRE_SESSIONS:
      return read_expire_sessions(from.getExpireSessions());
    case proto::Command::CHANGE_SETTINGS:
      return ChangeSettings{read_setting_values(from.getChangeSettings())};
    case proto::Command::CHANGE_ACCESS:
      return read_access_change(from.getChangeAccess());
    case proto::Command::CHECK_DIGEST:
      return CheckDigest{from.getCheckDigest()};
    case proto::Command::JUDGE_DIGEST:
      return read_judge_digest(from.getJudgeDigest());
    case proto::Command::GUARDED_PUT:
      return read_guarded_put(from.getGuardedPut(), buffer);
    case proto::Command::CHANGE_COMPRESSION:
      return read_change_compression(from.getChangeCompression());
    case proto::Command::CHANGE_PREFIXES:
      return read_change_prefixes(from.getChangePrefixes());
    case proto::Command::ADD_DICTIONARY:
      return read_add_dictionary(from, buffer);
    case proto::Command::DROP_DICTIONARY:
      return DropDictionary{from.getDropDictionary()};
    case proto::Command::RECOMPRESS:
      return read_recompress(from.getRecompress(), buffer);
  }
  return failure("this version does not support this kind of command");
}

Result<Command> read_command(proto::Command::Reader from, const Bytes& buffer) {
  auto body = TRY(read_body(from, buffer));
  Command command(std::move(body));
  if (from.hasCaller()) command.caller = read_caller(from.getCaller());
  if (from.isExtendedTransaction()) {
    const auto extended = from.getExtendedTransaction();
    command.origin = {extended.getOriginProcess(), extended.getOriginRequest()};
  } else if (from.isGuardedPut() && from.getGuardedPut().getViewsOtherwise()) {
    const auto guarded = from.getGuardedPut();
    command.origin = {guarded.getOriginProcess(), guarded.getOriginRequest()};
  }
  if (from.hasSession()) {
    const auto write = from.getSession();
    command.session = SessionWrite{SessionId(write.getSession()), write.getSequence()};
  }
  return command;
}

}  // namespace

Bytes encode_command(const Command& command, const Caller& caller, const Origin& origin) {
  constexpr std::size_t kFixed = 144;
  wire::FlatBuilder builder(0, kFixed + command_bytes(command.body));
  auto root = builder.init_root<proto::Command>();
  std::visit(CommandWriter{root, origin}, command.body);
  if (caller != Caller()) write_caller(root.initCaller(), caller);
  if (command.session) {
    auto to = root.initSession();
    to.setSession(command.session->session.value());
    to.setSequence(command.session->sequence);
  }
  return builder.finish();
}

Result<Command> decode_command(const Bytes& bytes) {
  return wire::read_flat<proto::Command>(bytes, read_command);
}

bool only_leaders_propose(const Bytes& command) {
  const auto read = [](proto::Command::Reader from, const Bytes& /*buffer*/) -> Result<bool> {
    return from.isExpireSessions() || from.isExpireLeases() || from.isCheckDigest() ||
           from.isJudgeDigest() || from.isAddDictionary() || from.isDropDictionary() ||
           from.isRecompress() || from.isDropHistory();
  };
  const auto only_leaders = wire::read_flat<proto::Command>(command, read);
  return only_leaders && *only_leaders;
}

bool writes_one_key(const Bytes& command) {
  const auto read = [](proto::Command::Reader from, const Bytes& /*buffer*/) -> Result<bool> {
    return from.isPut() || from.isDelete();
  };
  return wire::read_flat<proto::Command>(command, read).value_or(false);
}

bool changes_access(const Bytes& command) {
  const auto read = [](proto::Command::Reader from, const Bytes& /*buffer*/) -> Result<bool> {
    return from.isChangeAccess();
  };
  return wire::read_flat<proto::Command>(command, read).value_or(false);
}

Bytes with_time(const Bytes& command, std::uint32_t time_s) {
  const auto copy = [time_s](proto::Command::Reader from, const Bytes& buffer) -> Result<Bytes> {
    wire::FlatBuilder builder(0, buffer.size());
    builder.copy_root<proto::Command>(from).setTimeS(time_s);
    return builder.finish();
  };
  return wire::read_flat<proto::Command>(command, copy).value_or(command);
}

std::uint32_t time_s_of(const Bytes& command) {
  const auto read = [](proto::Command::Reader from,
                       const Bytes& /*buffer*/) -> Result<std::uint32_t> {
    return from.getTimeS();
  };
  return wire::read_flat<proto::Command>(command, read).value_or(0);
}

std::uint64_t feature_level_set_by(const Bytes& command) {
  const auto read = [](proto::Command::Reader from,
                       const Bytes& /*buffer*/) -> Result<std::uint64_t> {
    return from.isChangeSettings() ? feature_level_in(read_setting_values(from.getChangeSettings()))
                                   : 1;
  };
  return wire::read_flat<proto::Command>(command, read).value_or(1);
}

}  // namespace anchor::kv
