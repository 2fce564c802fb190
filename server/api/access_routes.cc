#include "server/api/access_routes.h"

#include <algorithm>
#include <concepts>
#include <nlohmann/json.hpp>
#include <tuple>

#include "core/base/text.h"
#include "io/http/percent_encoding.h"
#include "io/tls/secrets.h"
#include "server/access/credentials.h"
#include "server/api/answer_parts.h"
#include "server/api/json_body.h"

namespace anchor::server {
namespace {

using OrderedJson = nlohmann::ordered_json;
using ParsedChange = std::expected<AccessRequest, ApiError>;

// --- Requests -----------------------------------------------------------------------------------

// The length of "/auth/users/" and of "/auth/roles/".
constexpr std::size_t kNameOffset = 12;

// Errors do not quote the path, where a token may stand by mistake.
ApiError bad_access_name() {
  return bad_request(
      "the name of a user or role has 1 to 64 letters, digits and ._@- and begins with a letter or "
      "digit; that of a user may also contain ':'");
}

// Returns whether a user or role may have this name, by anchor's rules or by etcd's.
bool may_exist(std::string_view name) {
  return kv::valid_etcd_name(name) && !io::contains_token(name);
}

std::expected<std::string, ApiError> name_in_path(std::string_view path) {
  const std::string_view encoded = path.substr(kNameOffset);
  std::string name = io::percent_decoded(encoded).value_or("");
  if (may_exist(name) && !encoded.contains('/')) return name;
  return std::unexpected(bad_access_name());
}

// Finds out whether all names in a change are valid by anchor's own rules.
struct HasOwnNames {
  static bool of_roles(const std::vector<std::string>& names) {
    return std::ranges::all_of(names, kv::valid_name);
  }
  bool operator()(const kv::SetRole& set) const { return kv::valid_name(set.role.name); }
  bool operator()(const kv::RemoveRole& remove) const { return kv::valid_name(remove.name); }
  bool operator()(const kv::AddUser& add) const { return of_roles(add.roles); }
  bool operator()(const kv::ChangeUser& change) const {
    return kv::valid_user_name(change.name) && (!change.roles || of_roles(*change.roles));
  }
  bool operator()(const kv::RemoveUser& remove) const { return kv::valid_user_name(remove.name); }
  bool operator()(const kv::AddToken& add) const { return kv::valid_user_name(add.user); }
  bool operator()(const kv::RevokeToken& revoke) const { return kv::valid_user_name(revoke.user); }
  bool operator()(const auto& /*without_names*/) const { return true; }
};

std::vector<std::string> read_names(JsonFields& fields, const char* list,
                                    bool (*valid)(std::string_view)) {
  std::vector<std::string> names;
  for (const io::JsonValue& element : fields.array(list)) {
    const auto* text = std::get_if<std::string_view>(&element.content);
    if (text == nullptr || !valid(*text) || names.size() == kv::kMaxRoles) {
      fields.check(list, failure("it must be a short list of valid names"));
      break;
    }
    names.emplace_back(*text);
  }
  return names;
}

// Reads {"prefix":...} or {"from":...,"to":...}.
kv::KeyRange read_key_range(JsonFields& fields) {
  const std::string encoding = fields.optional_text("key_encoding");
  if (!encoding.empty() && encoding != "base64")
    fields.check("key_encoding", failure("it must be base64"));
  const auto key = [&](const char* name) {
    const std::string text = fields.text(name);
    const std::optional<std::string> bytes = encoding.empty() ? text : base64_decoded(text);
    if (!bytes) fields.check(name, failure("it is not base64"));
    return bytes.value_or("");
  };
  if (!fields.has("from")) return kv::KeyRange::of_prefix(key("prefix"));
  kv::KeyRange range{.start = key("from")};
  if (fields.has("to")) range.end = key("to");
  if (range.empty()) fields.check("to", failure("the end of a range must come after its start"));
  return range;
}

std::vector<kv::KeyRange> read_key_ranges(JsonFields& fields, const char* list) {
  std::vector<kv::KeyRange> ranges;
  for (const io::JsonValue& element : fields.array(list)) {
    JsonFields inner(element, list + ("[" + std::to_string(ranges.size()) + "]."));
    ranges.push_back(read_key_range(inner));
    if (const auto error = inner.error()) fields.fail(error->message);
  }
  return ranges;
}

std::vector<kv::Right> read_rights(JsonFields& fields) {
  constexpr std::array kRights{kv::Right::kMonitor, kv::Right::kOperate, kv::Right::kBackup,
                               kv::Right::kRoot};
  std::vector<kv::Right> rights;
  for (const std::string& name : read_names(fields, "rights", kv::valid_name)) {
    const auto* right = std::ranges::find(kRights, name, right_name);
    if (right != kRights.end()) {
      rights.push_back(*right);
    } else {
      fields.check("rights",
                   failure(in_quotes(name) + " is not one of monitor, operate, backup and root"));
    }
  }
  return rights;
}

// Returns nullopt if the body is invalid.
std::optional<AccessRequest> read_user_body(JsonFields& fields, const std::string& name,
                                            bool creates) {
  AccessRequest parsed;
  std::optional<std::vector<std::string>> roles;
  if (fields.has("roles")) roles = read_names(fields, "roles", may_exist);
  if (fields.has("password")) parsed.password = fields.text("password");
  if (parsed.password && (parsed.password->empty() || parsed.password->size() > kMaxSecretBytes))
    return std::nullopt;
  if (creates) {
    parsed.wants_token = fields.has("token") ? fields.flag("token") : !parsed.password;
    parsed.command = {kv::AddUser{name, roles.value_or(std::vector<std::string>())}};
  } else if (fields.flag("remove_password")) {
    if (parsed.password) return std::nullopt;
    parsed.command = {kv::ChangeUser{name, roles, ""}};
  } else {
    if (!roles && !parsed.password) return std::nullopt;
    parsed.command = {kv::ChangeUser{name, roles}};
  }
  if (fields.error()) return std::nullopt;
  return parsed;
}

struct PasswordChange {
  UserPassword old;
  std::string password;
};

// The errors do not quote the body, which is read before its sender is known.
Result<PasswordChange> read_password_change(const io::HttpRequest& request) {
  constexpr std::size_t kMaxBodyBytes = 16 * kMaxSecretBytes;
  if (request.body.size() <= kMaxBodyBytes) {
    if (auto fields = read_json_body(request)) {
      PasswordChange change{{fields->text("user"), fields->text("old_password")},
                            fields->text("password")};
      const bool fits = !change.password.empty() && change.password.size() <= kMaxSecretBytes;
      if (fits && !fields->error()) return change;
    }
  }
  return failure(
      "the body must be a JSON object with the fields user, old_password and password (a string of "
      "1 to 1024 bytes)");
}

// --- Answers ------------------------------------------------------------------------------------

io::HttpResponse uncached(const OrderedJson& json) {
  io::HttpResponse response = json_answer(json);
  response.add_header("Cache-Control", "no-store");
  return response;
}

OrderedJson access_json(const kv::Role& role) {
  OrderedJson rights = OrderedJson::array();
  for (const kv::Right right : role.rights) rights.push_back(right_name(right));
  return {{"name", role.name},
          {"rights", rights},
          {"read", key_ranges_json(role.read)},
          {"write", key_ranges_json(role.write)}};
}

OrderedJson access_json(const kv::User& user) {
  OrderedJson ids = OrderedJson::array();
  for (const kv::Credential& token : user.tokens) ids.push_back(token.number);
  return {{"name", user.name},
          {"roles", user.roles},
          {"token_ids", ids},
          {"has_password", user.password.has_value()}};
}

// Returns a role with all rights of the user's roles.
kv::Role joint_role(const kv::Access& access, const kv::User& user) {
  kv::Role joint;
  for (const std::string& name : user.roles) {
    const kv::Role& role = *access.roles().at(name);
    joint.rights.insert(joint.rights.end(), role.rights.begin(), role.rights.end());
    joint.read.insert(joint.read.end(), role.read.begin(), role.read.end());
    joint.write.insert(joint.write.end(), role.write.begin(), role.write.end());
  }
  const auto tidy = [](auto& list, auto projection) {
    std::ranges::sort(list, {}, projection);
    list.erase(std::ranges::unique(list).begin(), list.end());
  };
  const auto bounds = [](const kv::KeyRange& range) { return std::tie(range.start, range.end); };
  tidy(joint.rights, std::identity());
  tidy(joint.read, bounds);
  tidy(joint.write, bounds);
  return joint;
}

// Renders the user or role with this name, or all of them if the name is empty.
template <typename T>
io::HttpResponse render_named(const kv::Access::ByName<T>& all, const std::string& kind,
                              const std::string& name) {
  if (const auto found = all.find(name); found != all.end())
    return uncached(access_json(*found->second));
  if (!name.empty()) {
    if (!(std::same_as<T, kv::User> ? kv::valid_user_name(name) : kv::valid_name(name)))
      return render_error(bad_access_name(), ErrorStyle::kJson);
    return render_error(change_refused({kv::ChangeRefused::Reason::kNotFound,
                                        "there is no " + kind + " " + in_quotes(name)}),
                        ErrorStyle::kJson);
  }
  OrderedJson list = OrderedJson::array();
  for (const auto& each : all) list.push_back(access_json(*each.second));
  return uncached({{kind + "s", std::move(list)}});
}

}  // namespace

OrderedJson key_ranges_json(const std::vector<kv::KeyRange>& ranges) {
  OrderedJson list = OrderedJson::array();
  for (const kv::KeyRange& range : ranges) {
    const bool has_end = range.end && !range.is_prefix();
    const bool text = valid_utf8(range.start) && (!has_end || valid_utf8(*range.end));
    const auto encoded = [text](const std::string& key) {
      return text ? key : base64(as_bytes(key));
    };
    OrderedJson json{{range.is_prefix() ? "prefix" : "from", encoded(range.start)}};
    if (has_end) json["to"] = encoded(*range.end);
    if (!text) json["key_encoding"] = "base64";
    list.push_back(std::move(json));
  }
  return list;
}

std::expected<ReplicaRequest, ApiError> parse_access_read(const io::HttpRequest& /*request*/,
                                                          const HttpTarget& target) {
  AccessAnswer answer{AccessAnswer::Subject::kStatus};
  if (target.path.starts_with("/auth/users")) answer.subject = AccessAnswer::Subject::kUsers;
  if (target.path.starts_with("/auth/roles")) answer.subject = AccessAnswer::Subject::kRoles;
  if (target.path.size() >= kNameOffset) {
    answer.name = TRY(name_in_path(target.path));
  }
  const bool status = answer.subject == AccessAnswer::Subject::kStatus;
  ReplicaRequest parsed;
  parsed.body = Read{.of = AccessState{status ? kv::Right::kUser : kv::Right::kRoot}};
  parsed.answer = {.large = !status,
                   .error_style = ErrorStyle::kJson,
                   .access = std::make_shared<AccessAnswer>(answer)};
  return parsed;
}

ParsedChange parse_access_switch(const io::HttpRequest& request, const HttpTarget& target) {
  auto fields = TRY(read_json_body(request));
  const bool enables = target.path == "/auth/enable";
  const bool accepts = enables && fields.flag("insecure_peers");
  AccessRequest parsed{.command = {kv::SwitchAccess{enables}},
                       .needs_secure_peers = enables && !accepts,
                       .accepts_insecure_peers = accepts};
  if (auto error = fields.error()) return std::unexpected(*std::move(error));
  return parsed;
}

ParsedChange parse_user_change(const io::HttpRequest& request, const HttpTarget& target) {
  const auto name = TRY(name_in_path(target.path));
  if (request.method == io::HttpMethod::kDelete) return AccessRequest{{kv::RemoveUser{name}}};
  const bool creates = request.method == io::HttpMethod::kPost;
  if (creates && !kv::valid_user_name(name)) return std::unexpected(bad_access_name());
  auto fields = read_json_body(request);
  if (!fields && fields.error().status == 415) return std::unexpected(std::move(fields.error()));
  if (auto parsed = fields ? read_user_body(*fields, name, creates) : std::nullopt)
    return *std::move(parsed);
  // The parser's own errors quote the body, which may contain a password.
  return std::unexpected(bad_request(
      std::string("the body must be a JSON object with ") + (creates ? "any" : "at least one") +
      " of these fields: roles (a list of valid names), password (a string of 1 to 1024 bytes), " +
      (creates ? "token (true or false)" : "remove_password (true, instead of password)")));
}

ParsedChange parse_token_change(const io::HttpRequest& request, const HttpTarget& target) {
  const std::size_t end = target.path.find("/tokens", kNameOffset);
  const auto name = TRY(name_in_path(target.path.substr(0, end)));
  const std::string_view rest = target.path.substr(end + std::string_view("/tokens").size());
  if (rest.empty()) return AccessRequest{.command = {kv::AddToken{name, {}}}, .wants_token = true};
  const auto id = parse_number(rest.substr(1), 1, io::kLastNumber);
  if (id && request.method == io::HttpMethod::kDelete)
    return AccessRequest{{kv::RevokeToken{name, *id}}};
  return std::unexpected(bad_request("a token is revoked by its id, " + number_from(1)));
}

ParsedChange parse_role_change(const io::HttpRequest& request, const HttpTarget& target) {
  // Room for the largest role, even if each byte of its keys is escaped.
  constexpr std::size_t kMaxBodyBytes = 16 * kv::kMaxRoleBytes;
  const auto name = TRY(name_in_path(target.path));
  if (request.method == io::HttpMethod::kDelete) return AccessRequest{{kv::RemoveRole{name}}};
  if (request.body.size() > kMaxBodyBytes)
    return std::unexpected(too_large("the JSON of a role has at most 256 KiB"));
  auto fields = TRY(read_json_body(request));
  if (fields.has("name") && fields.text("name") != name)
    fields.check("name", failure("it differs from the name in the path"));
  kv::Role role{name, read_rights(fields), read_key_ranges(fields, "read"),
                read_key_ranges(fields, "write")};
  if (auto error = fields.error()) return std::unexpected(*std::move(error));
  return AccessRequest{{kv::SetRole{std::move(role)}}};
}

ParsedChange parse_own_change(const io::HttpRequest& request, const HttpTarget& target) {
  if (target.path == "/auth/token") {
    return AccessRequest{.command = {kv::ReplaceOwnToken{}}, .wants_token = true};
  }
  auto change = read_password_change(request);
  if (!change) return std::unexpected(bad_request(change.error().message));
  return AccessRequest{{kv::ChangeOwnPassword{}}, std::move(change->password)};
}

Result<std::optional<std::string>> old_password_in(const io::HttpRequest& request) {
  const auto change = TRY(read_password_change(request));
  return authorization_with(change.old);
}

std::optional<ApiError> check_names(const AccessRequest& request, const kv::Store& store) {
  if (store.settings().follows_etcd() || std::visit(HasOwnNames(), request.command.change) ||
      store.access().has_etcd_names()) {
    return std::nullopt;
  }
  return bad_access_name();
}

ReplicaRequest with_secrets(AccessRequest request, const std::string& password_hash) {
  const std::string token = request.wants_token ? io::new_token() : "";
  const std::string token_hash = request.wants_token ? io::sha256(token) : "";
  auto& change = request.command.change;
  if (auto* user = std::get_if<kv::AddUser>(&change)) {
    user->token_hash = token_hash;
    user->password_hash = password_hash;
  } else if (auto* added = std::get_if<kv::AddToken>(&change)) {
    added->hash = token_hash;
  } else if (auto* replaced = std::get_if<kv::ReplaceOwnToken>(&change)) {
    replaced->hash = token_hash;
  } else if (auto* own = std::get_if<kv::ChangeOwnPassword>(&change)) {
    own->hash = password_hash;
  } else if (request.password) {
    std::get<kv::ChangeUser>(change).password_hash = password_hash;
  }
  ReplicaRequest write = json_write(std::move(request.command));
  write.answer.access = std::make_shared<AccessAnswer>(
      AccessAnswer{.subject = AccessAnswer::Subject::kChange, .token = token});
  return write;
}

io::HttpResponse render(const AccessRead& read, const AnswerOptions& options) {
  const AccessAnswer& wanted = *options.access;
  if (wanted.subject == AccessAnswer::Subject::kUsers)
    return render_named(read.access.users(), "user", wanted.name);
  if (wanted.subject == AccessAnswer::Subject::kRoles)
    return render_named(read.access.roles(), "role", wanted.name);
  return render_own_access(read);
}

io::HttpResponse render_own_access(const AccessRead& read) {
  const kv::User* user = read.access.user_of(read.caller);
  OrderedJson json{{"enabled", read.access.enabled()},
                   {"feature_level", read.feature_level},
                   {"user", user != nullptr ? OrderedJson(user->name) : OrderedJson()},
                   {"roles", user != nullptr ? user->roles : std::vector<std::string>()}};
  if (user == nullptr) return uncached(json);
  json.update(access_json(joint_role(read.access, *user)));
  json.erase("name");
  return uncached(json);
}

io::HttpResponse render(const kv::AccessChanged& changed, const AnswerOptions& options) {
  if (changed.name.empty()) return uncached({{"enabled", changed.enabled}});
  if (changed.token_number == 0 || !options.access) return uncached({{"name", changed.name}});
  return uncached({{"name", changed.name},
                   {"token", options.access->token},
                   {"token_id", changed.token_number}});
}

}  // namespace anchor::server
