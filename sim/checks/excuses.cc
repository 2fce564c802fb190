#include "sim/checks/excuses.h"

#include "core/base/text.h"

namespace anchor::sim {

std::string Excuses::above_ceilings() const {
  std::string lines;
  for (std::size_t kind = 0; kind < of.size(); ++kind) {
    if (of[kind].cases == 0)
      lines += std::string(kLimits[kind].name) + " has no cases, so its check was never reached\n";
    const std::uint64_t most = of[kind].cases * kLimits[kind].ceiling_ppm / 1'000'000;
    if (of[kind].excused <= most) continue;
    lines += std::string(kLimits[kind].name) + " excuses " + grouped(of[kind].excused) + " of " +
             grouped(of[kind].cases) + " cases, but may excuse only " + grouped(most) +
             "; find out why, or raise its ceiling in sim/checks/excuses.h\n";
  }
  return lines;
}

}  // namespace anchor::sim
