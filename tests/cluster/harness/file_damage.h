#pragma once

#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

// Damages the files of a server. Each function changes the file in place, as rot does.
namespace anchor::cluster {

// Returns an empty text if the file does not exist.
std::string contents_of_file(const std::string& path);
void flip_bit(const std::string& path, std::uint64_t bit);
// Flips a bit in each place that has the text, since free pages may have copies. Returns whether
// there was any.
bool flip_in_text(const std::string& path, std::string_view text);
// Returns the paths of a data directory's snapshots, the newest first.
std::vector<std::string> snapshots_in(const std::string& directory);

struct WrittenCommit {
  std::uint64_t number;
  std::size_t offset;
  std::size_t size_bytes;
};
// Returns the commits in a write-ahead file, the newest first.
std::vector<WrittenCommit> commits_in(const std::string& path);

// Returns ANCHOR_DISK_ROUNDS, which `./dev check disk-damage` sets; zero for a short run.
inline std::size_t disk_rounds() {
  const char* rounds = std::getenv("ANCHOR_DISK_ROUNDS");
  return rounds == nullptr ? 0 : std::stoul(rounds);
}

inline std::uint64_t disk_seed() {
  const char* seed = std::getenv("SEED");
  return seed == nullptr ? 1 : std::stoull(seed);
}

}  // namespace anchor::cluster
