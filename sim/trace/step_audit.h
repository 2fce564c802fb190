#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/actors/driver.h"
#include "sim/trace/trace.h"

namespace anchor::sim {

// Follows the actions of a trace, and reports those that do not have the effect that they name. It
// only observes, so a run has the same hash with and without it.
class StepAudit final : public Witness {
 public:
  // `report` must outlive the audit.
  StepAudit(const Driver& driver, const LineReport& report)
      : driver_(driver), world_(driver.world()), report_(report) {}

  // Attributes the next action to this line; with null, to none.
  void attribute(const TraceLine* line) { line_ = line; }
  // Call when an `expect` line examines the answer to this request, which then needs no report.
  void examined(RequestId id);
  // Reports the effects and answers that have not come, and the failures that no line has examined.
  // `ends_on_purpose`: requests may still be on their way.
  void finish(bool ends_on_purpose);

 private:
  // An action whose effect comes later.
  enum class Awaited : std::uint8_t { kCrash, kOptions, kSlowDisk, kShortage, kDamage, kCopy };
  struct Rule {
    const TraceLine* line;
    std::size_t number;  // in the transport
    std::uint64_t wanted;
  };
  struct Asked {
    const TraceLine* line;
    Request request;
    bool examined = false;
    std::string failure{};  // empty until the answer
  };

  void performing(const Action& action, RequestId first) override;
  void booted(const Node& node, const codec::StableState& stored) override;
  void stopped(const Node& node) override;
  void repaired(const Node& node, const repair::Outcome& outcome) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void answered(const Node& node, RequestId id, const Outcome* outcome) override;
  void watch_read(const Node& node, const Watch& watch, const WatchRead& read) override;

  void follow_fault(const Action& action);
  void await(Awaited effect, Server server);
  // Reports the action that still waits for this effect, if there is one.
  void give_up(Awaited effect, std::size_t server);
  std::string note_on_answer(const Request& request, const Outcome* outcome) const;
  void note(const TraceLine& line, const std::string& text) const;

  const Driver& driver_;
  const World& world_;
  const LineReport& report_;
  const TraceLine* line_ = nullptr;
  std::map<std::pair<Awaited, std::size_t>, const TraceLine*> awaited_;
  std::vector<Rule> rules_;
  std::map<RequestId, Asked> asked_;
  std::map<std::uint64_t, const TraceLine*> watches_;  // by watcher
  std::uint64_t crashes_at_moments_ = 0;
};

}  // namespace anchor::sim
