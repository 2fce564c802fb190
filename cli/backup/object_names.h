#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/object_store/object_store.h"
#include "core/raft/types/raft_types.h"

// The objects of a backup. Their names hold all that is needed to choose among them, so a listing
// describes a backup (docs/reference/data-format.md). Times are Unix times by the agent's clock.
namespace anchor::cli::backup {

// Each layout adds a folder for the snapshots and segments that readers of earlier layouts would
// misread. Those readers refuse a backup that has this folder.
enum class Layout : std::uint8_t { kFirst, kSecond, kThird, kFourth };
inline constexpr std::array kLayouts{Layout::kFirst, Layout::kSecond, Layout::kThird,
                                     Layout::kFourth};

// Returns the layout for the data of a cluster at this level.
Layout layout_at(std::uint64_t feature_level);
// Returns "v1/", "v2/" and so on.
std::string layout_folder(Layout layout);

inline constexpr const char* kSnapshotFolder = "snapshots/";
inline constexpr const char* kLogFolder = "log/";
inline constexpr const char* kKeptFolder = "kept/";
inline constexpr const char* kClaimFolder = "agent/";
inline constexpr const char* kClockFolder = "clock/";

// Clocks that are set differ by less than this.
inline constexpr std::uint64_t kClocksDifferMs = 60'000;
// A smaller step of a clock does not count as a jump.
inline constexpr std::uint64_t kClockJumpMs = 10'000;

// Returns the folder that holds the five above. The last three are always in that of the first
// layout.
std::string cluster_folder(raft::ClusterId id, Layout layout = Layout::kFirst);

// The state of a cluster at a moment when the agent had read all of its log.
struct Reached {
  std::uint64_t revision = 0;
  std::uint64_t time_ms = 0;  // all earlier writes are included
};

// In these types, name() is relative to the cluster's folder, and parse() takes an object of the
// type's own folder. It returns nullopt for any other file.

struct SnapshotObject {
  std::uint64_t index = 0;
  std::uint64_t revision = 0;
  std::uint64_t time_ms = 0;  // it has no later write
  std::string suffix{};
  std::uint64_t size_bytes = 0;
  // It has all writes before this time, which is `time_ms` unless it is set.
  std::optional<std::uint64_t> complete_ms{};
  Layout layout = Layout::kFirst;

  std::uint64_t position() const { return index; }
  Reached reached() const { return {revision, complete_ms.value_or(time_ms)}; }
  std::string name() const;
  static std::optional<SnapshotObject> parse(const Listed& listed);
};

// Consecutive entries of the log.
struct SegmentObject {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  std::uint64_t gap_from = 0;  // the entries from here to `first` were never stored; zero if none
  std::uint64_t snapshot = 0;  // the index of the newest snapshot so far; zero if none
  std::uint64_t highest_revision = 0;  // of the cluster, which may have been ahead
  Reached reached{};                   // by this segment or an earlier one
  std::string suffix{};
  std::uint64_t size_bytes = 0;
  Layout layout = Layout::kFirst;

  std::uint64_t position() const { return first; }
  std::string name() const;
  static std::optional<SegmentObject> parse(const Listed& listed);
};

// Says that the log up to a snapshot has expired. Its lines name the snapshots up to there that
// remain, including that one.
struct KeptObject {
  std::uint64_t index = 0;

  std::string name() const;
  static std::optional<KeptObject> parse(const Listed& listed);
};

// An empty object. The one with the highest name says which agent works, and how far it has come.
struct ClaimObject {
  std::uint64_t number = 0;
  std::uint64_t agent = 0;
  std::uint64_t last = 0;      // the last entry in a segment; zero if none
  std::uint64_t snapshot = 0;  // as in a segment
  std::uint64_t time_ms = 0;   // all earlier writes can be restored; zero if unknown

  std::string name() const;
  static std::optional<ClaimObject> parse(const Listed& listed);
};

// The times that a clock has shown just before and just after it was set.
struct ClockJump {
  std::uint64_t from_ms = 0;
  std::uint64_t to_ms = 0;
};

// An empty object. Says that an agent has seen its clock jump.
struct JumpObject {
  std::uint64_t number = 0;    // gives the order of the jumps
  std::uint64_t snapshot = 0;  // snapshots with a higher index were stored after the jump
  ClockJump jump{};

  std::string name() const;
  static std::optional<JumpObject> parse(const Listed& listed);
};

// Returns the name of a snapshot or a segment in the store.
template <typename Object>
std::string path_of(raft::ClusterId id, const Object& object) {
  return cluster_folder(id, object.layout) + object.name();
}

// Returns the names whose first number is at least `low`, and less than `high`.
NameRange numbered(std::uint64_t low, std::uint64_t high = UINT64_MAX, std::size_t most = SIZE_MAX);

// Returns the objects of a folder, in the order of their names.
template <typename Object>
Result<std::vector<Object>> list_objects(ObjectStore& store, const std::string& folder,
                                         const NameRange& range = {}) {
  auto all = TRY(store.list(folder, range));
  std::ranges::sort(all, {}, &Listed::name);
  std::vector<Object> objects;
  for (const Listed& listed : all) {
    if (auto object = Object::parse(listed)) objects.push_back(*std::move(object));
  }
  return objects;
}

// Does the same for a cluster's snapshots or segments of all layouts. The range limits each layout.
template <typename Object>
Result<std::vector<Object>> list_all_layouts(ObjectStore& store, raft::ClusterId id,
                                             const char* folder, const NameRange& range = {}) {
  std::vector<Object> all;
  for (const Layout layout : kLayouts) {
    auto objects = TRY(list_objects<Object>(store, cluster_folder(id, layout) + folder, range));
    const auto earlier = std::ssize(all);
    for (Object& object : objects) all.emplace_back(std::move(object)).layout = layout;
    std::ranges::inplace_merge(all, all.begin() + earlier, {}, &Object::position);
  }
  return all;
}

}  // namespace anchor::cli::backup
