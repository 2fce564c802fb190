#include "sim/trace/request_grammar.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "core/kv/tables/numbered_table.h"
#include "sim/world/unnamed_members.h"

namespace anchor::sim {
namespace {

template <std::size_t N>
using Keywords = std::array<std::string_view, N>;

void describe_part(Syntax& syntax, kv::Transaction& transaction);

// A token stands in a trace as the number with which its hash begins.
void convert_token(Syntax& syntax, std::string& hash) {
  std::uint64_t number = hash.empty() ? 0 : kv::number_at(hash);
  syntax.convert(number);
  hash.clear();
  kv::append_number(hash, number);
  hash.resize(kv::kTokenHashBytes);
}

void token_operand(Syntax& syntax, std::string& hash) {
  if (syntax.at_operands()) convert_token(syntax, hash);
}

void key_operand(Syntax& syntax, std::string& key) {
  syntax.operand(key);
  if (syntax.reads() && !kv::valid_key(key)) Syntax::fail("a key has 1 to 4,096 bytes");
}

void name_operand(Syntax& syntax, std::string& name,
                  bool (*valid)(std::string_view) = kv::valid_user_name) {
  syntax.operand(name);
  if (syntax.reads() && !valid(name)) Syntax::fail(word_of(name, true) + " is not a valid name");
}

void convert_roles(Syntax& syntax, std::vector<std::string>& roles) {
  std::string list;
  for (const std::string& role : roles) list += (list.empty() ? "" : ",") + role;
  syntax.convert(list);
  roles.clear();
  for (std::size_t at = 0; at < list.size(); at += roles.back().size() + 1) {
    roles.push_back(list.substr(at, list.find(',', at) - at));
    if (!kv::valid_name(roles.back()))
      Syntax::fail(word_of(roles.back(), true) + " is not a valid name");
  }
}

// --- Keys ---------------------------------------------------------------------------------------

void describe_condition(Syntax& syntax, kv::Condition& condition) {
  syntax.flag("if-absent", condition, kv::IfAbsent{});
  syntax.flag("if-present", condition, kv::IfPresent{});
  syntax.option_with("if-revision", std::holds_alternative<kv::IfModRevision>(condition), [&] {
    if (std::holds_alternative<kv::IfAbsent>(condition) ||
        std::holds_alternative<kv::IfPresent>(condition))
      syntax.note_conflict("if-revision");
    if (syntax.reads()) condition = kv::IfModRevision{};
    kv::Revision& revision = std::get<kv::IfModRevision>(condition).revision;
    syntax.convert(revision);
    if (revision == kv::Revision()) Syntax::fail("revisions begin with 1; use if-absent");
  });
}

// Only servers compress values, so these are only written, for reports.
void value_operand(Syntax& syntax, Bytes& value, bool compressed) {
  if (!compressed) return syntax.operand(value);
  const kv::CompressedValue header(value.view());
  std::string text = std::to_string(header.plain_size()) + "-bytes-with-dictionary-" +
                     std::to_string(header.dictionary());
  syntax.operand(text);
}

void describe_part(Syntax& syntax, kv::Put& put) {
  key_operand(syntax, put.key);
  value_operand(syntax, put.value, put.compressed);
  describe_condition(syntax, put.condition);
  syntax.flag("previous", put.want_previous);
  syntax.option("lease", put.lease);
  syntax.option("ttl", put.ttl);
}

void describe_part(Syntax& syntax, kv::Delete& erase) {
  key_operand(syntax, erase.key);
  describe_condition(syntax, erase.condition);
  syntax.flag("previous", erase.want_previous);
}

void describe_part(Syntax& syntax, kv::PutOperation& put) {
  key_operand(syntax, put.key);
  value_operand(syntax, put.value, put.compressed);
  syntax.flag("previous", put.want_previous);
  syntax.option("lease", put.lease);
  syntax.flag("keep-value", put.keeps_value);
  syntax.flag("keep-lease", put.keeps_lease);
}

void describe_part(Syntax& syntax, kv::DeleteOperation& erase) {
  syntax.operand(erase.range);
  syntax.flag("previous", erase.want_previous);
}

void describe_part(Syntax& syntax, kv::GetOperation& get) {
  syntax.operand(get.range);
  syntax.option("limit", get.limit);
  syntax.flag("keys-only", get.keys_only);
  syntax.flag("reverse", get.reverse);
}

void describe_part(Syntax& syntax, kv::ViewOperation& view) {
  syntax.operand(view.range);
  syntax.option("revision", view.revision);
}

void describe_part(Syntax& syntax, kv::Operation& operation) {
  if (syntax.at_operands()) {
    static const std::array<kv::Operation, 5> kEmpty{kv::PutOperation(), kv::DeleteOperation(),
                                                     kv::GetOperation(), kv::ViewOperation(),
                                                     kv::Transaction()};
    std::size_t kind = operation.index();
    syntax.choose(kind, Keywords<5>{"put", "delete", "get", "view", "txn"});
    if (syntax.reads()) operation = kEmpty.at(kind);
  }
  std::visit([&](auto& part) { describe_part(syntax, part); }, operation);
}

void describe_part(Syntax& syntax, kv::Compare& compare) {
  using enum kv::CompareTarget;
  if (!syntax.at_operands()) return;
  if (syntax.next_is("keys", compare.range.has_value())) {
    syntax.convert(syntax.reads() ? compare.range.emplace() : *compare.range);
  } else {
    key_operand(syntax, compare.key);
  }
  syntax.choose(compare.target, Keywords<7>{"version", "created", "modified", "lease", "value",
                                            "exists", "etcd-lease"});
  syntax.choose(compare.compare, Keywords<4>{"=", "!=", "<", ">"});
  if (compare.target == kValue)
    return syntax.convert(syntax.reads() ? compare.with.emplace<Bytes>()
                                         : std::get<Bytes>(compare.with));
  auto& number = std::get<std::uint64_t>(compare.with);
  if (compare.target == kCreateRevision || compare.target == kModRevision ||
      compare.target == kLease) {
    number = syntax.named(
        compare.target == kLease ? Names::Subject::kLease : Names::Subject::kRevision, number);
  } else {
    syntax.convert(number, 0, compare.target == kExists ? 1 : UINT64_MAX);
  }
}

void describe_part(Syntax& syntax, kv::Transaction& transaction) {
  syntax.list("if", transaction.compare, [&](kv::Compare& part) { describe_part(syntax, part); });
  const auto operation = [&](kv::Operation& part) { describe_part(syntax, part); };
  syntax.list("then", transaction.success, operation);
  syntax.list("else", transaction.failure, operation);
}

// --- Users and roles ----------------------------------------------------------------------------

void describe_part(Syntax& syntax, kv::SetRole& set) {
  name_operand(syntax, set.role.name, kv::valid_name);
  syntax.list("rights", set.role.rights, [&](kv::Right& right) {
    if (!syntax.at_operands()) return;
    constexpr auto kFirst = static_cast<std::size_t>(kv::Right::kMonitor);
    std::size_t number = static_cast<std::size_t>(right) - kFirst;
    syntax.choose(number, Keywords<4>{"monitor", "operate", "backup", "root"});
    right = static_cast<kv::Right>(kFirst + number);
  });
  const auto keys = [&](kv::KeyRange& range) {
    syntax.operand(range);
    if (range.empty()) Syntax::fail("the range is empty");
  };
  syntax.list("read", set.role.read, keys);
  syntax.list("write", set.role.write, keys);
}

void describe_part(Syntax& syntax, kv::AddUser& add) {
  name_operand(syntax, add.name);
  syntax.option_with("roles", !add.roles.empty(), [&] { convert_roles(syntax, add.roles); });
  syntax.option_with("token", !add.token_hash.empty(),
                     [&] { convert_token(syntax, add.token_hash); });
  syntax.option("password", add.password_hash);
}

void describe_part(Syntax& syntax, kv::ChangeUser& change) {
  name_operand(syntax, change.name);
  syntax.option_with("roles", change.roles.has_value(), [&] {
    convert_roles(syntax, syntax.reads() ? change.roles.emplace() : *change.roles);
  });
  syntax.option("password", change.password_hash);
}

void describe_part(Syntax& syntax, kv::RemoveRole& remove) {
  name_operand(syntax, remove.name, kv::valid_name);
}
void describe_part(Syntax& syntax, kv::RemoveUser& remove) {
  name_operand(syntax, remove.name);
}
void describe_part(Syntax& syntax, kv::RecoverRoot& recover) {
  token_operand(syntax, recover.token_hash);
}
void describe_part(Syntax& syntax, kv::ChangeOwnPassword& change) {
  syntax.operand(change.hash);
}
void describe_part(Syntax& syntax, kv::ReplaceOwnToken& replace) {
  token_operand(syntax, replace.hash);
}

void describe_part(Syntax& syntax, kv::AddRole& add) {
  name_operand(syntax, add.name, kv::valid_name);
}
void describe_part(Syntax& /*syntax*/, kv::EnableForRoot& /*enable*/) {}

void describe_part(Syntax& syntax, kv::GrantRole& grant) {
  name_operand(syntax, grant.user);
  name_operand(syntax, grant.name, kv::valid_name);
  syntax.flag("revoke", grant.granted, false);
}

void describe_part(Syntax& syntax, kv::GrantKeys& grant) {
  name_operand(syntax, grant.name, kv::valid_name);
  syntax.operand(grant.keys);
  if (grant.keys.empty()) Syntax::fail("the range is empty");
  syntax.flag("reads", grant.reads);
  syntax.flag("writes", grant.writes);
}

void describe_part(Syntax& syntax, kv::AddToken& add) {
  name_operand(syntax, add.user);
  token_operand(syntax, add.hash);
}

void describe_part(Syntax& syntax, kv::RevokeToken& revoke) {
  name_operand(syntax, revoke.user);
  syntax.operand(revoke.number);
}

void describe_part(Syntax& syntax, kv::SwitchAccess& change) {
  if (syntax.at_operands()) syntax.choose(change.enabled, Keywords<2>{"off", "on"});
}

void describe_part(Syntax& syntax, kv::ChangeAccess& change) {
  std::visit([&](auto& part) { describe_part(syntax, part); }, change.change);
  syntax.flag("as-etcd", change.as_etcd);
}

void describe_part(Syntax& syntax, kv::LogIn& login) {
  token_operand(syntax, login.token_hash);
  syntax.option("now", login.now_s);
  syntax.option("until", login.expires_s);
  syntax.option("renews", login.renews);
}

// --- Other commands -----------------------------------------------------------------------------

void describe_part(Syntax& syntax, kv::DeleteRange& erase) {
  syntax.operand(erase.range);
}
void describe_part(Syntax& syntax, kv::CloseSession& close) {
  syntax.operand(close.id);
}
void describe_part(Syntax& syntax, kv::RevokeLease& revoke) {
  syntax.operand(revoke.id);
}
void describe_part(Syntax& syntax, kv::Compact& compact) {
  syntax.operand(compact.revision);
}

void describe_part(Syntax& syntax, kv::GrantLease& grant) {
  syntax.operand(grant.ttl);
  syntax.option("id", grant.id);
}

void describe_part(Syntax& syntax, kv::ChangeSettings& change) {
  if (!syntax.at_operands()) return;
  Keywords<kv::kSettings.size()> names;
  std::ranges::transform(kv::kSettings, names.begin(), &kv::Setting::name);
  for (std::size_t i = 0; i == 0 || syntax.next_is("and", i < change.values.size()); ++i) {
    kv::SettingValue& each = syntax.reads() ? change.values.emplace_back() : change.values.at(i);
    auto number = static_cast<std::size_t>(std::ranges::find(names, each.name) - names.begin());
    syntax.choose(number, names);
    each.name = names.at(number);
    syntax.convert(each.value);
  }
}

void describe_part(Syntax& syntax, kv::ChangeCompression& change) {
  std::vector<std::string> prefixes = change.excluded.value_or(std::vector<std::string>());
  bool nothing = change.excluded && prefixes.empty();
  syntax.list("exclude", prefixes, [&](std::string& prefix) { syntax.operand(prefix); });
  syntax.flag("exclude-nothing", nothing);
  if (nothing && !prefixes.empty()) Syntax::fail("'exclude-nothing' contradicts 'exclude'");
  if (nothing || !prefixes.empty()) change.excluded = std::move(prefixes);
  syntax.list("add", change.added, [&](std::string& prefix) { syntax.operand(prefix); });
  syntax.list("remove", change.removed, [&](std::string& prefix) { syntax.operand(prefix); });
  syntax.flag("retire", change.retires_dictionaries);
}

void describe_limit(Syntax& syntax, std::string_view name, std::optional<std::uint64_t>& limit) {
  syntax.option_with(name, limit.has_value(), [&] {
    if (syntax.reads()) limit = kv::kUnlimited;
    if (!syntax.next_is("none", limit == kv::kUnlimited)) syntax.convert(*limit);
  });
}

void describe_part(Syntax& syntax, kv::SetPrefixQuota& quota) {
  syntax.operand(quota.prefix);
  describe_limit(syntax, "bytes", quota.bytes);
  describe_limit(syntax, "keys", quota.keys);
}

void describe_part(Syntax& syntax, kv::SetUserQuota& quota) {
  syntax.operand(quota.user);
  describe_limit(syntax, "leases", quota.leases);
  describe_limit(syntax, "sessions", quota.sessions);
}

void describe_part(Syntax& syntax, kv::RevokeLeasesOf& revoke) {
  std::uint64_t owner = revoke.owner.value();
  syntax.operand(owner);
  revoke.owner = UserId(owner);
}

// Commands of the servers themselves are only written, for reports.
template <typename Part>
  requires std::same_as<Part, kv::AddDictionary> || std::same_as<Part, kv::DropDictionary>
void describe_part(Syntax& syntax, Part& part) {
  syntax.operand(part.number);
}

void describe_part(Syntax& syntax, kv::DropHistory& drop) {
  syntax.operand(drop.through);
}

void describe_part(Syntax& syntax, kv::Recompress& recompress) {
  for (kv::Recompress::Value& each : recompress.values) syntax.operand(each.key);
}

void describe_part(Syntax& syntax, kv::ExpireLeases& expire) {
  for (kv::LeaseId& id : expire.leases) syntax.operand(id);
}

void describe_part(Syntax& syntax, kv::ExpireSessions& expire) {
  for (kv::ExpireSessions::Idle& idle : expire.sessions) syntax.operand(idle.id);
}

template <typename Part>
  requires std::same_as<Part, kv::OpenSession> || std::same_as<Part, kv::CheckDigest> ||
           std::same_as<Part, kv::JudgeDigest> || std::same_as<Part, raft::MoveServer>
void describe_part(Syntax& /*syntax*/, Part& /*part*/) {}

// The number of a session's write counts from the last one that was answered, so that the writes
// stay in order when lines are removed.
void describe_session(Syntax& syntax, std::optional<kv::SessionWrite>& write) {
  syntax.option_with("session", write.has_value(), [&] {
    if (syntax.reads()) write.emplace();
    syntax.convert(write->session);
    const Names* names = syntax.names();
    const std::uint64_t last = names != nullptr ? names->last_sequence(write->session) : 0;
    if (syntax.next_is("again", names != nullptr && write->sequence == last)) {
      write->sequence = last;
    } else if (syntax.next_is("number", names == nullptr || write->sequence != last + 1)) {
      syntax.convert(write->sequence);
    } else {
      write->sequence = last + 1;
    }
  });
}

void describe_part(Syntax& syntax, kv::Command& command) {
  std::visit([&](auto& part) { describe_part(syntax, part); }, command.body);
  constexpr std::size_t kLastThatWritesKeys = 3;
  if (command.body.index() <= kLastThatWritesKeys) describe_session(syntax, command.session);
}

// --- Other requests -----------------------------------------------------------------------------

void describe_part(Syntax& syntax, Read& read) {
  if (auto* key = std::get_if<std::string>(&read.of)) key_operand(syntax, *key);
  if (auto* range = std::get_if<kv::KeyRange>(&read.of)) syntax.operand(*range);
  if (auto* shared = std::get_if<ReadTransaction>(&read.of)) {
    kv::Transaction transaction = **shared;
    describe_part(syntax, transaction);
    if (!kv::only_reads(transaction)) Syntax::fail("read-txn takes only gets and views; use txn");
    *shared = std::make_shared<const kv::Transaction>(std::move(transaction));
  }
  if (auto* state = std::get_if<AccessState>(&read.of)) {
    syntax.option_with("needs", state->right != kv::Right::kRoot, [&] {
      syntax.choose(state->right, Keywords<8>{"user", "owner", "read", "write", "monitor",
                                              "operate", "backup", "root"});
    });
  }
  if (std::holds_alternative<AllLeases>(read.of) || std::holds_alternative<AccessState>(read.of))
    return;
  syntax.flag("by-lease", read.consistency, Consistency::kLease);
  syntax.flag("stale", read.consistency, Consistency::kStale);
  if (std::holds_alternative<ReadTransaction>(read.of)) return;
  syntax.option("max-age", read.max_staleness);
  syntax.option("min-revision", read.min_revision);
  syntax.option("revision", read.at_revision);
  if (read.at_revision == kv::Revision()) Syntax::fail("revisions begin with 1");
  if (!std::holds_alternative<kv::KeyRange>(read.of)) return;
  syntax.option("examines", read.examined_keys);
  syntax.flag("folders", read.accepts_parts);
}

void describe_part(Syntax& syntax, kv::LeaseQuery& query) {
  syntax.operand(query.id);
}

void describe_part(Syntax& syntax, AcquireLock& lock) {
  name_operand(syntax, lock.name, kv::valid_name);
  syntax.option("ttl", lock.ttl, 10s);
  syntax.option("wait", lock.wait);
  if (!kv::valid_ttl(lock.ttl)) Syntax::fail("a lock's ttl is at least 1s");
}

void describe_part(Syntax& syntax, ReleaseLock& release) {
  name_operand(syntax, release.name, kv::valid_name);
  if (syntax.at_operands())
    release.token = kv::Revision(syntax.named(Names::Subject::kToken, release.token.value()));
}

void describe_part(Syntax& syntax, raft::AddServer& add) {
  syntax.operand(add.id);
  if (is_unnamed(add.id)) {
    add = addition_of_unnamed(add.id, add.learner);
    return syntax.flag("learner", add.learner);
  }
  add.address = first_address_of(add.id);
  add.http_address = http_address_of(add.id);
  syntax.option_with("token", add.join_token != 1, [&] { syntax.convert(add.join_token, 1); });
  syntax.flag("learner", add.learner);
}

void describe_part(Syntax& syntax, raft::RemoveServer& remove) {
  syntax.operand(remove.id);
  syntax.flag("force", remove.force);
}

void describe_part(Syntax& syntax, raft::PromoteServer& promote) {
  syntax.operand(promote.id);
}
void describe_part(Syntax& syntax, raft::TransferLeadership& transfer) {
  syntax.option("to", transfer.target);
}

void describe_part(Syntax& syntax, raft::AdminRequest& request) {
  std::visit([&](auto& part) { describe_part(syntax, part); }, request);
}

template <typename Variant>
std::string_view verb_among(const Keywords<std::variant_size_v<Variant>>& verbs,
                            const Variant& variant) {
  return verbs.at(variant.index());
}

}  // namespace

void describe(Syntax& syntax, RequestBody& body) {
  std::visit([&](auto& part) { describe_part(syntax, part); }, body);
}

std::string_view verb_of(const RequestBody& body) {
  if (const auto* command = std::get_if<kv::Command>(&body)) {
    if (const auto* access = std::get_if<kv::ChangeAccess>(&command->body)) {
      return verb_among({"role-set", "role-remove", "user-add", "user-set", "user-remove",
                         "token-add", "token-revoke", "recover-root", "access", "own-password",
                         "own-token", "role-add", "user-grant", "role-grant", "access-for-root"},
                        access->change);
    }
    return verb_among({"put",
                       "delete",
                       "delete-range",
                       "txn",
                       "session-open",
                       "session-close",
                       "expire-sessions",
                       "set",
                       "check-digest",
                       "judge-digest",
                       "grant",
                       "revoke",
                       "expire-leases",
                       "",
                       "compact",
                       "log-in",
                       "compression",
                       "add-dictionary",
                       "drop-dictionary",
                       "recompress",
                       "drop-history",
                       "quota",
                       "user-quota",
                       "revoke-all"},
                      command->body);
  }
  if (const auto* read = std::get_if<Read>(&body))
    return verb_among({"get", "list", "leases", "users", "read-txn"}, read->of);
  if (const auto* query = std::get_if<kv::LeaseQuery>(&body))
    return query->keep_alive ? "keep-alive" : "lease";
  if (const auto* admin = std::get_if<raft::AdminRequest>(&body))
    return verb_among({"add", "register-address", "remove", "promote", "transfer"}, *admin);
  return std::holds_alternative<AcquireLock>(body) ? "lock" : "unlock";
}

const std::vector<RequestBody>& request_prototypes() {
  static const std::vector<RequestBody> kAll = [] {
    std::vector<RequestBody> all{Read{""},
                                 Read{kv::KeyRange()},
                                 Read{AllLeases()},
                                 Read{AccessState()},
                                 Read{std::make_shared<const kv::Transaction>()},
                                 kv::LeaseQuery{{}, false},
                                 kv::LeaseQuery{{}, true},
                                 AcquireLock{"", 10s},
                                 ReleaseLock()};
    for (kv::CommandBody body : std::vector<kv::CommandBody>{
             kv::Put(), kv::Delete(), kv::DeleteRange(), kv::Transaction(), kv::OpenSession(),
             kv::CloseSession(), kv::ChangeSettings(), kv::GrantLease(), kv::RevokeLease(),
             kv::Compact(), kv::LogIn(), kv::ChangeCompression(), kv::SetPrefixQuota(),
             kv::SetUserQuota(), kv::RevokeLeasesOf()}) {
      all.emplace_back(kv::Command(std::move(body)));
    }
    for (kv::ChangeAccess change : std::vector<kv::ChangeAccess>{{kv::SetRole()},
                                                                 {kv::RemoveRole()},
                                                                 {kv::AddUser()},
                                                                 {kv::ChangeUser()},
                                                                 {kv::RemoveUser()},
                                                                 {kv::AddToken()},
                                                                 {kv::RevokeToken()},
                                                                 {kv::RecoverRoot()},
                                                                 {kv::SwitchAccess()},
                                                                 {kv::ChangeOwnPassword()},
                                                                 {kv::ReplaceOwnToken()},
                                                                 {kv::AddRole()},
                                                                 {kv::GrantRole()},
                                                                 {kv::GrantKeys()},
                                                                 {kv::EnableForRoot()}}) {
      all.emplace_back(kv::Command(std::move(change)));
    }
    raft::AddServer add;
    add.join_token = 1;
    for (raft::AdminRequest admin : std::vector<raft::AdminRequest>{
             add, raft::RemoveServer(), raft::PromoteServer(), raft::TransferLeadership()}) {
      all.emplace_back(std::move(admin));
    }
    return all;
  }();
  return kAll;
}

}  // namespace anchor::sim
