#include "core/kv/commands/command.h"

namespace anchor::kv {
namespace {

struct CommandSize {
  static std::size_t of(const KeyRange& range) {
    return 32 + range.start.size() + (range.end ? range.end->size() : 0);
  }
  static std::size_t of(const std::vector<std::string>& prefixes) {
    std::size_t size = 0;
    for (const std::string& prefix : prefixes) size += 16 + prefix.size();
    return size;
  }
  static std::size_t of(const std::vector<Operation>& operations) {
    std::size_t size = 0;
    for (const Operation& operation : operations) {
      size += 80;
      if (const auto* put = std::get_if<PutOperation>(&operation)) {
        size += put->key.size() + put->value.size();
      } else if (const auto* erase = std::get_if<DeleteOperation>(&operation)) {
        size += of(erase->range);
      } else if (const auto* get = std::get_if<GetOperation>(&operation)) {
        size += of(get->range);
      } else if (const auto* view = std::get_if<ViewOperation>(&operation)) {
        size += of(view->range);
      } else {
        size += CommandSize()(std::get<Transaction>(operation));
      }
    }
    return size;
  }

  std::size_t operator()(const Put& put) const { return put.key.size() + put.value.size(); }
  std::size_t operator()(const Delete& erase) const { return erase.key.size(); }
  std::size_t operator()(const DeleteRange& erase) const { return of(erase.range); }
  std::size_t operator()(const Transaction& transaction) const {
    std::size_t size = 96 + of(transaction.success) + of(transaction.failure);
    for (const Compare& compare : transaction.compare) {
      const auto* bytes = std::get_if<Bytes>(&compare.with);
      size += 56 + compare.key.size() + (bytes == nullptr ? 0 : bytes->size());
      if (compare.range) size += of(*compare.range);
    }
    return size;
  }
  std::size_t operator()(const GrantLease& grant) const { return grant.id == LeaseId() ? 0 : 16; }
  std::size_t operator()(const RevokeLease&) const { return 0; }
  std::size_t operator()(const RevokeLeasesOf&) const { return 0; }
  std::size_t operator()(const SetPrefixQuota& quota) const { return 48 + quota.prefix.size(); }
  std::size_t operator()(const SetUserQuota& quota) const { return 48 + quota.user.size(); }
  std::size_t operator()(const ExpireLeases& expire) const { return 40 + 8 * expire.leases.size(); }
  std::size_t operator()(const OpenSession&) const { return 0; }
  std::size_t operator()(const CloseSession&) const { return 0; }
  std::size_t operator()(const ExpireSessions& expire) const { return 16 * expire.sessions.size(); }
  std::size_t operator()(const ChangeSettings& change) const { return 64 * change.values.size(); }
  std::size_t operator()(const ChangeAccess&) const { return 512; }
  std::size_t operator()(const CheckDigest&) const { return 0; }
  std::size_t operator()(const JudgeDigest&) const { return 32; }
  std::size_t operator()(const Compact&) const { return 0; }
  std::size_t operator()(const DropHistory&) const { return 0; }
  std::size_t operator()(const LogIn& login) const {
    return (login.renews != 0 ? 48 : 32) + login.token_hash.size();
  }
  std::size_t operator()(const ChangeCompression& change) const {
    const std::size_t size = 32 + (change.excluded ? of(*change.excluded) : 0);
    if (!change.changes_single_prefixes()) return size;
    return size + 32 + of(change.added) + of(change.removed);
  }
  std::size_t operator()(const AddDictionary& add) const { return 32 + add.bytes.size(); }
  std::size_t operator()(const DropDictionary&) const { return 0; }
  std::size_t operator()(const Recompress& recompress) const {
    std::size_t size = 8;
    for (const auto& each : recompress.values) size += 48 + each.key.size() + each.value.size();
    return size;
  }
};

}  // namespace

bool may_grow(const CommandBody& body) {
  if (const auto* transaction = std::get_if<Transaction>(&body)) return may_grow(*transaction);
  return std::holds_alternative<Put>(body) || std::holds_alternative<OpenSession>(body) ||
         std::holds_alternative<GrantLease>(body);
}

bool is_extended(const CommandBody& body) {
  if (const auto* transaction = std::get_if<Transaction>(&body)) return is_extended(*transaction);
  if (const auto* grant = std::get_if<GrantLease>(&body)) return grant->id != LeaseId();
  return std::holds_alternative<Compact>(body) || std::holds_alternative<LogIn>(body);
}

bool is_too_new_for(const CommandBody& body, const Settings& settings) {
  if (const auto* rules = std::get_if<ChangeCompression>(&body))
    return rules->changes_single_prefixes() && !settings.has(Capability::kPrefixChanges);
  if (std::holds_alternative<DropHistory>(body)) return !settings.has(Capability::kDropHistory);
  return !settings.has(Capability::kQuotas) && (std::holds_alternative<SetPrefixQuota>(body) ||
                                                std::holds_alternative<SetUserQuota>(body) ||
                                                std::holds_alternative<RevokeLeasesOf>(body));
}

bool refuses_share(const CommandResult& answer) {
  if (const auto* full = std::get_if<LeasesFull>(&answer)) return full->but_for_reserve;
  if (const auto* full = std::get_if<SessionsFull>(&answer)) return full->but_for_reserve;
  return std::holds_alternative<QuotaExceeded>(answer);
}

bool only_leaders_propose(const CommandBody& body) {
  return std::holds_alternative<ExpireSessions>(body) ||
         std::holds_alternative<ExpireLeases>(body) || std::holds_alternative<CheckDigest>(body) ||
         std::holds_alternative<JudgeDigest>(body) || std::holds_alternative<AddDictionary>(body) ||
         std::holds_alternative<DropDictionary>(body) || std::holds_alternative<Recompress>(body) ||
         std::holds_alternative<DropHistory>(body);
}

std::vector<ItemRef> items_in(const CommandResult& answer) {
  if (const auto* put = std::get_if<PutDone>(&answer)) return {put->previous};
  if (const auto* erase = std::get_if<DeleteDone>(&answer)) return {erase->previous};
  std::vector<ItemRef> items;
  const auto* done = std::get_if<TransactionDone>(&answer);
  if (done == nullptr) return items;
  for (const OperationResult& result : done->results) {
    if (const auto* put = std::get_if<PutResult>(&result)) items.push_back(put->previous);
    if (const auto* erase = std::get_if<DeleteResult>(&result))
      items.insert(items.end(), erase->previous.begin(), erase->previous.end());
    if (const auto* get = std::get_if<GetResult>(&result))
      items.insert(items.end(), get->items.begin(), get->items.end());
  }
  return items;
}

std::size_t command_bytes(const CommandBody& body) {
  return std::visit(CommandSize(), body);
}

std::optional<Command> command_to_apply(const Bytes& payload, std::uint64_t term) {
  auto command = decode_command(payload);
  if (!command) return std::nullopt;
  const auto* expire = std::get_if<ExpireLeases>(&command->body);
  if (expire != nullptr && expire->term != term) return std::nullopt;
  return *std::move(command);
}

}  // namespace anchor::kv
