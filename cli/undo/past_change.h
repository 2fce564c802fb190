#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/undo/key_versions.h"

namespace anchor::cli::undo {

// The revisions of one change. If it was written in steps, others' writes may lie between them.
class Revisions {
 public:
  // Parses "7" or "7-9,12".
  static Result<Revisions> parse(const std::string& text);
  std::string text() const;

  // Requires: the revision is above all others.
  void add(std::uint64_t revision);
  bool contains(std::uint64_t revision) const;
  bool empty() const { return runs_.empty(); }
  // Requires: !empty().
  std::uint64_t first() const { return runs_.front().first; }
  std::uint64_t last() const { return runs_.back().second; }

 private:
  std::vector<std::pair<std::uint64_t, std::uint64_t>> runs_;  // ascending; both ends belong to one
};

// What some revisions did to the selected keys.
class PastChange {
 public:
  // Reads the cluster's history. Fails if the revisions have changed none of these keys.
  static std::expected<PastChange, Failure> read(const Selection& selection,
                                                 const Revisions& revisions,
                                                 const Context& context);

  // Return the keys of the change, as they were before it and as they are now. This object must
  // outlive the results.
  KeysAt replaced() const { return versions(revision_before_, &Key::replaced); }
  KeysAt present() const { return versions(revision_now_, &Key::present); }
  // Returns whether the key, whose present is `before`, is as the change has left it.
  // Requires: it is a key of the change.
  bool is_last_for(const Difference& difference) const;

 private:
  struct Key {
    std::optional<Version> replaced{};
    std::optional<Version> present{};
    std::uint64_t revision = 0;     // that the change has left; zero if it has deleted the key
    bool has_other_writes = false;  // between the revisions
  };

  KeysAt versions(std::uint64_t revision, std::optional<Version> Key::* state) const {
    return {revision, versions_in(&keys_, state)};
  }

  std::uint64_t revision_before_ = 0;
  std::uint64_t revision_now_ = 0;
  std::map<std::string, Key> keys_;
};

}  // namespace anchor::cli::undo
