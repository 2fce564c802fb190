#pragma once

#include "sim/trace/trace.h"

namespace anchor::sim {

// Translates a trace of format 1, whose cluster begins at feature level 1 unless it sets another.
// A level below kv::kLowestLevel becomes that level without dictionaries. Its command is the second
// entry of the log, which a cluster at level 1 did not have, so later indexes rise by one.
class FormatOne {
 public:
  explicit FormatOne(Setup& setup) { setup.first_level = 1; }

  // Removes the settings that have no effect at the supported levels.
  static void translate_settings(Words& words);
  // Call after the last setting.
  void end_head(Setup& setup);
  void translate_step(Words& words) const;

 private:
  bool adds_entry_ = false;
};

}  // namespace anchor::sim
