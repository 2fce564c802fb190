#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <sstream>
#include <utility>

#include "cli/command/input.h"
#include "cli/command/printed_command.h"
#include "cli/files/text_input.h"
#include "cli/http/key_calls.h"
#include "cli/process/child_process.h"
#include "cli/process/signal_queue.h"
#include "cli/undo/value_display.h"
#include "cli/undo/write_plan.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "io/storage/file.h"

namespace anchor::cli {
namespace {

std::string variable_or(const Environment& environment, const char* name,
                        const std::string& other) {
  const auto found = environment.find(name);
  return found == environment.end() || found->second.empty() ? other : found->second;
}

// Returns why the text is not JSON; nullopt if it is.
std::optional<std::string> json_problem(const std::string& text) {
  try {
    const Json parsed = Json::parse(text);
  } catch (const Json::parse_error& error) {
    const auto before = std::string_view(text).substr(0, error.byte - 1);
    return "it is broken in line " + std::to_string(std::ranges::count(before, '\n') + 1);
  } catch (const Json::exception&) {
    return "a number is too large";
  }
  return std::nullopt;
}

// A number or a word that happens to be JSON is an ordinary setting.
bool is_json_document(const std::string& text) {
  return Json::parse(text, nullptr, /*allow_exceptions=*/false).is_structured();
}

// Some editors save an empty text as a byte-order mark.
bool is_empty_text(const std::string& text) {
  std::istringstream source(text);
  TextInput input(source);
  return input.peek().empty() && !input.error();
}

// The file that the editor gets, in a private folder of its own. The folder stays unless discard()
// is called, so that no failure loses the user's text.
class Draft {
 public:
  static Result<Draft> create(const std::string& key, const std::string& value,
                              const Environment& environment) {
    std::string folder = variable_or(environment, "TMPDIR", "/tmp") + "/anchorctl-edit-XXXXXX";
    if (::mkdtemp(folder.data()) == nullptr)
      return std::unexpected(io::system_error("cannot create " + folder, errno));
    // Editors choose their mode by the end of the name.
    constexpr std::size_t kDraftNameBytes = 100;
    std::string name = key.substr(key.rfind('/') + 1);
    name.erase(0, name.size() - std::min(name.size(), kDraftNameBytes));
    const auto is_odd = [](unsigned char c) {
      return std::isalnum(c) == 0 && c != '.' && c != '-';
    };
    std::ranges::replace_if(name, is_odd, '_');
    if (name.find_first_not_of('.') == std::string::npos) name = "value";
    Draft draft(folder + "/" + name, value);
    const Result<void> written = draft.write(value);
    if (written) return draft;
    draft.discard();
    return std::unexpected(written.error());
  }

  const std::string& path() const { return path_; }

  // Leaves the old text if that fails.
  Result<void> write(const std::string& text) const {
    const std::filesystem::path path(path_);
    return io::replace_file(path.parent_path(), path.filename().string(), as_bytes(text));
  }

  // Returns the text without a last line end that the editor has added: most editors add one.
  std::expected<std::string, Failure> read(Console& console) const {
    auto text = read_input(path_, console);
    if (!text || !text->ends_with('\n') || original_.ends_with('\n')) return text;
    if (original_.empty() && text->find('\n') != text->size() - 1) return text;
    text->resize(text->size() - (text->ends_with("\r\n") && !original_.ends_with('\r') ? 2 : 1));
    return text;
  }

  void discard() const {
    std::error_code ignored;
    std::filesystem::remove_all(std::filesystem::path(path_).parent_path(), ignored);
  }

 private:
  Draft(std::string path, std::string original)
      : path_(std::move(path)), original_(std::move(original)) {}

  std::string path_;
  std::string original_;
};

std::expected<void, Failure> run_editor(const Draft& draft, const Environment& environment) {
  const char* usual = ::access("/usr/bin/editor", X_OK) == 0 ? "editor" : "vi";
  const std::string editor =
      variable_or(environment, "VISUAL", variable_or(environment, "EDITOR", usual));
  // Ctrl-C is meant for the editor.
  const SignalQueue signals;
  const auto child = ChildProcess::start(
      {.command = {"/bin/sh", "-c", "trap : INT QUIT; " + editor + " \"$@\"", "sh", draft.path()}});
  if (!child) return std::unexpected(Failure{ExitCode::kLocalFile, child.error().message});
  const int code = child->wait().code;
  if (code == 0) return {};
  constexpr int kNotFoundByShell = 127;
  if (code == kNotFoundByShell) {
    return std::unexpected(Failure{ExitCode::kLocalFile,
                                   "cannot run the editor " + in_quotes(editor),
                                   "set VISUAL or EDITOR to your editor"});
  }
  return std::unexpected(
      Failure{.cause = "the editor ended with exit code " + std::to_string(code)});
}

struct EditVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "edit", "change a key's value in your editor",
      "anchorctl edit web/nginx.conf              opens $VISUAL or $EDITOR\n"
      "EDITOR='code --wait' anchorctl edit shop/prices.json"};
  void declare(Arguments& arguments) override {
    arguments.key(key);
    arguments.flag("-y,--yes", "write even an empty value, or broken JSON, without asking", yes);
  }
  VerbResult run(const Context& context) const override;

  using Found = std::optional<undo::Version>;

  std::expected<Found, Failure> read_key(Client& client) const;
  // Runs the editor until the user accepts the text, which it returns.
  std::expected<std::string, Failure> edit(const Draft& draft, const std::string& original,
                                           const Context& context) const;
  std::expected<std::uint64_t, Failure> write(const Found& original, const std::string& text,
                                              const Context& context) const;
  // Says where the text is, and how to write it. Shows what another client has changed.
  VerbResult keep(const Draft& draft, const Found& original, Failure failure,
                  const Context& context) const;

  std::string key;
  bool yes = false;
};

std::expected<EditVerb::Found, Failure> EditVerb::read_key(Client& client) const {
  const auto keys = TRY(undo::keys_in_cluster(client, {key, undo::Reach::kKey}, std::nullopt));
  return keys.next();
}

std::expected<std::string, Failure> EditVerb::edit(const Draft& draft, const std::string& original,
                                                   const Context& context) const {
  while (true) {
    TRY(run_editor(draft, context.options.environment));
    auto text = draft.read(context.console);
    if (!text || yes || *text == original) return text;
    const auto broken = is_json_document(original) ? json_problem(*text) : std::nullopt;
    const bool is_empty = is_empty_text(*text);
    if (!broken && !is_empty) return text;
    const std::string doubt =
        is_empty ? "the new value is empty" : "the value was valid JSON, but now " + *broken;
    if (!context.console.in_is_terminal)
      return std::unexpected(Failure{.cause = doubt + ", and --yes is not given"});
    print_warning(doubt + "; your text is in " + draft.path(), context);
    if (confirmed("write it anyway?", context.console)) return text;
    if (!confirmed("edit it again?", context.console))
      return std::unexpected(Failure{.cause = doubt});
  }
}

std::expected<std::uint64_t, Failure> EditVerb::write(const Found& original,
                                                      const std::string& text,
                                                      const Context& context) const {
  WriteOptions options{.if_absent = !original, .large = text.size() > kv::kValueBytes};
  if (original) options.if_revision = original->revision;
  const auto reply =
      TRY(put_with_same_lease(context.client, key, text, options, original ? original->lease : 0));
  const std::uint64_t lease = number_header(reply, "Anchor-Lease").value_or(0);
  if (original && lease != original->lease)
    print_warning(describe_new_lease(original->lease, lease), context);
  return number_header(reply, "Anchor-Revision");
}

VerbResult EditVerb::keep(const Draft& draft, const Found& original, Failure failure,
                          const Context& context) const {
  // The file must hold exactly the value, without a line end from the editor.
  const auto text = draft.read(context.console);
  if (text) static_cast<void>(draft.write(*text));
  Found present = original;
  if (failure.code == ExitCode::kConditionFailed || failure.code == ExitCode::kNotFound) {
    present = read_key(context.client).value_or(original);
    failure = {ExitCode::kConditionFailed, "the key was changed while you edited it"};
    const bool differs = original ? !present || present->value != original->value : !!present;
    if (differs && context.console.out_is_terminal)
      undo::print_difference({original, present}, /*by_lines=*/true, context);
    if (!context.console.out_is_terminal)
      failure.hint = "'anchorctl history KEY --lines' shows the other change";
    context.console.out.flush();
  }
  if (failure.code != ExitCode::kUnknown) failure.cause += "; nothing was written";
  failure.cause += "; your text is in " + draft.path();
  const std::string flags =
      "--file " + printed_word(draft.path()) +
      (present ? " --if-rev " + std::to_string(present->revision) : " --if-absent") +
      (present && present->lease != 0 ? " --keep-lease" : "") +
      (text && text->size() > kv::kValueBytes ? " --large" : "");
  failure.hint += std::string(failure.hint.empty() ? "" : "; ") +
                  "to write it: " + printed_command(context.options, "put", key, flags);
  return std::unexpected(failure);
}

VerbResult EditVerb::run(const Context& context) const {
  const auto original = TRY(read_key(context.client));
  const std::string value = original ? original->value : "";
  if (undo::is_lock(original))
    return std::unexpected(
        Failure{.cause = "the key belongs to a lock, which a write could break"});
  if (value.contains('\0') || !valid_utf8(value)) {
    return std::unexpected(
        Failure{.cause = "the value is not text, so an editor could damage it",
                .hint = "use 'anchorctl get KEY -o raw' and 'anchorctl put KEY --file FILE'"});
  }
  const auto draft = Draft::create(key, value, context.options.environment);
  if (!draft) return std::unexpected(unwritable(draft.error()));
  if (!original) print_note("the key " + in_quotes(key) + " does not exist yet", context);
  const auto text = edit(*draft, value, context);
  if ((text ? text : draft->read(context.console)) == value) {
    draft->discard();
    if (!text) return std::unexpected(text.error());
    print_note("the value is unchanged, so nothing was written", context,
               "an editor with a window of its own must wait, as with EDITOR='code --wait'");
    return ExitCode::kOk;
  }
  const auto revision = text ? write(original, *text, context) : std::unexpected(text.error());
  if (!revision) return keep(*draft, original, revision.error(), context);
  draft->discard();
  if (context.options.format == OutputFormat::kJson) {
    print_json({{"revision", *revision}}, context);
  } else {
    context.console.out << *revision << "\n";
  }
  return ExitCode::kOk;
}

}  // namespace

Verbs edit_verbs() {
  return make_verbs<EditVerb>();
}

}  // namespace anchor::cli
