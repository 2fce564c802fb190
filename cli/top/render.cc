#include "cli/top/render.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command/output.h"
#include "cli/top/layout.h"
#include "cli/top/page.h"
#include "cli/top/panels.h"
#include "cli/top/question.h"
#include "cli/top/screen_frame.h"
#include "cli/top/top_model.h"
#include "core/base/text.h"
#include "io/diagnosis/health/verdict.h"
#include "io/text/human_text.h"

namespace anchor::cli::top {
namespace {

// Draws boxes with shared borders, and selects the right character where lines meet.
class Borders {
 public:
  explicit Borders(Size size);

  // Adds a box. Its inside begins at `row` and `column`.
  void surround(int row, int column, Size inside);
  void draw(const Area& area, Style style) const;

 private:
  void join(int row, int column, std::uint8_t ways);

  Size size_;
  std::vector<std::uint8_t> ways_;  // the directions in which lines leave each cell
};

constexpr std::uint8_t kUp = 1;
constexpr std::uint8_t kDown = 2;
constexpr std::uint8_t kLeft = 4;
constexpr std::uint8_t kRight = 8;

// Line-drawing characters, indexed by the directions of their lines.
constexpr std::array<std::string_view, 16> kDrawn{
    " ",      "\u2502", "\u2502", "\u2502", "\u2500", "\u2518", "\u2510", "\u2524",
    "\u2500", "\u2514", "\u250c", "\u251c", "\u2500", "\u2534", "\u252c", "\u253c"};

std::string_view plain(std::uint8_t ways) {
  if ((ways & (kUp | kDown)) == 0) return "-";
  return (ways & (kLeft | kRight)) == 0 ? "|" : "+";
}

Borders::Borders(Size size)
    : size_(size),
      ways_(static_cast<std::size_t>(size.rows) * static_cast<std::size_t>(size.columns)) {}

void Borders::surround(int row, int column, Size inside) {
  const int top = row - 1;
  const int bottom = row + inside.rows;
  const int left = column - 1;
  const int right = column + inside.columns;
  for (const int line : {top, bottom}) {
    join(line, left, kRight);
    join(line, right, kLeft);
    for (int i = column; i < right; ++i) join(line, i, kLeft | kRight);
  }
  for (const int line : {left, right}) {
    join(top, line, kDown);
    join(bottom, line, kUp);
    for (int i = row; i < bottom; ++i) join(i, line, kUp | kDown);
  }
}

void Borders::join(int row, int column, std::uint8_t ways) {
  if (row < 0 || row >= size_.rows || column < 0 || column >= size_.columns) return;
  ways_[row * size_.columns + column] |= ways;
}

void Borders::draw(const Area& area, Style style) const {
  for (int row = 0; row < size_.rows; ++row) {
    for (int column = 0; column < size_.columns; ++column) {
      const std::uint8_t ways = ways_[row * size_.columns + column];
      if (ways == 0) continue;
      area.write(row, column, area.caps().unicode ? kDrawn[ways] : plain(ways), style);
    }
  }
}

// --- The lines above and below the panels --------------------------------------------------------

// Returns "voters 2/3 up (tolerates 0)".
std::string voters_text(const Quorum& quorum) {
  return "voters " + std::to_string(quorum.up) + "/" + std::to_string(quorum.voters) + " up" +
         " (tolerates " + std::to_string(std::max(quorum.tolerates(), 0)) + ")";
}

// Draws typed text and the cursor. If the text is too long, its end is shown.
void draw_typed(const Area& area, int column, const std::string& typed) {
  const int room = area.columns() - column - 1;
  std::string_view seen = typed;
  while (width_of(seen) > room && !seen.empty()) {
    do seen.remove_prefix(1);
    while (!seen.empty() && (static_cast<unsigned char>(seen.front()) & 0xc0) == 0x80);
  }
  column = area.write(0, column, seen, kStrong);
  area.write(0, column, " ", kChosen);
}

std::string time_of_day(WallTime wall) {
  return time_text(wall).substr(11, 8);
}

std::string cluster_name(const Cluster& cluster) {
  constexpr std::size_t kEnough = 8;
  for (const Node& node : cluster.nodes()) {
    if (node.status && !node.status->cluster().empty()) {
      return node.status->cluster_id.substr(0, kEnough) + " ";
    }
  }
  return {};
}

struct Piece {
  std::string text{};
  Style style{};
  int priority = 0;  // pieces with the highest value are dropped first if space is short
};

void draw_pieces(const Area& area, std::vector<Piece> pieces) {
  const auto width = [&] {
    int sum = 0;
    for (const Piece& piece : pieces) sum += width_of(piece.text);
    return sum;
  };
  while (width() > area.columns()) {
    const int least = std::ranges::max(pieces, {}, &Piece::priority).priority;
    if (least == 0) break;
    std::erase_if(pieces, [&](const Piece& piece) { return piece.priority == least; });
  }
  // The first remaining piece needs no space before it.
  std::string& first = pieces.front().text;
  first.erase(0, first.find_first_not_of(' '));
  int column = 0;
  for (const Piece& piece : pieces) column = area.write(0, column, piece.text, piece.style);
}

void draw_state(const Area& area, const Model& model, const Diagnosis& diagnosis) {
  const std::string time = time_of_day(model.moment.wall) + "Z";
  area.write_left_of(0, area.columns() - 1, time, kFaint);
  std::vector<Piece> pieces{{"anchor ", {.tone = Tone::kAccent, .bold = true}, 2},
                            {cluster_name(model.cluster), kPlain, 3},
                            {" " + std::string(name_of(diagnosis.health)) + " ",
                             {.tone = tone_of(diagnosis.health), .bold = true, .reverse = true}}};
  if (diagnosis.health != Health::kAsking && diagnosis.health != Health::kUnreachable) {
    const Quorum& quorum = diagnosis.quorum;
    const bool thin = quorum.tolerates() <= 0 && quorum.voters > 2;
    if (!diagnosis.leader_id.empty()) {
      pieces.push_back({"  leader ", kFaint});
      pieces.push_back({diagnosis.leader_id, kStrong});
    }
    pieces.push_back({"  term " + grouped(diagnosis.term), kFaint, 1});
    pieces.push_back({"  commit " + grouped(diagnosis.commit_index), kFaint, 4});
    pieces.push_back({"  " + voters_text(quorum), thin ? kWarning : kPlain});
  }
  draw_pieces(area.part(0, 1, {1, area.columns() - width_of(time) - 3}), std::move(pieces));
}

void draw_findings(const Area& area, const Model& model, const Diagnosis& diagnosis) {
  const View& view = model.view;
  std::string right = view.paused ? "PAUSED" : "refresh " + span_of_time(view.interval);
  right += "  via " + command_endpoint(model.cluster) + (view.read_only ? "  RO" : "  RW");
  int column = 1;
  std::vector<Finding> findings = diagnosis.findings;
  for (const Finding& backup : diagnosis.backups) {
    if (backup.tone == Tone::kWarning) findings.push_back(backup);
  }
  if (!findings.empty()) {
    const Finding& worst = findings.front();
    column = area.write(0, column, worst.tone == Tone::kAccent ? "" : "! ", {worst.tone, true});
    column = area.write(0, column, worst.text, {worst.tone});
    const std::size_t more = findings.size() - 1;
    if (more > 0) column = area.write(0, column, "  +" + std::to_string(more) + " more", kFaint);
    const std::string next = "  next: " + worst.next_on_screen();
    if (!worst.next.empty() && !view.paused && column + width_of(next) < area.columns()) {
      column = area.write(0, column, next, kPlain);
    }
  }
  // Findings take precedence over the settings on the right.
  const int start = area.columns() - 1 - width_of(right);
  if (column + 2 <= start) area.write(0, start, right, view.paused ? kWarning : kFaint);
}

void draw_hints(const Area& area, bool read_only) {
  struct Hint {
    const char* key;
    const char* meaning;
    int priority;
    bool changes = false;  // whether the action changes the cluster
  };
  constexpr auto kHints = std::to_array<Hint>({{"t", "transfer", 5, true},
                                               {"a", "add", 6, true},
                                               {"p", "promote", 7, true},
                                               {"r", "remove", 4, true},
                                               {"s", "snapshot", 8, true},
                                               {"c", "clients", 3},
                                               {"/", "filter", 3},
                                               {":", "command", 2, true},
                                               {"Space", "pause", 9},
                                               {"?", "help", 0},
                                               {"q", "quit", 0}});
  std::vector<Piece> pieces;
  for (const Hint& hint : kHints) {
    if (read_only && hint.changes) continue;
    const std::string before = pieces.empty() ? "" : "  ";
    pieces.push_back({before + hint.key, {.tone = Tone::kAccent, .bold = true}, hint.priority});
    pieces.push_back({" " + std::string(hint.meaning), kFaint, hint.priority});
  }
  draw_pieces(area, std::move(pieces));
}

// Draws two lines: the state of the cluster, and its most severe problem.
void draw_head(const Area& area, const Model& model, const Diagnosis& diagnosis) {
  draw_state(area, model, diagnosis);
  draw_findings(area.below(1), model, diagnosis);
}

// Draws the last line: the text being typed, a notice, or the available keys.
void draw_foot(const Area& area, const Model& model) {
  const View& view = model.view;
  if (const auto* prompt = std::get_if<Prompt>(&view.dialog)) {
    const bool command = prompt->kind == Prompt::Kind::kCommand;
    const char* const name = command                      ? ":"
                             : view.panel == Panel::kKeys ? "keys that begin with: "
                                                          : "filter: ";
    draw_typed(area, area.write(0, 1, name, kAccent), prompt->typed);
  } else if (!view.notice.empty()) {
    area.write(0, 1, view.notice, kWarning);
  } else if (std::holds_alternative<Page>(view.dialog)) {
    area.write(0, 1, "Esc back   j k up and down", kFaint);
  } else {
    draw_hints(area, view.read_only);
  }
}

// --- Dialogs over the panels
// ----------------------------------------------------------------------

void draw_box(const Area& area, int row, int column, Size inside, const std::string& title,
              Style style) {
  area.part(row - 1, column - 1, {inside.rows + 2, inside.columns + 2}).clear();
  Borders borders(area.size());
  borders.surround(row, column, inside);
  borders.draw(area, style);
  area.write(row - 1, column + 1, " " + title + " ", {.tone = style.tone, .bold = true});
}

std::string title_of(Action action) {
  constexpr std::array kTitles{"Transfer leadership", "Add a member", "Promote a learner",
                               "Remove a member", "Take a snapshot"};
  return kTitles[static_cast<std::size_t>(action)];
}

void draw_page(const Area& area, const Model& model, const Page& page) {
  const Size size = page_size(area.size());
  draw_box(area, 3, 1, {size.rows, size.columns + 2}, page_title(model, page), kAccent);
  const std::vector<Line> lines = page_lines(model, page, size.columns);
  const int count = static_cast<int>(lines.size());
  const int first = std::clamp(page.scroll, 0, std::max(count - size.rows, 0));
  for (int row = 0; row < size.rows && first + row < count; ++row) {
    const Line& line = lines[first + row];
    area.write(3 + row, 2, line.text, line.style);
  }
}

void draw_question(const Area& area, const Model& model, const Question& question) {
  std::vector<std::string> lines = explanation(question, model.cluster);
  lines.emplace_back();
  const std::string wanted = wanted_text(question);
  const std::size_t command = lines.size();
  lines.push_back("$ " + task_of(question, model.cluster).command_line());
  lines.emplace_back();
  lines.push_back(wanted.empty() ? "y confirm   any other key: cancel" : wanted);
  if (!wanted.empty()) lines.emplace_back(">");
  int columns = 50;
  for (const std::string& line : lines) columns = std::max(columns, width_of(line) + 2);
  columns = std::min(columns, area.columns() - 4);
  const Size size{static_cast<int>(lines.size()), columns};
  const int top = std::max((area.rows() - size.rows) / 2, 1);
  const int left = (area.columns() - columns) / 2;
  draw_box(area, top, left, size, title_of(question.action),
           question.action == Action::kRemove ? kWarning : kAccent);
  const Area inside = area.part(top, left, size);
  for (std::size_t i = 0; i < lines.size(); ++i) {
    inside.write(static_cast<int>(i), 1, lines[i], i == command ? kAccent : kPlain);
  }
  if (!wanted.empty()) draw_typed(inside.below(size.rows - 1), 3, question.typed);
}

// --- The whole screen
// -----------------------------------------------------------------------------

void draw_panel(const Area& inside, const Model& model, Panel panel) {
  switch (panel) {
    case Panel::kNodes:
      return draw_nodes(inside, model);
    case Panel::kReplication:
      return draw_replication(inside, model);
    case Panel::kEvents:
      return draw_events(inside, model);
    case Panel::kCluster:
      return draw_cluster(inside, model);
    case Panel::kKeys:
      return draw_keys(inside, model);
    case Panel::kValue:
      return draw_value(inside, model);
  }
}

void draw_panels(const Area& area, const Model& model) {
  const std::vector<Place> places = lay_out(model, area.size());
  Borders borders(area.size());
  for (const Place& place : places) borders.surround(place.row, place.column, place.size);
  borders.draw(area, kFaint);
  for (const Place& place : places) {
    const bool chosen = place.panel == model.view.panel;
    std::string title = " ";
    if (place.panel != Panel::kValue) {
      title += std::to_string(1 + static_cast<int>(place.panel)) + " ";
    }
    title += title_of(place.panel, model) + " ";
    area.part(place.row - 1, place.column + 1, {1, place.size.columns - 2})
        .write(0, 0, title, chosen ? Style{.tone = Tone::kAccent, .bold = true} : kPlain);
    draw_panel(area.part(place.row, place.column, place.size), model, place.panel);
  }
}

void draw_table(const Area& area, const Model& model, const Diagnosis& diagnosis) {
  const Style style{.tone = tone_of(diagnosis.health), .bold = true};
  const int column = area.write(0, 1, name_of(diagnosis.health), style);
  if (!diagnosis.findings.empty()) {
    area.write(0, column + 1, diagnosis.findings.front().text, {diagnosis.findings.front().tone});
  } else {
    area.write(0, column + 2, voters_text(diagnosis.quorum), kFaint);
  }
  draw_nodes(area.part(1, 0, {area.rows() - 2, area.columns()}), model);
  draw_foot(area.below(area.rows() - 1), model);
}

// Removes colours. Warnings and errors become bold instead.
void take_colors_off(Frame& frame) {
  for (int row = 0; row < frame.size().rows; ++row) {
    for (int column = 0; column < frame.size().columns; ++column) {
      Style& style = frame.at(row, column).style;
      if (style.tone == Tone::kWarning || style.tone == Tone::kBad) style.bold = true;
      style.tone = Tone::kPlain;
    }
  }
}

}  // namespace

Frame render(const Model& model, Size size, Caps caps) {
  Frame frame(size);
  const Area area(frame, caps);
  const Diagnosis diagnosis = diagnose(model.cluster);
  const Scale scale = scale_of(size);
  const bool panels = scale == Scale::kSome || scale == Scale::kAll;
  if (scale == Scale::kLine) {
    const bool asks = !std::holds_alternative<std::monostate>(model.view.dialog);
    if (asks) {
      area.write(0, 0, "make the window larger, or press Esc", kWarning);
    } else {
      area.write(0, 0, summary_line(model), {tone_of(diagnosis.health)});
    }
  } else if (panels) {
    draw_head(area, model, diagnosis);
    draw_panels(area, model);
    draw_foot(area.below(area.rows() - 1), model);
  } else {
    draw_table(area, model, diagnosis);
  }
  if (scale != Scale::kLine) {
    if (const auto* page = std::get_if<Page>(&model.view.dialog)) draw_page(area, model, *page);
    if (const auto* question = std::get_if<Question>(&model.view.dialog)) {
      draw_question(area, model, *question);
    }
  }
  if (!caps.color) take_colors_off(frame);
  return frame;
}

std::string summary_line(const Model& model) {
  const Diagnosis diagnosis = diagnose(model.cluster);
  std::string line(name_of(diagnosis.health));
  if (diagnosis.term > 0) line += " term " + std::to_string(diagnosis.term);
  const char* separator = ": ";
  for (const Node* node : shown_nodes(model)) {
    line += separator + node->name() + " " + role_of(model.cluster, *node);
    separator = ", ";
  }
  return line;
}

}  // namespace anchor::cli::top
