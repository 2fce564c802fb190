#include "core/repair/holdings.h"

#include <algorithm>
#include <utility>

#include "core/storage/snapshot_directory.h"

namespace anchor::repair {
namespace {

std::vector<Run> runs_of(const raft::Log& log) {
  std::vector<Run> runs;
  for (raft::LogPosition last = log.last(); last.index > log.base().index;) {
    const raft::LogPosition before = log.possible_agreement({last.index, last.term.previous()});
    runs.insert(runs.begin(),
                {std::max(before.index, log.base().index).next(), last.index, last.term});
    last = before;
  }
  return runs;
}

bool holds(const Holdings& holdings, raft::LogPosition position) {
  return std::ranges::any_of(holdings.runs, [&](const Run& run) {
    return run.first <= position.index && position.index <= run.last && run.term == position.term;
  });
}

// Returns the last entry of the hole up to which this log is certain to equal the one that has it.
raft::Index same_up_to(const Holdings& holdings, const Hole& hole) {
  if (std::ranges::any_of(hole.later, std::bind_front(holds, std::cref(holdings))))
    return hole.last;
  if (holds(holdings, {hole.last, hole.term})) return hole.last;
  return hole.committed ? std::min(hole.last, holdings.commit_index) : raft::Index();
}

// Returns some consecutive entries from `begin` to `end`, and prefers those in memory.
std::vector<raft::Entry> entries_within(const Holdings& holdings, raft::Index begin,
                                        raft::Index end, const ReadEntries& read) {
  // Entries have up to several megabytes, and are read together.
  constexpr std::uint64_t kEntriesMost = 32;
  for (const Run& run : holdings.runs) {
    const raft::Index first = std::max(run.first, begin);
    const raft::Index last = std::min({run.last, end, first + (kEntriesMost - 1)});
    if (first > last) continue;
    std::vector<raft::Entry> entries = holdings.in_memory;
    std::erase_if(entries,
                  [&](const auto& each) { return each.index < first || each.index > last; });
    if (entries.empty()) entries = read(first, last);
    // The log may have changed since the holdings were taken.
    std::uint64_t bytes = 0;
    const auto surplus = std::ranges::find_if(entries, [&](const raft::Entry& entry) {
      bytes += raft::entry_bytes(entry);
      return entry.term != run.term || (bytes > kAnswerBytes && entry.index != first);
    });
    entries.erase(surplus, entries.end());
    if (!entries.empty()) return entries;
  }
  return {};
}

// Returns TailReport::end.
raft::LogPosition end_of_tail(const Holdings& holdings, const Tail& tail) {
  const raft::Index index = tail.after.index;
  // A damaged server's log may end before its snapshot.
  if (holdings.snapshot && holdings.snapshot->position.index > index) {
    const raft::LogPosition last =
        holdings.runs.empty()
            ? holdings.base
            : raft::LogPosition{holdings.runs.back().last, holdings.runs.back().term};
    if (!raft::at_least_as_up_to_date(last, holdings.snapshot->position))
      return holdings.snapshot->position;
  }
  raft::LogPosition end = holdings.base;
  if (end.index == index && end != tail.after) return {};
  // Where the entry is damaged or gone, only a snapshot can continue from it.
  if (holdings.snapshot && !holds(holdings, tail.after) && end != tail.after)
    end = holdings.snapshot->position;
  // A committed entry of a later term leaves no room for a tail.
  if (end.index <= index && end.term > tail.after.term) return {};
  for (const Run& run : holdings.runs) {
    const bool contradicts = (run.first <= index && run.term > tail.after.term) ||
                             (run.last >= index && run.term < tail.after.term);
    if (contradicts) return {};
    if (run.term <= tail.term && run.last > end.index) end = {run.last, run.term};
  }
  return end;
}

void add_tail(const Holdings& holdings, const Tail& tail, const ReadEntries& read, Answer& reply) {
  reply.tail = {holdings.self, holdings.term, end_of_tail(holdings, tail)};
  const raft::Index first = tail.after.index.next();
  raft::Index last = reply.tail->end.index;
  if (last < first) return;
  if (holds(holdings, tail.after) || holdings.base == tail.after) {
    if (!holdings.in_memory.empty() && holdings.in_memory.front().index > first)
      last = std::min(last, holdings.in_memory.front().index.previous());
    reply.entries = entries_within(holdings, first, last, read);
    if (!reply.entries.empty() && reply.entries.front().index == first) return;
    reply.entries.clear();
  }
  if (holdings.snapshot && holdings.snapshot->position.index >= first)
    reply.snapshot = holdings.snapshot;
}

std::string objection(const Holdings& holdings, const Question& question) {
  if (question.cluster_id != holdings.cluster_id) return "it belongs to another cluster";
  if (!holdings.refusal.empty()) return holdings.refusal;
  // A member that is not listed may have been removed, and must get no data then.
  if (holdings.members && holdings.members->has(question.from)) return {};
  return "it does not know " + question.from.id.name() + " as a member";
}

}  // namespace

Holdings holdings_of(const raft::Raft& raft, const Question& question) {
  const raft::Peer& peer = question.from;
  const raft::State& state = raft.state();
  Holdings holdings{.cluster_id = state.cluster_id,
                    .self = state.self,
                    .term = state.term(),
                    .members = state.log.configuration(),
                    .leads = raft.is_leader(),
                    .acknowledged = state.member_records.all(),
                    .base = state.log.base(),
                    .runs = runs_of(state.log),
                    .commit_index = state.commit_index};
  // Under a leader, a member that may give up its log needs no new snapshot.
  holdings.saves_snapshot =
      state.trusts_state() && (raft.is_leader() ? question.keeps_log : !raft.leader());
  if (state.trust.contradicted() || state.trust.replaced())
    holdings.refusal = "its log may not be the cluster's";
  if (state.removal_index(peer)) {
    holdings.refusal =
        peer.id.name() + " was removed from the cluster: empty the directory to let it join again";
  }
  if (!question.snapshot && (question.tail || question.hole)) {
    const raft::Index wanted =
        question.tail ? question.tail->after.index.next() : question.hole->first;
    const raft::Index first = std::max(wanted, state.log.released_index().next());
    const bool needed = question.tail || first <= question.hole->last;
    if (needed && first <= state.log.last().index)
      holdings.in_memory = state.log.from(first, kAnswerBytes);
  }
  const bool intact = !state.snapshots.is_damaged(state.snapshot_index());
  if (!state.snapshots.empty() && intact && state.trusts_state())
    holdings.snapshot = state.snapshots.newest();
  const auto* leader = std::get_if<raft::Leader>(&raft.role());
  if (const raft::Progress* progress = leader != nullptr ? leader->follower(peer.id) : nullptr) {
    holdings.acknowledged.push_back(
        {.peer = progress->peer, .boot = {}, .term = {}, .index = progress->match});
  }
  return holdings;
}

Answer answer(const Holdings& holdings, const Question& question, const ReadEntries& read,
              storage::SnapshotFiles& snapshots) {
  if (std::string refusal = objection(holdings, question); !refusal.empty())
    return {.refusal = std::move(refusal)};
  Answer reply{.members = holdings.members, .leads = holdings.leads};
  for (const raft::MemberRecord& record : holdings.acknowledged) {
    if (record.peer == question.from)
      reply.acknowledged = std::max(reply.acknowledged, record.index);
  }
  if (question.snapshot && question.offset < question.snapshot->size_bytes) {
    auto chunk = storage::read_snapshot(snapshots, question.snapshot->position, question.offset,
                                        kAnswerBytes);
    if (chunk && *chunk) reply.chunk = **std::move(chunk);
  }
  if (question.snapshot) return reply;
  if (question.tail) add_tail(holdings, *question.tail, read, reply);
  if (question.tail || !question.hole) return reply;
  const Hole& hole = *question.hole;
  if (!hole.needs_snapshot)
    reply.entries = entries_within(holdings, hole.first, same_up_to(holdings, hole), read);
  if (!reply.entries.empty()) return reply;
  if (holdings.snapshot && holdings.snapshot->position.index >= hole.snapshot_needed()) {
    reply.snapshot = holdings.snapshot;
  } else {
    reply.saves_snapshot = holdings.saves_snapshot && holdings.commit_index >= hole.last;
  }
  return reply;
}

}  // namespace anchor::repair
