#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "sim/trace/trace.h"

// The words of `anchor-sim try`. A trace may use them, but is always written without them.
namespace anchor::sim {

// Sets the delays of messages from their round-trip time and their maximum extra delay.
void set_round_trip(Background& background, Duration rtt, Duration jitter);
void set_average_write(Background& background, Duration average);

// Reads the settings `nodes`, `rtt`, `jitter` and `disk`.
class SettingSynonyms {
 public:
  static bool has(const std::string& word);
  // Returns the settings that the word replaces: itself, unless it is a synonym of others.
  static Words meanings(const std::string& word);
  // Requires: has() accepts the first word.
  Result<void> read(const Words& words, Setup& setup);

 private:
  Duration jitter_{};
};

// Translates `kill`, `power-off`, `isolate` and SERVER@TIME+FOR. A step on a list of processes
// becomes one step for each; `all` stands for the founders. Other steps stay as they are.
Result<std::vector<TraceLine>> without_synonyms(TraceLine line, std::size_t founders);

std::vector<std::string> all_synonyms();

}  // namespace anchor::sim
