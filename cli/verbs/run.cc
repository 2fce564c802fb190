#include <algorithm>
#include <csignal>
#include <map>
#include <optional>
#include <utility>

#include "cli/command/child_environment.h"
#include "cli/command/connection_options.h"
#include "cli/config/key_names.h"
#include "cli/config/registration.h"
#include "cli/process/wrapper.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/kv/commands/transaction.h"
#include "core/kv/types/limits.h"
#include "core/replica/locks/locks.h"

namespace anchor::cli {
namespace {

struct ServiceOptions {
  std::vector<std::string> command;
  config::VariableRules variables;  // without a key_prefix, there are no settings
  std::map<std::string, std::string> registered;
  Duration ttl = 10s;
  Duration settle_time = config::kUsualSettleTime;
  Duration grace = 10s;
  bool restarts = false;
  bool allows_partial = false;
  bool passes_credentials = false;
};

Failure not_all_variables(const std::vector<config::UnusedKey>& keys) {
  return {.cause = "the command was not started, because not every key can be a variable: " +
                   config::describe(keys) +
                   ". Change or delete such keys, or add --allow-partial to leave them out"};
}

// Runs a command with its settings and its registration. Once the command runs, nothing that
// happens to the cluster ends it.
class Service {
 public:
  // The arguments must outlive this object.
  Service(const ServiceOptions& options, Wrapper& wrapper, const Context& context)
      : options_(options), wrapper_(wrapper), context_(context) {}

  // Returns the exit code of the command.
  std::expected<int, Failure> run() {
    TRY(prepare());
    start_threads();
    while (true) {
      TRY(start_command());
      supervise();
      const auto end = TRY(wrapper_.end());
      if (!end.ran_out_of_time) return end.code;
      if (ending_signal_) return 128 + *ending_signal_;
    }
  }

 private:
  std::expected<void, Failure> prepare() {
    if (!options_.variables.key_prefix.empty()) {
      const auto state =
          TRY(keys_.emplace(options_.variables.key_prefix, options_.settle_time, context_).load());
      settings_ = TRY(settings_in(*keys_, *state, options_.allows_partial));
      if (!options_.restarts) keys_.reset();
    }
    if (options_.registered.empty()) return {};
    return registration_
        .emplace(client_options(context_.options, context_.console), options_.registered,
                 options_.ttl, warnings_)
        .begin(context_.client);
  }

  // If a key gets a value that no variable can hold, its variable keeps the last value.
  std::expected<config::Settings, Failure> settings_in(config::FollowedPrefix& keys,
                                                       const ViewState& state,
                                                       bool allows_partial) const {
    const config::VariableRules& rules = options_.variables;
    std::vector<config::UnusedKey> unused;
    auto settings = config::settings_of(state, rules, unused);
    // --var delivers a key whatever its name.
    for (const auto& [name, short_key] : rules.named) {
      const std::string key = rules.key_prefix + short_key;
      std::erase_if(unused, [&](const config::UnusedKey& each) { return each.key == key; });
    }
    if (!unused.empty() && !allows_partial) return std::unexpected(not_all_variables(unused));
    keys.warn_of(unused);
    for (const config::UnusedKey& each : unused) {
      const auto part = config::variable_part(each.key.substr(rules.key_prefix.size()));
      const auto last = part ? settings_.find(rules.name_prefix + *part) : settings_.end();
      if (settings && last != settings_.end()) settings->insert(*last);
    }
    return settings;
  }

  void start_threads() {
    using Started = std::expected<void, Failure>;
    for (const Started& started :
         {keys_ ? keys_->start() : Started(), registration_ ? registration_->start() : Started()}) {
      if (!started) print_warning(started.error().cause, context_);
    }
  }

  std::expected<void, Failure> start_command() {
    is_restarting_ = false;
    return wrapper_.start(child_options(options_.command, {settings_.begin(), settings_.end()},
                                        options_.passes_credentials, context_.options),
                          {.grace = options_.grace});
  }

  // Returns when the command has ended.
  void supervise() {
    while (true) {
      // A command that has been told to end should get no new clients.
      if (registration_) registration_->set_wanted(!ending_signal_ && !is_restarting_);
      const bool runs = wrapper_.attend({warnings_.descriptor(), keys_ ? keys_->descriptor() : -1},
                                        keys_ ? keys_->timeout_ms() : -1);
      for (const int signal : wrapper_.take_signals()) {
        // Some programs use SIGINT and SIGQUIT for other purposes.
        if (signal == SIGTERM || (is_restarting_ && asks_to_end(signal))) ending_signal_ = signal;
      }
      for (const std::string& warning : warnings_.take()) print_warning(warning, context_);
      if (!runs) return;
      if (take_changes() && !std::exchange(is_restarting_, true))
        wrapper_.run_until(BootClock::now() + options_.grace);
    }
  }

  // Returns whether the settings have changed.
  bool take_changes() {
    if (!keys_) return false;
    const auto state = keys_->take();
    if (!state) {
      print_warning(state.error().cause + "; the command continues, without restarts", context_);
      keys_.reset();
      return false;
    }
    if (!*state) return false;
    auto settings = settings_in(*keys_, **state, /*allows_partial=*/true);
    const std::string trouble = settings ? "" : settings.error().cause;
    if (std::exchange(trouble_, trouble) != trouble && !settings)
      print_warning(trouble + "; the command keeps its settings", context_);
    if (!settings || *settings == settings_ || ending_signal_) return false;
    settings_ = *std::move(settings);
    print_note("restarting the command with the settings of revision " +
                   std::to_string((*state)->revision),
               context_);
    return true;
  }

  const ServiceOptions& options_;
  Wrapper& wrapper_;
  const Context& context_;
  Mailbox warnings_;
  std::optional<config::FollowedPrefix> keys_;
  std::optional<config::Registration> registration_;
  config::Settings settings_;
  std::string trouble_;  // the last one that was reported
  bool is_restarting_ = false;
  // The user has asked the command to end, so it is not started again.
  std::optional<int> ending_signal_;
};

struct RunVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "run", "run a command with keys as variables, or register it while it runs",
      "anchorctl run --env shop/ -- ./server      the key shop/db/host is SHOP_DB_HOST\n"
      "anchorctl run --env shop/ --restart -- ./server    restarts it after changes\n"
      "anchorctl run --env shop/ --var PGHOST=db/host -- psql\n"
      "anchorctl run --register services/web/$HOSTNAME=10.0.0.7:80 -- ./server"};
  void declare(Arguments& arguments) override {
    arguments
        .words("command", "-- COMMAND",
               "the command to run. It gets the signals that anchorctl gets, and anchorctl exits "
               "with its exit code",
               given_options.command)
        .required();
    arguments.parsed("--env", "PREFIX", "make variables of the keys under PREFIX/",
                     config::parse_folder_prefix, given_options.variables.key_prefix);
    arguments.text("--var-prefix", "NAME",
                   "begin the variables' names with NAME_ (default: PREFIX in upper case)",
                   name_prefix);
    arguments.texts("--var", "NAME[=KEY]",
                    "set NAME to the key PREFIX/KEY; repeatable. Other keys then need --var-prefix",
                    given_names);
    arguments.flag("--restart", "restart the command when its variables change",
                   given_options.restarts);
    config::declare_settle_time(arguments, given_options.settle_time);
    arguments.duration("--grace", "the time between SIGTERM and SIGKILL (default 10s)",
                       {.most = std::chrono::hours(1)}, given_options.grace);
    arguments.flag("--allow-empty", "run the command even if PREFIX has no keys",
                   given_options.variables.allows_empty);
    arguments.flag("--allow-partial", "run the command even if some keys cannot be variables",
                   given_options.allows_partial);
    arguments.texts("--register", "KEY=VALUE",
                    "keep this key for as long as the command runs; repeatable", registered);
    arguments.duration("--ttl", "time until the key expires if this machine fails (default 10s)",
                       {.least = kv::kLeaseTtlLeast}, given_options.ttl);
    arguments.flag("--pass-credentials", kPassCredentialsHelp, given_options.passes_credentials);
  }
  Result<void> check(const GlobalOptions&) const override {
    const auto options = service_options();
    return options ? Result<void>() : std::unexpected(options.error());
  }
  VerbResult run(const Context& context) const override {
    const ServiceOptions options = service_options().value_or(given_options);
    Wrapper wrapper(context.console.out, context.console.error);
    const auto code = Service(options, wrapper, context).run();
    return code ? static_cast<ExitCode>(*code) : report(code.error(), context);
  }

  Result<ServiceOptions> service_options() const;
  Result<void> add_names(config::VariableRules& rules) const;

  ServiceOptions given_options;
  std::optional<std::string> name_prefix;
  std::vector<std::string> given_names;
  std::vector<std::string> registered;
};

Result<void> RunVerb::add_names(config::VariableRules& rules) const {
  for (const std::string& text : given_names) {
    const std::size_t equals = text.find('=');
    const std::string name = text.substr(0, equals);
    const std::string key = equals == std::string::npos ? name : text.substr(equals + 1);
    if (!config::is_variable_name(name) || key.empty())
      return failure("--var: " + in_quotes(text) + " is not NAME or NAME=KEY");
    if (!rules.named.emplace(name, key).second)
      return failure("--var: " + name + " is given twice");
  }
  if (!name_prefix && !given_names.empty()) return {};
  const std::string_view path = rules.key_prefix;
  rules.name_prefix = name_prefix.value_or(
      config::variable_part(path.substr(std::min(path.find_first_not_of('/'), path.size())))
          .value_or(""));
  if (!config::is_variable_name(rules.name_prefix)) {
    return failure(in_quotes(name_prefix.value_or(rules.key_prefix)) +
                   " cannot begin the name of a variable; give --var-prefix a name such as APP");
  }
  if (!rules.name_prefix.ends_with('_')) rules.name_prefix += '_';
  // Keys would choose the servers and the credentials of an anchorctl that the command runs.
  if (!name_prefix && rules.name_prefix.starts_with("ANCHOR_"))
    return failure("variables that begin with ANCHOR_ are anchor's own; give --var-prefix");
  return {};
}

Result<ServiceOptions> RunVerb::service_options() const {
  ServiceOptions options = given_options;
  for (const std::string& text : registered) {
    const std::size_t equals = text.find('=');
    const std::string key = text.substr(0, equals);
    if (equals == std::string::npos || !kv::valid_key(key))
      return failure("--register: " + in_quotes(text) + " is not KEY=VALUE");
    if (Locks::name_of(key)) return failure("--register: " + in_quotes(key) + " is a lock's key");
    if (options.restarts && !options.variables.key_prefix.empty() &&
        key.starts_with(options.variables.key_prefix))
      return failure("--register: " + in_quotes(key) +
                     " is below --env, so it would cause restarts");
    options.registered[key] = text.substr(equals + 1);
  }
  if (options.registered.size() > kv::kTransactionOperations)
    return failure("--register takes at most 128 keys");
  if (!options.variables.key_prefix.empty()) {
    TRY(add_names(options.variables));
  } else if (name_prefix || !given_names.empty() || options.restarts) {
    return failure("--var, --var-prefix and --restart require --env PREFIX");
  } else if (registered.empty()) {
    return failure("give --env PREFIX, --register KEY=VALUE, or both");
  }
  return options;
}

}  // namespace

Verbs run_verbs() {
  return make_verbs<RunVerb>();
}

}  // namespace anchor::cli
