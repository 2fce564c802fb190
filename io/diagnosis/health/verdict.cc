#include "io/diagnosis/health/verdict.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <map>
#include <utility>

#include "core/base/released_texts.h"
#include "core/base/text.h"
#include "core/raft/types/successor.h"
#include "io/diagnosis/health/backup_age.h"
#include "io/diagnosis/health/quota_advice.h"
#include "io/diagnosis/health/slowness.h"
#include "io/diagnosis/health/troubles.h"
#include "io/text/human_text.h"

namespace anchor::monitor {
namespace {

constexpr const char* kCheckNetwork =
    "check the network between them, and their addresses in 'anchorctl member list'";
constexpr const char* kWhenStatesDiffer = "see 'When states differ' in docs/operate/emergencies.md";

// Returns whether the server has committed writes that the leader's log contradicts.
bool contradicts(const Node& node) {
  return node.answers() && node.status->history_contradicts;
}

// Returns the leader or, if it does not answer, the one that most nodes in the newest term name.
std::string agreed_leader(const Cluster& cluster, std::uint64_t term) {
  if (const Node* leader = cluster.leader()) return leader->id;
  std::map<std::string, int> named;
  for (const Node& node : cluster.nodes()) {
    if (node.answers() && node.status->term == term && !node.status->leader_id.empty()) {
      ++named[node.status->leader_id];
    }
  }
  const auto most = std::ranges::max_element(named, {}, &std::pair<const std::string, int>::second);
  return most == named.end() ? std::string() : most->first;
}

// Returns whether a server that does not answer still has open connections. The kernel closes those
// of a process that has ended. Only voters ping each other; only the leader misses a learner.
bool hangs(const Cluster& cluster, const std::string& id) {
  const Node* const silent = cluster.node(id);
  const bool gets_pings = silent == nullptr || votes(cluster, *silent);
  return std::ranges::any_of(cluster.nodes(), [&](const Node& node) {
    const Peer* const peer = node.answers() ? node.status->peer(id) : nullptr;
    if (peer == nullptr || !peer->connected) return false;
    return gets_pings ? !peer->reachable : peer->last_contact_ms.value_or(0) >= kSilentMs;
  });
}

// Returns how to bring back servers that do not answer.
std::string revival_of(const Cluster& cluster, const Names& silent) {
  Names ended;
  Names hanging;
  for (const std::string& id : silent) (hangs(cluster, id) ? hanging : ended).push_back(id);
  std::string next;
  if (!ended.empty()) {
    next = "start " + listed(ended) + " with " +
           (ended.size() == 1 ? "its data directory" : "their data directories");
  }
  if (hanging.empty()) return next;
  return next + (next.empty() ? "" : "; ") + listed(hanging) +
         (hanging.size() == 1 ? " is frozen or cut off: resume or restart it"
                              : " are frozen or cut off: resume or restart them") +
         ", or check the network";
}

std::string headline(const Diagnosis& diagnosis) {
  const Quorum& quorum = diagnosis.quorum;
  const std::string leads = diagnosis.leader_id + " leads";
  if (quorum.voters == 1) return leads + ", and is the only voter: if it fails, writes stop";
  const int left = quorum.tolerates();
  return leads + ", " + share_up(quorum) + "; " +
         (left == 0   ? "one failure stops writes"
          : left == 1 ? "one failure is tolerated"
                      : std::to_string(left) + " failures are tolerated");
}

class Examination {
 public:
  explicit Examination(const Cluster& cluster)
      : cluster_(cluster), by_name_(cluster.nodes().begin(), cluster.nodes().end()) {
    std::ranges::sort(by_name_, {}, &Node::name);
    for (const Node& node : cluster.nodes()) {
      if (!node.answers()) continue;
      found_.term = std::max(found_.term, node.status->term);
      found_.commit_index = std::max(found_.commit_index, node.status->commit_index);
    }
    found_.quorum = quorum_of(cluster);
    found_.leader_id = agreed_leader(cluster, found_.term);
  }

  Diagnosis finish() {
    found_.health = basic_health();
    if (found_.health == Health::kAsking) return std::move(found_);
    if (found_.health == Health::kUnreachable) {
      add(Tone::kBad, "no server answers: " + cluster_.nodes().front().problem,
          "start the servers with their data directories, resume or restart those that hang, or "
          "name other servers with --endpoints");
      return std::move(found_);
    }
    // These causes come first, since they explain many of the other findings.
    for (Finding& finding : obstruction_findings(cluster_)) add(std::move(finding));
    look_at_repairs();
    look_at_leadership();
    look_at_empty();
    look_at_missing();
    look_at_links();
    look_at_trust();
    look_at_change();
    look_at_digests();
    look_at_disks();
    look_at_memory();
    look_at_overload();
    if (auto quota = quota_finding(cluster_)) add(*std::move(quota));
    for (const Node& node : by_name_) look_at(node);
    for (Finding& finding : slowness_findings(cluster_)) add(std::move(finding));
    look_at_warnings();
    const auto wrong = [](const Finding& finding) { return finding.tone != Tone::kAccent; };
    if (found_.health == Health::kHealthy && std::ranges::any_of(found_.findings, wrong)) {
      found_.health = Health::kDegraded;
    }
    return std::move(found_);
  }

 private:
  // Adds a finding after those that are at least as severe.
  void add(Finding found) {
    const auto rank = [](const Finding& finding) {
      return finding.tone == Tone::kBad ? 0 : finding.tone == Tone::kWarning ? 1 : 2;
    };
    const auto place = std::ranges::upper_bound(found_.findings, rank(found), {}, rank);
    found_.findings.insert(place, std::move(found));
  }
  void add(Tone tone, std::string text, std::string next = "") {
    add({tone, std::move(text), std::move(next)});
  }
  void add_catching_up(Tone tone, std::string text) {
    add({tone, std::move(text), "wait; 'anchorctl top' shows its progress", true});
  }

  Health basic_health() const {
    const auto& nodes = cluster_.nodes();
    if (std::ranges::none_of(nodes, &Node::answers)) {
      const auto asked = [](const Node& node) { return !node.problem.empty(); };
      return std::ranges::all_of(nodes, asked) ? Health::kUnreachable : Health::kAsking;
    }
    // At the start, nodes that were not queried yet do not count as missing.
    const auto unasked = [](const Node& node) { return !node.status && node.problem.empty(); };
    const bool complete = std::ranges::none_of(nodes, unasked);
    if (!complete && (found_.quorum.tolerates() < 0 || found_.leader_id.empty())) {
      return Health::kAsking;
    }
    if (found_.quorum.tolerates() < 0) return Health::kNoQuorum;
    return found_.leader_id.empty() ? Health::kNoLeader : Health::kHealthy;
  }

  // Reports servers that repair their damaged data. They do not vote meanwhile.
  void look_at_repairs() {
    Names damaged;
    int voters = 0;
    for (const Node& node : by_name_) {
      if (!node.answers() || !node.status->repairs.ongoing) continue;
      if (node.status->repairs.only_doubts) {
        add(found_.leader_id.empty() ? Tone::kBad : Tone::kWarning,
            node.id + " asks the other servers for the writes of an incomplete commit",
            "start all other servers, or wait: it goes on by itself after --torn-commit-grace");
        continue;
      }
      damaged.push_back(node.id);
      voters += votes(cluster_, node) ? 1 : 0;
    }
    if (damaged.empty()) return;
    const std::string text = listed(damaged) + (damaged.size() == 1 ? " has" : " have") +
                             " damaged data, and must get it from the other servers";
    if (!found_.leader_id.empty()) return add_catching_up(Tone::kWarning, text);
    const bool others_suffice = found_.quorum.voters - voters >= found_.quorum.majority();
    add(Tone::kBad, text + "; there is no leader",
        others_suffice ? "start all other servers; do not delete any data"
                       : "start all servers. If this lasts, stop them and run 'anchorctl recover "
                         "DIR': see 'The quorum is lost' in docs/operate/emergencies.md");
  }

  // Reports servers with an empty directory. No step may endanger the data of the others.
  void look_at_empty() {
    Names empty;
    Names with_data;
    int lost_voters = 0;
    for (const Node& node : by_name_) {
      if (node.is_empty() && node.status->takeover) {
        add(Tone::kBad, node.id + " takes over from etcd: " + *node.status->takeover,
            "see 'What a takeover checks' in docs/operate/in-place-of-etcd.md");
      } else if (node.is_empty() && !node.status->repairs.ongoing) {
        empty.push_back(node.id);
        lost_voters += votes(cluster_, node) ? 1 : 0;
      } else if (node.answers()) {
        with_data.push_back(node.id);
      }
    }
    if (empty.empty()) return;
    const bool one = empty.size() == 1;
    const std::string text = listed(empty) + (one ? " has" : " have") + " no data";
    const Quorum& quorum = found_.quorum;
    if (with_data.empty()) {
      add(Tone::kBad, text + ", and " + (one ? "waits" : "wait") + " to create or join a cluster",
          "start the other servers, with their directories if they have any; delete no data");
    } else if (lost_voters == 0) {
      add(Tone::kAccent, text + ", and " + (one ? "waits" : "wait") + " to join");
    } else if (quorum.voters - lost_voters < quorum.majority()) {
      add(Tone::kBad, text + "; " + consequence(quorum),
          "keep the data of " + listed(with_data) +
              ", which may be the only copy. If the directories of " + listed(empty) +
              " cannot be brought back, stop all servers and run 'anchorctl recover DIR': see 'The "
              "quorum is lost' in docs/operate/emergencies.md");
    } else {
      // Without a quorum, starting the other voters comes first.
      add(quorum.tolerates() < 0 ? Tone::kWarning : Tone::kBad, text + "; " + consequence(quorum),
          "bring back the directory of " + listed(empty) +
              " if it still exists; otherwise wait: once there is a leader, a server without data "
              "joins, or exits and says how to replace it");
    }
  }

  // Reports voters that do not answer, and those that answer here but are not heard by the leader.
  // In a joint configuration, each set without a majority is reported separately.
  void look_at_missing() {
    Names told;
    for (const Quorum& quorum : quorums_of(cluster_)) {
      const auto is_told = [&](const std::string& id) { return std::ranges::contains(told, id); };
      const bool repeats = std::ranges::all_of(quorum.missing, is_told);
      if (repeats && quorum.tolerates() >= 0) continue;
      look_at_missing_of(quorum, repeats);
      told.insert(told.end(), quorum.missing.begin(), quorum.missing.end());
    }
  }

  void look_at_missing_of(const Quorum& quorum, bool start_is_told) {
    Names missing;
    Names unheard;
    for (const std::string& id : quorum.missing) {
      const Node* const node = cluster_.node(id);
      if (node != nullptr && (node->foreign || node->is_empty() || contradicts(*node))) continue;
      if (node != nullptr && is_obstructed(cluster_, *node)) continue;
      (node != nullptr && node->answers() ? unheard : missing).push_back(id);
    }
    // Writes have already stopped because of the other set of voters.
    const bool adds_nothing = quorum.tolerates() >= 0 && found_.quorum.tolerates() < 0;
    const std::string then = "; " + (adds_nothing ? share_up(quorum) : consequence(quorum));
    if (!missing.empty()) {
      const bool one = missing.size() == 1;
      std::string next = revival_of(cluster_, missing);
      if (found_.quorum.tolerates() < 0) next += "; do not delete any data";
      add(Tone::kBad, listed(missing) + (one ? " does" : " do") + " not answer" + then,
          start_is_told ? "" : std::move(next));
    }
    if (!unheard.empty()) {
      add(missing.empty() ? Tone::kBad : Tone::kWarning,
          found_.leader_id + " leads and does not hear " + listed(unheard) + then, kCheckNetwork);
    }
  }

  // Without a leader, look_at_leadership() has named the missing votes.
  void look_at_links() {
    if (found_.quorum.cut_links.empty() || found_.leader_id.empty()) return;
    std::string text;
    for (const auto& [one, other] : found_.quorum.cut_links) {
      text += text.empty() ? one + " and " + other + " cannot reach each other"
                           : ", nor can " + one + " and " + other;
    }
    add(Tone::kWarning, text + "; " + consequence(found_.quorum), kCheckNetwork);
  }

  // Returns the voter that lacks the fewest votes; null if a voter lacks none.
  const Node* best_candidate() const {
    const Node* best = nullptr;
    for (const Node& node : by_name_) {
      if (!node.answers() || !votes(cluster_, node)) continue;
      const std::size_t missing = node.status->no_leader.missing_votes.size();
      if (missing == 0) return nullptr;
      if (best == nullptr || missing < best->status->no_leader.missing_votes.size()) best = &node;
    }
    return best;
  }

  void look_at_leadership() {
    if (found_.leader_id.empty()) {
      if (found_.health == Health::kNoQuorum) return;
      const std::string without = share_up(found_.quorum) + ", but none leads";
      if (const Node* candidate = best_candidate()) {
        return add(Tone::kBad,
                   without + ": " + candidate->id + " gets no vote from " +
                       listed(candidate->status->no_leader.missing_votes),
                   kCheckNetwork);
      }
      return add(Tone::kBad, without + "; writes wait",
                 "wait a few seconds; if there is still no leader, 'anchorctl events' shows why");
    }
    for (const Node& node : by_name_) {
      if (!node.answers() || node.id == found_.leader_id) continue;
      const std::string& other = node.status->leader_id;
      if (other.empty() || other == found_.leader_id) continue;
      add(Tone::kWarning,
          node.id + (other == node.id ? " leads" : " follows " + other) + " in term " +
              std::to_string(node.status->term) + ", but " + found_.leader_id + " leads in term " +
              std::to_string(found_.term),
          "wait a few seconds; if this lasts, check the network between them");
    }
  }

  // Reports servers whose data differs from the majority's. They serve no requests.
  void look_at_trust() {
    Names distrusted;
    int trusted = 0;
    for (const Node& node : by_name_) {
      if (!node.answers()) continue;
      if (contradicts(node)) {
        add(Tone::kBad,
            node.id +
                " has committed writes that a leader's log contradicts, and accepts no requests; " +
                consequence(found_.quorum),
            "keep a copy of its directory, then follow 'Restored and copied directories' in "
            "docs/operate/emergencies.md");
      } else if (!node.status->state_trusted) {
        distrusted.push_back(node.id);
      } else if (votes(cluster_, node)) {
        ++trusted;
      }
    }
    if (distrusted.empty()) return;
    if (trusted == 0) {
      return add(Tone::kBad, "no majority holds the same data, and no server accepts requests",
                 kWhenStatesDiffer);
    }
    const bool one = distrusted.size() == 1;
    add(Tone::kBad,
        listed(distrusted) + (one ? " differs" : " differ") + " from the majority's data, and " +
            (one ? "accepts" : "accept") + " no requests",
        std::string("wait until it has fetched the majority's data; ") + kWhenStatesDiffer);
  }

  // Reports replicas whose data differs at the same applied index.
  void look_at_digests() {
    std::map<std::uint64_t, const Node*> by_index;
    for (const Node& node : by_name_) {
      if (!node.answers() || node.status->digest.empty() || !node.status->state_trusted) continue;
      if (node.status->applied_index == 0) continue;
      const auto [same, first] = by_index.emplace(node.status->applied_index, &node);
      if (first || same->second->status->digest == node.status->digest) continue;
      add(Tone::kBad,
          same->second->id + " and " + node.id + " hold different data at index " +
              grouped(node.status->applied_index),
          kWhenStatesDiffer);
    }
  }

  // The nodes that are short of something that writes need on a majority.
  struct Shortage {
    Names nodes;
    bool refuses_writes = false;

    Tone tone() const { return refuses_writes ? Tone::kBad : Tone::kWarning; }
    const char* effect() const { return refuses_writes ? "; only deletes are accepted" : ""; }
  };
  Shortage shortage_of(bool Status::* reported) const {
    Shortage shortage;
    int with_room = 0;
    for (const Node& node : by_name_) {
      const bool nearly_full = node.answers() && *node.status.*reported;
      if (nearly_full) shortage.nodes.push_back(node.id);
      if (!nearly_full && votes(cluster_, node) && takes_part(cluster_, node.id)) ++with_room;
    }
    const int majority = found_.quorum.majority();
    shortage.refuses_writes = found_.quorum.up >= majority && with_room < majority;
    return shortage;
  }

  void look_at_disks() {
    const Shortage full = shortage_of(&Status::short_of_disk);
    if (full.nodes.empty()) return;
    add(full.tone(), full_disk_text(full.nodes, Tense::kPresent) + full.effect(),
        "free disk space there, or delete keys; no server needs a restart");
  }

  void look_at_memory() {
    const Shortage full = shortage_of(&Status::short_of_memory);
    if (full.nodes.empty()) return;
    add(full.tone(), full_memory_text(full.nodes, Tense::kPresent) + full.effect(),
        "delete keys, or raise the memory limit there");
  }

  void look_at_overload() {
    Names overloaded;
    std::string client;
    for (const Node& node : by_name_) {
      if (!node.answers() || node.status->overloaded_by.empty()) continue;
      overloaded.push_back(node.id);
      client = node.status->overloaded_by;
    }
    if (overloaded.empty()) return;
    add(Tone::kWarning, overload_text(overloaded, client, Tense::kPresent),
        "'anchorctl clients' shows what it does; slow it down, or give the servers faster disks or "
        "more processors");
  }

  void look_at_writes(const Node& node) {
    const std::string& cause = node.status->write_trouble;
    if (cause.empty()) return;
    if (cause == "log_too_long") {
      add(Tone::kWarning, node.id + " delays or refuses writes, because its log is too long",
          "write less until its snapshot is saved and all servers have caught up; "
          "'anchorctl events' says which is awaited");
    } else if (cause == "over_quota") {
      add(Tone::kWarning, node.id + " refuses writes that exceed the quota",
          quota_remedy(cluster_, *node.status));
    } else if (node.status->overloaded_by.empty()) {
      add(Tone::kWarning, node.id + " refuses writes, because the cluster is overloaded",
          "send fewer writes at a time, or give the servers faster disks or more processors");
    }
  }

  void look_at(const Node& node) {
    if (node.foreign) return look_at_foreign(node);
    if (!node.problem.empty() && is_obstructed(cluster_, node)) return;
    if (!node.problem.empty()) return look_at_silent(node);
    if (!node.answers() || node.is_empty()) return;
    if (node.removed()) {
      return add(Tone::kAccent, node.id + " was removed from the cluster, and still runs",
                 "stop " + node.id + "; to let it join again, empty its directory first");
    }
    look_at_disk_speed(node);
    look_at_progress(node);
    look_at_writes(node);
  }

  void look_at_foreign(const Node& node) {
    const auto id_of = [](const std::string& text) {
      return raft::ClusterId(std::strtoull(text.c_str(), nullptr, 16));
    };
    const auto has_id = [](const Node& each) {
      return each.answers() && !each.status->cluster().empty();
    };
    const auto ours = std::ranges::find_if(cluster_.nodes(), has_id);
    const raft::ClusterId own =
        ours == cluster_.nodes().end() ? raft::ClusterId() : id_of(ours->status->cluster_id);
    const raft::ClusterId other = id_of(node.foreign_cluster);
    const bool voter = votes(cluster_, node);
    const std::string then = voter ? "; " + consequence(found_.quorum) : "";
    const std::string keep = "keep all directories, since either cluster may have the newer writes";
    if (is_successor(other, own) || is_successor(own, other)) {
      return add(
          Tone::kBad,
          node.name() +
              (is_successor(other, own)
                   ? " runs a cluster that was restored or recovered from this one"
                   : " belongs to the cluster from which this one was restored or recovered") +
              then,
          keep +
              "; stop the servers of one: see 'Old servers that return' in "
              "docs/operate/moving-data.md");
    }
    add(Tone::kWarning, node.name() + " belongs to another cluster" + then,
        voter ? keep + "; 'anchorctl status' shows their revisions"
              : "name only servers of one cluster: --endpoints or ANCHOR_ENDPOINTS");
  }

  // Reports each warning once, with all nodes that have it.
  void look_at_warnings() {
    std::vector<std::pair<Warning, Names>> all;
    for (const Node& node : by_name_) {
      if (!node.answers()) continue;
      for (const Warning& warning : node.status->warnings) {
        auto same = std::ranges::find(all, warning, &std::pair<Warning, Names>::first);
        if (same == all.end()) same = all.emplace(same, warning, Names());
        same->second.push_back(node.id);
      }
    }
    for (const auto& [warning, names] : all) {
      add(warning.chosen ? Tone::kAccent : Tone::kWarning, listed(names) + ": " + warning.text,
          warning.next);
    }
  }

  // Reports a node that does not answer. Missing voters are left to look_at_missing().
  void look_at_silent(const Node& node) {
    if (const Node* other = heard_by(cluster_, node)) {
      add(Tone::kWarning,
          node.name() +
              (node.endpoint.empty() ? " was not asked: " + node.problem
                                     : " does not answer " + cluster_.observer()) +
              ", but " + other->id + " hears it",
          node.endpoint.empty()
              ? "start it with --http-advertise or --advertise-client-urls"
              : "check the network from " + cluster_.observer() + " to " + node.endpoint);
    } else if (votes(cluster_, node)) {
      return;
    } else if (node.id.empty()) {
      add(Tone::kWarning, node.name() + " does not answer, and its id is not known",
          "check the address in --endpoints or ANCHOR_ENDPOINTS");
    } else if (node.endpoint.empty()) {
      add(Tone::kAccent, node.id + ", a learner, has not joined yet",
          "start " + node.id + " with an empty directory and --peers");
    } else {
      add(Tone::kWarning, node.id + ", a learner, does not answer; writes do not need it",
          revival_of(cluster_, {node.id}));
    }
  }

  // Reports a node's lag and its failed readiness checks.
  void look_at_progress(const Node& node) {
    if (found_.leader_id.empty() || !node.status->state_trusted || node.status->repairs.ongoing)
      return;
    const Members* const members = cluster_.members();
    const bool told = members != nullptr && members->change && members->change->id == node.id;
    if (told) return;  // look_at_change() reports its progress
    if (is_obstructed(cluster_, node)) return;
    const std::uint64_t lag = match_lag(cluster_, node).value_or(0);
    const bool voter = votes(cluster_, node);
    // A learner may lag behind for a while, so that is only information.
    const Tone tone = voter ? Tone::kWarning : Tone::kAccent;
    if (lag >= kMuchLag) {
      add_catching_up(tone, node.id + (voter ? "" : ", a learner,") + " is " + grouped(lag) +
                                " entries behind");
    } else if (!node.not_ready.empty() && takes_part(cluster_, node.id)) {
      std::string text = node.id + " is not ready: " + node.not_ready;
      if (released_text::says_catching_up(node.not_ready))
        return add_catching_up(tone, std::move(text));
      add(tone, std::move(text), "see what 'anchorctl events' says about " + node.id);
    }
  }

  void look_at_disk_speed(const Node& node) {
    if (!node.status->slow_disk) return;
    add(Tone::kWarning,
        "the disk of " + node.id + " is slow: fsync p99 is " + latency(node.status->fsync_p99_us),
        "find what else uses that disk, or move " + node.id + " to a faster one");
  }

  void look_at_change() {
    const Members* const members = cluster_.members();
    if (members == nullptr || !members->change) return;
    const Change& change = *members->change;
    std::string text = "in progress: " + change.kind;
    if (!change.id.empty()) text += " " + change.id;
    std::string phase = change.phase;
    std::ranges::replace(phase, '_', ' ');
    text += ", " + phase;
    if (change.progress) {
      text += " " + std::to_string(static_cast<int>(100 * *change.progress)) + "%";
    }
    if (change.phase == "joint") text += "; needs a majority of the old and of the new voters";
    add(Tone::kAccent, text);
  }

  const Cluster& cluster_;
  // Sorted, so that every observer reports its findings in the same order.
  std::vector<std::reference_wrapper<const Node>> by_name_;
  Diagnosis found_{};
};

}  // namespace

std::string Diagnosis::verdict() const {
  std::string sentence(name_of(health));
  if (health == Health::kHealthy) return sentence + ": " + headline(*this);
  return findings.empty() ? sentence : sentence + ": " + findings.front().text;
}

Finding Diagnosis::first_with_next_step() const {
  const auto found =
      std::ranges::find_if(findings, [](const Finding& finding) { return !finding.next.empty(); });
  return found == findings.end() ? Finding() : *found;
}

std::string_view name_of(Health health) {
  switch (health) {
    case Health::kAsking:
      return "ASKING";
    case Health::kHealthy:
      return "HEALTHY";
    case Health::kDegraded:
      return "DEGRADED";
    case Health::kNoLeader:
      return "NO LEADER";
    case Health::kNoQuorum:
      return "NO QUORUM";
    case Health::kUnreachable:
      break;
  }
  return "UNREACHABLE";
}

Tone tone_of(Health health) {
  switch (health) {
    case Health::kAsking:
      return Tone::kAccent;
    case Health::kHealthy:
      return Tone::kGood;
    case Health::kDegraded:
      return Tone::kWarning;
    case Health::kNoLeader:
    case Health::kNoQuorum:
    case Health::kUnreachable:
      break;
  }
  return Tone::kBad;
}

Diagnosis diagnose(const Cluster& cluster) {
  Diagnosis diagnosis = Examination(cluster).finish();
  for (const Backup& backup : backups_of(cluster))
    diagnosis.backups.push_back(backup_finding(backup));
  return diagnosis;
}

}  // namespace anchor::monitor
