#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/kv/store.h"

namespace anchor::cli {

// The keys that an import has read. All sources are read completely before anything is written, so
// that a damaged file changes nothing.
class KeySet {
 public:
  // How keys are renamed: `strip` is removed from their start, then `prefix` is put before them.
  // Keys that do not start with `strip` are skipped.
  struct Renaming {
    std::string strip{};
    std::string prefix{};
  };
  // The fields of a key whose source has no revisions: those after a cluster's first write.
  static constexpr kv::Item::Fields kNewKey{kv::Revision(2), kv::Revision(2), 1};

  explicit KeySet(Renaming renaming) : renaming_(std::move(renaming)) {}

  // Adds a key, or replaces it. Returns an error if anchor cannot store it.
  Result<void> add(std::string_view key, std::string_view value,
                   const kv::Item::Fields& fields = kNewKey);
  // Returns the id in this set for a lease of the current source. Limits the TTL to anchor's range.
  kv::LeaseId lease(std::uint64_t source_id, std::uint64_t ttl_ms);
  // Call before each source: its lease ids are unrelated to those of earlier sources.
  void begin_source() { source_leases_.clear(); }
  // Records that the source had reached this revision.
  void reach(kv::Revision revision) { revision_ = std::max(revision_, revision); }
  // Records an assumption or a loss that the user should know of. Repeated texts are counted.
  void note(const std::string& text);

  const kv::Tree& keys() const { return keys_; }
  const kv::Leases& leases() const { return leases_; }
  std::vector<std::string> notes() const;
  // Returns the state of a new cluster with these keys and leases.
  Result<kv::Store> to_store(const kv::Settings& settings = {}) const;

 private:
  Renaming renaming_;
  kv::Tree keys_;
  kv::Leases leases_;
  std::map<std::uint64_t, kv::LeaseId> source_leases_;
  kv::Revision revision_ = kNewKey.mod_revision;
  std::vector<std::pair<std::string, std::uint64_t>> notes_;
};

// Returns the error with its place in front, such as the name of a file or "line 3".
inline std::unexpected<Error> error_at(const std::string& place, const Error& error) {
  return failure(place + ": " + error.message);
}

}  // namespace anchor::cli
