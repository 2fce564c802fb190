#include "core/replica/leases/session_expiry.h"

namespace anchor {

void SessionExpiry::begin(const kv::Sessions& sessions, Instant now) {
  end();
  leads_ = true;
  for (auto at = sessions.table().tree().begin(); at.valid(); at.next()) {
    const auto session = kv::Sessions::session_of(*at.item());
    used(session->id, session->ttl, now);
  }
}

void SessionExpiry::end() {
  leads_ = false;
  expiries_.clear();
}

void SessionExpiry::applied(const ReplicaState& replica, const kv::Command& command,
                            const kv::CommandResult& result) {
  const auto* opened = std::get_if<kv::SessionOpened>(&result);
  if (opened != nullptr) return used(opened->id, opened->ttl, replica.now);
  if (std::holds_alternative<kv::Denied>(result)) return;
  used_by(command, replica.store.sessions(), replica.now);
}

void SessionExpiry::used(SessionId id, Duration ttl, Instant now) {
  if (leads_) expiries_.set(id, now + lengthened(ttl, drift_ppm_));
}

void SessionExpiry::used_by(const kv::Command& command, const kv::Sessions& sessions, Instant now) {
  if (!command.session) return;
  const auto session = sessions.find(command.session->session);
  if (session) used(session->id, session->ttl, now);
}

std::optional<Instant> SessionExpiry::next_expiry() const {
  return leads_ ? expiries_.next() : std::nullopt;
}

void SessionExpiry::postpone(const kv::ExpireSessions& taken, Instant until) {
  for (const auto& idle : taken.sessions) expiries_.set(idle.id, until);
}

kv::ExpireSessions SessionExpiry::take_expired(const kv::Sessions& sessions, Instant now,
                                               const PauseGrace& pauses) {
  constexpr std::size_t kSessionsPerEntry = 1000;
  kv::ExpireSessions expire;
  while (expiries_.next() && *expiries_.next() <= pauses.horizon(now) &&
         expire.sessions.size() < kSessionsPerEntry) {
    const SessionId id = expiries_.first();
    const auto session = sessions.find(id);
    if (!session) {  // the session was closed
      expiries_.erase(id);
      continue;
    }
    expiries_.set(id, now + lengthened(session->ttl, drift_ppm_));
    expire.sessions.push_back({id, session->last_sequence});
  }
  return expire;
}

void SessionExpiry::expire(ReplicaState& replica) {
  while (deadline(replica) && *deadline(replica) <= replica.now) {
    const kv::ExpireSessions expired =
        take_expired(replica.store.sessions(), replica.now, replica.pauses);
    if (expired.sessions.empty()) continue;
    if (!replica.propose(expired)) {
      postpone(expired, replica.now + replica.options.raft.election_timeout);
    }
  }
}

}  // namespace anchor
