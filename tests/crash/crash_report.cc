#include "tests/crash/crash_report.h"

#include <deque>
#include <iomanip>

namespace anchor::crash {

void print_violation(std::ostream& out, const Recording& recording, const Violation& violation) {
  constexpr std::size_t kShownOperations = 12;
  const std::size_t moment = violation.power_loss.moment;
  out << "FAILED:";
  for (const std::size_t server : violation.servers) out << " " << kServers[server];
  out << " at moment " << moment << " (" << recording.phase_at(moment) << "), loss '"
      << kLossNames[static_cast<std::size_t>(violation.power_loss.loss)] << "': " << violation.what
      << "\n";
  for (const std::size_t server : violation.servers) {
    std::deque<std::size_t> last;
    for (std::size_t i = moment; i > 0 && last.size() < kShownOperations; --i) {
      const Event& event = recording.events()[i - 1];
      if (event.server == server && event.operation != Operation::kSend) last.push_front(i - 1);
    }
    out << "the last operations of " << kServers[server] << ":\n";
    for (const std::size_t i : last)
      out << std::setw(8) << i << "  " << describe(recording.events()[i]) << "\n";
  }
}

void add_counts(Checked& total, const Checked& more) {
  total.power_losses += more.power_losses;
  for (const auto& [phase, count] : more.images_by_phase) total.images_by_phase[phase] += count;
  total.votes += more.votes;
  total.acknowledgements += more.acknowledgements;
  total.writes += more.writes;
}

void print_counts(std::ostream& out, const Checked& checked, Duration elapsed) {
  std::size_t images = 0;
  for (const auto& [phase, count] : checked.images_by_phase) images += count;
  out << images << " different images of " << checked.power_losses << " power losses in "
      << elapsed / 1s << " s (" << images * Duration(60s) / elapsed << " images a minute)\n";
  for (const auto& [phase, count] : checked.images_by_phase)
    out << std::setw(8) << count << "  " << phase << "\n";
  out << "they hold " << checked.votes << " votes, " << checked.acknowledgements
      << " acknowledgements of entries and " << checked.writes << " acknowledged writes\n";
}

}  // namespace anchor::crash
