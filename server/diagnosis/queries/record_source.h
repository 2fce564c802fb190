#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/diagnosis/record/record.h"
#include "io/text/json_fields.h"

namespace anchor::server {

// The record as the routes read it. All functions but is_kept() may block. They are called beside
// the loop, by two threads at a time.
class RecordSource {
 public:
  // Maximum size of a condensed record between servers.
  static constexpr std::size_t kPackedBytes = 256 << 10;

  // The first bytes of a file.
  struct Extent {
    std::string path{};
    std::uint64_t bytes = 0;
    std::string content{};  // those bytes, if the file may be replaced before it is sent
  };

  virtual ~RecordSource() = default;

  // Returns whether this server keeps a record. history() works without one.
  virtual bool is_kept() const = 0;
  // Returns what a reader of the period needs, in order.
  virtual Result<std::vector<Extent>> extents(record::Period period) const = 0;
  // Visits at least the events of the period, in any order. `visit` may shorten the period.
  // Returns how many events the record has dropped.
  virtual Result<std::uint64_t> visit_events(
      const record::Period& period,
      const std::function<void(const record::Event&)>& visit) const = 0;
  // Returns the condensed record in at most kPackedBytes.
  virtual Result<std::string> packed(record::Period period) const = 0;
  // Returns an object with the `charts`, `incidents` and `notes` of such records, given by member.
  virtual io::Json history(const std::map<std::string, std::string>& packed,
                           record::Period period) const = 0;
};

}  // namespace anchor::server
