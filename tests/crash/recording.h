#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "tests/crash/recorded_operation.h"

namespace anchor::crash {

// The ids of the servers, which are also the names of their data directories. A recording has
// the first one or all.
inline const std::array<std::string, 3> kServers{"n1", "n2", "n3"};

// The scenario's file beside the recordings. Its lines are "phase TIME NAME", "write KEY SIZE
// ETAG" for each write that was answered with 200, and "had KEY VALUE" with both in quotes for data
// from before the recording.
inline constexpr std::string_view kNotesFile = "notes";

// Returns the value that the scenario writes to a key. It compresses well, unless the key begins
// with "random-".
std::string value_of(const std::string& key, std::size_t size);

// One operation of a server. The fields are those of RecordHeader.
struct Event {
  Operation operation = Operation::kStart;
  std::string_view path{};
  std::uint64_t inode = 0;
  std::uint64_t offset = 0;
  std::string_view data{};
  std::uint32_t thread = 0;
  std::uint64_t time = 0;
  std::size_t server = 0;  // an index of kServers
  // Only for kSyncEnd: the sync's place in the product, such as "fsync snapshots/ after remove
  // N-N.snap". Syncs of files differ by file and call, and those of directories by what they
  // follow.
  std::string site{};
};

// Returns one line for people.
std::string describe(const Event& event);
// Returns the path of the directory that contains `path`.
std::string_view parent_of(std::string_view path);

struct AcknowledgedWrite {
  std::string key;
  std::string value;
  std::size_t event = 0;  // the send of the answer
};

// What all servers did in one run of the scenario. Moment N is the time just before event N.
class Recording {
 public:
  // Reads the recordings and the notes in a directory.
  static Result<Recording> load(const std::string& directory);

  std::size_t server_count() const { return mapped_files_.size(); }
  // Both are in the order of time.
  const std::vector<Event>& events() const { return events_; }
  const std::vector<AcknowledgedWrite>& writes() const { return writes_; }
  // The names of the scenario's phases, by their first moment.
  const std::map<std::size_t, std::string>& phases() const { return phases_; }
  const std::string& phase_at(std::size_t moment) const;
  // Returns the sites of all syncs, each with the moment of its first.
  std::map<std::string, std::size_t> sites() const;

 private:
  Result<void> read_events(const std::string& path, std::size_t server);
  Result<void> read_notes(const std::string& path);

  std::vector<std::shared_ptr<void>> mapped_files_;  // of each server: its paths and data
  std::vector<Event> events_;
  std::vector<AcknowledgedWrite> writes_;
  std::map<std::size_t, std::string> phases_{{0, "start"}};
};

}  // namespace anchor::crash
