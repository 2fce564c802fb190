#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <memory>
#include <utility>

#include "cli/command/allowance.h"
#include "cli/command/child_environment.h"
#include "cli/config/followed_prefix.h"
#include "cli/config/mirror_cleaner.h"
#include "cli/config/mirror_folder.h"
#include "cli/process/wrapper.h"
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
  config::MirrorUse use;
  std::string folder;
  std::vector<std::string> command;
  Duration settle_time = config::kUsualSettleTime;
  Allowance partial = Allowance::partial();
  bool allows_empty = false;
  bool passes_credentials = false;
};

Failure keys_left_out(const std::vector<config::UnusedKey>& keys) {
  return {.cause = "not every key can be a file: " + config::describe(keys),
          .hint = "no file was changed; rename or delete such keys"};
}

Failure folder_failure(const Error& error) {
  const bool is_from_system = error.error_number != 0 && error.kind != Error::Kind::kMissing;
  return is_from_system ? unwritable(error) : Failure{ExitCode::kLocalFile, error.message};
}

// A signal may end the process at any time, since the folder is always in order.
class Mirror {
 public:
  // The options and the context must outlive this object.
  Mirror(const MirrorOptions& options, Wrapper& wrapper, const Context& context)
      : options_(options),
        wrapper_(wrapper),
        context_(context),
        keys_(options.use.prefix, options.settle_time, context),
        known_turns_(config::MirrorFolder::turns_in(options.folder)) {}
  ~Mirror() {
    if (!cleaner_) return;
    // Without a running mirror, nothing would delete the earlier files later.
    if (!options_.use.once || !folder().lock().has_running_mirror()) cleaner_->finish();
    print_warnings();
    if (options_.use.once) folder().remove_if_unused();
  }
  Mirror(const Mirror&) = delete;
  Mirror& operator=(const Mirror&) = delete;

  // Returns the exit code of the command.
  std::expected<int, Failure> run_once() {
    TRY(load());
    TRY(wanted_files());
    TRY(open());
    return deliver();
  }

  Failure run_forever() {
    // The interval at which the mirror looks for the work of a `mirror --once`.
    constexpr int kLookMs = 1000;
    if (const auto opened = open(); !opened) return opened.error();
    if (const auto started = keys_.start(); !started) return started.error();
    while (true) {
      pollfd event{.fd = keys_.descriptor(), .events = POLLIN, .revents = 0};
      const int for_keys = keys_.timeout_ms();
      ::poll(&event, 1, for_keys < 0 ? kLookMs : std::min(for_keys, kLookMs));
      print_warnings();
      const auto state = keys_.take();
      if (!state) return state.error();
      if (*state) state_ = *state;
      const bool is_due = retry_at_ ? Clock::now() >= *retry_at_ : is_overtaken();
      if (!state_ || (!*state && !is_due)) continue;
      if (const auto failed = try_to_deliver()) return *failed;
      wrapper_.release_signals([&] { cleaner_->prune({}); });
    }
  }

 private:
  using Clock = std::chrono::steady_clock;

  struct Written {
    std::uint64_t generation = 0;
    std::size_t files = 0;
  };

  const config::MirrorFolder& folder() const { return *folder_; }
  // Returns whether another mirror may have delivered a newer state than this one's.
  bool is_overtaken() const { return folder().lock().turns() != known_turns_; }

  std::expected<void, Failure> open() {
    auto opened = config::MirrorFolder::open(options_.folder, options_.use);
    if (!opened) return std::unexpected(folder_failure(opened.error()));
    folder_ = std::make_unique<config::MirrorFolder>(*std::move(opened));
    if (const std::string problem = folder().access_problem(); !problem.empty())
      print_warning(problem, context_);
    cleaner_ = std::make_unique<config::MirrorCleaner>(folder());
    return cleaner_->start();
  }

  std::expected<void, Failure> load() {
    state_ = TRY(keys_.load());
    return {};
  }

  // Returns the failure that ends the mirror. Until it has worked once, any local failure does.
  std::optional<Failure> try_to_deliver() {
    constexpr Duration kPauseAfterFailure = 5s;
    const auto delivered = deliver();
    const bool is_local = !delivered && delivered.error().code == ExitCode::kLocalFile;
    if (is_local && (!has_worked_ || !folder().check_place())) return delivered.error();
    has_worked_ |= delivered.has_value();
    const bool retries = is_local || (!delivered && delivered.error().code != ExitCode::kNotFound);
    retry_at_ = retries ? std::optional(Clock::now() + kPauseAfterFailure) : std::nullopt;
    const std::string trouble = delivered ? "" : delivered.error().cause;
    if (std::exchange(trouble_, trouble) != trouble && !delivered) {
      print_warning(trouble + (retries                ? "; will try again"
                               : folder().has_files() ? "; the last files stay"
                                                      : "; waiting for keys"),
                    context_);
    }
    return std::nullopt;
  }

  // Writes the files, and runs the command unless it knows them. Returns its exit code.
  std::expected<int, Failure> deliver() {
    const auto written = TRY(write());
    if (written.generation == announced_) return 0;
    announce(state_->revision, written.files);
    auto code = options_.command.empty() ? 0 : run_command(state_->revision);
    announced_ = code ? written.generation : 0;
    return code;
  }

  // The turn ends before the command starts, because that may run `mirror --once` itself.
  std::expected<Written, Failure> write() {
    if (const auto placed = folder().check_place(); !placed)
      return std::unexpected(folder_failure(placed.error()));
    const auto turn = folder().lock().take_turn();
    if (!turn) return std::unexpected(folder_failure(turn.error()));
    if (is_overtaken()) {
      TRY(load());
    }
    const auto turns = with_room([&] { return folder().lock().count(*turn); });
    if (!turns) return std::unexpected(folder_failure(turns.error()));
    known_turns_ = *turns;
    const auto files = TRY(wanted_files());
    const auto generation = with_room([&] { return folder().publish(files); });
    if (!generation) return std::unexpected(folder_failure(generation.error()));
    return Written{*generation, files.size()};
  }

  // If the disk is full, deletes the earlier generations and tries again.
  template <typename Write>
  Result<std::uint64_t> with_room(Write attempt) {
    auto result = attempt();
    const int error = result ? 0 : result.error().error_number;
    if (error != ENOSPC && error != EDQUOT) return result;
    cleaner_->prune({});
    return attempt();
  }

  // Returns the files for `state_`, which they point into.
  std::expected<config::Files, Failure> wanted_files() {
    std::vector<config::UnusedKey> unused;
    config::Files files = config::files_of(*state_, options_.use.prefix, unused);
    if (!unused.empty() && options_.use.once && !options_.partial.is_given)
      return std::unexpected(options_.partial.accept(keys_left_out(unused), context_).error());
    keys_.warn_of(unused);
    if (!files.empty() || options_.allows_empty) return files;
    return std::unexpected(Failure{ExitCode::kNotFound,
                                   "found no files below " + in_quotes(options_.use.prefix),
                                   "check the prefix with 'anchorctl ls', or add --allow-empty"});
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
    std::error_code unknown;
    const auto files =
        std::filesystem::absolute(options_.folder, unknown) / config::MirrorFolder::kLive;
    const auto slow = [&] {
      print_warning("the command has run for a minute; the files wait until it ends", context_);
    };
    const auto signals = cleaner_->cede_signals();
    auto code = wrapper_.run(child_options(options_.command,
                                           {{"ANCHOR_MIRROR_DIR", files.lexically_normal()},
                                            {"ANCHOR_MIRROR_REVISION", std::to_string(revision)}},
                                           options_.passes_credentials, context_.options),
                             slow);
    if (code && *code != 0)
      print_warning("the command ended with exit code " + std::to_string(*code), context_);
    return code;
  }

  void print_warnings() {
    for (const std::string& text : cleaner_->take_warnings()) print_warning(text, context_);
  }

  const MirrorOptions& options_;
  Wrapper& wrapper_;
  const Context& context_;
  std::unique_ptr<config::MirrorFolder> folder_;  // both are null until open()
  std::unique_ptr<config::MirrorCleaner> cleaner_;
  config::FollowedPrefix keys_;
  SharedViewState state_;  // the newest one; null before the first
  // The folder's number of turns after this mirror's last one, or before it first read the keys.
  std::uint64_t known_turns_;
  std::optional<Clock::time_point> retry_at_;
  std::string trouble_;  // the last one that was reported
  // The generation for which the command has run. An earlier process may have ended before it did.
  std::uint64_t announced_ = 0;
  bool has_worked_ = false;
};

struct MirrorVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "mirror", "keep files equal to the keys under a prefix",
      "anchorctl mirror web/ /etc/web             the files are in /etc/web/live\n"
      "anchorctl mirror web/ /etc/web --mode 644 -- systemctl reload web\n"
      "anchorctl mirror web/ /etc/web --once      writes the present files, and exits"};
  void declare(Arguments& arguments) override {
    arguments
        .parsed("prefix", "PREFIX", "the key PREFIX/a/b is the file DIR/live/a/b",
                config::parse_folder_prefix, options.use.prefix)
        .required();
    arguments.text("folder", "DIR", "the folder for 'live' and the link 'current'", options.folder)
        .required();
    arguments.words(
        "command", "-- COMMAND",
        "the command to run for the first files, and after each change. Its environment "
        "has ANCHOR_MIRROR_DIR and ANCHOR_MIRROR_REVISION",
        options.command);
    arguments.parsed("--mode", "OCTAL", "the mode of the files (default 600: only for their owner)",
                     parse_file_mode, options.use.mode);
    arguments.flag("--once", "write the present files, run the command, and exit with its code",
                   options.use.once);
    options.partial.declare(arguments, "with --once: leave out keys that cannot be files");
    arguments.flag("--allow-empty", "delete the last files too when no key is left",
                   options.allows_empty);
    config::declare_settle_time(arguments, options.settle_time);
    arguments.flag("--pass-credentials", kPassCredentialsHelp, options.passes_credentials);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (!options.folder.empty()) return {};
    return failure("the name of the folder is empty; is a variable not set?");
  }
  VerbResult run(const Context& context) const override {
    Wrapper wrapper(context.console.out, context.console.error);
    Mirror mirror(options, wrapper, context);
    if (!options.use.once) return report(mirror.run_forever(), context);
    const auto code = mirror.run_once();
    return code ? static_cast<ExitCode>(*code) : report(code.error(), context);
  }

  MirrorOptions options;
};

}  // namespace

Verbs mirror_verbs() {
  return make_verbs<MirrorVerb>();
}

}  // namespace anchor::cli
