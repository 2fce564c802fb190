// The folder of the record in a data directory. Its files are numbered, and each has about ten
// minutes. The newest one grows by a block each second, and is then replaced by a single block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/diagnosis/record/record.h"

namespace anchor::record {

inline constexpr std::string_view kRecordFolder = "record";

struct RecordFile {
  std::uint64_t number = 0;
  std::string path{};
  std::uint64_t bytes = 0;
};

std::string record_folder_in(const std::string& data_directory);
std::string record_file_path(const std::string& data_directory, std::uint64_t number);

// Returns the files in the order in which they were written; none if the folder is unreadable.
std::vector<RecordFile> list_record_files(const std::string& data_directory);
// Deletes those files, as far as it can.
void remove_record_files(const std::string& data_directory);
// Returns nullopt unless the file is a single block.
std::optional<Period> period_of_packed(const RecordFile& file);
// Returns the files that may have times of the period, and the last one before it, which says how a
// server has ended that was down then.
std::vector<RecordFile> files_of_period(const std::string& data_directory, Period period);
// Fails for a file that is far larger than any that a server writes.
Result<std::string> read_record_file(const std::string& path);

}  // namespace anchor::record
