#include "cli/undo/revert_plan.h"

#include <utility>

#include "cli/http/key_calls.h"
#include "core/base/text.h"
#include "core/replica/locks/locks.h"
#include "io/text/json_bytes.h"

namespace anchor::cli::undo {
namespace {

// A request may have 2 MiB.
constexpr std::size_t kBatchBytes = (2 << 20) - 1024;

// The key of a lock or an election of etcd's clients ends with the id that its lease has for them.
bool is_lock(const std::optional<Version>& version) {
  if (!version || version->lease == 0) return false;
  const std::int64_t id = kv::etcd_id_of(kv::LeaseId(version->lease));
  return Locks::name_of(version->key) || version->key.ends_with(kv::key_in_queue("", id));
}

Failure changed_meanwhile() {
  return {ExitCode::kConditionFailed, "a key was changed after it was shown",
          "run the command again, to see the present values"};
}

}  // namespace

std::expected<RevertPlan::Skip, Failure> RevertPlan::add(const Difference& difference) {
  if (is_lock(difference.before) || is_lock(difference.after)) return Skip::kLock;
  if (!difference.after && !deletes_) return Skip::kNewer;
  auto skip = check_lease(difference.after ? difference.after->lease : 0);
  if (skip == Skip::kNone) add_write(difference);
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

void RevertPlan::add_write(const Difference& difference) {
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

std::expected<std::uint64_t, Failure> RevertPlan::send(const Batch& batch) {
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

std::expected<std::uint64_t, Failure> RevertPlan::apply() {
  std::expected<std::uint64_t, Failure> revision = 0;
  std::size_t written = 0;
  for (const Batch& batch : batches_) {
    revision = send(batch);
    if (!revision) {
      const bool known = revision.error().code != ExitCode::kUnknown;
      revision.error().cause += known && written == 0
                                    ? "; nothing was written"
                                    : (known ? "; " : "; at least ") + grouped(written) + " of " +
                                          grouped(size_) + " keys were written";
      break;
    }
    written += batch.size;
  }
  return revision;
}

}  // namespace anchor::cli::undo
