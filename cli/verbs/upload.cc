#include "cli/verbs/upload.h"

#include <algorithm>
#include <condition_variable>
#include <map>
#include <mutex>
#include <span>
#include <sstream>
#include <thread>

#include "cli/command/arguments.h"
#include "cli/command/connection_options.h"
#include "cli/http/answer.h"
#include "cli/http/key_calls.h"
#include "cli/process/signal_queue.h"
#include "core/base/text.h"
#include "core/kv/commands/transaction.h"
#include "core/kv/types/key_range.h"

namespace anchor::cli {
namespace {

// Concurrent transactions share the servers' disk writes. Each worker has its own session.
constexpr std::size_t kUploadWorkers = 8;
constexpr std::size_t kKeysPerTask = 1024;
// A request may have 2 MiB, and one more put adds at most 1.4 MiB.
constexpr std::size_t kTransactionBytes = 512 << 10;

struct PlannedKey {
  const kv::Item* item;
  KeyOutcome* outcome;  // set when the plan has been carried out
  KeyOutcome plan = KeyOutcome::kCreated;
  std::uint64_t revision = 0;  // of the cluster's key when it was compared; zero if there was none
};

// Limits the bytes that the workers have in flight to what the links carry in two to three seconds.
// Over a thin link, their transactions would otherwise all time out together. Thread-safe.
class UploadWindow {
 public:
  // Waits for room, and returns the result of `write`.
  template <typename Write>
  auto pass(std::size_t bytes, const Write& write) {
    std::unique_lock lock(mutex_);
    freed_.wait(lock, [&] { return bytes_ == 0 || bytes_ + bytes <= limit_bytes_; });
    bytes_ += bytes;
    lock.unlock();
    const auto began = std::chrono::steady_clock::now();
    auto result = write();
    const auto took = std::chrono::steady_clock::now() - began;
    lock.lock();
    if (took > 3s) {
      limit_bytes_ = std::max(limit_bytes_ / 2, kTransactionBytes);
    } else if (took < 2200ms && limit_bytes_ < 3 * bytes_) {
      // The limit doubles in each round of quick writes, and otherwise gains one transaction.
      limit_bytes_ += took < 1s ? bytes : bytes * kTransactionBytes / limit_bytes_;
    }
    bytes_ -= bytes;
    freed_.notify_all();
    return result;
  }

 private:
  std::mutex mutex_;
  std::condition_variable freed_;
  std::size_t bytes_ = 0;
  std::size_t limit_bytes_ = kTransactionBytes;
};

// The state that the workers share. Thread-safe.
class UploadQueue {
 public:
  UploadQueue(const io::KeySet& keys, const Context& context)
      : keys_(keys),
        next_(keys.keys().begin()),
        bar_(context),
        result_{std::vector<KeyOutcome>(keys.keys().size())} {}

  // Returns whether a worker has failed, or a signal has asked this process to end.
  bool stopped() {
    const std::lock_guard lock(mutex_);
    if (signals_.ending_signal()) result_.failure = Failure{ExitCode::kInterrupted, "interrupted"};
    return result_.failure.has_value();
  }
  // Returns the next keys; none at the end, or after a failure.
  std::vector<PlannedKey> take() {
    const std::lock_guard lock(mutex_);
    std::vector<PlannedKey> task;

    if (result_.failure || !next_.valid()) return task;
    const std::size_t all = result_.outcomes.size();
    bar_.draw("import", static_cast<unsigned>(100 * taken_ / all),
              grouped(taken_) + " of " + grouped(all) + " keys");
    for (; next_.valid() && task.size() < kKeysPerTask; next_.next())
      task.push_back({next_.item().get(), &result_.outcomes[taken_++]});
    return task;
  }
  // Call when a worker ends, with the notes that its client has printed.
  void finish(const std::expected<void, Failure>& done, const std::string& notes,
              Console& console) {
    const std::lock_guard lock(mutex_);
    if (!done && !result_.failure) result_.failure = done.error();
    bar_.erase();
    console.error << notes;
  }
  // Requires: all workers have ended.
  Uploaded& result() { return result_; }
  UploadWindow& window() { return window_; }

  // Call before the workers start.
  void read_existing_leases(Client& client) {
    if (keys_.leases().size() == 0) return;
    auto ttls = lease_ttls_ms(client);
    if (ttls) {
      existing_ttls_ms_ = *std::move(ttls);
    } else {
      result_.failure = ttls.error();
    }
  }
  // Returns whether a lease of the source and one of the cluster have the same TTL, or both are
  // zero.
  bool same_ttl(kv::LeaseId source, std::uint64_t existing) const {
    const auto lease = keys_.leases().find(source);
    if (!lease) return existing == 0;
    const auto found = existing_ttls_ms_.find(existing);
    return found != existing_ttls_ms_.end() &&
           std::chrono::milliseconds(found->second) == lease->ttl;
  }

  // Returns the cluster's lease for a lease of the source, and grants it if necessary.
  std::expected<std::uint64_t, Failure> lease_for(kv::LeaseId source, Client& client) {
    const std::lock_guard lock(mutex_);
    const Duration ttl = keys_.leases().find(source)->ttl;
    const auto now = std::chrono::steady_clock::now();
    Granted& lease = leases_[source];
    if (lease.id != 0 && now < lease.usable_until) return lease.id;
    const auto answer =
        TRY(ask_json(client, {.method = io::HttpMethod::kPost,
                              .target = Target("/lease").add("ttl", in_one_unit(ttl)).text(),
                              .harmless_twice = true}));
    lease = {number_in(answer, "id"), now + ttl / 2};
    return lease.id;
  }

 private:
  struct Granted {
    std::uint64_t id = 0;
    // A short lease may expire during the import. Its remaining keys then get another one.
    std::chrono::steady_clock::time_point usable_until;
  };

  const SignalQueue signals_;
  std::mutex mutex_;
  const io::KeySet& keys_;
  kv::Tree::Cursor next_;
  std::size_t taken_ = 0;
  ProgressBar bar_;
  Uploaded result_;
  UploadWindow window_;
  std::map<kv::LeaseId, Granted> leases_;
  std::map<std::uint64_t, std::uint64_t> existing_ttls_ms_;
};

void append_put(std::string& json, const kv::Item& item, std::uint64_t lease) {
  json += json.empty() ? "{" : ",{";
  io::append_bytes(json, "key", "key_encoding", item.key());
  // Escaping can make a text six times as long, and base64 only a third longer.
  const kv::PlainValue value(item);
  if (item.value_size() > kv::kValueBytes / 6) {
    json += R"("encoding":"base64","value":")" + base64(value.view()) + "\",";
  } else {
    io::append_bytes(json, "value", "encoding", value.text());
  }
  if (lease != 0) json += "\"lease\":" + std::to_string(lease) + ",";
  json += R"("op":"put"})";
}

void append_revision_check(std::string& json, const kv::Item& item, std::uint64_t revision) {
  json += json.empty() ? "{" : ",{";
  io::append_bytes(json, "key", "key_encoding", item.key());
  json += R"("target":"mod_revision","op":"=","value":)" + std::to_string(revision) + "}";
}

class UploadWorker {
 public:
  UploadWorker(UploadQueue& queue, UploadOptions options, Client& client)
      : queue_(queue), options_(options), client_(client) {}

  std::expected<void, Failure> run() {
    for (auto task = queue_.take(); !task.empty(); task = queue_.take()) {
      TRY(plan(task));
      while (true) {
        std::erase_if(task,
                      [](const PlannedKey& key) { return *key.outcome != KeyOutcome::kPending; });
        if (task.empty() || queue_.stopped()) break;
        const auto written = TRY(queue_.window().pass(
            batch_bytes(task), [&] { return queue_.stopped() ? true : write_batch(task); }));
        if (written) continue;
        TRY(plan_again(task));
      }
    }
    return {};
  }

 private:
  // Compares the keys with the cluster's, and settles those that need no write. Each page starts at
  // a key of the task, so that long runs of other keys are skipped.
  std::expected<void, Failure> plan(std::span<PlannedKey> task) {
    for (std::span rest = task; !rest.empty();) {
      Target target("/kv/");
      target.add("start", rest.front().item->key()).add("limit", rest.size());
      // Two long keys would not fit into a request line.
      constexpr std::size_t kLongestEnd = 256;
      const auto last = rest.back().item->key();
      const auto end =
          (last.size() < kLongestEnd ? kv::KeyRange::of_key(last)
                                     : kv::KeyRange::of_prefix(last.substr(0, kLongestEnd)))
              .end;
      if (end) target.add("end", *end);
      if (options_.if_absent) target.add("keys", "true");
      const auto page = ask_json(client_, {.target = target.text()});
      if (!page && page.error().forbidden() && rest.size() > 1) {
        // The user may have rights for these keys, but not for all keys between them.
        const std::size_t half = rest.size() / 2;
        TRY(plan(rest.first(half)));
        rest = rest.subspan(half);
        continue;
      }
      if (!page) return std::unexpected(page.error());
      if (!page->contains("kvs")) return std::unexpected(foreign_reply("list"));
      for (const Json& stored : list_in(*page, "kvs")) {
        const auto key = TRY(bytes_in(stored, "key", "key_encoding"));
        for (; !rest.empty() && rest.front().item->key() <= key; rest = rest.subspan(1)) {
          if (rest.front().item->key() != key) continue;
          rest.front().plan = plan_for(*rest.front().item, stored);
          rest.front().revision = number_in(stored, "mod_revision");
        }
      }
      if (!page->contains("next")) break;
    }
    for (const PlannedKey& key : task) {
      if (options_.dry_run || key.plan == KeyOutcome::kUnchanged) *key.outcome = key.plan;
    }
    return {};
  }

  // Call after a condition has failed. Fails if a key that another client has changed would still
  // have to be written.
  std::expected<void, Failure> plan_again(std::vector<PlannedKey>& task) {
    const std::vector<PlannedKey> earlier = task;
    for (PlannedKey& key : task) key = {key.item, key.outcome};
    TRY(plan(task));
    for (std::size_t i = 0; i < task.size(); ++i) {
      if (task[i].plan == KeyOutcome::kUnchanged || task[i].revision == earlier[i].revision)
        continue;
      return std::unexpected(Failure{
          ExitCode::kConditionFailed,
          "another client has changed " + in_quotes(task[i].item->key()) + " during the import",
          "run the import again to overwrite that key, or add --if-absent to keep it"});
    }
    return {};
  }

  KeyOutcome plan_for(const kv::Item& item, const Json& stored) const {
    if (options_.if_absent) return KeyOutcome::kUnchanged;
    const auto value = bytes_in(stored, "value", "encoding");
    const bool same = value && *value == item.copy_of_value() &&
                      queue_.same_ttl(item.lease(), number_in(stored, "lease"));
    return same ? KeyOutcome::kUnchanged : KeyOutcome::kChanged;
  }

  // Returns about how much write_batch() will send.
  static std::size_t batch_bytes(std::span<const PlannedKey> task) {
    std::size_t bytes = 0;
    for (const PlannedKey& key : task.first(std::min(task.size(), kv::kTransactionOperations))) {
      if (bytes < kTransactionBytes) bytes += key.item->key().size() + key.item->value_size();
    }
    return bytes;
  }

  // Such a value is too large for a transaction's JSON.
  static bool is_large(const PlannedKey& key) { return key.item->value_size() > kv::kValueBytes; }

  // Does the same as write_batch() for one large value.
  std::expected<bool, Failure> write_large(const PlannedKey& key) {
    PutLease lease;
    if (key.item->lease() != kv::LeaseId()) {
      lease.id = TRY(queue_.lease_for(key.item->lease(), client_));
    }
    const kv::PlainValue value(*key.item);
    WriteOptions options{.if_absent = key.revision == 0, .large = true};
    if (key.revision != 0) options.if_revision = key.revision;
    const auto reply = put_key(client_, key.item->key(), value.text(), options, lease);
    if (!reply && reply.error().code == ExitCode::kConditionFailed) return false;
    if (!reply) return std::unexpected(reply.error());
    *key.outcome = key.plan;
    return true;
  }

  // Writes as many of the first keys as fit into a transaction. Returns false and writes nothing if
  // another client has changed one since it was compared.
  std::expected<bool, Failure> write_batch(std::span<const PlannedKey> task) {
    if (is_large(task.front())) return write_large(task.front());
    // Granting leases takes time, during which the first one must not expire.
    const auto send_at = std::chrono::steady_clock::now() + kv::kLeaseTtlLeast / 10;
    std::string checks;
    std::string puts;
    std::size_t count = 0;
    while (count < std::min(task.size(), kv::kTransactionOperations) && !is_large(task[count]) &&
           checks.size() + puts.size() < kTransactionBytes) {
      const PlannedKey& key = task[count++];
      const kv::Item& item = *key.item;
      std::expected<std::uint64_t, Failure> lease = 0;
      if (item.lease() != kv::LeaseId()) lease = queue_.lease_for(item.lease(), client_);
      if (!lease) return std::unexpected(lease.error());
      append_put(puts, item, *lease);
      append_revision_check(checks, item, key.revision);
      if (*lease != 0 && std::chrono::steady_clock::now() > send_at) break;
    }
    const std::string body = "{\"compare\":[" + checks + "],\"success\":[" + puts + "]}";
    const auto reply = TRY(client_.write({.method = io::HttpMethod::kPost,
                                          .target = "/txn",
                                          .headers = {"Content-Type: application/json"},
                                          .body = as_bytes(body)}));
    const auto answer = json_of(reply);
    if (!answer || !answer->contains("succeeded"))
      return std::unexpected(foreign_reply("transaction result"));
    if (answer->at("succeeded") != true) return false;
    for (const PlannedKey& key : task.first(count)) *key.outcome = key.plan;
    return true;
  }

  UploadQueue& queue_;
  const UploadOptions options_;
  Client& client_;
};

}  // namespace

Uploaded upload(const io::KeySet& keys, UploadOptions options, const Context& context) {
  UploadQueue queue(keys, context);
  queue.read_existing_leases(context.client);
  // Every worker would print the same notes about retries.
  GlobalOptions quiet = context.options;
  quiet.quiet = true;
  std::vector<std::jthread> workers(
      std::min(kUploadWorkers, 1 + keys.keys().size() / kKeysPerTask));
  for (std::jthread& worker : workers) {
    worker = std::jthread([&] {
      std::ostringstream notes;
      Console console{.in = context.console.in, .out = notes, .error = notes};
      Client client(client_options(quiet, console));
      const auto done = UploadWorker(queue, options, client).run();
      queue.finish(done, notes.str(), context.console);
    });
  }
  workers.clear();
  return std::move(queue.result());
}

}  // namespace anchor::cli
