#pragma once

#include <cstdint>
#include <string>

namespace anchor::io {

// Asks a peer for a part of its condensed record of a period.
struct RecordQuestion {
  std::uint64_t from_ms = 0;
  std::uint64_t until_ms = 0;
  std::uint64_t offset = 0;

  bool operator==(const RecordQuestion&) const = default;
};

struct RecordPart {
  // A link carries one part at a time, so a heartbeat waits for at most this many bytes.
  static constexpr std::size_t kBytes = 4 << 10;

  // These numbers are sent to peers.
  enum class State : std::uint8_t {
    kPreparing = 0,  // ask again
    kMore = 1,
    kLast = 2,
    kNoRecord = 3,
    kUnreadable = 4,
  };

  State state = State::kPreparing;
  std::string bytes{};
};

class PeerRecords {
 public:
  virtual ~PeerRecords() = default;
  virtual RecordPart own_part(const RecordQuestion& question) = 0;
  virtual void on_part(const std::string& peer, const RecordQuestion& question,
                       const RecordPart& part) = 0;
};

}  // namespace anchor::io
