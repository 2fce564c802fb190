#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "io/diagnosis/record/record.h"
#include "io/storage/file.h"

namespace anchor::record {

// Writes one run into the files of a record, and deletes the oldest files. It blocks, but never
// syncs.
class RecordWriter {
 public:
  static constexpr std::uint64_t kLeastBytes = 4 << 20;

  // Reads the newest file, and writes nothing. `run` describes this process, without lists.
  // Requires: `most_bytes` is at least kLeastBytes.
  RecordWriter(std::string data_directory, std::uint64_t most_bytes, std::string member, Run run);

  // Returns the run before this one, without lists; nullopt if the record has none.
  const std::optional<Run>& previous_run() const { return previous_run_; }

  // Adds the lists, the last time and the ending of the record's only run. What cannot be written
  // stays in memory for up to ten minutes, and the next call tries again.
  Result<void> add(Record news);

 private:
  void limit_storms(Record& news);
  void follow_first_jump(const Run& news);
  Result<void> write(const Record& news, bool packs);
  Result<io::File> replace(std::uint64_t number, const std::string& bytes) const;
  void append_ending() const;
  void trim(std::uint64_t kept_bytes) const;
  void begin_next_file();

  std::string directory_;
  std::uint64_t most_bytes_;
  std::optional<Run> previous_run_;
  std::string previous_file_;     // with the ending of its run; empty once it is written
  std::uint64_t number_ = 1;      // of the newest file
  Record newest_;                 // its contents
  std::optional<io::File> file_;  // set while it has all of that
  std::uint64_t appended_bytes_ = 0;
  std::uint64_t file_ms_ = 0;
  std::uint64_t run_ms_ = 0;
  std::map<std::string, std::size_t> event_bytes_;  // in the newest file, by level and by kind
  std::optional<std::uint64_t> trimmed_to_;
};

}  // namespace anchor::record
