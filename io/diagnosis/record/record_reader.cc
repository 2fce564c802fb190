#include "io/diagnosis/record/record_reader.h"

#include <algorithm>
#include <vector>

#include "core/base/arithmetic.h"
#include "io/diagnosis/record/record_blocks.h"
#include "io/diagnosis/record/record_files.h"
#include "io/system/last_word.h"

namespace anchor::record {
namespace {

constexpr std::uint64_t kSlotsInPeriod = 720;
constexpr std::uint64_t kLongestSlotMs = 360'000;
constexpr std::size_t kEventsOfKindInSlot = 8;
constexpr std::uint64_t kSlotsForMetrics = 8;

bool can_merge_samples(const Sample& first, const Sample& next, std::uint64_t longest_ms) {
  constexpr std::uint64_t kJitterMs = 200;
  const auto [low, high] = std::minmax({first.end_ms + next.length_ms, next.end_ms});
  return high - low <= kJitterMs && first.length_ms + next.length_ms <= longest_ms &&
         std::ranges::equal(first.links, next.links, {}, &Link::peer, &Link::peer);
}

}  // namespace

void sort_by_time(Run& run) {
  std::ranges::stable_sort(run.samples, {}, &Sample::end_ms);
  std::ranges::stable_sort(run.leader_changes, {}, &LeaderChange::time_ms);
  std::ranges::stable_sort(run.events, {}, &Event::time_ms);
  std::ranges::stable_sort(run.verdicts, {}, &Verdict::time_ms);
}

RecordReader::RecordReader(ReadOptions options)
    : options_(std::move(options)),
      slot_ms_(std::clamp<std::uint64_t>(
          minus_or_zero(options_.period.until_ms, options_.period.from_ms) / kSlotsInPeriod, 1000,
          kLongestSlotMs)) {}

void RecordReader::feed(std::string_view bytes) {
  waiting_ += bytes;
  read_waiting(false);
}

void RecordReader::read_waiting(bool is_last) {
  std::string_view rest = waiting_;
  while (const std::size_t used = read_next(rest, is_last)) rest.remove_prefix(used);
  waiting_.erase(0, waiting_.size() - rest.size());
}

// Returns how many bytes it has used; zero if it needs more.
std::size_t RecordReader::read_next(std::string_view bytes, bool is_last) {
  if (const auto word = io::decode_last_word(bytes)) {
    if (took_last_block_) {
      record_.runs.back().ending = word->is_signal ? Ending::kCrashed : Ending::kFailed;
      record_.runs.back().code = word->code;
    }
    return io::LastWord::kBytes;
  }
  const auto header = decode_block_header(bytes);
  const bool is_whole = bytes.size() >= (header ? header->size : BlockHeader::kBytes);
  if (bytes.empty() || (!is_whole && !is_last)) return 0;
  took_last_block_ = false;
  if (header && is_whole) {
    if (auto part = decode_block(bytes.substr(0, header->size), options_.metrics)) {
      take(*std::move(part));
      return header->size;
    }
  }
  // A block that was cut short is followed by the next file, so its size cannot be trusted.
  const std::size_t skipped = std::min(bytes.find(kBlockMark.front(), 1), bytes.size());
  record_.damaged_bytes += skipped;
  return skipped;
}

bool RecordReader::covers(std::uint64_t time_ms) const {
  return options_.period.overlaps({time_ms, time_ms});
}

bool RecordReader::has_room_for(std::size_t bytes) {
  constexpr std::size_t kBytesOfItem = 128;
  room_bytes_ = minus_or_zero(room_bytes_, bytes + kBytesOfItem);
  return room_bytes_ > 0;
}

void RecordReader::take(Record part) {
  Run& from = part.runs.front();
  if (record_.runs.empty() || record_.runs.back().id != from.id ||
      record_.runs.back().started_ms != from.started_ms) {
    std::size_t bytes = sizeof(Run) + from.version.size() + from.machine_boot.size();
    for (const auto& option : from.options)
      bytes += sizeof(option) + option.first.size() + option.second.size();
    if (!has_room_for(bytes)) return;
    record_.runs.push_back(from.without_lists());
  }
  took_last_block_ = true;
  record_.member = std::move(part.member);
  if (!part.cluster_id.empty()) record_.cluster_id = std::move(part.cluster_id);
  record_.damaged_bytes += part.damaged_bytes;
  if (from.last_ms >= options_.period.from_ms) record_.dropped_events += part.dropped_events;
  Run& run = record_.runs.back();
  run.last_ms = from.last_ms;
  if (from.ending != Ending::kUnknown)
    std::tie(run.ending, run.code) = std::tie(from.ending, from.code);
  for (Sample& sample : from.samples) take(std::move(sample), run);
  for (Event& event : from.events) take(std::move(event), run);
  for (MetricValues& metrics : from.metrics) take(std::move(metrics), run);
  for (LeaderChange& change : from.leader_changes) {
    if (covers(change.time_ms) && has_room_for(change.leader.size()))
      run.leader_changes.push_back(std::move(change));
  }
  for (Verdict& verdict : from.verdicts) {
    if (covers(verdict.time_ms) && has_room_for(verdict.health.size() + verdict.text.size()))
      run.verdicts.push_back(std::move(verdict));
  }
}

void RecordReader::take(Sample&& sample, Run& run) {
  if (options_.most_samples == 0 ||
      !options_.period.overlaps({sample.end_ms - sample.length_ms, sample.end_ms}))
    return;
  if (options_.symptoms) {
    const std::uint64_t symptoms = options_.symptoms(sample);
    if (std::exchange(last_symptoms_, symptoms) == symptoms && !run.samples.empty() &&
        can_merge_samples(run.samples.back(), sample, slot_ms_))
      return run.samples.back().merge(sample);
  }
  if (sample_count_ >= options_.most_samples) coarsen();
  // Samples with gaps between them cannot be merged.
  if (sample_count_ >= options_.most_samples) return;
  run.samples.push_back(std::move(sample));
  ++sample_count_;
}

// Merges the shortest samples first, so that a lone spike between long quiet ones stays exact.
void RecordReader::coarsen() {
  constexpr std::uint64_t kLongestMs = 86'400'000;
  for (; coarse_ms_ < kLongestMs; coarse_ms_ *= 2) {
    sample_count_ = 0;
    for (Run& run : record_.runs) {
      for (Sample& sample : std::exchange(run.samples, {})) {
        if (!run.samples.empty() && can_merge_samples(run.samples.back(), sample, coarse_ms_)) {
          run.samples.back().merge(sample);
        } else {
          run.samples.push_back(std::move(sample));
        }
      }
      sample_count_ += run.samples.size();
    }
    if (sample_count_ <= options_.most_samples / 4 * 3) return;
  }
}

void RecordReader::take(Event&& event, Run& run) {
  if (options_.most_events == 0 || !covers(event.time_ms)) return;
  if (options_.wants_event && !options_.wants_event(event)) return;
  if (event_count_ == options_.most_events || room_bytes_ == 0) {
    ++record_.dropped_events;
    return;
  }
  if (options_.thins_events) {
    const std::uint64_t slot = event.time_ms / slot_ms_;
    if (std::exchange(event_slot_, slot) != slot) events_in_slot_.clear();
    if (++events_in_slot_[event.level + event.kind] > kEventsOfKindInSlot) return;
  }
  if (!has_room_for(event.level.size() + event.kind.size() + event.json.size())) return;
  ++event_count_;
  run.events.push_back(std::move(event));
}

void RecordReader::take(MetricValues&& metrics, Run& run) {
  if (!covers(metrics.time_ms)) return;
  const std::uint64_t slot = metrics.time_ms / (kSlotsForMetrics * slot_ms_);
  if (std::exchange(metrics_slot_, slot) == slot && options_.symptoms) return;
  std::size_t bytes = 0;
  for (const auto& series : metrics.values) bytes += sizeof(series) + series.first.size();
  if (has_room_for(bytes)) run.metrics.push_back(std::move(metrics));
}

Record RecordReader::finish() && {
  read_waiting(true);
  // The times of a run go back if the clocks of a majority do.
  for (Run& run : record_.runs) {
    sort_by_time(run);
    run.started_ms = std::min(run.started_ms, run.last_ms);
  }
  return std::move(record_);
}

Result<Record> read_directory(const std::string& data_directory, ReadOptions options) {
  const std::vector<RecordFile> files = files_of_period(data_directory, options.period);
  RecordReader reader(std::move(options));
  Error error{data_directory + " has no record that this user can read"};
  std::uint64_t unread_bytes = 0;
  for (const RecordFile& file : files) {
    if (const auto bytes = read_record_file(file.path)) {
      reader.feed(*bytes);
    } else if (bytes.error().kind != Error::Kind::kMissing) {
      error = bytes.error();
      unread_bytes += file.bytes;
    }
  }
  Record record = std::move(reader).finish();
  if (record.runs.empty() && record.damaged_bytes > 0)
    return failure("the record in " + data_directory + " is damaged");
  if (record.runs.empty()) return std::unexpected(error);
  record.damaged_bytes += unread_bytes;
  return record;
}

Result<Period> recorded_period(const std::string& data_directory) {
  Period period{UINT64_MAX, 0};
  const auto cover = [&](Period part) {
    period = {std::min(period.from_ms, part.from_ms), std::max(period.until_ms, part.until_ms)};
  };
  const std::vector<RecordFile> files = list_record_files(data_directory);
  for (const RecordFile& file : files) {
    if (const auto packed = period_of_packed(file)) {
      cover(*packed);
      continue;
    }
    const std::string bytes = read_record_file(file.path).value_or("");
    for (std::size_t at = 0; at < bytes.size(); at = bytes.find(kBlockMark, at + 1)) {
      if (const auto header = decode_block_header(std::string_view(bytes).substr(at)))
        cover(header->period);
    }
  }
  if (period.from_ms <= period.until_ms) return period;
  return failure(files.empty() ? data_directory + " has no record that this user can read"
                               : "the record in " + data_directory + " is damaged or unreadable");
}

}  // namespace anchor::record
