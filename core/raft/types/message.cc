#include "core/raft/types/message.h"

#include <algorithm>
#include <array>

namespace anchor::raft {

std::size_t command_bytes(const Proposal& proposal) {
  const auto* command = std::get_if<Command>(&proposal);
  return command == nullptr ? 0 : command->payload.size();
}

namespace {

// No cluster reaches these numbers, and no server falls this many terms behind. A server that
// accepted every term or index could soon run out of numbers.
constexpr std::uint64_t kHighest = std::uint64_t{1} << 62;
constexpr std::uint64_t kTermsAheadMost = std::uint64_t{1} << 32;

bool sound(Term term, Term own) {
  return term.value() <= kHighest && term.value() <= own.value() + kTermsAheadMost;
}

bool sound(Index index) {
  return index.value() <= kHighest;
}

bool sound(const Entry& entry) {
  const auto* command = std::get_if<Command>(&entry.payload);
  return command == nullptr || command->payload.size() <= kCommandBytesMost;
}

bool sound(const InstallSnapshot& part, Term term) {
  const LogPosition position = part.file.position;
  return position.index > Index() && sound(position.index) && position.term <= term &&
         part.offset <= part.file.size_bytes;
}

bool sound(const ForwardRequest& request) {
  const auto* query = std::get_if<Query>(&request.proposal);
  if (query != nullptr && query->payload.size() > kQueryBytesMost) return false;
  return command_bytes(request.proposal) <= kCommandBytesMost;
}

// Returns false for times that no correct server sends.
bool sound(const FreshnessStamp& stamp) {
  return stamp.age >= Duration() && stamp.age < std::chrono::years(100) && stamp.echo > Instant() &&
         stamp.echo < Instant(std::chrono::years(1000));
}

bool sound(const Fitness& fitness) {
  return std::ranges::all_of(
      std::array{fitness.lag, fitness.sync_time, fitness.distance},
      [](Duration time) { return time >= Duration() && time <= Fitness::kLongest; });
}

bool sound(const MemberRecord& record) {
  return record.boot.value() <= kHighest && record.term.value() <= kHighest && sound(record.index);
}

}  // namespace

bool well_formed(const Message& message, Term own) {
  if (!sound(message.term, own)) return false;
  if (const auto* part = std::get_if<InstallSnapshot>(&message.body)) {
    return sound(*part, message.term);
  }
  if (const auto* request = std::get_if<ForwardRequest>(&message.body)) return sound(*request);
  if (const auto* pong = std::get_if<Pong>(&message.body)) return sound(pong->fitness);
  if (const auto* heartbeat = std::get_if<Heartbeat>(&message.body))
    return heartbeat->silence >= Duration() && heartbeat->silence < std::chrono::years(100);
  if (const auto* request = std::get_if<RequestVote>(&message.body)) {
    return request->campaign_term == (request->pre_vote ? message.term.next() : message.term) &&
           request->last.term <= message.term && !(request->pre_vote && request->transfer);
  }
  const auto* append = std::get_if<AppendEntries>(&message.body);
  if (append == nullptr) return true;
  if (append->stamp && !sound(*append->stamp)) return false;
  if (!sound(append->previous.index)) return false;
  const auto sound_record = [](const MemberRecord& record) { return sound(record); };
  if (!std::ranges::all_of(append->member_records, sound_record)) return false;
  LogPosition previous = append->previous;
  for (const Entry& entry : append->entries) {
    if (entry.index != previous.index.next() || entry.term < previous.term) return false;
    if (!sound(entry)) return false;
    previous = {entry.index, entry.term};
  }
  return previous.term <= message.term;
}

}  // namespace anchor::raft
