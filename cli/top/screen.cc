#include "cli/top/screen.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/command/child_environment.h"
#include "cli/command/connection_options.h"
#include "cli/process/child_process.h"
#include "cli/process/signal_queue.h"
#include "cli/top/keys.h"
#include "cli/top/poller.h"
#include "cli/top/render.h"
#include "io/storage/file.h"

namespace anchor::cli::top {
namespace {

// Runs another instance of this program. Its output can be read as it arrives, and it can be
// stopped at any time.
class Child {
 public:
  // Starts the program with these arguments and without standard input.
  static Result<Child> start(std::vector<std::string> arguments, const Variables& variables);
  // Kills the program if it still runs.
  ~Child();
  Child(Child&&) = default;
  Child& operator=(Child&&) = delete;

  // Readable when the program has printed something or has ended.
  int output() const { return output_.number(); }
  // Appends the available output to `text`. Returns false at the end of the output. Requires:
  // output() is readable.
  bool read(std::string& text) const;
  // Returns the exit code, as a shell reports it. Requires: read() has returned false.
  int exit_code();

 private:
  Child(ChildProcess process, Descriptor output)
      : process_(std::make_unique<ChildProcess>(std::move(process))), output_(std::move(output)) {}

  std::unique_ptr<ChildProcess> process_;  // null once it has ended
  Descriptor output_;
};

Result<Child> Child::start(std::vector<std::string> arguments, const Variables& variables) {
  std::array<int, 2> pipe{};
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) {
    return std::unexpected(io::system_error("cannot create a pipe", errno));
  }
  Descriptor output(pipe[0]);
  const Descriptor input(pipe[1]);
  arguments.insert(arguments.begin(), "/proc/self/exe");
  auto process = TRY(ChildProcess::start({.command = std::move(arguments),
                                          .variables = variables,
                                          .no_input = true,
                                          .output = input.number()}));
  return Child(std::move(process), std::move(output));
}

Child::~Child() {
  if (!process_) return;
  process_->signal(SIGKILL);
  process_->wait();
}

bool Child::read(std::string& text) const {
  std::array<char, 16 << 10> bytes{};
  const ssize_t size = ::read(output(), bytes.data(), bytes.size());
  if (size > 0) text.append(bytes.data(), static_cast<std::size_t>(size));
  return size > 0;
}

int Child::exit_code() {
  const int code = process_->wait().code;
  process_.reset();
  return code;
}

// The signals that end or stop the program, or report changes of the terminal.
constexpr std::array kScreenSignals{SIGHUP, SIGINT, SIGTERM, SIGQUIT, SIGTSTP, SIGCONT, SIGWINCH};
// Redraw at least this often, so that the clock continues even with a long interval.
constexpr Duration kLongestPause = 1s;
// Replies of one round are drawn together, unless one of them takes longer than this.
constexpr Duration kGathering = 200ms;

class Screen {
 public:
  Screen(const GlobalOptions& options, Model& model, Terminal& terminal)
      : model_(model),
        terminal_(terminal),
        variables_(child_variables(options)),
        poller_(options, model, /*reads_values=*/true) {
    // The death of the parent process ends the program as a hangup does.
    ::prctl(PR_SET_PDEATHSIG, SIGHUP);
  }
  ~Screen() { ::prctl(PR_SET_PDEATHSIG, 0); }

  std::expected<ExitCode, Failure> run() {
    while (!ended_) {
      if (const auto denial = poller_.denial()) return std::unexpected(*denial);
      model_.view.size = terminal_.size();
      if (!model_.view.paused) poller_.ask();
      draw();
      wait();
    }
    return *ended_;
  }

 private:
  void draw() {
    const Moment moment = present_moment();
    if (!changed_ && !poller_.settled() && moment.now - drawn_ < kGathering) return;
    if (!model_.view.paused) model_.moment = moment;
    terminal_.draw(render(model_, terminal_.size(), terminal_.caps()));
    drawn_ = moment.now;
    changed_ = false;
  }

  void wait() {
    std::array<pollfd, 3> inputs{{{.fd = 0, .events = POLLIN, .revents = 0},
                                  {.fd = signals_.descriptor(), .events = POLLIN, .revents = 0},
                                  {.fd = -1, .events = POLLIN, .revents = 0}}};
    if (child_) inputs[2].fd = child_->output();
    const Duration longest = model_.view.paused ? kLongestPause : poller_.until_next();
    poller_.wait({inputs.data(), child_ ? 3U : 2U},
                 std::min(longest, poller_.settled() ? kLongestPause : kGathering));
    if (inputs[1].revents != 0) take_signals();
    if (inputs[0].revents != 0) take_keys();
    if (inputs[2].revents != 0 && child_) take_output();
  }

  void take_signals() {
    while (const auto signal = signals_.try_next()) {
      changed_ = true;
      switch (*signal) {
        case SIGWINCH:
          terminal_.resize();
          break;
        case SIGTSTP:
          terminal_.stop();
          break;
        case SIGCONT:
          terminal_.resume();
          break;
        default:
          ended_ = ExitCode::kInterrupted;
      }
    }
  }

  void take_keys() {
    while (const auto key = terminal_.read_key()) {
      changed_ = true;
      carry_out(press(model_, *key));
    }
    if (terminal_.closed()) ended_ = ExitCode::kInterrupted;
  }

  void carry_out(const Intent& intent) {
    if (std::holds_alternative<Quit>(intent)) ended_ = ExitCode::kOk;
    if (std::holds_alternative<StopTask>(intent)) child_.reset();
    if (const auto* task = std::get_if<Task>(&intent)) start(*task);
  }

  void start(const Task& task) {
    if (task.words.empty()) {
      poller_.post(task.endpoint, task.target, [this](const HttpExchanges::Answer& answer) {
        add_output(answer ? answer->body : answer.error().cause + "\n");
        const bool done = answer && answer->status == 200;
        finish(static_cast<int>(done ? ExitCode::kOk : ExitCode::kFailed));
      });
      return;
    }
    auto child = Child::start(task.words, variables_);
    if (child) {
      child_.emplace(*std::move(child));
      return;
    }
    add_output(child.error().message + "\n");
    finish(static_cast<int>(ExitCode::kFailed));
  }

  void take_output() {
    std::string text;
    const bool more = child_->read(text);
    add_output(text);
    if (more) return;
    finish(child_->exit_code());
    child_.reset();
  }

  void add_output(const std::string& text) {
    constexpr std::size_t kMostBytes = 1 << 20;
    std::string& all = model_.view.output.text;
    all += text;
    if (all.size() > kMostBytes) all.erase(0, all.size() - kMostBytes);
    // Scroll to the end, where the new output is.
    constexpr int kEnd = 1'000'000;
    auto* const page = std::get_if<Page>(&model_.view.dialog);
    if (page != nullptr && page->kind == Page::Kind::kOutput) page->scroll = kEnd;
    changed_ = true;
  }

  void finish(int exit_code) {
    model_.view.output.ended = true;
    model_.view.output.exit_code = exit_code;
    changed_ = true;
    // Show the effect of the command immediately.
    poller_.ask_all();
  }

  Model& model_;
  Terminal& terminal_;
  const Variables variables_;  // for commands
  const SignalQueue signals_{signal_set(kScreenSignals), /*loses_none=*/true};
  Poller poller_;
  std::optional<Child> child_{};
  std::optional<ExitCode> ended_{};
  Instant drawn_{};
  bool changed_ = true;
};

}  // namespace

std::expected<ExitCode, Failure> run_screen(const GlobalOptions& options, Model& model,
                                            Terminal& terminal) {
  return Screen(options, model, terminal).run();
}

}  // namespace anchor::cli::top
