#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/discovery/standing.h"
#include "core/start/forced_start.h"
#include "io/loop/loop_handles.h"
#include "server/start/phase.h"

namespace anchor::server {

// Runs core/start/forced_start.h: asks the members of the old cluster whether it still works. Ends
// the process if one of them objects.
class OldMemberInquiry {
 public:
  struct Texts {
    std::string refusal;      // precedes the objection
    std::string despite_tls;  // a sentence on how to go on if the old cluster is certainly lost
  };

  // Returns until when the members that run may elect a leader.
  static Instant patience_ends(const Options& options);

  // Calls `permitted` once, when no call is open.
  OldMemberInquiry(start::ForcedStart decision, Texts texts, const PhaseContext& context,
                   std::function<void()> permitted);

  void start() { ask_all(); }
  // After this, the object must live until the transport is closed.
  void stop();

 private:
  void ask_all();
  void take_standing(const std::string& address, const Result<Standing>& standing);
  [[noreturn]] void refuse(const std::string& address, const std::string& objection);

  start::ForcedStart decision_;
  const Texts texts_;
  const PhaseContext server_;
  const std::function<void()> permitted_;
  std::size_t open_calls_ = 0;
  bool stopped_ = false;
  io::Timer timer_;
};

}  // namespace anchor::server
