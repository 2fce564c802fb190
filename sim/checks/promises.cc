#include "sim/checks/promises.h"

#include <array>
#include <ranges>

namespace anchor::sim {
namespace {

constexpr bool kAfterwards = true;

constexpr auto kPromises = std::to_array<Promise>({
    {"election-safety", "Each term has at most one leader.", "3.4"},
    {"leader-append-only", "A leader never removes or overwrites entries of its own log.", "3.5"},
    {"log-matching", "Two logs that have the same entry agree in all entries before it.", "3.5"},
    {"leader-completeness", "A leader has every entry that was committed in earlier terms.", "3.6"},
    {"state-machine-safety", "No two servers commit different entries at one index.", "3.6.3"},
    {"truncates-committed", "A committed entry is never removed from a log.", "3.6"},
    {"log-shrinks-unwritten log-changes-unwritten",
     "A log in memory changes only together with the log on the disk.", "3.8"},
    {"monotonic-term", "A server's term never falls, not even over a restart.", "3.3"},
    {"monotonic-commit monotonic-applied",
     "What a server has committed or applied stays so, and only committed entries are applied.",
     "3.5"},
    {"refuses-vote-for-a-reason",
     "A server refuses a vote only if it has voted, waits for a leader, or has the later log or "
     "term.",
     "3.6.1"},
    {"learner-leads", "A learner does not lead.", "4.2.1"},
    {"durable-index", "What a server considers durable is on its disk.", "3.8"},
    {"committed-not-durable", "An entry is committed only when the disks of a quorum hold it.",
     "3.5"},
    {"match-is-durable",
     "What a leader considers durable on a follower is on that follower's disk.", "3.5"},
    {"ack-honesty-term ack-honesty-vote ack-honesty-append ack-honesty-promise",
     "A message leaves only when the sender's disk holds what the message says.", "3.8"},
    {"recovers-what-was-stored recovers-commit-index",
     "A server starts with the term, vote, log and commit index that its disk holds.", "3.8"},
    {"stores-what-is-committed", "A server stores only a committed index as its commit index.",
     "3.8"},
    {"applies-what-is-committed",
     "A server applies the entries that it knows to be committed, without waiting for a leader.",
     "3.5"},
    {"releases-what-is-stored reads-what-is-stored",
     "The disk has every entry of a log that is not in memory.", "3.8"},
    {"snapshot-of-committed", "A snapshot replaces only committed entries.", "5.1"},
    {"one-change-at-a-time quorums-intersect",
     "Each configuration follows from a committed one, so that their quorums intersect.", "4.3"},
    {"change-too-early",
     "A leader changes the members only after it has committed an entry of its own term.", "4.1"},
    {"promotes-who-holds", "A learner becomes a voter only when it has caught up.", "4.2.1"},
    {"empty-server-is-new-member", "A server that has lost its disk returns only as a new member.",
     "3.8"},
    {"refuses-no-newest-directory",
     "No member takes a server with its newest data for an old copy.", ""},
    {"clone-has-no-effect",
     "A second process with a copy of a running member's data does not disturb the cluster.", ""},
    {"linearizability",
     "Each operation takes effect at one instant between its call and its answer.", "6.3"},
    {"no-order-explains", "Some order of the operations explains every answer that clients got.",
     "6.3", kAfterwards},
    {"answers-the-request answered-once",
     "Each answer fits its request, and each answer to a write has a committed entry of its own.",
     "6.3"},
    {"not-applied-is-applied", "A write that was refused is never applied.", "6.3"},
    {"applied-twice forwards-once", "A request reaches the log at most once.", "6.3"},
    {"lease-read lease-misses-commit lease-outlived",
     "While a leader serves reads from its lease, no other server leads or commits.", "6.4.1"},
    {"promise-broken promise-forgotten",
     "A follower votes for no other server while a leader's lease relies on that.", "6.4.1"},
    {"stale-read-age", "No data is older than its server reports.", "6.4"},
    {"session-ends-too-early", "A session lasts for its whole timeout.", "6.3"},
    {"session-answers-once", "Every retry of a session's write gets the first answer.", "6.3"},
    {"lease-ends-too-early lease-told-gone-too-early",
     "A client's lease lasts for its TTL, and for the time that the client was told.", ""},
    {"lease-told-as-it-is lease-time-told lease-stays-gone",
     "An answer about a client's lease describes that lease and its remaining time.", ""},
    {"lock-held-twice fencing-token-grows",
     "A lock has one holder at a time, and each has a higher token than the last.", ""},
    {"lock-out-of-turn lock-told-as-it-is",
     "Clients get a lock in the order of its queue, and answers agree with that queue.", ""},
    {"lock-stays-blocked",
     "A client that has stopped waiting for a lock does not block the others.", "", kAfterwards},
    {"watch-ordered watch-atomic watch-complete",
     "A watch shows each change of its keys once, in order and in whole revisions.", ""},
    {"watch-shows-what-was-committed watch-shows-what-was-written watch-shows-what-was-before",
     "Each event of a watch is a committed change, with the right values.", ""},
    {"watch-ends-without-need", "A watch ends only if its next changes are compacted.", ""},
    {"write-rights owner-rights read-rights watch-rights lease-rights lock-rights member-rights",
     "A request is allowed exactly if its caller has the right in the state that decides it.", ""},
    {"users-match-log users-in-digest",
     "Users and roles are those that the log produces, and are part of the digest.", "2.1"},
    {"level-reported", "The feature level rises only when every member knows the new one.", ""},
    {"features-noted rights-survive-restart",
     "A restarted server never serves with older rights or features than before.", ""},
    {"result-matches-model state-matches-model compaction-matches-log logins-match-log",
     "The store does with each command what the simple model does.", "2.1"},
    {"digest state-matches-log", "Servers that have applied the same entries have the same state.",
     "2.1"},
    {"digest-recomputed digest-covers-state", "The digest stands for the whole state.", ""},
    {"distrusts-itself answers-though-distrusted",
     "A server distrusts its state only if that is damaged, and then serves no reads.", ""},
    {"leader-elected", "A healthy quorum elects a leader.", "3.4", kAfterwards},
    {"stable-leader", "Servers outside a healthy quorum do not disturb its leader.", "9.6",
     kAfterwards},
    {"healthy-core-serves every-request-answered healthy-core-takes-writes",
     "A healthy quorum answers and serves every request.", "2.1", kAfterwards},
    {"core-catches-up data-stays-fresh",
     "Every member of a healthy quorum gets and applies the leader's log.", "3.5", kAfterwards},
    {"healthy-core-keeps-up", "A member that has caught up needs no further snapshot.", "5.1",
     kAfterwards},
    {"watchers-shown-all", "In a healthy quorum, every watch shows all committed changes.", "",
     kAfterwards},
    {"what-is-idle-ends", "Sessions and leases end when no client uses them.", "6.3", kAfterwards},
    {"transfer-ends", "A leader gives up a transfer of leadership that does not succeed.", "3.10"},
    {"due-for-ever comes-to-rest", "Work and messages do not cause ever more of them.", ""},
    {"assertion crash", "No assertion of the code fails, and the process does not crash.", ""},
    {"deterministic", "The same seed gives the same run.", ""},
    {"expectation", "The trace's expect and elect lines hold.", "", kAfterwards},
});

}  // namespace

const Promise* promise_of(std::string_view invariant) {
  for (const Promise& promise : kPromises) {
    for (const auto id : std::views::split(promise.invariants, ' ')) {
      if (std::string_view(id) == invariant) return &promise;
    }
  }
  return nullptr;
}

}  // namespace anchor::sim
