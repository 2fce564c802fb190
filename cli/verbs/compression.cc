// The verb compression (docs/operate/compression.md).

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "cli/http/answer.h"
#include "cli/http/lease_calls.h"
#include "cli/verbs/access_calls.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/kv/types/capabilities.h"
#include "io/text/human_text.h"

namespace anchor::cli {
namespace {

constexpr const char* kListLock = "anchor-compression";
// Several times the default timeout of the two requests under the lock.
constexpr Duration kListLockTtl = 60s;

bool changes_single_prefixes(const Json& state) {
  return kv::level_has(number_in(state, "feature_level"), kv::Capability::kPrefixChanges);
}

std::expected<Json, Failure> ask_for_compression(const Context& context) {
  auto answer = ask_json(context.client, {.target = "/compression"});
  if (answer && !answer->contains("enabled")) return std::unexpected(foreign_reply("enabled"));
  return answer;
}

std::expected<std::vector<std::string>, Failure> excluded_in(const Json& state) {
  std::vector<std::string> prefixes;
  for (const Json& each : list_in(state, "excluded")) {
    auto prefix = TRY(bytes_in(each, "prefix", "prefix_encoding"));
    prefixes.push_back(std::move(prefix));
  }
  return prefixes;
}

Json prefix_list(const std::vector<std::string>& prefixes) {
  Json list = Json::array();
  for (const std::string& prefix : prefixes)
    io::put_bytes(list.emplace_back(), "prefix", "prefix_encoding", prefix);
  return list;
}

std::string both_sizes(const Json& state, const char* plain_name, const char* stored_name) {
  const std::uint64_t plain = number_in(state, plain_name);
  const std::uint64_t stored = number_in(state, stored_name);
  if (plain == stored) return monitor::amount(plain);
  return monitor::amount(plain) + ", stored as " + monitor::stored_amount(stored, plain);
}

// Returns whether the dictionary would be dropped if the history did not need it.
bool is_held_by_history(const Json& dictionary) {
  return text_in(dictionary, "state") != "current" && number_in(dictionary, "values") == 0 &&
         number_in(dictionary, "compact_revision") > 0;
}

const char* fate_of(const Json& dictionary) {
  if (text_in(dictionary, "state") == "current") return "compresses new values";
  if (is_held_by_history(dictionary)) return "only the history needs it";
  if (number_in(dictionary, "values") == 0) return "unused; will be dropped";
  return text_in(dictionary, "state") == "retired" ? "its values are being rewritten"
                                                   : "kept for its values";
}

void print_dictionaries(const Json& state, const Context& context) {
  const auto right = [](std::string text) { return Cell{.text = std::move(text), .right = true}; };
  std::vector<std::vector<Cell>> rows{
      {right("DICTIONARY"), right("SIZE"), {"STATE"}, right("VALUES"), {"USE"}}};
  std::uint64_t compact_revision = 0;
  for (const Json& each : list_in(state, "dictionaries")) {
    rows.push_back({right(std::to_string(number_in(each, "number"))),
                    right(monitor::amount(number_in(each, "bytes"))),
                    {printable(text_in(each, "state"))},
                    right(grouped(number_in(each, "values"))),
                    {fate_of(each)}});
    if (is_held_by_history(each) && text_in(each, "state") == "retired")
      compact_revision = std::max(compact_revision, number_in(each, "compact_revision"));
  }
  if (rows.size() == 1) return;
  context.console.out << "\n";
  print_table(rows, context);
  if (compact_revision == 0) return;
  print_note("a retired dictionary stays until the history no longer needs it", context,
             std::string("to drop it sooner, ") +
                 (compact_revision > number_in(state, "revision") ? "write any key, then " : "") +
                 "run 'anchorctl compact " + std::to_string(compact_revision) +
                 "'; earlier revisions can then no longer be read or watched");
}

VerbResult print_compression(const Json& state, const Context& context) {
  const auto excluded = TRY(excluded_in(state));
  std::vector<std::vector<Cell>> rows{
      {{"compression"}, {is_set_in(state, "enabled") ? "on" : "off"}},
      {{"compressed values"},
       {grouped(number_in(state, "compressed_values")) + " of " +
        grouped(number_in(state, "keys"))}},
      {{"data"}, {both_sizes(state, "store_bytes", "stored_bytes")}},
      {{"history"}, {both_sizes(state, "history_bytes", "history_stored_bytes")}}};
  for (const std::string& prefix : excluded)
    rows.push_back({{"excluded"}, {cell_text(prefix, context.console)}});
  if (const std::uint64_t hidden = number_in(state, "hidden_prefixes"); hidden > 0) {
    rows.push_back({{"excluded"}, {"(" + grouped(hidden) + " that you may not read)"}});
  }
  print_table(rows, context);
  print_dictionaries(state, context);
  const auto is_current = [](const Json& each) { return text_in(each, "state") == "current"; };
  if (is_set_in(state, "enabled") &&
      std::ranges::none_of(list_in(state, "dictionaries"), is_current)) {
    print_note(
        "no current dictionary: the leader trains one once there is 1 MiB of data that compresses",
        context);
  }
  return ExitCode::kOk;
}

struct CompressionVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "compression", "show what compression saves, exclude keys, or replace dictionaries",
      "anchorctl compression\n"
      "anchorctl compression --exclude vault/     keeps these values plain\n"
      "anchorctl compression --retire             replaces all dictionaries\n"
      "anchorctl settings compression=0           switches compression off"};
  void declare(Arguments& arguments) override {
    arguments.text("--exclude", "PREFIX",
                   "keep the values of these keys plain and out of dictionaries; retires all "
                   "dictionaries",
                   exclude);
    arguments.text("--include", "PREFIX", "remove this prefix from the excluded ones", include);
    arguments.flag("--retire", "retire all dictionaries, and train a new one", retire);
  }
  Result<void> check(const GlobalOptions& /*options*/) const override {
    if (exclude == "") {
      return failure(
          "--exclude needs a prefix; 'anchorctl settings compression=0' excludes all keys");
    }
    if (exclude && exclude == include) return failure("--exclude and --include name one prefix");
    return {};
  }
  VerbResult run(const Context& context) const override {
    auto state = ask_for_compression(context);
    if (state && (exclude || include || retire)) state = change(*state, context);
    if (!state) return std::unexpected(state.error());
    if (context.options.format != OutputFormat::kJson) return print_compression(*state, context);
    print_json(*state, context);
    return ExitCode::kOk;
  }

  // Returns the state after the change.
  std::expected<Json, Failure> change(const Json& before, const Context& context) const {
    std::expected<Json, Failure> done;
    if (exclude || include) {
      done = changes_single_prefixes(before) ? change_excluded(before, context)
                                             : change_excluded_under_lock(context);
    }
    if (done && retire) {
      done = ask_json(context.client, {.method = io::HttpMethod::kPost,
                                       .target = "/compression/retire",
                                       .harmless_twice = true});
    }
    if (!done && done.error().code == ExitCode::kUnknown)
      done.error().hint =
          "'anchorctl compression' shows the state; it is safe to repeat the change";
    if (!done) return done;
    auto after = ask_for_compression(context);
    if (!after) after.error().cause.insert(0, "the change was made, but cannot be shown: ");
    return after;
  }

  // The request that replaces the whole list has no condition, so the commands take turns.
  std::expected<Json, Failure> change_excluded_under_lock(const Context& context) const {
    auto lock = acquire_lock(context.client,
                             {.name = kListLock, .ttl = kListLockTtl, .wait = 2 * kListLockTtl});
    if (!lock && lock.error().forbidden()) {
      lock.error().hint = std::string("below feature level 8, this needs 'write' on lock/") +
                          kListLock + "/ besides the 'operate' permission";
    }
    if (!lock) return lock;
    auto done = ask_for_compression(context);
    if (done) done = change_excluded(*done, context);
    // After an unknown outcome the list may still change, so the lock is left to expire.
    if (done || done.error().code != ExitCode::kUnknown)
      static_cast<void>(context.client.send(lock_release(kListLock, number_in(*lock, "token"))));
    return done;
  }

  std::expected<Json, Failure> change_excluded(const Json& before, const Context& context) const {
    // A list without the hidden prefixes would remove them.
    if (number_in(before, "hidden_prefixes") > 0) {
      return std::unexpected(Failure{
          ExitCode::kDenied, "changing the excluded prefixes needs the 'operate' permission",
          "'anchorctl whoami' shows your permissions"});
    }
    auto prefixes = TRY(excluded_in(before));
    if (include && std::erase(prefixes, *include) == 0) {
      return std::unexpected(Failure{ExitCode::kNotFound,
                                     "'" + printable(*include) + "' is not an excluded prefix",
                                     "'anchorctl compression' lists them"});
    }
    // Like a change of rights, a delayed repetition of either request could undo a later change.
    if (changes_single_prefixes(before)) {
      Json fields = Json::object();
      if (exclude) fields["add"] = prefix_list({*exclude});
      if (include) fields["remove"] = prefix_list({*include});
      return change_access(io::HttpMethod::kPost, "/compression/excluded", fields, context);
    }
    if (exclude && std::ranges::count(prefixes, *exclude) == 0) prefixes.push_back(*exclude);
    return change_access(io::HttpMethod::kPut, "/compression/excluded",
                         {{"excluded", prefix_list(prefixes)}}, context);
  }

  std::optional<std::string> exclude;
  std::optional<std::string> include;
  bool retire = false;
};

}  // namespace

Verbs compression_verbs() {
  return make_verbs<CompressionVerb>();
}

}  // namespace anchor::cli
