#include <algorithm>
#include <cmath>

#include "cli/output.h"
#include "cli/top/format.h"
#include "cli/top/panels.h"

namespace anchor::cli::top {
namespace {

constexpr int kStateColumns = 13;

struct State {
  std::string text{};
  Style style{};
};

State state_of(const Peer& peer) {
  constexpr std::uint64_t kSilentMs = 2000;
  const std::uint64_t silence = peer.last_contact_ms.value_or(0);
  if (silence >= kSilentMs) {
    return {"SILENT " + span_of_time(std::chrono::milliseconds(silence)), kBad};
  }
  if (!peer.replication) return {"", kFaint};
  const Replication& replication = *peer.replication;
  if (replication.state == "replicate") {
    return {"PIPELINE " + std::to_string(replication.in_flight), kGood};
  }
  if (replication.state == "snapshot") return {"SNAPSHOT", kAccent};
  return {"PROBE", kWarning};
}

double share_of(std::uint64_t part, std::uint64_t whole) {
  if (whole == 0) return 0;
  return std::min(static_cast<double>(part) / static_cast<double>(whole), 1.0);
}

// Returns the length of a follower's bar: 1 up to a lag of 1,000 entries, which is normal under
// load. Each quarter less means ten times the lag.
double nearness(std::uint64_t lag) {
  constexpr double kNear = 1000;
  return std::clamp(1 - std::log10(static_cast<double>(lag + 1) / kNear) / 4, 0.0, 1.0);
}

// Draws a progress bar: a heavy line up to `share`, and a faint one after it.
void draw_bar(const Area& area, double share, Style style) {
  const bool unicode = area.caps().unicode;
  const int inside = unicode ? area.columns() : area.columns() - 2;
  const auto full = static_cast<int>(std::lround(share * inside));
  int column = unicode ? 0 : area.write(0, 0, "[", kFaint);
  for (int i = 0; i < inside; ++i) {
    if (i < full) {
      column = area.write(0, column, unicode ? "\u2501" : "#", style);
    } else {
      column = area.write(0, column, unicode ? "\u2500" : ".", kFaint);
    }
  }
  if (!unicode) area.write(0, column, "]", kFaint);
}

// Returns " snapshot 61%  410 MiB of 672 MiB  38 MiB/s  ETA 7.0 s ".
std::string snapshot_text(const Replication& replication, double rate) {
  if (replication.sent_bytes >= replication.total_bytes && replication.total_bytes > 0) {
    return " snapshot of " + amount(replication.total_bytes) + " sent, being installed ";
  }
  const double share = share_of(replication.sent_bytes, replication.total_bytes);
  std::string text = " snapshot " + std::to_string(static_cast<int>(share * 100)) + "%  " +
                     amount(replication.sent_bytes) + " of " + amount(replication.total_bytes);
  if (rate >= 1) {
    const auto left = static_cast<double>(replication.total_bytes - replication.sent_bytes) / rate;
    text += "  " + amount(static_cast<std::uint64_t>(rate)) + "/s  ETA " +
            span_of_time(std::chrono::seconds(std::llround(left)));
  }
  return text + " ";
}

void draw_follower(const Area& row, const Node& leader, const Peer& peer, int name_columns) {
  const std::uint64_t match_index = peer.match_index.value_or(0);
  const std::string match = match_index > 0 ? grouped(match_index) : "-";
  const State state = state_of(peer);
  const int right = row.columns() - kStateColumns - 1;
  row.write(0, 2, peer.id, kStrong);
  row.write(0, right + 1, state.text, state.style);
  row.write_left_of(0, right, match);
  const int left = name_columns + 3;
  const Area bar = row.part(0, left, {1, right - 13 - left});
  if (!peer.replication || peer.replication->state != "snapshot") {
    const std::uint64_t commit = leader.status->commit_index;
    const double share = match_index == 0 ? 0 : nearness(commit - std::min(match_index, commit));
    return draw_bar(bar, share, state.style == kBad ? kFaint : kGood);
  }
  const Replication& replication = *peer.replication;
  draw_bar(bar, share_of(replication.sent_bytes, replication.total_bytes), kAccent);
  const auto rate = leader.snapshot_rates.find(peer.id);
  const std::string text =
      snapshot_text(replication, rate == leader.snapshot_rates.end() ? 0 : rate->second);
  bar.write(0, std::max((bar.columns() - width_of(text)) / 2, 0), text);
}

}  // namespace

void draw_replication(const Area& area, const Model& model) {
  const Node* const leader = model.cluster.leader();
  if (leader == nullptr) {
    area.write(0, 2, "no leader answers", kFaint);
    return;
  }
  std::vector<const Peer*> followers;
  int name_columns = 2;
  for (const Node* node : shown_nodes(model)) {
    const Peer* const peer = leader->status->peer(node->id);
    if (node == leader || peer == nullptr) continue;
    followers.push_back(peer);
    name_columns = std::clamp(width_of(peer->id), name_columns, 21);
  }
  if (followers.empty()) area.write(0, 2, "no followers", kFaint);
  const auto same = std::ranges::find(followers, model.view.node, &Peer::id);
  const int chosen = same == followers.end() ? 0 : static_cast<int>(same - followers.begin());
  const int first = first_seen(chosen, static_cast<int>(followers.size()), area.rows());
  for (int row = 0; row < area.rows() && first + row < static_cast<int>(followers.size()); ++row) {
    draw_follower(area.part(row, 0, {1, area.columns()}), *leader, *followers[first + row],
                  name_columns);
  }
}

}  // namespace anchor::cli::top
