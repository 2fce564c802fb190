#include "cli/undo/write_plan.h"

#include <utility>

#include "cli/command/input.h"
#include "cli/http/key_calls.h"
#include "core/base/text.h"
#include "core/replica/locks/locks.h"
#include "io/text/json_bytes.h"

namespace anchor::cli::undo {
namespace {

// A request may have 2 MiB.
constexpr std::size_t kBatchBytes = (2 << 20) - 1024;

Failure changed_meanwhile() {
  return {ExitCode::kConditionFailed, "a key was changed after it was shown",
          "run the command again, to see the present values"};
}

}  // namespace

// The key of a lock or an election of etcd's clients ends with the id that its lease has for them.
bool is_lock(const std::optional<Version>& version) {
  if (!version || version->lease == 0) return false;
  const std::int64_t id = kv::etcd_id_of(kv::LeaseId(version->lease));
  return Locks::name_of(version->key) || version->key.ends_with(kv::key_in_queue("", id));
}

void WritePlan::add(const Difference& difference) {
  ++size_;
  const std::uint64_t expected = difference.before ? difference.before->revision : 0;
  const std::optional<Version>& wanted = difference.after;
  if (wanted && wanted->value.size() > kv::kValueBytes) {
    batches_.push_back(
        {.size = 1, .large = Version{wanted->key, wanted->value, expected, wanted->lease}});
    return;
  }
  Json check{{"target", "mod_revision"}, {"op", "="}, {"value", expected}};
  io::put_bytes(check, "key", "key_encoding", difference.key());
  Json operation{{"op", wanted ? "put" : "delete"}};
  io::put_bytes(operation, "key", "key_encoding", difference.key());
  if (wanted) put_value(operation, wanted->value);
  if (wanted && wanted->lease != 0) operation["lease"] = wanted->lease;
  const std::string check_text = check.dump();
  const std::string operation_text = operation.dump();
  const auto takes_more = [&](const Batch& batch) {
    return !batch.large && batch.size < kv::kTransactionOperations &&
           batch.checks.size() + batch.operations.size() + check_text.size() +
                   operation_text.size() <=
               kBatchBytes;
  };
  if (batches_.empty() || !takes_more(batches_.back())) batches_.emplace_back();
  Batch& batch = batches_.back();
  const char* separator = batch.size++ == 0 ? "" : ",";
  batch.checks += separator + check_text;
  batch.operations += separator + operation_text;
}

std::string WritePlan::describe_steps() const {
  return "the change is too large to be atomic: it takes " + grouped(transactions()) +
         " transactions, and clients can see the states between them";
}

std::expected<void, Failure> WritePlan::confirm(bool yes, Console& console) const {
  if (yes) return {};
  if (!asks_first(console)) {
    return std::unexpected(Failure{ExitCode::kUsage, "nothing was written",
                                   "without a terminal, add --yes to make these changes"});
  }
  const std::string keys = size_ == 1 ? "this key" : "these " + grouped(size_) + " keys";
  const char* place = console.out_is_terminal ? "" : ", as standard output has shown";
  if (confirmed("change " + keys + place + "?", console)) return {};
  return std::unexpected(Failure{.cause = "nothing was written"});
}

std::expected<std::uint64_t, Failure> WritePlan::send(const Batch& batch) {
  std::expected<HttpReplyIn, Failure> reply;
  if (const std::optional<Version>& large = batch.large) {
    WriteOptions options{.if_absent = large->revision == 0, .large = true};
    if (large->revision != 0) options.if_revision = large->revision;
    reply = put_key(client_, large->key, large->value, options,
                    large->lease != 0 ? PutLease{.id = large->lease} : PutLease{});
  } else {
    reply = send_transaction(
        client_, "{\"compare\":[" + batch.checks + "],\"success\":[" + batch.operations + "]}");
  }
  if (!reply) {
    const bool changed = reply.error().code == ExitCode::kConditionFailed;
    return std::unexpected(changed ? changed_meanwhile() : reply.error());
  }
  if (batch.large) return number_header(*reply, "Anchor-Revision");
  const auto answer = json_of(*reply);
  if (!answer) return std::unexpected(answer.error());
  if (answer->value("succeeded", Json()) != true) return std::unexpected(changed_meanwhile());
  return number_in(*answer, "revision");
}

std::expected<std::uint64_t, Failure> WritePlan::apply() {
  std::expected<std::uint64_t, Failure> revision = 0;
  for (const Batch& batch : batches_) {
    revision = send(batch);
    if (!revision) {
      const bool known = revision.error().code != ExitCode::kUnknown;
      revision.error().cause += known && written_ == 0
                                    ? "; nothing was written"
                                    : (known ? "; " : "; at least ") + grouped(written_) + " of " +
                                          grouped(size_) + " keys were written";
      break;
    }
    written_ += batch.size;
  }
  return revision;
}

}  // namespace anchor::cli::undo
