#pragma once

#include <uv.h>

#include <cstdint>
#include <expected>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "core/base/shares.h"
#include "io/http/http_message.h"
#include "io/loop/work_lane.h"
#include "io/peer/peer_records.h"
#include "server/diagnosis/queries/record_source.h"
#include "server/requests/api_errors.h"

namespace anchor::server {

// The earliest events of a period.
struct RecordedEvents {
  static constexpr std::size_t kPageBytes = 1 << 20;

  bool recorded = false;  // the server keeps a record
  std::string list{};     // JSON objects with commas between them
  std::uint64_t dropped = 0;
  std::optional<std::uint64_t> next_ms{};  // where the next page begins
};

struct RecordDownload {
  std::uint64_t bytes = 0;
  io::HttpParts parts{};  // they end early if a file cannot be read
};

// Reads this server's record for clients and peers, one job at a time, on a thread of its own.
class RecordReads {
 public:
  // Maximum number of downloads and pages in progress. Clients that have none may exceed it a
  // little.
  static constexpr std::size_t kRequests = 8;
  // Maximum number of condensed records that wait for peers.
  static constexpr std::size_t kOffers = 8;

  // Called once, unless close() comes first.
  template <typename Answer>
  using Answered = std::function<void(std::expected<Answer, ApiError>)>;

  // `source` must outlive this object, which must outlive the parts of its downloads.
  RecordReads(uv_loop_t* loop, const RecordSource& source)
      : source_(source), lane_(loop, io::WorkLane::Serves::kClients) {}

  const RecordSource& source() const { return source_; }

  // Calls `wake` when the download has another part.
  void download(record::Period period, const Sender& sender, std::function<void()> wake,
                Answered<RecordDownload> answered);
  void list_events(record::Period period, const Sender& sender, Answered<RecordedEvents> answered);
  // The first question about a period begins to condense the record.
  io::RecordPart part_for(const io::RecordQuestion& question);

  // Forgets the condensed records that no peer asks for.
  void tick(Duration elapsed);
  // Ends all downloads.
  void end() { ended_ = true; }
  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed) { lane_.stop(std::move(closed)); }

 private:
  class Download;
  struct Offer {
    record::Period period;
    Result<std::string> packed{};  // belongs to the lane's thread until `ready`
    bool ready = false;
    bool delivered = false;
    Duration unused{};
  };

  void prepare_offer(record::Period period);

  const RecordSource& source_;
  bool ended_ = false;
  Shares requests_;
  std::list<Offer> offers_;
  io::WorkLane lane_;
};

}  // namespace anchor::server
