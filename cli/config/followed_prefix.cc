#include "cli/config/followed_prefix.h"

#include <algorithm>
#include <utility>

#include "cli/command/connection_options.h"
#include "cli/command/output.h"
#include "core/base/text.h"
#include "core/kv/types/limits.h"

namespace anchor::cli::config {
namespace {

// The view's thread must not write to the console.
ClientOptions silent_client(const Context& context) {
  ClientOptions options = client_options(context.options, context.console);
  options.note = options.trace = nullptr;
  return options;
}

}  // namespace

Result<std::string> parse_folder_prefix(const std::string& text) {
  if (text.empty()) return failure("the prefix is empty; is a variable not set?");
  if (text.size() >= kv::kKeyBytes - 1) return failure("the prefix leaves no room for a name");
  return text.ends_with('/') ? text : text + '/';
}

void declare_settle_time(Arguments& arguments, Duration& time) {
  arguments.duration("--settle",
                     "act when the keys have not changed for this time, or after ten times as long "
                     "(default 500ms)",
                     {.most = std::chrono::hours(1)}, time);
}

std::string describe(const std::vector<UnusedKey>& keys) {
  constexpr std::size_t kNamedMost = 20;
  std::string text;
  for (std::size_t i = 0; i < std::min(keys.size(), kNamedMost); ++i)
    text += (i == 0 ? "" : "; ") + in_quotes(keys[i].key) + " " + keys[i].reason;
  if (keys.size() > kNamedMost) text += "; and " + grouped(keys.size() - kNamedMost) + " more";
  return text;
}

FollowedPrefix::FollowedPrefix(const std::string& prefix, Duration settle_time,
                               const Context& context)
    : settle_time_(settle_time),
      context_(context),
      view_(silent_client(context),
            {.prefix = prefix, .learns_endpoints = true, .changed = [this] { mailbox_.wake(); }}) {}

std::expected<SharedViewState, Failure> FollowedPrefix::load() {
  TRY(view_.reload());
  generation_ = view_.generation();
  if (cluster_ == raft::ClusterId()) cluster_ = view_.cluster();
  return view_.state();
}

int FollowedPrefix::timeout_ms() const {
  if (!burst_ends_) return -1;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(*burst_ends_ - Clock::now());
  return static_cast<int>(std::max<std::int64_t>(left.count(), 0));
}

std::expected<SharedViewState, Failure> FollowedPrefix::take() {
  mailbox_.take();
  const std::optional<Failure> problem = view_.problem();
  if (problem && problem->denied_finally()) return std::unexpected(*problem);
  if (const auto trouble = problem ? outage_.failed(*problem) : std::nullopt)
    print_warning("cannot read the keys, and will keep trying: " + *trouble, context_);
  if (!problem && outage_.ended()) print_note("connected again", context_);
  const raft::ClusterId before = problem ? cluster_ : std::exchange(cluster_, view_.cluster());
  if (before != cluster_ && before != raft::ClusterId()) {
    print_warning("the keys now come from cluster " + hex16(cluster_.value()) +
                      ", which has taken the place of cluster " + hex16(before.value()),
                  context_);
  }

  const Clock::time_point now = Clock::now();
  const std::uint64_t known = std::exchange(generation_, view_.generation());
  if (generation_ != known) {
    if (!burst_ends_) latest_end_ = known == 0 ? now : now + 10 * settle_time_;
    burst_ends_ = std::min(now + settle_time_, latest_end_);
  }
  if (!burst_ends_ || now < *burst_ends_) return nullptr;
  burst_ends_.reset();
  SharedViewState state = view_.state();
  generation_ = state->generation;
  return state;
}

void FollowedPrefix::warn_of(const std::vector<UnusedKey>& keys) {
  const std::set<std::string> before = std::exchange(named_, {});
  for (const auto& [key, reason] : keys) {
    named_.insert(key);
    if (!before.contains(key))
      print_warning("left out the key " + in_quotes(key) + ", which " + reason, context_);
  }
}

}  // namespace anchor::cli::config
