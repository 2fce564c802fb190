#include "core/kv/commands/command.h"
#include "core/kv/types/item_codec.h"
#include "core/wire/flat_message.h"
#include "proto/command.capnp.h"

// Encoding and decoding of answers. The leader sends them to the server that forwarded a command,
// and sessions keep them.
namespace anchor::kv {
namespace {

// --- To bytes -----------------------------------------------------------------------------------

struct OperationResultWriter {
  proto::OperationResult::Builder builder;
  void operator()(const PutResult& put) {
    auto to = builder.initPut();
    if (put.previous) write_item(to.initPrevious(), *put.previous);
  }
  void operator()(const DeleteResult& erase) {
    auto to = builder.initDelete();
    to.setDeleted(erase.deleted);
    write_items(to.initPrevious(static_cast<unsigned>(erase.previous.size())), erase.previous);
  }
  void operator()(const GetResult& get) {
    auto to = builder.initGet();
    write_items(to.initItems(static_cast<unsigned>(get.items.size())), get.items);
    to.setCount(get.count);
    to.setMore(get.more);
    to.setKeysOnly(get.keys_only);
  }
  void operator()(const ViewResult& result) {
    auto to = builder.initView();
    auto items = to.initItems(static_cast<unsigned>(result.view.count()));
    RangeView::Reader reader(result.view);
    for (const auto& item : items) write_item(item, *reader.next());
    to.setRevision(result.view.revision().value());
  }
  void operator()(const NestedResult& nested) { builder.setNestedSucceeded(nested.succeeded); }
};

struct ResultWriter {
  proto::CommandResult::Builder builder;
  void operator()(const PutDone& done) {
    auto to = builder.initPutDone();
    to.setRevision(done.revision.value());
    if (done.previous) write_item(to.initPrevious(), *done.previous);
    to.setLease(done.lease.value());
  }
  void operator()(const DeleteDone& done) {
    auto to = builder.initDeleteDone();
    to.setRevision(done.revision.value());
    to.setDeleted(done.deleted);
    if (done.previous) write_item(to.initPrevious(), *done.previous);
  }
  void operator()(const RangeDeleted& done) {
    auto to = builder.initRangeDeleted();
    to.setRevision(done.revision.value());
    to.setDeleted(done.deleted);
  }
  void operator()(const TransactionDone& done) {
    auto to = builder.initTransactionDone();
    to.setRevision(done.revision.value());
    to.setSucceeded(done.succeeded);
    auto results = to.initResults(static_cast<unsigned>(done.results.size()));
    for (unsigned i = 0; i < results.size(); ++i) {
      std::visit(OperationResultWriter{results[i]}, done.results[i]);
    }
  }
  void operator()(const ConditionFailed& failed) {
    auto to = builder.initConditionFailed();
    to.setRevision(failed.revision.value());
    to.setModRevision(failed.mod_revision.value());
  }
  void operator()(const LeaseGranted& granted) {
    auto to = builder.initLeaseGranted();
    to.setLease(granted.id.value());
    to.setTtlUs(static_cast<std::uint64_t>(granted.ttl.count()));
  }
  void operator()(const LeaseRevoked& revoked) {
    auto to = builder.initLeaseRevoked();
    to.setRevision(revoked.revision.value());
    to.setDeleted(revoked.deleted);
  }
  void operator()(const LeasesExpired& expired) {
    auto to = builder.initLeasesExpired();
    to.setRevision(expired.revision.value());
    to.setCount(expired.count);
    to.setDeleted(expired.deleted);
  }
  void operator()(const LeaseUnknown&) { builder.setLeaseUnknown(); }
  void operator()(const LeasesFull& full) {
    full.but_for_reserve ? builder.setLeasesReserved() : builder.setLeasesFull();
  }
  void operator()(const LeasesRevoked& revoked) {
    auto to = builder.initLeasesRevoked();
    to.setRevision(revoked.revision.value());
    to.setCount(revoked.count);
    to.setDeleted(revoked.deleted);
  }
  void operator()(const QuotaSet&) { builder.setQuotaSet(); }
  void operator()(const QuotaExceeded& exceeded) {
    auto to = builder.initQuotaExceeded();
    to.setResource(std::to_underlying(exceeded.resource));
    to.setSubject(wire::as_data(exceeded.subject));
    to.setUsed(exceeded.used);
    to.setLimit(exceeded.limit);
  }
  void operator()(const SessionOpened& opened) {
    auto to = builder.initSessionOpened();
    to.setSession(opened.id.value());
    to.setTtlUs(static_cast<std::uint64_t>(opened.ttl.count()));
  }
  void operator()(const SessionClosed&) { builder.setSessionClosed(); }
  void operator()(const SessionsExpired& expired) { builder.setSessionsExpired(expired.count); }
  void operator()(const SettingsChanged& changed) {
    const auto count = static_cast<unsigned>(required_settings(changed.settings).size());
    write_settings(builder.initSettingsChanged(count), changed.settings);
  }
  void operator()(const DigestNoted& noted) {
    auto to = builder.initDigestNoted();
    to.setNumber(noted.number);
    to.setDigest(noted.digest);
  }
  void operator()(const DigestJudged& judged) {
    builder.setDigestJudged(static_cast<proto::DigestVerdict>(judged.verdict));
  }
  void operator()(const AccessChanged& changed) {
    auto to = builder.initAccessChanged();
    to.setName(wire::as_data(changed.name));
    to.setTokenNumber(changed.token_number);
    to.setEnabled(changed.enabled);
  }
  void operator()(const ChangeRefused& refused) {
    auto to = builder.initChangeRefused();
    to.setReason(std::to_underlying(refused.reason));
    to.setMessage(wire::as_data(refused.message));
  }
  void operator()(const Denied& denied) {
    auto to = builder.initDenied();
    to.setRight(std::to_underlying(denied.right));
    to.setUser(wire::as_data(denied.user));
    write_range(to.initKeys(), denied.keys);
  }
  void operator()(const CompactionDone& done) { builder.setCompactionDone(done.revision.value()); }
  void operator()(const LoggedIn& login) { builder.setLoggedIn(login.number); }
  void operator()(const Unmet& unmet) { builder.setUnmet(std::to_underlying(unmet.reason)); }
  void operator()(const CompressionChanged& changed) {
    builder.setCompressionChanged(changed.values);
  }
  void operator()(const DictionaryDropped&) { builder.setDictionaryDropped(); }
  void operator()(const OverQuota& over) { builder.setOverQuota(over.revision.value()); }
  void operator()(const SessionUnknown&) { builder.setSessionUnknown(); }
  void operator()(const SessionExpired&) { builder.setSessionExpired(); }
  void operator()(const SessionOutOfOrder& order) {
    builder.setSessionOutOfOrder(order.last_sequence);
  }
  void operator()(const SessionsFull& full) {
    full.but_for_reserve ? builder.setSessionsReserved() : builder.setSessionsFull();
  }
  void operator()(const ResultTooLarge&) { builder.setResultTooLarge(); }
  void operator()(const InvalidCommand&) { builder.setInvalidCommand(); }
};

std::size_t size_bytes(const ItemRef& item) {
  return item ? written_bytes(*item) : 0;
}

std::size_t size_bytes(const std::vector<ItemRef>& items) {
  std::size_t size = 16;
  for (const ItemRef& item : items) size += size_bytes(item);
  return size;
}

}  // namespace

bool fits_reply(const CommandResult& result) {
  constexpr std::size_t kViewBytes = 64 << 10;
  const auto* done = std::get_if<TransactionDone>(&result);
  if (done == nullptr) return true;
  std::size_t size = 0;
  for (const OperationResult& each : done->results) {
    const auto* viewed = std::get_if<ViewResult>(&each);
    if (viewed == nullptr) continue;
    for (RangeView::Reader reader(viewed->view); reader.peek();) {
      size += written_bytes(*reader.next());
      if (size > kViewBytes) return false;
    }
  }
  return true;
}

std::size_t result_bytes(const CommandResult& result) {
  if (const auto* put = std::get_if<PutDone>(&result)) return size_bytes(put->previous);
  if (const auto* erase = std::get_if<DeleteDone>(&result)) return size_bytes(erase->previous);
  if (std::holds_alternative<SettingsChanged>(result)) return 64 * kSettings.size();
  const auto* done = std::get_if<TransactionDone>(&result);
  if (done == nullptr) return 0;
  std::size_t size = 0;
  for (const OperationResult& each : done->results) {
    constexpr std::size_t kFixed = 48;
    size += kFixed;
    if (const auto* put = std::get_if<PutResult>(&each)) size += size_bytes(put->previous);
    if (const auto* erase = std::get_if<DeleteResult>(&each)) size += size_bytes(erase->previous);
    if (const auto* get = std::get_if<GetResult>(&each)) size += size_bytes(get->items);
  }
  return size;
}

namespace {

// --- From bytes ---------------------------------------------------------------------------------

Result<OperationResult> read_operation_result(proto::OperationResult::Reader from) {
  switch (from.which()) {
    case proto::OperationResult::PUT: {
      const auto put = from.getPut();
      return PutResult{put.hasPrevious() ? read_item(put.getPrevious()) : ItemRef()};
    }
    case proto::OperationResult::DELETE: {
      const auto erase = from.getDelete();
      return DeleteResult{erase.getDeleted(), read_items(erase.getPrevious())};
    }
    case proto::OperationResult::GET: {
      const auto get = from.getGet();
      return GetResult{.items = read_items(get.getItems()),
                       .count = get.getCount(),
                       .more = get.getMore(),
                       .keys_only = get.getKeysOnly()};
    }
    case proto::OperationResult::VIEW: {
      Tree tree;
      for (const auto& item : from.getView().getItems()) {
        if (!valid_key(as_text(wire::as_view(item.getKey())))) return failure("a key is invalid");
        tree.put(read_item(item));
      }
      return ViewResult{RangeView(std::move(tree), {}, Revision(from.getView().getRevision()))};
    }
    case proto::OperationResult::NESTED_SUCCEEDED:
      return NestedResult{from.getNestedSucceeded()};
  }
  return failure("this version does not support this kind of result of an operation");
}

Result<CommandResult> read_transaction(proto::CommandResult::TransactionDone::Reader from) {
  TransactionDone done{.revision = Revision(from.getRevision()), .succeeded = from.getSucceeded()};
  for (const auto& each : from.getResults()) {
    auto result = TRY(read_operation_result(each));
    done.results.push_back(std::move(result));
  }
  return done;
}

Result<CommandResult> read_settings_changed(proto::CommandResult::Reader from) {
  const auto settings = TRY(read_settings(from.getSettingsChanged()));
  return SettingsChanged{settings};
}

Result<CommandResult> read_digest_judged(proto::CommandResult::Reader from) {
  const auto verdict = static_cast<DigestVerdict>(from.getDigestJudged());
  if (verdict > DigestVerdict::kObsolete) {
    return failure("this version does not support this kind of digest verdict");
  }
  return DigestJudged{verdict};
}

// Requires: `from` is an answer about leases.
CommandResult read_lease_result(proto::CommandResult::Reader from) {
  switch (from.which()) {
    case proto::CommandResult::LEASE_GRANTED: {
      const auto granted = from.getLeaseGranted();
      return LeaseGranted{LeaseId(granted.getLease()),
                          Duration(static_cast<Duration::rep>(granted.getTtlUs()))};
    }
    case proto::CommandResult::LEASE_REVOKED: {
      const auto revoked = from.getLeaseRevoked();
      return LeaseRevoked{Revision(revoked.getRevision()), revoked.getDeleted()};
    }
    case proto::CommandResult::LEASES_EXPIRED: {
      const auto expired = from.getLeasesExpired();
      return LeasesExpired{.revision = Revision(expired.getRevision()),
                           .count = expired.getCount(),
                           .deleted = expired.getDeleted()};
    }
    case proto::CommandResult::LEASES_REVOKED: {
      const auto revoked = from.getLeasesRevoked();
      return LeasesRevoked{.revision = Revision(revoked.getRevision()),
                           .count = revoked.getCount(),
                           .deleted = revoked.getDeleted()};
    }
    case proto::CommandResult::LEASE_UNKNOWN:
      return LeaseUnknown{};
    default:
      return LeasesFull{.but_for_reserve = from.isLeasesReserved()};
  }
}

// Requires: `from` is an answer about sessions.
CommandResult read_session_result(proto::CommandResult::Reader from) {
  switch (from.which()) {
    case proto::CommandResult::SESSION_OPENED: {
      const auto opened = from.getSessionOpened();
      return SessionOpened{SessionId(opened.getSession()),
                           Duration(static_cast<Duration::rep>(opened.getTtlUs()))};
    }
    case proto::CommandResult::SESSION_CLOSED:
      return SessionClosed{};
    case proto::CommandResult::SESSIONS_EXPIRED:
      return SessionsExpired{from.getSessionsExpired()};
    case proto::CommandResult::SESSION_UNKNOWN:
      return SessionUnknown{};
    case proto::CommandResult::SESSION_EXPIRED:
      return SessionExpired{};
    case proto::CommandResult::SESSION_OUT_OF_ORDER:
      return SessionOutOfOrder{from.getSessionOutOfOrder()};
    default:
      return SessionsFull{.but_for_reserve = from.isSessionsReserved()};
  }
}

// Requires: `from` is an answer about users, roles or rights.
Result<CommandResult> read_access_result(proto::CommandResult::Reader from) {
  if (from.isAccessChanged()) {
    const auto changed = from.getAccessChanged();
    return AccessChanged{as_string(changed.getName()), changed.getTokenNumber(),
                         changed.getEnabled()};
  }
  if (from.isDenied()) {
    const Right right{from.getDenied().getRight()};
    const auto keys = read_range(from.getDenied().getKeys());
    if (keys && right <= Right::kRoot)
      return Denied{right, as_string(from.getDenied().getUser()), *keys};
  } else if (const ChangeRefused::Reason reason{from.getChangeRefused().getReason()};
             reason <= ChangeRefused::Reason::kNotGranted) {
    return ChangeRefused{reason, as_string(from.getChangeRefused().getMessage())};
  }
  return failure("this version does not support this kind of refusal");
}

// Requires: `from` is an answer that only commands of Capability::kExtendedCommands have.
Result<CommandResult> read_extended_result(proto::CommandResult::Reader from) {
  if (from.isCompactionDone()) return CompactionDone{Revision(from.getCompactionDone())};
  if (from.isLoggedIn()) return LoggedIn{from.getLoggedIn()};
  const Unmet::Reason reason{from.getUnmet()};
  if (reason <= Unmet::Reason::kLeaseExists) return Unmet{reason};
  return failure("this version does not support this kind of refusal");
}

Result<CommandResult> read_quota_exceeded(proto::QuotaExceeded::Reader from) {
  const QuotaExceeded::Resource resource{from.getResource()};
  if (resource > QuotaExceeded::Resource::kSessions)
    return failure("this version does not support this kind of quota");
  return QuotaExceeded{resource, as_string(from.getSubject()), from.getUsed(), from.getLimit()};
}

DeleteDone read_delete_done(proto::CommandResult::DeleteDone::Reader done) {
  return {Revision(done.getRevision()), done.getDeleted(),
          done.hasPrevious() ? read_item(done.getPrevious()) : ItemRef()};
}

PutDone read_put_done(proto::CommandResult::PutDone::Reader done) {
  return {Revision(done.getRevision()),
          done.hasPrevious() ? read_item(done.getPrevious()) : ItemRef(), LeaseId(done.getLease())};
}

RangeDeleted read_range_deleted(proto::CommandResult::Reader from) {
  const auto done = from.getRangeDeleted();
  return {Revision(done.getRevision()), done.getDeleted()};
}

Result<CommandResult> read_result(proto::CommandResult::Reader from) {
  switch (from.which()) {
    case proto::CommandResult::PUT_DONE:
      return read_put_done(from.getPutDone());
    case proto::CommandResult::DELETE_DONE:
      return read_delete_done(from.getDeleteDone());
    case proto::CommandResult::RANGE_DELETED:
      return read_range_deleted(from);
    case proto::CommandResult::TRANSACTION_DONE:
      return read_transaction(from.getTransactionDone());
    case proto::CommandResult::CONDITION_FAILED:
      return ConditionFailed{Revision(from.getConditionFailed().getRevision()),
                             Revision(from.getConditionFailed().getModRevision())};
    case proto::CommandResult::LEASE_GRANTED:
    case proto::CommandResult::LEASE_REVOKED:
    case proto::CommandResult::LEASES_EXPIRED:
    case proto::CommandResult::LEASE_UNKNOWN:
    case proto::CommandResult::LEASES_FULL:
    case proto::CommandResult::LEASES_RESERVED:
    case proto::CommandResult::LEASES_REVOKED:
      return read_lease_result(from);
    case proto::CommandResult::SESSION_OPENED:
    case proto::CommandResult::SESSION_CLOSED:
    case proto::CommandResult::SESSIONS_EXPIRED:
    case proto::CommandResult::SESSION_UNKNOWN:
    case proto::CommandResult::SESSION_EXPIRED:
    case proto::CommandResult::SESSION_OUT_OF_ORDER:
    case proto::CommandResult::SESSIONS_FULL:
    case proto::CommandResult::SESSIONS_RESERVED:
      return read_session_result(from);
    case proto::CommandResult::QUOTA_SET:
      return QuotaSet{};
    case proto::CommandResult::QUOTA_EXCEEDED:
      return read_quota_exceeded(from.getQuotaExceeded());
    case proto::CommandResult::SETTINGS_CHANGED:
      return read_settings_changed(from);
    case proto::CommandResult::DIGEST_NOTED:
      return DigestNoted{from.getDigestNoted().getNumber(), from.getDigestNoted().getDigest()};
    case proto::CommandResult::DIGEST_JUDGED:
      return read_digest_judged(from);
    case proto::CommandResult::ACCESS_CHANGED:
    case proto::CommandResult::CHANGE_REFUSED:
    case proto::CommandResult::DENIED:
      return read_access_result(from);
    case proto::CommandResult::COMPACTION_DONE:
    case proto::CommandResult::LOGGED_IN:
    case proto::CommandResult::UNMET:
      return read_extended_result(from);
    case proto::CommandResult::COMPRESSION_CHANGED:
      return CompressionChanged{from.getCompressionChanged()};
    case proto::CommandResult::DICTIONARY_DROPPED:
      return DictionaryDropped{};
    case proto::CommandResult::OVER_QUOTA:
      return OverQuota{Revision(from.getOverQuota())};
    case proto::CommandResult::RESULT_TOO_LARGE:
      return ResultTooLarge{};
    case proto::CommandResult::INVALID_COMMAND:
      return InvalidCommand{};
  }
  return failure("this version does not support this kind of result");
}

}  // namespace

Bytes encode_result(const CommandResult& result) {
  constexpr std::size_t kFixed = 128;
  wire::FlatBuilder builder(0, kFixed + result_bytes(result));
  std::visit(ResultWriter{builder.init_root<proto::CommandResult>()}, result);
  return builder.finish();
}

Result<CommandResult> decode_result(const Bytes& bytes) {
  return wire::read_flat<proto::CommandResult>(
      bytes, [](proto::CommandResult::Reader from, const Bytes&) { return read_result(from); });
}

// Equal answers have equal encodings, because each answer can be encoded in only one way.
bool operator==(const CommandResult& a, const CommandResult& b) {
  return encode_result(a) == encode_result(b);
}

}  // namespace anchor::kv
