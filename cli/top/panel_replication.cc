#include <algorithm>
#include <cmath>

#include "cli/top/panels.h"
#include "core/base/text.h"
#include "io/monitor/format.h"

namespace anchor::cli::top {
namespace {

constexpr int kStateColumns = 13;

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

void draw_follower(const Area& row, const Node& leader, const Peer& peer, int name_columns) {
  const std::uint64_t match_index = peer.match_index.value_or(0);
  const std::string match = match_index > 0 ? grouped(match_index) : "-";
  const auto [state, progress, snapshot] = replication_row(leader, peer);
  const int right = row.columns() - kStateColumns - 1;
  row.write(0, 2, peer.id, kStrong);
  row.write(0, right + 1, state.text, style_of(state.tone));
  row.write_left_of(0, right, match);
  const int left = name_columns + 3;
  const Area bar = row.part(0, left, {1, right - 13 - left});
  if (snapshot.empty()) return draw_bar(bar, progress, state.tone == Tone::kBad ? kFaint : kGood);
  draw_bar(bar, progress, kAccent);
  const std::string text = " " + snapshot + " ";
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
