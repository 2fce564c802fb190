#include "cli/undo/value_display.h"

#include <algorithm>
#include <ranges>
#include <span>

#include "cli/command/output.h"
#include "cli/undo/line_diff.h"
#include "core/base/text.h"
#include "io/text/human_text.h"

namespace anchor::cli::undo {
namespace {

// On a terminal: what is shown of any long line, and the most if it differs in many places.
constexpr std::size_t kShownBytes = 400;
constexpr std::size_t kDifferingBytesMost = 4000;
constexpr std::size_t kBytesAround = 40;
constexpr std::size_t kLinesAround = 2;
// On a terminal: what is shown of a value that is created or deleted as a whole.
constexpr std::size_t kWholeLinesMost = 20;
constexpr const char* kWhereAll = "; a pipe gets all";

// Text may have another encoding than UTF-8.
bool is_text(std::string_view value) {
  return !value.contains('\0');
}

// Moves the offset back to the beginning of a character of UTF-8.
std::size_t character_start(std::string_view text, std::size_t offset) {
  if (offset >= text.size()) return text.size();
  for (int i = 0; i < 3 && offset > 0 && (text[offset] & 0xc0) == 0x80; ++i) --offset;
  return offset;
}

std::string counted(std::size_t count, const char* kind) {
  return grouped(count) + " " + kind + (count == 1 ? " line" : " lines");
}

class LinePrinter {
 public:
  LinePrinter(const ValuePair& values, const Context& context)
      : context_(context),
        before_(lines_of(values.before.value_or(""))),
        after_(lines_of(values.after.value_or(""))),
        is_whole_(!values.before || !values.after),
        hides_returns_(has_only_crlf(before_) && has_only_crlf(after_)),
        final_ends_differ_(!before_.empty() && !after_.empty() &&
                           before_.back().ends_with('\n') != after_.back().ends_with('\n')) {}

  void print() const {
    std::size_t shown = 0;  // lines of before_
    bool is_first = true;
    for (const LineChange& change : changed_lines(before_, after_)) {
      print_unchanged(shown, change.before, is_first ? 0 : kLinesAround, kLinesAround);
      print_side('-', LineSpan(before_).subspan(change.before, change.removed),
                 LineSpan(after_).subspan(change.after, change.added));
      print_side('+', LineSpan(after_).subspan(change.after, change.added),
                 LineSpan(before_).subspan(change.before, change.removed));
      shown = change.before + change.removed;
      is_first = false;
    }
    print_unchanged(shown, before_.size(), is_first ? 0 : kLinesAround, 0);
  }

 private:
  using LineSpan = std::span<const std::string_view>;

  static bool has_only_crlf(const Lines& lines) {
    return std::ranges::all_of(lines, [](std::string_view line) {
      return line.ends_with("\r\n") || !line.ends_with('\n');
    });
  }

  std::string_view without_end(std::string_view line) const {
    if (line.ends_with('\n')) line.remove_suffix(hides_returns_ ? 2 : 1);
    return line;
  }

  void print_line(char sign, std::string_view line, std::optional<std::string_view> other) const {
    std::string text =
        value_cell(without_end(line), other ? std::optional(without_end(*other)) : std::nullopt,
                   context_.console);
    // Tabs that indent stay tabs.
    const std::size_t tabs = line.find_first_not_of('\t');
    if (tabs < without_end(line).size() && text.starts_with(R"(\x09)"))
      text.replace(0, std::min(4 * tabs, text.size()), tabs, '\t');
    if (final_ends_differ_ && !line.ends_with('\n')) text += "  (no line end)";
    const Color color = sign == '-' ? Color::kRed : sign == '+' ? Color::kGreen : Color::kNone;
    print_table({{{std::string("  ") + sign + " " + text, color}}}, context_);
  }

  void print_side(char sign, LineSpan lines, LineSpan others) const {
    const bool cuts = is_whole_ && context_.console.out_is_terminal;
    const std::size_t count = cuts ? std::min(lines.size(), kWholeLinesMost) : lines.size();
    for (std::size_t i = 0; i < count; ++i) {
      const std::string_view other = i < others.size() ? others[i] : "";
      print_line(sign, lines[i], is_whole_ ? std::nullopt : std::optional(other));
    }
    if (count < lines.size())
      context_.console.out << "  ... " << counted(lines.size() - count, "more") << kWhereAll
                           << "\n";
  }

  // Prints the first `head` and the last `tail` of these lines of before_.
  void print_unchanged(std::size_t from, std::size_t to, std::size_t head, std::size_t tail) const {
    const std::size_t hidden = to - from > head + tail + 1 ? to - from - head - tail : 0;
    for (std::size_t at = from; at < to; ++at) {
      if (hidden > 0 && at == from + head) {
        context_.console.out << "  ... " << counted(hidden, "unchanged") << "\n";
        at += hidden - 1;
      } else {
        print_line(' ', before_[at], before_[at]);
      }
    }
  }

  const Context& context_;
  const Lines before_;
  const Lines after_;
  const bool is_whole_;
  const bool hides_returns_;
  const bool final_ends_differ_;
};

}  // namespace

void declare_by_lines(Arguments& arguments, bool& by_lines) {
  arguments.flag("--lines", "show differences by lines in a pipe too, as on a terminal", by_lines);
}

void declare_show_values(Arguments& arguments, bool& shows_values) {
  arguments.flag("--show-values", "show values also with --yes, or without a terminal",
                 shows_values);
}

bool ValuePair::has_lines() const {
  const auto has_several = [](std::string_view value) {
    return value.substr(0, value.size() - 1).contains('\n');
  };
  const std::string_view old_value = before.value_or("");
  const std::string_view new_value = after.value_or("");
  return (has_several(old_value) || has_several(new_value)) && is_text(old_value) &&
         is_text(new_value);
}

std::string value_cell(std::string_view value, std::optional<std::string_view> other,
                       const Console& console) {
  if (!console.out_is_terminal || value.size() <= kShownBytes) return cell_text(value, console);
  std::size_t first = 0;
  std::size_t differences_end = 0;
  if (other && *other != value) {
    const auto head =
        static_cast<std::size_t>(std::ranges::mismatch(value, *other).in1 - value.begin());
    const auto own_rest = value.substr(head) | std::views::reverse;
    const auto other_rest = other->substr(head) | std::views::reverse;
    differences_end = head + static_cast<std::size_t>(
                                 own_rest.end() - std::ranges::mismatch(own_rest, other_rest).in1);
    if (head >= kShownBytes / 2) first = character_start(value, head - kBytesAround);
  }
  const std::size_t most = is_text(value) ? kDifferingBytesMost : kShownBytes;
  const std::size_t end = character_start(
      value, std::clamp(differences_end + kBytesAround, first + kShownBytes, first + most));
  std::string text = cell_text(value.substr(first, end - first), console);
  if (first == 0 && end == value.size()) return text;
  const std::string rest = end < differences_end
                               ? ", with more differences" + std::string(kWhereAll)
                           : other ? ", of which the rest is unchanged"
                                   : kWhereAll;
  return (first > 0 ? "..." : "") + text + (end < value.size() ? "..." : "") + "  (" +
         monitor::amount(value.size()) + rest + ")";
}

void print_changed_lines(const ValuePair& values, const Context& context) {
  LinePrinter(values, context).print();
}

void print_action(const Difference& difference, const Console& console) {
  console.out << difference.action() << " " << cell_text(difference.key(), console) << "\n";
}

void print_difference(const Difference& difference, bool by_lines, const Context& context) {
  const auto& before = difference.before;
  const auto& after = difference.after;
  const Console& console = context.console;
  const bool leases_differ = before && after && before->lease != after->lease;
  ValuePair values;
  if (before) values.before = before->value;
  if (after) values.after = after->value;
  if ((by_lines || console.out_is_terminal) && values.has_lines()) {
    std::string line = (!before  ? "+ "
                        : !after ? "- "
                                 : "~ ") +
                       cell_text(difference.key(), console);
    if (before && after && leases_differ) {
      line += "  (lease " + std::to_string(before->lease) + " becomes " +
              std::to_string(after->lease) + ")";
    }
    print_table({{{line, !before  ? Color::kGreen
                         : !after ? Color::kRed
                                  : Color::kYellow}}},
                context);
    return print_changed_lines(values, context);
  }
  const auto print_line = [&](const char* sign, const Version& version,
                              std::optional<std::string_view> other, Color color) {
    std::string line =
        sign + cell_text(version.key, console) + "  " + value_cell(version.value, other, console);
    if (leases_differ) line += "  (lease " + std::to_string(version.lease) + ")";
    print_table({{{line, color}}}, context);
  };
  if (before) print_line("- ", *before, values.after, Color::kRed);
  if (after) print_line("+ ", *after, values.before, Color::kGreen);
}

}  // namespace anchor::cli::undo
