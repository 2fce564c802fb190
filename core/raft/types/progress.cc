#include "core/raft/types/progress.h"

#include <algorithm>

namespace anchor::raft {

bool Replicate::window_open(const Options& options) const {
  return in_flight.size() < std::min(window, options.window_messages) &&
         bytes_in_flight < options.window_bytes;
}

void Replicate::sent(Index last, std::uint64_t bytes, Instant now) {
  in_flight.push_back({last, bytes, now});
  bytes_in_flight += bytes;
}

std::optional<Instant> Replicate::acknowledged(Index match) {
  std::optional<Instant> newest;
  while (!in_flight.empty() && in_flight.front().last <= match) {
    newest = in_flight.front().sent;
    bytes_in_flight -= in_flight.front().bytes;
    in_flight.pop_front();
    ++window;
  }
  return newest;
}

std::uint64_t Progress::bytes_in_flight() const {
  if (const auto* sending = std::get_if<SendSnapshot>(&state))
    return sending->sent_bytes - sending->acknowledged_bytes;
  const auto* probe = std::get_if<Probe>(&state);
  return probe != nullptr ? probe->bytes : std::get<Replicate>(state).bytes_in_flight;
}

void Progress::heard(Instant now) {
  if (auto* sending = std::get_if<SendSnapshot>(&state); sending != nullptr && !answers(now))
    sending->returned = now;
  // A silence of all its connections says nothing about the one for entries.
  if (!answers(now)) timing.data_heard += now - last_heard;
  last_heard = now;
}

void Progress::probe_from(Index from) {
  state = Probe{};
  next = std::max(from, match.next());
}

void Progress::connection_lost() {
  told.member_records = 0;
  if (auto* sending = std::get_if<SendSnapshot>(&state)) {
    sending->sent_bytes = sending->acknowledged_bytes;
  } else {
    // A probe continues with the same entry: it may not have found a match yet.
    probe_from(replicating() ? match.next() : next);
  }
}

void Progress::restarted(Boot newest) {
  boot = newest;
  match = {};
  rounds.echo = {};
  told.member_records = 0;
  auto* sending = std::get_if<SendSnapshot>(&state);
  if (sending == nullptr) return probe_from(next);
  // The follower has also lost its part of the snapshot.
  sending->acknowledged_bytes = 0;
  sending->sent_bytes = 0;
}

}  // namespace anchor::raft
