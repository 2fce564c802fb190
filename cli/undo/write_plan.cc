#include "cli/undo/write_plan.h"

#include <utility>

#include "cli/command/input.h"
#include "cli/command/printed_command.h"
#include "cli/http/key_calls.h"
#include "core/base/text.h"
#include "core/replica/locks/locks.h"
#include "io/text/json_bytes.h"

namespace anchor::cli::undo {
namespace {

// A request may have 2 MiB.
constexpr std::size_t kStepBytes = (2 << 20) - 1024;
constexpr std::uint64_t kTalliedNames = 10;

Failure changed_meanwhile() {
  return {ExitCode::kConditionFailed, "a key was changed after it was shown",
          "run the command again, to see the present values"};
}

Failure needs_steps(const std::string& cause) {
  return {ExitCode::kUsage, cause + "; nothing was written without --in-steps",
          "clients can see the states between the steps; to avoid that, change less at a time"};
}

// Servers of 0.5.0 take only short lists.
bool may_refuse_length(const Failure& failure) {
  return failure.code == ExitCode::kFailed && failure.server_code == "bad_request";
}

}  // namespace

// The key of a lock or an election of etcd's clients ends with the id that its lease has for them.
bool is_lock(const std::optional<Version>& version) {
  if (!version || version->lease == 0) return false;
  const std::int64_t id = kv::etcd_id_of(kv::LeaseId(version->lease));
  return Locks::name_of(version->key) || version->key.ends_with(kv::key_in_queue("", id));
}

void KeyTally::add(const std::string& key) {
  if (++count_ <= kTalliedNames) names_ += (count_ > 1 ? ", " : "") + in_quotes(key);
}

std::string KeyTally::text() const {
  if (count_ <= kTalliedNames) return names_;
  return names_ + " and " + grouped(count_ - kTalliedNames) + " more";
}

void WriteFlags::declare(Arguments& arguments) {
  arguments.flag("-y,--yes", "do not ask; needed without a terminal", yes);
  arguments.flag("--in-steps", "allow several transactions, whose steps clients can see",
                 allows_steps);
}

void WritePlan::add(const Difference& difference) {
  const std::uint64_t expected = difference.before ? difference.before->revision : 0;
  const std::optional<Version>& wanted = difference.after;
  if (wanted && wanted->value.size() > kv::kValueBytes) {
    writes_.push_back({.large = Version{wanted->key, wanted->value, expected, wanted->lease}});
    return;
  }
  Json check{{"target", "mod_revision"}, {"op", "="}, {"value", expected}};
  io::put_bytes(check, "key", "key_encoding", difference.key());
  Json operation{{"op", wanted ? "put" : "delete"}};
  io::put_bytes(operation, "key", "key_encoding", difference.key());
  if (wanted) put_value(operation, wanted->value);
  if (wanted && wanted->lease != 0) operation["lease"] = wanted->lease;
  writes_.push_back({check.dump(), operation.dump()});
}

std::span<const WritePlan::Write> WritePlan::next_step() const {
  const auto rest = std::span(writes_).subspan(written_);
  std::size_t count = 0;
  std::size_t bytes = 0;
  for (const Write& write : rest) {
    bytes += write.check.size() + write.operation.size() + 2;  // with their commas
    if (count > 0 && (write.large || bytes > kStepBytes)) break;
    if (++count == step_keys_ || write.large) break;
  }
  return rest.first(count);
}

std::expected<void, Failure> WritePlan::check_steps() const {
  if (flags_.allows_steps || next_step().size() == size()) return {};
  return std::unexpected(needs_steps("the change of " + grouped(size()) +
                                     " keys does not fit into one transaction, which has up to " +
                                     grouped(step_keys_) +
                                     " keys and 2 MiB, and no value above 1 MiB"));
}

std::expected<void, Failure> WritePlan::confirm() const {
  Console& console = context_.console;
  if (flags_.yes) return {};
  if (!asks_first(console)) {
    return std::unexpected(Failure{ExitCode::kUsage, "nothing was written",
                                   "without a terminal, add --yes to make these changes"});
  }
  const std::string keys = size() == 1 ? "this key" : "these " + grouped(size()) + " keys";
  const char* place = console.out_is_terminal ? "" : ", as standard output has shown";
  if (confirmed("change " + keys + place + "?", console)) return {};
  return std::unexpected(Failure{.cause = "nothing was written"});
}

std::expected<std::uint64_t, Failure> WritePlan::send(std::span<const Write> step) const {
  std::expected<HttpReplyIn, Failure> reply;
  const std::optional<Version>& large = step.front().large;
  if (large) {
    WriteOptions options{.if_absent = large->revision == 0, .large = true};
    if (large->revision != 0) options.if_revision = large->revision;
    reply = put_key(context_.client, large->key, large->value, options,
                    large->lease != 0 ? PutLease{.id = large->lease} : PutLease{});
  } else {
    std::string checks;
    std::string operations;
    for (const Write& write : step) {
      const char* separator = checks.empty() ? "" : ",";
      checks += separator + write.check;
      operations += separator + write.operation;
    }
    reply = send_transaction(context_.client,
                             "{\"compare\":[" + checks + "],\"success\":[" + operations + "]}");
  }
  if (!reply) {
    const bool changed = reply.error().code == ExitCode::kConditionFailed;
    return std::unexpected(changed ? changed_meanwhile() : reply.error());
  }
  if (large) return number_header(*reply, "Anchor-Revision");
  const auto answer = TRY(json_of(*reply));
  if (answer.value("succeeded", Json()) != true) return std::unexpected(changed_meanwhile());
  return number_in(answer, "revision");
}

std::expected<std::uint64_t, Failure> WritePlan::apply() {
  auto allowed = check_steps();
  if (allowed) allowed = confirm();
  if (!allowed) return std::unexpected(allowed.error());
  while (written_ < size()) {
    const std::span<const Write> step = next_step();
    auto revision = send(step);
    if (revision) {
      written_ += step.size();
      revisions_.add(*revision);
      continue;
    }
    Failure& failure = revision.error();
    if (step.size() > kv::kTransactionOperations && may_refuse_length(failure)) {
      if (!flags_.allows_steps) {
        return std::unexpected(needs_steps("the server refuses to change " + grouped(size()) +
                                           " keys in one transaction (" + failure.cause + ")"));
      }
      step_keys_ = kv::kTransactionOperations;
      continue;
    }
    const bool known = failure.code != ExitCode::kUnknown;
    failure.cause += known && written_ == 0 ? "; nothing was written"
                                            : (known ? "; " : "; at least ") + grouped(written_) +
                                                  " of " + grouped(size()) + " keys were written";
    return revision;
  }
  return revisions_.empty() ? 0 : revisions_.last();
}

void WritePlan::print_undo(const Selection& selection) const {
  if (revisions_.empty()) return;
  std::string flags =
      "--undo " + revisions_.text() + " --cluster " + hex16(context_.client.cluster().value());
  if (selection.reach != Reach::kFolder) flags += selection.is_one_key() ? " --exact" : " --prefix";
  if (revisions_.first() != revisions_.last()) flags += " --in-steps";
  print_note("to undo this: " + printed_command(context_.options, "revert", selection.key, flags),
             context_);
}

std::expected<RevertPlan::Skip, Failure> RevertPlan::add(const Difference& difference) {
  if (is_lock(difference.before) || is_lock(difference.after)) return Skip::kLock;
  if (!difference.after && !deletes_) return Skip::kNewer;
  auto skip = check_lease(difference.after ? difference.after->lease : 0);
  if (skip == Skip::kNone) writes_.add(difference);
  return skip;
}

std::expected<RevertPlan::Skip, Failure> RevertPlan::check_lease(std::uint64_t lease) {
  if (const auto known = leases_.find(lease); known != leases_.end()) return known->second;
  if (skips_leased_) return Skip::kOtherCluster;
  const auto shown = client_.send({.target = "/lease/" + std::to_string(lease)});
  if (shown) return leases_[lease] = Skip::kNone;
  if (shown.error().code == ExitCode::kNotFound) return leases_[lease] = Skip::kLeaseEnded;
  if (shown.error().forbidden()) return leases_[lease] = Skip::kForeignLease;
  return std::unexpected(shown.error());
}

}  // namespace anchor::cli::undo
