#include "tests/crash/sync_removal.h"

#include <iomanip>
#include <optional>
#include <string_view>

namespace anchor::crash {
namespace {

constexpr std::size_t kRoundsPerRemoval = 12;

// Returns why no promise depends on the syncs at this site alone; nullopt if one does.
std::optional<std::string_view> redundancy_of(const std::string& site) {
  static const std::map<std::string_view, std::string_view> kReasons{
      {"fsync ./ after create LOCK", "at a first start, no earlier process has left changes"},
      {"fsync ./ after rename hardstate.tmp",
       "the directory is synced again before raft.db exists"},
      {"fsync ./ after remove raft.db.new-lock",
       "the file is harmless, and the next start removes it"},
      {"fsync ./ after rename raft.db.new",
       "the directory is synced again before the first message"},
      {"fsync ./ after remove founding", "a member ignores the file, and removes it again"},
      {"fsync ./ after remove raft.wal", "raft.db says that it is complete without the file"},
      {"fsync snapshots/ after remove N-N.snap", "an old snapshot that returns is removed again"},
      {"fsync snapshots/ after remove N-N.snap.new", "each start removes unfinished snapshots"},
      {"fsync snapshots/ after remove received.part", "each start removes unfinished snapshots"}};
  const auto found = kReasons.find(site);
  if (found == kReasons.end()) return std::nullopt;
  return found->second;
}

std::optional<Violation> find_violation(ImageChecker& checker, PowerLosses power_losses,
                                        const std::string& site, std::size_t first_moment) {
  for (std::size_t count = 0; count < kRoundsPerRemoval; ++count) {
    std::vector<PowerLoss> round = power_losses.next_round();
    std::erase_if(round, [&](const PowerLoss& each) { return each.moment <= first_moment; });
    if (auto held = checker.check(round, site); !held) return held.error();
  }
  return std::nullopt;
}

}  // namespace

bool try_without_syncs(std::ostream& out, const std::map<std::string, std::size_t>& sites,
                       ImageChecker& checker, const PowerLosses& power_losses) {
  bool all_explained = true;
  for (const auto& [site, first_moment] : sites) {
    const std::optional<Violation> violation =
        find_violation(checker, power_losses, site, first_moment);
    out << std::left << std::setw(46) << site << std::right;
    if (violation) {
      out << "caught     " << violation->what;
    } else if (const auto reason = redundancy_of(site)) {
      out << "redundant  " << *reason;
    } else {
      out << "NOT CAUGHT";
      all_explained = false;
    }
    out << std::endl;
  }
  return all_explained;
}

}  // namespace anchor::crash
