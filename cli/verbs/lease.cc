#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "cli/command/connection_options.h"
#include "cli/command/input.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/http_exchange.h"
#include "cli/http/lease_calls.h"
#include "cli/http/lease_keeper.h"
#include "cli/verbs/incomplete_results.h"
#include "cli/verbs/owners.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/kv/types/limits.h"

namespace anchor::cli {
namespace {

std::string milliseconds_text(std::uint64_t count) {
  return grouped(count) + " ms";
}

// Prints the reply as JSON, or with `print` for other formats.
template <typename Print>
VerbResult print_answer(const std::expected<Json, Failure>& answer, const Context& context,
                        const Print& print) {
  if (!answer) return std::unexpected(answer.error());
  if (context.options.format == OutputFormat::kJson) {
    print_json(*answer, context);
  } else {
    print(*answer);
  }
  return ExitCode::kOk;
}

void declare_id(Arguments& arguments, std::uint64_t& id) {
  arguments.number("id", "the lease's id", {.low = 1, .high = UINT64_MAX}, id).required();
}

struct GrantVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "lease grant", "grant a lease, and print its id",
      "anchorctl lease grant 30s                  expires after 30 s unless it is renewed\n"
      "anchorctl put here/node1 up --lease $(anchorctl lease grant 30s)"};
  void declare(Arguments& arguments) override {
    arguments
        .duration("ttl", "time until the lease expires unless it is renewed",
                  {.least = kv::kLeaseTtlLeast, .most = kv::kLeaseTtlMost}, ttl)
        .required();
  }
  VerbResult run(const Context& context) const override {
    return print_answer(
        ask_json(context.client, lease_grant(ttl)), context,
        [&](const Json& lease) { context.console.out << number_in(lease, "id") << "\n"; });
  }

  Duration ttl{};
};

struct RevokeVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "lease revoke", "end a lease or all of a user, delete their keys, and print the revision",
      "anchorctl lease revoke 77\n"
      "anchorctl lease revoke --user batch        shows how many would end, and asks\n"
      "anchorctl lease revoke --user-id 12 --yes  also for a removed user"};
  void declare(Arguments& arguments) override {
    arguments.number("id", "the lease's id", {.low = 1, .high = UINT64_MAX}, id);
    arguments.text("--user", "NAME",
                   "without an id: end all leases of this user, which needs root. To log in as "
                   "another, put --user before the verb too",
                   user);
    arguments.number("--user-id", "end all leases of the user with this id, as in 'quota list'",
                     {.low = 1}, user_id);
    arguments.flag("-y,--yes", "do not ask before all leases of a user end", yes);
  }
  Result<void> check(const GlobalOptions& /*options*/) const override {
    if (id && user_id) return failure("give a lease's id or --user-id, not both");
    if (id || user_id) return {};
    return user ? check_existing_name(*user) : failure("give a lease's id, or --user NAME");
  }
  std::optional<std::string> user_to_log_in() const override {
    return id || user_id ? user : std::nullopt;
  }
  VerbResult run(const Context& context) const override {
    const auto print_revision = [&](const Json& answer) {
      context.console.out << number_in(answer, "revision") << "\n";
    };
    if (id)
      return print_answer(ask_json(context.client, lease_revocation(*id)), context, print_revision);
    const std::uint64_t owner = TRY(confirmed_owner(context));
    const HttpRequestOut request{.method = io::HttpMethod::kDelete,
                                 .target = "/lease/owner/" + std::to_string(owner)};
    return print_answer(ask_json(context.client, request), context, print_revision);
  }

  // Returns the id of the user whose leases are to end.
  std::expected<std::uint64_t, Failure> confirmed_owner(const Context& context) const {
    // Only root may read the roles. Others must be denied, and not told that there is no lease.
    TRY(ask_json(context.client, {.target = "/auth/roles"}));
    const Json owner = TRY(user_id ? ask_for_owner("owner_id", *user_id, context)
                                   : ask_for_owner("owner", user.value_or(""), context));
    if (number_in(owner, "leases") == 0) {
      return std::unexpected(
          Failure{ExitCode::kNotFound, "found no lease of this user; nothing was revoked",
                  "'anchorctl quota list' shows who holds leases; a removed user needs --user-id"});
    }
    const std::string effect = leases_text(owner) + " of " + owner_text(owner, context);
    // A script that has lost a lease's id may have meant --user as its login, so it needs --yes.
    if (yes) {
      print_note("revoking " + effect, context);
    } else if (!asks_first(context.console) ||
               !confirmed("revoke " + effect + "?", context.console)) {
      return std::unexpected(Failure{ExitCode::kFailed, "not confirmed; " + effect + " remain",
                                     "use --yes to skip the question"});
    }
    return number_in(owner, "owner_id");
  }

  std::optional<std::uint64_t> id;
  std::optional<std::string> user;
  std::optional<std::uint64_t> user_id;
  bool yes = false;
};

struct KeepAliveVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "lease keepalive", "renew a lease",
      "anchorctl lease keepalive 77               once; exits 3 if it has ended\n"
      "anchorctl lease keepalive 77 --forever     until it ends, or Ctrl-C"};
  void declare(Arguments& arguments) override {
    declare_id(arguments, id);
    arguments.flag("--forever", "renew the lease three times per TTL, until it ends", forever);
  }
  VerbResult run(const Context& context) const override {
    const Json lease = TRY(ask_json(context.client, lease_renewal(id)));
    TRY(print_answer(lease, context, [&](const Json& kept) {
      context.console.out << milliseconds_text(number_in(kept, "ttl_ms")) << "\n";
    }));
    if (!forever) return ExitCode::kOk;
    context.console.out.flush();
    const Duration ttl = std::chrono::milliseconds(number_in(lease, "ttl_ms"));
    return std::unexpected(renew_until_expired(ttl, context));
  }

  // Renews the lease until a server reports that it has ended. This machine's clock cannot decide
  // that, because leases do not expire while there is no leader.
  Failure renew_until_expired(Duration ttl, const Context& context) const {
    LeaseKeeper::Renewal last;
    const auto note_change = [&](const LeaseKeeper::Renewal& renewal) {
      if (std::exchange(last, renewal).has_value() == renewal.has_value()) return;
      if (renewal) return print_note("the lease is renewed again", context);
      const Failure& failed = renewal.error();
      if (failed.code == ExitCode::kNotFound || failed.denied_finally()) return;
      print_note(failed.cause + "; trying again", context,
                 failed.met_other_cluster() ? failed.hint : "");
    };
    ClientOptions options = client_options(context.options, context.console);
    options.note = nullptr;
    LeaseKeeper keeper(std::move(options),
                       {.lease = id, .ttl = ttl, .persistent = true, .attempted = note_change});
    keeper.learn_endpoints();
    if (const auto started = keeper.start(); !started) return started.error();
    keeper.join();
    if (!last && (keeper.denied() || keeper.replaced())) return last.error();
    return {ExitCode::kNotFound, "the lease has expired or was revoked",
            "'anchorctl lease grant' grants a new lease"};
  }

  std::uint64_t id = 0;
  bool forever = false;
};

struct LeaseListVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "lease list", "show your leases; with the operate permission, all", "anchorctl lease list"};
  VerbResult run(const Context& context) const override {
    return print_answer(
        ask_json(context.client, {.target = "/lease"}), context, [&](const Json& answer) {
          std::vector<std::vector<Cell>> rows{
              {{.text = "ID", .right = true}, {.text = "TTL", .right = true}, {"OWNER"}}};
          for (const Json& lease : list_in(answer, "leases")) {
            rows.push_back({{.text = std::to_string(number_in(lease, "id")), .right = true},
                            {.text = milliseconds_text(number_in(lease, "ttl_ms")), .right = true},
                            {owner_text(lease, context)}});
          }
          print_table(rows, context);
        });
  }
};

struct ShowVerb final : Verb {
  static constexpr VerbHelp kHelp{"lease show", "show the remaining time and the keys of a lease",
                                  "anchorctl lease show 77"};
  void declare(Arguments& arguments) override {
    declare_id(arguments, id);
    partial.declare(arguments, "exit with 0 although the lease has more keys than are shown");
  }
  VerbResult run(const Context& context) const override {
    const Json answer = TRY(ask_json(context.client, {.target = "/lease/" + std::to_string(id)}));
    TRY(print_answer(answer, context, [&](const Json& lease) {
      std::vector<std::vector<Cell>> rows{
          {{"id"}, {std::to_string(number_in(lease, "id"))}},
          {{"ttl"}, {milliseconds_text(number_in(lease, "ttl_ms"))}},
          {{"remaining"}, {milliseconds_text(number_in(lease, "remaining_ms"))}}};
      if (lease.contains("owner_id")) rows.push_back({{"owner"}, {owner_text(lease, context)}});
      for (const Json& key : list_in(lease, "keys")) {
        const auto bytes =
            key.is_string() ? key.get<std::string>() : bytes_in(key, "key", "key_encoding");
        rows.push_back({{"key"}, {cell_text(bytes.value_or("?"), context.console)}});
      }
      print_table(rows, context);
    }));
    if (answer.value("more", Json(false)) != true) return ExitCode::kOk;
    return exit_code_for("the lease has further keys, which the server does not list", partial,
                         context);
  }

  std::uint64_t id = 0;
  Allowance partial = Allowance::partial();
};

struct OpenVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "session open", "open a session for writes over HTTP, and print its id",
      "anchorctl session open                     anchorctl opens its own sessions"};
  VerbResult run(const Context& context) const override {
    const HttpRequestOut request{
        .method = io::HttpMethod::kPost, .target = "/session", .harmless_twice = true};
    return print_answer(ask_json(context.client, request), context, [&](const Json& session) {
      context.console.out << number_in(session, "id") << "\n";
    });
  }
};

struct CloseVerb final : Verb {
  static constexpr VerbHelp kHelp{"session close",
                                  "close a session; further writes in it are refused",
                                  "anchorctl session close 12"};
  void declare(Arguments& arguments) override {
    arguments.number("id", "the session's id", {.low = 1}, id).required();
  }
  VerbResult run(const Context& context) const override {
    TRY(context.client.send(
        {.method = io::HttpMethod::kDelete, .target = "/session/" + std::to_string(id)}));
    if (context.options.format == OutputFormat::kJson) {
      print_json({{"closed", id}}, context);
    } else {
      context.console.out << "closed " << id << "\n";
    }
    return ExitCode::kOk;
  }

  std::uint64_t id = 0;
};

}  // namespace

Verbs lease_verbs() {
  return make_verbs<GrantVerb, KeepAliveVerb, RevokeVerb, LeaseListVerb, ShowVerb>();
}

Verbs session_verbs() {
  return make_verbs<OpenVerb, CloseVerb>();
}

}  // namespace anchor::cli
