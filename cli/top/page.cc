#include "cli/top/page.h"

#include <algorithm>
#include <array>
#include <utility>

#include "cli/command/output.h"
#include "cli/top/panels.h"
#include "core/base/text.h"
#include "io/diagnosis/health/verdict.h"
#include "io/text/human_text.h"

namespace anchor::cli::top {
namespace {

constexpr auto kHelp = std::to_array<std::pair<const char*, const char*>>(
    {{"Tab 1-5", "go to a panel"},
     {"z", "show only this panel, or all panels again"},
     {"j k arrows", "down and up; g first, G last, Page Up and Page Down"},
     {"Enter Esc", "show the details of the selected item; back"},
     {"/", "filter nodes or events, or show only keys with a prefix"},
     {"o", "change the order of nodes or events"},
     {"c", "show the clients, the heaviest first"},
     {"+ -", "refresh less or more often"},
     {"Space", "pause or continue refreshing"},
     {"", ""},
     {":", "run an anchorctl command: get KEY, put KEY VALUE, member list"},
     {"t", "make the selected node the leader (on the leader: any other)"},
     {"a p r", "add a member, promote or remove the selected node"},
     {"s", "take a snapshot on the selected node"},
     {"", ""},
     {"q", "quit"}});

class Lines {
 public:
  explicit Lines(int columns) : columns_(std::max(columns, 1)) {}

  // Adds text, broken into several lines if it is too long, as a terminal does.
  void add(std::string_view text, Style style = {}) {
    do {
      const std::size_t end = fitting(text);
      lines_.push_back({std::string(text.substr(0, end)), style});
      text.remove_prefix(end);
    } while (!text.empty());
  }

  void add_all(std::string_view text) {
    while (!text.empty()) {
      const std::size_t end = std::min(text.find('\n'), text.size());
      add(text.substr(0, end));
      text.remove_prefix(std::min(end + 1, text.size()));
    }
  }

  void fact(std::string name, const std::string& text) {
    constexpr std::size_t kNameColumns = 18;
    name.resize(std::max(kNameColumns, name.size() + 1), ' ');
    add(name + (text.empty() ? "-" : text));
  }

  std::vector<Line> finish() { return std::move(lines_); }

 private:
  // Returns how many bytes of the text fit into a line; at least one character.
  std::size_t fitting(std::string_view text) const {
    const auto is_plain = [](char c) { return c >= ' ' && c < 0x7f; };
    const std::string_view start = text.substr(0, static_cast<std::size_t>(columns_));
    // A fast path for plain text, because a value may have 1 MiB.
    if (std::ranges::all_of(start, is_plain)) return start.size();
    std::size_t end = 0;
    for (int width = 0; end < text.size();) {
      std::size_t next = end + 1;
      while (next < text.size() && (static_cast<unsigned char>(text[next]) & 0xc0) == 0x80) ++next;
      width += width_of(text.substr(end, next - end));
      if (width > columns_ && end > 0) break;
      end = next;
    }
    return end;
  }

  int columns_;
  std::vector<Line> lines_;
};

// Adds a hex dump with 16 bytes per line, followed by the printable characters.
void add_dump(Lines& lines, std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  for (std::size_t at = 0; at < bytes.size(); at += 16) {
    std::string digits;
    std::string text;
    for (const char c : bytes.substr(at, 16)) {
      const auto byte = static_cast<unsigned char>(c);
      digits += {kDigits[byte >> 4], kDigits[byte & 15], ' '};
      text += byte >= 0x20 && byte < 0x7f ? c : '.';
    }
    digits.resize(49, ' ');
    lines.add(digits + text);
  }
}

void add_requests(Lines& lines, const char* name, const Requests& requests) {
  lines.fact(name, grouped(requests.count) + ", p50 " + latency(requests.p50_us) + ", p99 " +
                       latency(requests.p99_us));
}

void describe_node(Lines& lines, const Model& model) {
  const Node* const node = chosen_node(model);
  if (node == nullptr) return;
  lines.fact("endpoint", node->endpoint);
  lines.fact("role", role_of(model.cluster, *node));
  if (!node->problem.empty()) lines.fact("does not answer", node->problem);
  if (!node->not_ready.empty()) lines.fact("not ready", node->not_ready);
  if (node->answered) {
    lines.fact("answered", span_of_time(model.moment.now - *node->answered) + " ago");
  }
  if (!node->status) return;
  const Status& status = *node->status;
  lines.fact("leader", status.leader_id);
  lines.fact("term", grouped(status.term));
  lines.fact("commit index", grouped(status.commit_index));
  lines.fact("applied index", grouped(status.applied_index));
  lines.fact("revision", grouped(status.revision));
  lines.fact("digest", status.digest);
  lines.fact("version", status.version);
  if (!status.build_commit.empty()) lines.fact("build commit", status.build_commit);
  lines.fact("cluster", status.cluster());
  lines.fact("fsync p99", latency(status.fsync_p99_us));
  if (status.timing) {
    lines.fact("election timeout", latency(status.timing->election_timeout_ms * 1000));
    lines.fact("wait for votes", latency(status.timing->vote_wait_ms * 1000));
  }
  add_requests(lines, "writes", status.writes);
  add_requests(lines, "reads", status.reads);
  lines.fact("up", span_of_time(std::chrono::milliseconds(status.uptime_ms)));
  lines.fact("keys", grouped(status.keys));
  lines.fact("store", amount(status.store_bytes));
  if (status.is_compressed())
    lines.fact("stored as", stored_amount(status.stored_bytes, status.store_bytes));
  lines.fact("quota", amount(status.quota_bytes));
}

void describe_event(Lines& lines, const Model& model) {
  const auto events = shown_events(model);
  if (events.empty()) return;
  const Event& event = *events[static_cast<std::size_t>(chosen_event_index(model, events))];
  lines.fact("time", event.time);
  lines.fact("node", event.node);
  lines.fact("level", event.level);
  lines.add("");
  lines.add(event.message, kStrong);
  lines.add(event.fields);
}

void describe_clients(Lines& lines, const Model& model) {
  if (!model.clients) return lines.add("no server has listed its clients", kFaint);
  auto rows = monitor::client_rows(*model.clients);
  std::vector<int> widths(rows.front().size());
  for (auto& row : rows) {
    row.erase(row.begin() + 1);  // there is no room for the address
    for (std::size_t i = 0; i < row.size(); ++i) {
      row[i] = printable(row[i]);
      widths[i] = std::max(widths[i], width_of(row[i]));
    }
  }
  for (const auto& row : rows) {
    std::string text;
    for (std::size_t i = 0; i + 1 < row.size(); ++i) {
      const std::string gap(static_cast<std::size_t>(widths[i] - width_of(row[i])), ' ');
      text += (i == 0 ? row[i] + gap : gap + row[i]) + "  ";
    }
    lines.add(text + row.back(), &row == &rows.front() ? kFaint : kPlain);
  }
}

void describe_cluster(Lines& lines, const Model& model) {
  const Diagnosis diagnosis = diagnose(model.cluster);
  const Quorum& quorum = diagnosis.quorum;
  lines.add(std::string(name_of(diagnosis.health)), {tone_of(diagnosis.health), true});
  for (const auto* findings : {&diagnosis.findings, &diagnosis.backups}) {
    for (const Finding& finding : *findings) {
      lines.add(finding.text, {finding.tone});
      if (!finding.next.empty()) lines.add("  " + finding.next_on_screen(), kFaint);
    }
  }
  lines.add("");
  lines.fact("leader", diagnosis.leader_id);
  lines.fact("voters", std::to_string(quorum.up) + " of " + std::to_string(quorum.voters) +
                           " up, a majority is " + std::to_string(quorum.majority()));
  const Members* const members = model.cluster.members();
  if (members == nullptr) return;
  lines.add("");
  for (const Member& member : members->members) {
    lines.fact(member.id, member.address + "  http " + member.http_address +
                              (member.learner ? "  learner" : "  voter"));
  }
}

void show_value(Lines& lines, const Model& model) {
  const KeyValue* const key = model.browser.chosen();
  if (key == nullptr) return;
  std::string facts = "version " + grouped(key->version) + "  rev " + grouped(key->mod_revision);
  if (key->lease != 0) facts += "  lease " + std::to_string(key->lease);
  lines.add(key->key, kStrong);
  lines.add(facts, kFaint);
  const Browser::Value* const value = model.browser.value();
  if (value == nullptr) return;
  lines.add("");
  if (valid_utf8(value->bytes) && !value->bytes.contains('\0')) {
    lines.add_all(value->bytes);
  } else {
    add_dump(lines, value->bytes);
  }
}

void show_output(Lines& lines, const Output& output) {
  lines.add("$ " + output.command_line, kAccent);
  lines.add_all(output.text);
  if (!output.ended) {
    lines.add("...", kFaint);
  } else if (output.exit_code == 0) {
    lines.add("done", kGood);
  } else {
    lines.add("exit code " + std::to_string(output.exit_code), kBad);
  }
}

}  // namespace

Size page_size(Size terminal) {
  return {std::max(terminal.rows - 5, 1), std::max(terminal.columns - 4, 1)};
}

std::string page_title(const Model& model, const Page& page) {
  switch (page.kind) {
    case Page::Kind::kHelp:
      return "Keys of this screen";
    case Page::Kind::kNode: {
      const Node* const node = chosen_node(model);
      return "Node " + (node == nullptr ? "" : node->name());
    }
    case Page::Kind::kEvent:
      return "Event";
    case Page::Kind::kCluster:
      return "Cluster";
    case Page::Kind::kClients:
      return "Clients";
    case Page::Kind::kValue:
      return title_of(Panel::kValue, model);
    case Page::Kind::kOutput:
      break;
  }
  return "Command";
}

std::vector<Line> page_lines(const Model& model, const Page& page, int columns) {
  Lines lines(columns);
  switch (page.kind) {
    case Page::Kind::kHelp:
      for (const auto& [keys, meaning] : kHelp) {
        std::string name = keys;
        name.resize(12, ' ');
        lines.add(name + meaning);
      }
      break;
    case Page::Kind::kNode:
      describe_node(lines, model);
      break;
    case Page::Kind::kEvent:
      describe_event(lines, model);
      break;
    case Page::Kind::kCluster:
      describe_cluster(lines, model);
      break;
    case Page::Kind::kClients:
      describe_clients(lines, model);
      break;
    case Page::Kind::kValue:
      show_value(lines, model);
      break;
    case Page::Kind::kOutput:
      show_output(lines, model.view.output);
  }
  return lines.finish();
}

}  // namespace anchor::cli::top
