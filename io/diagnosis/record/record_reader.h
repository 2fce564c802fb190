#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/result.h"
#include "io/diagnosis/record/record.h"

namespace anchor::record {

struct ReadOptions {
  Period period{};
  // Adjacent samples with the same result are merged, up to a 720th of the period. Without this
  // function, samples are merged only to stay within `most_samples`.
  std::function<std::uint64_t(const Sample&)> symptoms{};
  bool metrics = false;  // and the options
  std::size_t most_samples = 20'000;
  std::size_t most_events = 10'000;  // the first ones stay
  // Keeps only a few events of each kind in each 720th of the period.
  bool thins_events = false;
  std::function<bool(const Event&)> wants_event{};  // default: all
};

// Sorts the samples, changes of leader, events and verdicts.
void sort_by_time(Run& run);

// Reads blocks as they arrive, and condenses them. It skips and counts what is damaged.
class RecordReader {
 public:
  explicit RecordReader(ReadOptions options);

  void feed(std::string_view bytes);
  Record finish() &&;

 private:
  void read_waiting(bool is_last);
  std::size_t read_next(std::string_view bytes, bool is_last);
  void take(Record part);
  void take(Sample&& sample, Run& run);
  void take(Event&& event, Run& run);
  void take(MetricValues&& metrics, Run& run);
  void coarsen();
  bool covers(std::uint64_t time_ms) const;
  bool has_room_for(std::size_t bytes);

  ReadOptions options_;
  std::uint64_t slot_ms_;
  std::string waiting_;  // the start of an incomplete block
  Record record_;
  bool took_last_block_ = false;
  std::size_t room_bytes_ = 64 << 20;  // for all but the samples
  std::size_t sample_count_ = 0;
  std::uint64_t last_symptoms_ = 0;
  std::uint64_t coarse_ms_ = 1000;  // coarsen() merges unlike samples up to this length
  std::size_t event_count_ = 0;
  std::uint64_t event_slot_ = 0;
  std::map<std::string, std::size_t> events_in_slot_;  // by level and kind
  std::uint64_t metrics_slot_ = 0;
};

// Reads the record in a data directory, whose server may be running.
Result<Record> read_directory(const std::string& data_directory, ReadOptions options);
// Returns the first and the last time in that record.
Result<Period> recorded_period(const std::string& data_directory);

}  // namespace anchor::record
