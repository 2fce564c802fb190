#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <utility>

#include "cli/command/connection_options.h"
#include "cli/config/followed_prefix.h"
#include "cli/config/mirror_folder.h"
#include "cli/process/guarded_command.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"

namespace anchor::cli {
namespace {

Result<mode_t> parse_file_mode(const std::string& text) {
  mode_t mode = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), mode, 8);
  if (error == std::errc() && end == text.data() + text.size() && mode <= 0777 &&
      (mode & 0400) != 0)
    return mode;
  return failure(in_quotes(text) + " is not an octal mode that lets the owner read, such as 644");
}

struct MirrorOptions {
  std::string prefix;
  std::string folder;
  std::vector<std::string> command;
  mode_t mode = io::kOwnerOnly;
  Duration settle_time = config::kUsualSettleTime;
  bool allows_empty = false;
  bool passes_credentials = false;
};

// A signal may end the process at any time, since the folder is always in order.
class Mirror {
 public:
  // The options and the context must outlive this object.
  Mirror(const MirrorOptions& options, config::MirrorFolder folder, const Context& context)
      : options_(options),
        context_(context),
        folder_(std::move(folder)),
        keys_(options.prefix, options.settle_time, context) {}

  // Returns the exit code of the command.
  std::expected<int, Failure> run_once() {
    const auto state = keys_.load();
    if (!state) return std::unexpected(state.error());
    auto code = deliver(**state);
    prune(kEarlierKeptFor);
    return code;
  }

  Failure run_forever() {
    if (const auto started = keys_.start(); !started) return started.error();
    while (true) {
      pollfd event{.fd = keys_.descriptor(), .events = POLLIN, .revents = 0};
      ::poll(&event, 1, timeout_ms());
      const auto state = keys_.take();
      if (!state) return state.error();
      if (*state) undelivered_ = *state;
      const bool is_due = due_ && Clock::now() >= *due_;
      if (undelivered_ && (*state || is_due)) {
        if (const auto failed = try_to_deliver()) return *failed;
      } else if (is_due) {
        prune(kEarlierKeptFor);
        due_ = folder_.has_earlier() ? std::optional(Clock::now() + kEarlierKeptFor) : std::nullopt;
      }
    }
  }

 private:
  using Clock = std::chrono::steady_clock;

  // A reader that has entered a generation has this long to finish with it.
  static constexpr Duration kEarlierKeptFor = std::chrono::minutes(1);
  static constexpr Duration kPauseAfterFailure = 5s;

  int timeout_ms() const {
    const int for_keys = keys_.timeout_ms();
    if (!due_) return for_keys;
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(*due_ - Clock::now());
    const auto own = static_cast<int>(std::max<std::int64_t>(left.count(), 0));
    return for_keys < 0 ? own : std::min(own, for_keys);
  }

  // Returns the failure that ends the mirror. Until it has worked once, any local failure does.
  std::optional<Failure> try_to_deliver() {
    const auto delivered = deliver(*undelivered_);
    const bool is_local = !delivered && delivered.error().code == ExitCode::kLocalFile;
    if (is_local && (!has_worked_ || is_folder_lost_)) return delivered.error();
    has_worked_ |= delivered.has_value();
    const std::string trouble = delivered ? "" : delivered.error().cause;
    if (std::exchange(trouble_, trouble) != trouble && !delivered) {
      print_warning(trouble + (is_local              ? "; will try again"
                               : folder_.has_files() ? "; the last files stay"
                                                     : "; waiting for keys"),
                    context_);
    }
    if (!is_local) undelivered_.reset();
    prune(kEarlierKeptFor);
    due_ = Clock::now() + (is_local ? kPauseAfterFailure : kEarlierKeptFor);
    return std::nullopt;
  }

  // Writes the files, and runs the command unless it knows them. Returns its exit code.
  std::expected<int, Failure> deliver(const ViewState& state) {
    std::vector<config::UnusedKey> unused;
    const config::Files files = config::files_of(state, options_.prefix, unused);
    keys_.warn_of(unused);
    if (files.empty() && !options_.allows_empty) {
      return std::unexpected(Failure{ExitCode::kNotFound,
                                     "found no files below " + in_quotes(options_.prefix),
                                     "check the prefix with 'anchorctl ls', or add --allow-empty"});
    }
    auto changed = folder_.publish(files);
    if (!changed &&
        (changed.error().error_number == ENOSPC || changed.error().error_number == EDQUOT)) {
      prune({});
      changed = folder_.publish(files);
    }
    if (!changed) {
      is_folder_lost_ = changed.error().kind == Error::Kind::kMissing;
      return std::unexpected(is_folder_lost_
                                 ? Failure{ExitCode::kLocalFile, changed.error().message}
                                 : unwritable(changed.error()));
    }
    if (!*changed && has_announced_) return 0;
    has_announced_ = false;
    announce(state.revision, files.size());
    auto code = options_.command.empty() ? 0 : run_command(state.revision);
    has_announced_ = code.has_value();
    return code;
  }

  void announce(std::uint64_t revision, std::size_t count) const {
    if (context_.options.format == OutputFormat::kJson) {
      print_json({{"revision", revision}, {"files", count}}, context_);
    } else {
      context_.console.out << grouped(count) << (count == 1 ? " file" : " files") << " at revision "
                           << revision << "\n";
    }
    context_.console.out.flush();
  }

  std::expected<int, Failure> run_command(std::uint64_t revision) const {
    constexpr Duration kGrace = 5s;
    constexpr int kPatienceMs = 60'000;
    std::error_code unknown;
    const auto files = std::filesystem::absolute(options_.folder, unknown) / "current";
    const auto command =
        GuardedCommand::start(child_options(options_.command,
                                            {{"ANCHOR_MIRROR_DIR", files.lexically_normal()},
                                             {"ANCHOR_MIRROR_REVISION", std::to_string(revision)}},
                                            options_.passes_credentials, context_.options),
                              kGrace);
    if (!command) return std::unexpected(cannot_run(command.error()));
    pollfd event{.fd = command->descriptor(), .events = POLLIN, .revents = 0};
    if (::poll(&event, 1, kPatienceMs) == 0)
      print_warning("the command has run for a minute; the files wait until it ends", context_);
    const int code = command->wait().value_or(128 + SIGKILL);
    if (code != 0)
      print_warning("the command ended with exit code " + std::to_string(code), context_);
    return code;
  }

  void prune(Duration age) {
    for (const std::string& path : folder_.prune(age))
      print_warning(path + " stays, because it has files that the mirror did not create", context_);
  }

  const MirrorOptions& options_;
  const Context& context_;
  config::MirrorFolder folder_;
  config::FollowedPrefix keys_;
  SharedViewState undelivered_;
  // When to try that state again or, without one, to delete the earlier generations.
  std::optional<Clock::time_point> due_;
  std::string trouble_;  // the last one that was reported
  // The command has run for the present files. An earlier process may have ended before it did.
  bool has_announced_ = false;
  bool has_worked_ = false;
  bool is_folder_lost_ = false;
};

class MirrorVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"mirror", "keep files equal to the keys under a prefix",
            "anchorctl mirror web/ /etc/web             the files are in /etc/web/current\n"
            "anchorctl mirror web/ /etc/web --mode 644 -- systemctl reload web\n"
            "anchorctl mirror web/ /etc/web --once      writes the present files, and exits"};
  }
  void declare(Arguments& arguments) override {
    arguments
        .parsed("prefix", "PREFIX", "the key PREFIX/a/b is the file DIR/current/a/b",
                config::parse_folder_prefix, options_.prefix)
        .required();
    arguments.text("folder", "DIR", "the folder for the link 'current'", options_.folder)
        .required();
    arguments.words(
        "command", "-- COMMAND",
        "the command to run for the first files, and after each change. Its environment "
        "has ANCHOR_MIRROR_DIR and ANCHOR_MIRROR_REVISION",
        options_.command);
    arguments.parsed("--mode", "OCTAL", "the mode of the files (default 600: only for their owner)",
                     parse_file_mode, options_.mode);
    arguments.flag("--once", "write the present files, run the command, and exit with its code",
                   once_);
    arguments.flag("--allow-empty", "delete the last files too when no key is left",
                   options_.allows_empty);
    config::declare_settle_time(arguments, options_.settle_time);
    arguments.flag("--pass-credentials", kPassCredentialsHelp, options_.passes_credentials);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (!options_.folder.empty()) return {};
    return failure("the name of the folder is empty; is a variable not set?");
  }
  ExitCode run(const Context& context) const override {
    auto folder = config::MirrorFolder::open(options_.folder, options_.mode);
    if (!folder) return report({ExitCode::kLocalFile, folder.error().message}, context);
    if (const std::string problem = folder->access_problem(); !problem.empty())
      print_warning(problem, context);
    Mirror mirror(options_, *std::move(folder), context);
    if (!once_) return report(mirror.run_forever(), context);
    const auto code = mirror.run_once();
    return code ? static_cast<ExitCode>(*code) : report(code.error(), context);
  }

 private:
  MirrorOptions options_;
  bool once_ = false;
};

}  // namespace

Verbs mirror_verbs() {
  return make_verbs<MirrorVerb>();
}

}  // namespace anchor::cli
