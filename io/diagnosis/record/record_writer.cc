#include "io/diagnosis/record/record_writer.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ranges>
#include <tuple>
#include <utility>
#include <vector>

#include "io/diagnosis/record/record_blocks.h"
#include "io/diagnosis/record/record_files.h"
#include "io/diagnosis/record/record_reader.h"
#include "io/system/last_word.h"

namespace anchor::record {
namespace {

constexpr std::uint64_t kRecordFileMs = 600'000;
constexpr std::uint64_t kRecordKeptMs = std::uint64_t{76} * 3'600'000;
// The newest file is packed early after this many bytes, so that it and its replacement together
// stay within kNewestFileBytes.
constexpr std::uint64_t kMostAppendedBytes = 128 << 10;
constexpr std::uint64_t kNewestFileBytes = 1 << 20;
constexpr std::uint64_t kFreeBytesOfFullDisk = 64 << 20;
constexpr std::uint64_t kKeptBytesOnFullDisk = 1 << 20;

// The limits of one file. Three days of such files fit, so no storm pushes out its own beginning.
constexpr std::size_t kEventBytesOfKind = 32 << 10;
constexpr std::size_t kEventBytesOfLevel = 96 << 10;
constexpr std::size_t kChangesInFile = 600;
constexpr std::size_t kVerdictsInFile = 100;

// Of a longer series of short runs, only this many and the last one stay.
constexpr std::uint64_t kKeptShortRuns = 100;
constexpr std::uint64_t kShortRunMs = 60'000;

template <typename Item>
void append_items(std::vector<Item>& list, const std::vector<Item>& more) {
  list.insert(list.end(), more.begin(), more.end());
}

// Uses write(2), because a last word may be appended at any time.
Result<void> append_to_record(const io::File& file, std::string_view bytes) {
  const ssize_t written = ::write(file.descriptor(), bytes.data(), bytes.size());
  if (std::cmp_equal(written, bytes.size())) return {};
  const int error = written < 0 ? errno : ENOSPC;
  return std::unexpected(io::system_error("cannot write " + file.path(), error));
}

}  // namespace

RecordWriter::RecordWriter(std::string data_directory, std::uint64_t most_bytes, std::string member,
                           Run run)
    : directory_(std::move(data_directory)),
      most_bytes_(most_bytes),
      newest_{.member = std::move(member), .runs = {std::move(run)}} {
  const std::vector<RecordFile> files = list_record_files(directory_);
  if (files.empty()) return;
  number_ = files.back().number + 1;
  RecordReader reader({.metrics = true});
  reader.feed(read_record_file(files.back().path).value_or(""));
  Record last = std::move(reader).finish();
  if (last.runs.empty()) {
    previous_run_ = Run();
    return;
  }
  Run& before = last.runs.back();
  Run& own = newest_.runs.front();
  if (before.ending == Ending::kUnknown)
    before.ending =
        before.machine_boot == own.machine_boot ? Ending::kKilled : Ending::kMachineRestarted;
  previous_run_ = before.without_lists();
  if (before.last_ms - before.started_ms < kShortRunMs)
    own.short_runs_before = before.short_runs_before + 1;
  if (own.short_runs_before > kKeptShortRuns) {
    --number_;
  } else {
    previous_file_ = encode_record(last);
  }
}

Result<void> RecordWriter::add(Record news) {
  if (file_ms_ >= kRecordFileMs) begin_next_file();
  limit_storms(news);
  Run& added = news.runs.front();
  Run& run = newest_.runs.front();
  follow_first_jump(added);
  news.member = newest_.member;
  std::tie(added.id, added.started_ms) = std::tie(run.id, run.started_ms);
  newest_.cluster_id = news.cluster_id;
  newest_.dropped_events += news.dropped_events;
  std::tie(run.last_ms, run.ending, run.code) = std::tie(added.last_ms, added.ending, added.code);
  append_items(run.samples, added.samples);
  append_items(run.leader_changes, added.leader_changes);
  append_items(run.events, added.events);
  append_items(run.verdicts, added.verdicts);
  append_items(run.metrics, added.metrics);
  for (const Sample& sample : added.samples) {
    file_ms_ += sample.length_ms;
    run_ms_ += sample.length_ms;
  }
  Result<void> written =
      write(news, file_ms_ >= kRecordFileMs || appended_bytes_ > kMostAppendedBytes);
  if (written) return written;
  file_.reset();
  if (run.ending != Ending::kUnknown) append_ending();
  return written;
}

// Even on a full disk, these few bytes mostly fit into the last disk block of the newest file.
void RecordWriter::append_ending() const {
  const std::vector<RecordFile> files = list_record_files(directory_);
  if (files.empty()) return;
  const Record ending{.member = newest_.member,
                      .cluster_id = newest_.cluster_id,
                      .runs = {newest_.runs.front().without_lists()}};
  if (const auto file = io::File::open(files.back().path, O_WRONLY | O_APPEND))
    std::ignore = append_to_record(*file, encode_record(ending));
}

void RecordWriter::begin_next_file() {
  ++number_;
  newest_.runs = {newest_.runs.front().without_lists()};
  newest_.dropped_events = file_ms_ = 0;
  previous_file_.clear();
  event_bytes_.clear();
  file_.reset();
  trimmed_to_.reset();
}

void RecordWriter::limit_storms(Record& news) {
  Run& added = news.runs.front();
  news.dropped_events += std::erase_if(added.events, [this](const Event& event) {
    return (event_bytes_[event.level + " " + event.kind] += event.json.size()) >
               kEventBytesOfKind ||
           (event_bytes_[event.level] += event.json.size()) > kEventBytesOfLevel;
  });
  // The last change of each second stays, so that the record knows how a storm has ended.
  const Run& run = newest_.runs.front();
  if (!added.leader_changes.empty() &&
      run.leader_changes.size() + added.leader_changes.size() > kChangesInFile)
    added.leader_changes.erase(added.leader_changes.begin(), added.leader_changes.end() - 1);
  if (run.verdicts.size() < kVerdictsInFile) return;
  for (Verdict& verdict : added.verdicts) verdict.text.clear();
}

// A server learns the cluster's time only some moments after its start. If its own clock is wrong,
// the times up to then are corrected.
void RecordWriter::follow_first_jump(const Run& news) {
  constexpr std::int64_t kJumpMs = 1000;
  Run& run = newest_.runs.front();
  if (news.samples.empty() || run_ms_ >= kShortRunMs) return;
  const Sample& sample = news.samples.front();
  if (sample["clock_ahead_ms"] + sample["clock_behind_ms"] == 0) return;
  const std::uint64_t shift = sample.end_ms - sample.length_ms - (run.started_ms + run_ms_);
  if (std::abs(static_cast<std::int64_t>(shift)) < kJumpMs) return;
  run.started_ms += shift;
  for_each_time(run, [shift](std::uint64_t& time_ms) { time_ms += shift; });
  file_.reset();
}

Result<void> RecordWriter::write(const Record& news, bool packs) {
  const auto volume = TRY(io::volume_of(directory_));
  std::uint64_t kept_bytes = most_bytes_ - kNewestFileBytes;
  if (volume.total > 0) kept_bytes = std::min(kept_bytes, volume.total / 32);
  const std::vector<Sample>& samples = newest_.runs.front().samples;
  if (volume.free < std::min(most_bytes_, kFreeBytesOfFullDisk) ||
      (!samples.empty() && samples.back()["short_of_disk"] != 0))
    kept_bytes = std::min(kept_bytes, kKeptBytesOnFullDisk);
  if (std::exchange(trimmed_to_, kept_bytes) != kept_bytes) trim(kept_bytes);
  if (volume.free < kNewestFileBytes) return failure("the disk is full");

  if (file_ && !packs && !io::FilePlace(*file_, record_file_path(directory_, number_)).is_lost()) {
    const std::string block = encode_record(news);
    appended_bytes_ += block.size();
    return append_to_record(*file_, block);
  }
  // This fails if the data directory has vanished, and must not create it.
  ::mkdir(record_folder_in(directory_).c_str(), io::kDirectoryMode);
  if (!previous_file_.empty() && replace(number_ - 1, previous_file_))
    previous_file_ = std::string();
  auto file = TRY(replace(number_, encode_record(newest_)));
  io::set_file_for_last_word(file.descriptor());
  file_ = std::move(file);
  appended_bytes_ = 0;
  return {};
}

// Readers see the old file or the new one.
Result<io::File> RecordWriter::replace(std::uint64_t number, const std::string& bytes) const {
  const std::string temporary = record_folder_in(directory_) + "/next";
  ::unlink(temporary.c_str());
  io::StagedFile staged = TRY(io::StagedFile::create(record_file_path(directory_, number),
                                                     temporary, O_WRONLY | O_EXCL | O_APPEND));
  TRY(append_to_record(staged.file(), bytes));
  TRY(staged.replace());
  return std::move(staged.file());
}

// Age is the time that the newer files cover, so a clock that jumps deletes nothing.
void RecordWriter::trim(std::uint64_t kept_bytes) const {
  constexpr std::uint64_t kDiskBlock = 4096;
  std::uint64_t bytes = 0;
  std::uint64_t age_ms = 0;
  for (const RecordFile& file : list_record_files(directory_) | std::views::reverse) {
    if (file.number == number_) continue;
    const std::uint64_t size = (file.bytes / kDiskBlock + 1) * kDiskBlock;
    // A file that alone exceeds the limit does not take the older ones with it.
    if (size <= kept_bytes) bytes += size;
    if (std::max(size, bytes) > kept_bytes || age_ms > kRecordKeptMs) {
      ::unlink(file.path.c_str());
    } else if (const auto period = period_of_packed(file)) {
      age_ms += std::min(period->until_ms - period->from_ms, kRecordFileMs);
    }
  }
}

}  // namespace anchor::record
