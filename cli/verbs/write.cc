#include <algorithm>
#include <chrono>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cli/command/arguments.h"
#include "cli/command/context.h"
#include "cli/command/input.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/http_exchange.h"
#include "cli/http/key_calls.h"
#include "cli/verbs/held_locks.h"
#include "cli/verbs/key_list.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/kv/types/limits.h"
#include "io/text/json_bytes.h"

namespace anchor::cli {
namespace {

// Returns the value of the previous key-value; nullopt if there was none.
std::expected<std::optional<std::string>, Failure> previous_value(const Json& answer) {
  const auto previous = answer.find("prev");
  if (previous == answer.end()) return std::unexpected(foreign_reply("prev"));
  if (previous->is_null()) return std::nullopt;
  return bytes_in(*previous, "value", "encoding");
}

// Declares --if-rev and --prev.
void declare_write_options(Arguments& arguments, WriteOptions& options) {
  // The revision of a key is never zero; --if-absent requires that the key does not exist.
  arguments.number("--if-rev", "only if this is the key's revision", {.low = 1},
                   options.if_revision);
  arguments.flag("--prev", "also print the previous value (raw: only that)", options.previous);
}

// Prints the reply to a write that was applied. `fields` are added to its JSON, besides the
// revision and the previous key-value.
std::optional<Failure> print_write(const HttpReplyIn& reply, bool with_previous, const Json& fields,
                                   const Context& context) {
  const auto revision = number_header(reply, "Anchor-Revision");
  if (!revision) return revision.error();
  Json json{{"revision", *revision}};
  json.update(fields);
  std::optional<std::string> previous;
  if (with_previous) {
    const auto answer = json_of(reply);
    if (!answer) return answer.error();
    auto value = previous_value(*answer);
    if (!value) return value.error();
    previous = *std::move(value);
    json["prev"] = (*answer)["prev"];
  }
  if (context.options.format == OutputFormat::kJson) {
    print_json(json, context);
  } else if (context.options.format == OutputFormat::kRaw && with_previous) {
    write_data(previous.value_or(""), context.console);
  } else {
    context.console.out << *revision << "\n";
    if (previous) write_data(*previous + "\n", context.console);
  }
  return std::nullopt;
}

// Returns the value on the command line; "-" reads it from standard input.
std::expected<std::string, Failure> value_of(const std::string& word, Console& console) {
  return word == "-" ? read_input("-", console) : word;
}

struct PutVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "put", "set a key's value and print the revision",
      "anchorctl put config/port 8080\n"
      "anchorctl put config/port 8081 --if-rev 7  only if 7 is still its revision\n"
      "anchorctl put logo --file logo.png\n"
      "date | anchorctl put now                   reads the value from standard input\n"
      "anchorctl put here/node1 up --ttl 30s      expires after 30 s unless it is renewed\n"
      "anchorctl put here/node1 busy --keep-lease with the same lease\n"
      "anchorctl put name \"$NAME\"                 quote variables: without a value, put reads\n"
      "                                           standard input, even inside a shell loop"};
  void declare(Arguments& arguments) override {
    arguments.key(key);
    arguments.text("value", "VALUE|-", "the value; - or none: read it from standard input",
                   given_value);
    arguments.text("--file", "FILE", "read the value from a file", file).excludes("value");
    declare_write_options(arguments, write_options);
    arguments.flag("--if-absent", "only if the key does not exist", write_options.if_absent)
        .excludes("--if-rev");
    arguments.duration("--ttl", "delete the key after this time, unless its lease is renewed",
                       {.least = kv::kLeaseTtlLeast, .most = kv::kLeaseTtlMost}, put_lease.ttl);
    arguments
        .number("--lease", "delete the key when this lease ends", {.low = 1, .high = UINT64_MAX},
                put_lease.id)
        .excludes("--ttl");
    arguments.flag("--keep-lease", "keep the present lease of the key", keeps_lease)
        .excludes("--ttl")
        .excludes("--lease")
        .excludes("--if-absent");
    arguments.flag("--large", "allow a value of up to 1.5 MiB", write_options.large)
        .excludes("--ttl");
    arguments.flag("--yes", "do not ask for confirmation if this breaks a lock", yes);
  }
  VerbResult run(const Context& context) const override;

  using Reply = std::expected<HttpReplyIn, Failure>;

  std::expected<std::string, Failure> read_value(const Context& context) const;
  Reply keep_lease(std::string_view value, const Context& context) const;

  std::string key;
  // If both are absent, the value is read from standard input.
  std::optional<std::string> given_value;
  std::optional<std::string> file;
  PutLease put_lease;
  bool keeps_lease = false;
  WriteOptions write_options;
  bool yes = false;
};

std::expected<std::string, Failure> PutVerb::read_value(const Context& context) const {
  if (given_value) return value_of(*given_value, context.console);
  if (file) return read_input(*file, context.console);
  // An unquoted variable that is not set leaves no word. Background jobs often have /dev/null as
  // standard input, which does not count as a value.
  if (context.console.in_is_terminal || context.console.in_is_null) {
    return std::unexpected(
        Failure{ExitCode::kUsage,
                "put: the value is missing; use '' for an empty value, or - to read standard input",
                "write variables in quotes: \"$VALUE\""});
  }
  auto value = read_input("-", context.console);
  if (value && value->empty()) {
    print_note("standard input is empty, so the value is empty", context);
  }
  return value;
}

// Reads the lease of the key, and writes the key with it. Repeats both if the key was changed in
// between.
PutVerb::Reply PutVerb::keep_lease(std::string_view value, const Context& context) const {
  const auto end = std::chrono::steady_clock::now() + context.options.timeout;
  while (true) {
    const auto found = TRY(context.client.send({.target = Target::of_key(key).text()}));
    const auto revision = number_header(found, "ETag");
    const auto lease = number_header(found, "Anchor-Lease");
    if (!revision || !lease) return std::unexpected(foreign_reply("revision and lease"));
    WriteOptions options = write_options;
    options.if_revision = write_options.if_revision.value_or(*revision);
    auto reply = put_with_same_lease(context.client, key, value, options, *lease);
    const std::uint64_t kept = reply ? number_header(*reply, "Anchor-Lease").value_or(0) : *lease;
    if (kept != *lease) print_note(describe_new_lease(*lease, kept), context);
    const bool changed = !reply && reply.error().code == ExitCode::kConditionFailed;
    if (!changed || write_options.if_revision || std::chrono::steady_clock::now() > end)
      return reply;
  }
}

VerbResult PutVerb::run(const Context& context) const {
  TRY(confirm_broken_locks({.key = key}, yes, context));
  const auto value = TRY(read_value(context));
  const auto reply =
      TRY(keeps_lease ? keep_lease(value, context)
                      : put_key(context.client, key, value, write_options, put_lease));
  const auto lease = TRY(number_header(reply, "Anchor-Lease"));
  const auto failed = print_write(reply, write_options.previous, {{"lease", lease}}, context);
  if (failed) return std::unexpected(*failed);
  return ExitCode::kOk;
}

struct CompareAndSetVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "cas", "replace a key's value if it equals EXPECTED, and print the revision",
      "anchorctl cas leader node1 node2           exits 4 if the value is not node1\n"
      "anchorctl put leader node2 --if-rev 7      compares the revision instead"};
  void declare(Arguments& arguments) override {
    arguments.key(key);
    arguments.text("expected", "EXPECTED", "the value that the key must have", expected).required();
    arguments.text("value", "VALUE|-", "the new value; -: read it from standard input", given_value)
        .required();
    arguments.flag("--yes", "do not ask for confirmation if this breaks a lock", yes);
  }
  VerbResult run(const Context& context) const override;

  std::string key;
  std::string expected;
  std::string given_value;
  bool yes = false;
};

VerbResult CompareAndSetVerb::run(const Context& context) const {
  TRY(confirm_broken_locks({.key = key}, yes, context));
  const auto value = TRY(value_of(given_value, context.console));
  Json compare{{"target", "value"}, {"op", "="}};
  io::put_bytes(compare, "key", "key_encoding", key);
  put_value(compare, expected);
  Json put{{"op", "put"}};
  io::put_bytes(put, "key", "key_encoding", key);
  put_value(put, value);
  const std::string body =
      Json{{"compare", Json::array({compare})}, {"success", Json::array({put})}}.dump();
  const auto reply = TRY(send_transaction(context.client, body));
  const auto answer = TRY(json_of(reply));
  if (answer.value("succeeded", Json(false)) != true) {
    return std::unexpected(Failure{ExitCode::kConditionFailed,
                                   "the key has another value, or does not exist",
                                   "'anchorctl get KEY' shows it"});
  }
  const std::uint64_t revision = number_in(answer, "revision");
  if (context.options.format == OutputFormat::kJson) {
    print_json({{"revision", revision}}, context);
  } else {
    context.console.out << revision << "\n";
  }
  return ExitCode::kOk;
}

Failure no_such_key() {
  return {ExitCode::kNotFound, "the key does not exist", "'anchorctl ls' lists the keys"};
}

struct DeleteVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "del", "delete a key, or all keys with a prefix, and print the revision",
      "anchorctl del config/port\n"
      "anchorctl del config/port --if-rev 7       only if 7 is still its revision\n"
      "anchorctl del config/ --prefix --dry-run   prints the keys that would be deleted\n"
      "anchorctl del config/ --prefix --yes       deletes them in one revision\n"
      "anchorctl del '' --prefix --yes            deletes all keys"};
  void declare(Arguments& arguments) override {
    arguments.text("key", "KEY", "the key; with --prefix, the prefix of the keys", key).required();
    declare_write_options(arguments, write_options);
    arguments.flag("--prefix", "all keys that begin with KEY", prefix)
        .excludes("--if-rev")
        .excludes("--prev");
    arguments.flag("--dry-run", "print the keys that would be deleted, and delete nothing",
                   dry_run);
    arguments.flag("--yes", "do not ask for confirmation", yes);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (key.empty() && !prefix) return failure("the key is empty");
    return {};
  }
  VerbResult run(const Context& context) const override;

  VerbResult delete_key(const Context& context) const;
  VerbResult delete_prefix(const Context& context) const;

  std::string key;
  WriteOptions write_options;
  bool prefix = false;
  bool dry_run = false;
  bool yes = false;
};

VerbResult DeleteVerb::run(const Context& context) const {
  if (!dry_run) {
    return prefix ? delete_prefix(context) : delete_key(context);
  }
  const auto printed =
      TRY(print_list({.prefix = key, .exact = !prefix, .keys_only = true}, context));
  if (printed == 0) return std::unexpected(no_such_key());
  return ExitCode::kOk;
}

VerbResult DeleteVerb::delete_key(const Context& context) const {
  TRY(confirm_broken_locks({.key = key}, yes, context));
  const auto reply = TRY(erase_key(context.client, key, write_options));
  const auto deleted = TRY(number_header(reply, "Anchor-Deleted"));
  if (deleted == 0) return std::unexpected(no_such_key());
  const auto failed = print_write(reply, write_options.previous, {{"deleted", deleted}}, context);
  if (failed) return std::unexpected(*failed);
  return ExitCode::kOk;
}

// Returns the answer in the format of DELETE /kv/.
std::expected<Json, Failure> erase_prefix(Client& client, const std::string& prefix) {
  const auto reply = TRY(erase_keys(client, prefix));
  return json_of(reply);
}

// Like erase_prefix(), but deletes nothing if one of the keys was created after the revision.
std::expected<Json, Failure> erase_counted_keys(Client& client, const std::string& prefix,
                                                std::uint64_t revision) {
  Json compare{{"target", "create_revision"}, {"op", "<"}, {"value", revision + 1}};
  io::put_bytes(compare, "prefix", "prefix_encoding", prefix);
  Json erase{{"op", "delete"}};
  io::put_bytes(erase, "prefix", "prefix_encoding", prefix);
  const auto reply = send_transaction(
      client, Json{{"compare", Json::array({compare})}, {"success", Json::array({erase})}}.dump());
  const auto answer = TRY(reply ? json_of(*reply) : std::unexpected(reply.error()));
  const Json& results = list_in(answer, "results");
  if (results.empty()) {
    return std::unexpected(Failure{
        ExitCode::kConditionFailed, "keys were added after they were counted; nothing was deleted",
        "repeat the command; --yes deletes all keys that exist by then"});
  }
  return Json{{"revision", number_in(answer, "revision")},
              {"deleted", number_in(results[0], "deleted")}};
}

VerbResult DeleteVerb::delete_prefix(const Context& context) const {
  if (key.empty() && !yes && !asks_first(context.console)) {
    return std::unexpected(Failure{ExitCode::kUsage,
                                   "del: the prefix is empty, which selects all keys",
                                   "is a variable not set? --yes deletes all keys"});
  }
  const Written written{.key = key, .prefix = true};
  TRY(warn_of_broken_locks(written, context));
  std::optional<std::uint64_t> counted_at;
  if (!yes && asks_first(context.console)) {
    const auto count = count_keys(context.client, key, {});
    if (!count && !count.error().forbidden()) return std::unexpected(count.error());
    const std::string question = "delete " + (count ? grouped(number_in(*count, "count")) : "all") +
                                 " keys that begin with '" + printable(key) + "'?";
    if (!confirmed(question, context.console)) {
      return std::unexpected(
          Failure{ExitCode::kFailed, "nothing was deleted", "use --yes to skip the question"});
    }
    if (count) counted_at = number_in(*count, "revision");
  }
  const auto answer = TRY(counted_at ? erase_counted_keys(context.client, key, *counted_at)
                                     : erase_prefix(context.client, key));
  if (number_in(answer, "deleted") == 0) return std::unexpected(no_such_key());
  if (context.options.format == OutputFormat::kJson) {
    print_json(answer, context);
  } else {
    context.console.out << number_in(answer, "revision") << "\n";
  }
  return ExitCode::kOk;
}

}  // namespace

Verbs write_verbs() {
  return make_verbs<PutVerb, DeleteVerb, CompareAndSetVerb>();
}

}  // namespace anchor::cli
