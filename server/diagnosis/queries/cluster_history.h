#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/shares.h"
#include "io/loop/work_lane.h"
#include "io/peer/peer_records.h"
#include "server/diagnosis/queries/record_reads.h"

namespace anchor::server {

// Collects the condensed records of all members, and makes charts and incidents of them. It works
// on one period at a time, and all requests for that period share the result.
class ClusterHistory final : public io::PeerRecords {
 public:
  static constexpr std::size_t kWaitingRequests = 16;
  // A member is left out if it is silent for the first time, or not finished after the second.
  static constexpr Duration kSilence = 3s;
  static constexpr Duration kPatience = 20s;
  // A result also answers the requests of this time after it.
  static constexpr Duration kReuse = 5s;

  struct Handlers {
    std::function<std::vector<std::string>()> members;  // including this server
    std::function<std::uint64_t()> now_ms;
    // As PeerTransport::ask_for_record().
    std::function<bool(const std::string& peer, const io::RecordQuestion&)> ask;
  };
  // Takes the body of the answer.
  using Answered = RecordReads::Answered<std::string>;

  // `own` must outlive all calls.
  ClusterHistory(uv_loop_t* loop, std::string self, RecordReads& own, Handlers handlers);

  // Answers with the history of the last `length`. Requires: there are few different lengths.
  void take(Duration length, const Sender& sender, Answered answered);
  // Time is counted in ticks, so that a pause of this server is not blamed on the others.
  void tick(Duration elapsed);
  // Refuses the requests that wait.
  void end();
  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed) { lane_.stop(std::move(closed)); }

  // io::PeerRecords:
  io::RecordPart own_part(const io::RecordQuestion& question) override {
    return own_.part_for(question);
  }
  void on_part(const std::string& peer, const io::RecordQuestion& question,
               const io::RecordPart& part) override;

 private:
  enum class Progress : std::uint8_t {
    kPending,
    kComplete,
    kUnreachable,
    kNoRecord,
    kUnreadable,
    kTooSlow,
  };
  struct Transfer {
    Progress progress = Progress::kPending;
    std::string bytes{};
    Duration silent{};
  };
  struct Collection {
    Duration length;
    record::Period period;
    std::map<std::string, Transfer> transfers{};
    Duration age{};

    io::RecordQuestion question_for(const Transfer& transfer) const {
      return {period.from_ms, period.until_ms, transfer.bytes.size()};
    }
  };
  struct Request {
    Duration length;
    Sender sender;
    Answered answered;
  };
  struct Finished {
    std::string body;
    Duration age{};
  };

  static void add_part(Transfer& transfer, const io::RecordPart& part);
  static io::Json missing_json(const std::string& member, Progress progress);
  static std::string body_of(Collection collection, const RecordSource& source);
  void begin_next();
  void ask(const std::string& member, Transfer& transfer);
  void evaluate_if_complete();
  void finish(Duration length, const std::string& body);

  const std::string self_;
  RecordReads& own_;
  const Handlers handlers_;
  std::vector<Request> waiting_;
  Shares shares_;
  std::optional<Collection> collection_;
  bool evaluates_ = false;
  std::map<Duration, Finished> finished_;
  // Not the lane of `own_`: a stalled disk here must not hide the other members.
  io::WorkLane lane_;
};

}  // namespace anchor::server
