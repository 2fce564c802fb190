#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

// Reads the files of etcd's write-ahead log, and its snapshot files, to check them against the
// database. Nothing is replayed. All bytes may be hostile.
namespace anchor::io {

// An entry that may change keys, leases, users or members.
struct EtcdEntry {
  enum class Kind : std::uint8_t {
    kWrite,
    kGrant,
    kRevoke,
    kAddVoter,  // also the promotion of a learner
    kAddLearner,
    kUpdateMember,
    kRemoveMember
  };

  std::uint64_t index = 0;
  Kind kind = Kind::kWrite;
  std::uint64_t subject = 0;  // the id of the lease or member
  std::string member{};       // its record in JSON, if it is added or updated

  bool changes_members() const { return kind >= Kind::kAddVoter; }
};

// For the id of each member, whether it is a learner.
using EtcdRoles = std::map<std::uint64_t, bool>;

struct EtcdSnapshotRecord {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::optional<EtcdRoles> roles{};  // etcd 3.4 has them only in the snapshot's file
};

class EtcdLog {
 public:
  // Other entries than changes of members are kept only if they come after `consistent_index`.
  explicit EtcdLog(std::uint64_t consistent_index) : consistent_index_(consistent_index) {}

  // Reads the next file. Unlike etcd, it refuses a torn last record, which may be damage.
  Result<void> add_file(std::string_view bytes);

  std::uint64_t member() const { return member_; }
  std::uint64_t cluster() const { return cluster_; }
  // A lower bound: etcd does not sync it.
  std::uint64_t commit_index() const { return commit_index_; }
  std::uint64_t last_index() const { return last_index_; }
  // Ascending by index, without those that a later leader has replaced.
  const std::vector<EtcdEntry>& entries() const { return entries_; }
  // Returns the snapshot from which etcd would start. Fails if the log does not continue it.
  Result<EtcdSnapshotRecord> base() const;
  // Returns whether the log is as a restore writes it: the members, and a snapshot after them.
  bool is_restored() const;

 private:
  Result<void> take_record(std::string_view record);
  Result<void> take_entry(std::string_view message);
  Result<void> take_snapshot(std::string_view message);

  std::uint64_t consistent_index_;
  std::uint32_t checksum_ = 0;  // of the data of all records so far
  std::uint64_t member_ = 0;
  std::uint64_t cluster_ = 0;
  std::uint64_t commit_index_ = 0;
  // The last entries without a gap; zero if there are none.
  std::uint64_t first_index_ = 0;
  std::uint64_t last_index_ = 0;
  std::uint64_t last_term_ = 0;
  std::vector<EtcdEntry> entries_;
  std::vector<EtcdSnapshotRecord> snapshots_;
};

struct EtcdSnapshotFile {
  EtcdRoles roles;
  std::string_view tree;  // the store of the v2 API in JSON, which has the members' URLs
};
// Reads a file member/snap/TERM-INDEX.snap.
Result<EtcdSnapshotFile> read_etcd_snapshot_file(std::string_view bytes);

// Returns a log file with one intact record of a type that no etcd knows, and `data` in it.
std::string foreign_etcd_log(std::string_view data);
// Returns the data of such a file.
Result<std::string_view> data_of_foreign_log(std::string_view bytes);

}  // namespace anchor::io
