#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/actors/driver.h"
#include "sim/trace/trace.h"

namespace anchor::sim {

// Follows the `etcd` steps of a trace: passes their answers on, and reports those that fail.
class EtcdSteps final : public Witness {
 public:
  // The outcome is null if the server has crashed.
  using Answered = std::function<void(const Outcome*)>;

  // `report` may be empty, and must outlive this object.
  EtcdSteps(Driver& driver, const LineReport& report) : driver_(driver), report_(report) {}

  // Calls `answered` if the method has one answer. An error says why the step is skipped.
  Result<void> perform(const TraceLine& line, const EtcdCall& call, Answered answered);
  // Call when an `expect` line examines the answer to this step, which then needs no report.
  void examined(const TraceLine* line) { examined_.push_back(line); }
  // Reports the failures that no line has examined, and the answers that have not come.
  void finish(bool ends_on_purpose) const;

 private:
  struct Step {
    const TraceLine* line = nullptr;
    EtcdCall call{};
    Answered answered{};
  };
  // The lines of a stream of watches.
  struct WatchLines {
    std::deque<Step> waiting;                       // for the server
    const TraceLine* served = nullptr;              // last
    std::map<std::int64_t, const TraceLine*> open;  // by the watch's name
  };

  void etcd_event(const Node& node, const EtcdEvent& event) override;
  void stopped(const Node& node) override;
  void begin(const Node& node);
  void follow_watches(const EtcdEvent& event, WatchLines& lines) const;
  void end(const Step& step, const Outcome* outcome);
  void note(const TraceLine& line, const std::string& text) const;

  Driver& driver_;
  const LineReport& report_;
  Step next_;                           // is being performed
  std::map<std::uint64_t, Step> open_;  // by client: its call, or the first step of its stream
  std::map<std::uint64_t, WatchLines> watches_;  // by client
  std::vector<std::pair<const TraceLine*, std::string>> failures_;
  std::vector<const TraceLine*> examined_;
};

}  // namespace anchor::sim
