#include "cli/formats/go_directories.h"

#include <algorithm>
#include <set>
#include <utility>

#include "cli/formats/records.h"
#include "core/base/text.h"
#include "core/raft/types/configuration.h"
#include "io/import/protobuf.h"

namespace anchor::cli {
namespace {

enum GoEntryType : std::uint64_t { kGoCommand = 0, kGoConfiguration = 2 };

struct GoEntry {
  std::uint64_t term = 0;
  std::uint64_t type = 0;
  std::string_view data;
};

// A server's log after its snapshot. Without a usable snapshot, the base is zero.
struct GoLog {
  const GoFiles* files = nullptr;
  std::uint64_t base = 0;
  std::uint64_t base_term = 0;
  std::vector<GoEntry> entries{};

  std::uint64_t last_index() const { return base + entries.size(); }
  auto newness() const {
    return std::pair(entries.empty() ? base_term : entries.back().term, last_index());
  }
  // Returns null if the entry is in the snapshot, or after the end of the log.
  const GoEntry* at(std::uint64_t index) const {
    return index > base && index <= last_index() ? &entries[index - base - 1] : nullptr;
  }
};

// Sets the log's base. Returns false if the two files of the snapshot do not match, as after a
// crash.
bool use_go_snapshot(GoLog& log) {
  if (log.files->snapshot_meta.size() > kv::kValueBytes) return false;
  const auto meta = read_record(log.files->snapshot_meta, RecordSyntax::kJson);
  if (!meta || meta->number("size") != log.files->snapshot_data.size()) return false;
  const std::string hash = io::sha256_releasing_pages(log.files->snapshot_data);
  std::string checksum = "sha256:";
  for (std::size_t at = 0; at < hash.size(); at += 8)
    checksum += hex16(io::big_endian_number(hash.substr(at)));
  const std::uint64_t index = meta->number("lastIncludedIndex").value_or(0);
  if (meta->text("checksum") != checksum || index > INT64_MAX) return false;
  log.base = index;
  log.base_term = meta->number("lastIncludedTerm").value_or(0);
  return true;
}

Result<GoLog> read_go_log(const GoFiles& files, io::KeySet& keys) {
  GoLog log{&files};
  const bool damaged =
      (!files.snapshot_meta.empty() || !files.snapshot_data.empty()) && !use_go_snapshot(log);
  const auto missing = [&](std::uint64_t index) {
    return failure(
        "entry " + std::to_string(index) + " is missing in the log, and " +
        (damaged ? "the snapshot's size or checksum is wrong" : "no snapshot contains it") +
        "; leave this directory out");
  };
  // A snapshot from a leader may have replaced a log that conflicts with it.
  bool obsolete = false;
  Result<void> read = files.database.for_each(
      "logs", [&](std::string_view key, std::string_view value) -> Result<void> {
        const auto fields = TRY(io::read_protobuf(value));
        const std::uint64_t index = fields.numbers[1];
        const GoEntry entry{
            .term = fields.numbers[2], .type = fields.numbers[3], .data = fields.bytes[4]};
        if (index != io::big_endian_number(key))
          return failure("a record is damaged: its index differs from its key");
        obsolete |= index > log.base && entry.term < log.base_term;
        if (index <= log.base || obsolete) return {};
        if (index != log.last_index() + 1) return missing(log.last_index() + 1);
        log.entries.push_back(entry);
        return {};
      });
  if (!read) return std::unexpected(read.error());
  read = files.database.for_each("stable", [&](std::string_view key, std::string_view value) {
    const bool lost = key == "compactedIndex" && io::big_endian_number(value) > log.last_index();
    return lost ? missing(log.last_index() + 1) : Result<void>();
  });
  if (!read) return std::unexpected(read.error());
  if (damaged && log.entries.empty()) return missing(1);
  if (damaged)
    keys.note(files.name +
              ": ignored a snapshot with a wrong size or checksum; the log is complete");
  return log;
}

// Counts the voters of a configuration. A peer from the command line has its address as id, so one
// server may be listed under two names.
class GoVoters {
 public:
  explicit GoVoters(const GoCluster& cluster) : cluster_(cluster) {}
  std::uint64_t count() const { return count_; }

  Result<void> read_entry(std::string_view data) {
    const auto read = io::read_protobuf(data, [&](std::string_view bytes) -> Result<void> {
      const auto server = TRY(io::read_protobuf(bytes));
      if (server.numbers[3] != 0) add(server.bytes[1], server.bytes[2]);
      return {};
    });
    return read ? Result<void>() : std::unexpected(read.error());
  }
  Result<void> read_snapshot_meta(std::string_view meta) {
    return read_records(meta, RecordSyntax::kJson, 3, [&](const Record& member) {
      if (member.number("State") == 1U)
        add(member.text("ID").value_or(""), member.text("Address").value_or(""));
      return Result<void>();
    });
  }

 private:
  void add(std::string_view id, std::string_view address) {
    std::set<std::string> names;
    for (const std::string_view name : {id, address}) {
      const auto alias = cluster_.aliases.find(std::string(name));
      if (!name.empty()) names.emplace(alias == cluster_.aliases.end() ? name : alias->second);
    }
    // merge() leaves the names behind that were known.
    names_.merge(names);
    if (names.empty()) ++count_;
  }

  const GoCluster& cluster_;
  std::set<std::string> names_;
  std::uint64_t count_ = 0;
};

// Returns whether a majority of `voters` may have held an entry of the newest log.
Result<bool> may_be_committed(const std::vector<GoLog>& logs, std::uint64_t index,
                              const GoEntry& entry, std::uint64_t voters) {
  std::uint64_t holders = voters - std::min<std::uint64_t>(voters, logs.size());
  for (const GoLog& log : logs) {
    if (index <= log.base) return true;  // snapshots contain only committed entries
    const GoEntry* own = log.at(index);
    if (own == nullptr || own->term != entry.term) continue;
    if (entry.type == kGoCommand && own->data != entry.data) {
      return failure(log.files->name +
                     " has another command with the same index and term: it is damaged, or belongs "
                     "to another cluster");
    }
    ++holders;
  }
  return holders >= raft::majority(voters);
}

// Returns the last entry to keep. As in Raft, each entry is judged by the configuration at its
// index.
Result<std::uint64_t> last_kept_entry(const std::vector<GoLog>& logs, const GoLog& newest,
                                      const GoCluster& cluster, io::KeySet& keys) {
  GoVoters initial(cluster);
  if (newest.base > 0) {
    if (const auto read = initial.read_snapshot_meta(newest.files->snapshot_meta); !read)
      return io::error_at("meta.json", read.error());
  }
  std::uint64_t listed = initial.count();
  // Clusters have an odd size, and a missing voter errs towards keeping entries.
  const auto voters = [&] {
    return cluster.voters.value_or(listed > 0 ? listed : logs.size() | 1);
  };
  std::uint64_t kept = newest.base;
  for (std::uint64_t index = kept + 1; index <= newest.last_index(); ++index) {
    const GoEntry& entry = *newest.at(index);
    if (entry.type == kGoConfiguration) {
      GoVoters changed(cluster);
      if (const auto read = changed.read_entry(entry.data); !read)
        return io::error_at("entry " + std::to_string(index), read.error());
      listed = changed.count();
    }
    const Result<bool> held = may_be_committed(logs, index, entry, voters());
    if (!held) return io::error_at("entry " + std::to_string(index), held.error());
    if (*held) kept = index;
  }
  const std::string source =
      cluster.voters ? "from --voters"
      : listed > 0   ? "from the last configuration; --voters overrides it"
                     : "a guess, since no configuration is stored; set it with --voters";
  keys.note("number of voters: " + std::to_string(voters()) + " (" + source + ")");
  if (voters() > logs.size()) {
    keys.note_gap("missing directories: " + std::to_string(voters() - logs.size()) +
                  "; assumed that they held every entry. Writes that only they held are lost");
  }
  return kept;
}

using GoKeys = std::map<std::string, std::string>;

Result<GoKeys> replay_go_log(const GoLog& log, std::uint64_t last, io::KeySet& keys) {
  GoKeys state;
  if (log.base > 0) {
    const auto read = read_fields(log.files->snapshot_data, [&](Record& part) -> Result<void> {
      for (auto& [key, value] : part.fields) {
        auto* text = std::get_if<std::string>(&value);
        if (text == nullptr) return failure("the value of " + in_quotes(key) + " is not a string");
        state[key] = std::move(*text);
      }
      return {};
    });
    if (!read) return io::error_at("snapshot.dat", read.error());
  }
  for (std::uint64_t index = log.base + 1; index <= last; ++index) {
    const GoEntry& entry = *log.at(index);
    if (entry.type != kGoCommand || entry.data.empty()) continue;
    const auto command = read_record(entry.data, RecordSyntax::kJson);
    if (!command) return io::error_at("entry " + std::to_string(index), command.error());
    const std::string key(command->text("key").value_or(""));
    if (command->text("op") == "set") {
      state[key] = command->text("value").value_or("");
    } else if (command->text("op") == "delete") {
      state.erase(key);
    } else {
      keys.note("ignored an unknown operation, as the Go implementation does");
    }
  }
  return state;
}

}  // namespace

Result<void> read_go_servers(const std::vector<GoFiles>& servers, const GoCluster& cluster,
                             io::KeySet& keys) {
  std::vector<GoLog> logs;
  for (const GoFiles& files : servers) {
    auto log = read_go_log(files, keys);
    if (!log) return io::error_at(files.name, log.error());
    if (log->last_index() == 0 && servers.size() > 1)
      return failure(
          files.name +
          ": the log is empty, as after a lost disk, and would count against every "
          "entry; leave this directory out, and give the size of the cluster with --voters N");
    keys.note(files.name + ": the log ends at entry " + std::to_string(log->last_index()) +
              " of term " + std::to_string(log->newness().first));
    logs.push_back(*std::move(log));
  }
  const GoLog& newest = *std::ranges::max_element(logs, {}, &GoLog::newness);
  const std::string& name = newest.files->name;
  const auto last = last_kept_entry(logs, newest, cluster, keys);
  if (!last) return io::error_at(name, last.error());
  keys.note("using the log of " + name + " up to entry " + std::to_string(*last) +
            "; no later entry can have reached a majority");
  const auto state = replay_go_log(newest, *last, keys);
  if (!state) return io::error_at(name, state.error());
  for (const auto& [key, value] : *state) {
    if (const auto added = keys.add(key, value); !added) return io::error_at(name, added.error());
  }
  return {};
}

}  // namespace anchor::cli
