#include "io/diagnosis/record/record_files.h"

#include <algorithm>
#include <array>
#include <filesystem>

#include "core/base/text.h"
#include "io/diagnosis/record/record_blocks.h"
#include "io/storage/file.h"

namespace anchor::record {

std::string record_folder_in(const std::string& data_directory) {
  return data_directory + "/" + std::string(kRecordFolder);
}

std::string record_file_path(const std::string& data_directory, std::uint64_t number) {
  return record_folder_in(data_directory) + "/" + std::to_string(number) + ".rec";
}

std::vector<RecordFile> list_record_files(const std::string& data_directory) {
  std::vector<RecordFile> files;
  std::error_code error;
  for (std::filesystem::directory_iterator at(record_folder_in(data_directory), error), end;
       !error && at != end; at.increment(error)) {
    const auto number = parse_number(at->path().stem().string(), 1, UINT32_MAX);
    std::error_code not_a_file;
    const std::uint64_t bytes = at->file_size(not_a_file);
    if (number && !not_a_file && at->path().extension() == ".rec")
      files.push_back({*number, at->path(), bytes});
  }
  std::ranges::sort(files, {}, &RecordFile::number);
  return files;
}

void remove_record_files(const std::string& data_directory) {
  std::error_code ignored;
  for (const RecordFile& file : list_record_files(data_directory))
    std::filesystem::remove(file.path, ignored);
}

std::optional<Period> period_of_packed(const RecordFile& file) {
  std::array<std::byte, BlockHeader::kBytes> start{};
  const auto opened = io::File::open(file.path, O_RDONLY);
  if (!opened || !opened->read_at(0, start)) return std::nullopt;
  const auto header = decode_block_header(as_text(start));
  return header && header->size == file.bytes ? std::optional(header->period) : std::nullopt;
}

std::vector<RecordFile> files_of_period(const std::string& data_directory, Period period) {
  const std::vector<RecordFile> files = list_record_files(data_directory);
  std::vector<Period> spans;
  for (const RecordFile& file : files) spans.push_back(period_of_packed(file).value_or(Period()));
  std::vector<RecordFile> found;
  for (std::size_t at = 0; at < files.size(); ++at) {
    const bool is_last_before =
        spans[at].until_ms < period.from_ms &&
        (at + 1 == files.size() || spans[at + 1].until_ms >= period.from_ms);
    if (is_last_before || spans[at].overlaps(period)) found.push_back(files[at]);
  }
  return found;
}

Result<std::string> read_record_file(const std::string& path) {
  return io::read_small_file(path, 8 << 20);
}

}  // namespace anchor::record
