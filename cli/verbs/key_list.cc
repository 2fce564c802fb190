#include "cli/verbs/key_list.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "cli/verbs/parsed_page.h"
#include "core/base/text.h"

namespace anchor::cli {
namespace {

std::expected<void, Failure> print_page_rows(const ParsedPage& page, const Context& context) {
  std::vector<std::vector<Cell>> rows;
  std::string buffer;
  for (const io::JsonValue& item : page.list("kvs")) {
    std::vector<Cell>& row = rows.emplace_back();
    row.reserve(2);
    const auto key = TRY(bytes_in(item, "key", "key_encoding", buffer));
    row.push_back({cell_text(key, context.console)});
    if (item.field("value") == nullptr) continue;
    const auto value = TRY(bytes_in(item, "value", "encoding", buffer));
    row.push_back({cell_text(value, context.console)});
  }
  print_table(rows, context);
  return {};
}

// Prints the keys and folders of a page in one order. A terminal also gets the folders' sizes.
std::expected<void, Failure> print_level(const ParsedPage& page, const Context& context) {
  std::vector<std::pair<std::string, std::uint64_t>> names;  // with the number of a folder's keys
  std::string buffer;
  for (const auto& [list, name] : {std::pair("kvs", "key"), std::pair("folders", "prefix")}) {
    for (const io::JsonValue& entry : page.list(list)) {
      const auto bytes = TRY(bytes_in(entry, name, "key_encoding", buffer));
      const io::JsonValue* count = entry.field("count");
      const auto* keys = count == nullptr ? nullptr : std::get_if<std::uint64_t>(&count->content);
      names.emplace_back(bytes, keys == nullptr ? 0 : *keys);
    }
  }
  std::ranges::sort(names);
  std::vector<std::vector<Cell>> rows;
  for (const auto& [name, count] : names) {
    if (context.options.format == OutputFormat::kRaw) {
      write_data(name, context.console);
      context.console.out << '\0';
      continue;
    }
    const bool has_count = count > 0 && context.console.out_is_terminal;
    rows.push_back({{cell_text(name, context.console)},
                    {.text = has_count ? grouped(count) : "", .right = true},
                    {!has_count   ? ""
                     : count == 1 ? "key"
                                  : "keys"}});
  }
  print_table(rows, context);
  return {};
}

class ListPrinter {
 public:
  explicit ListPrinter(const Context& context) : context_(context), out_(context.console.out) {}

  // `fields` is the result of the page's parse().
  std::expected<void, Failure> print(const ParsedPage& page, const Json& fields) {
    printed_ += page.list("kvs").size();
    if (context_.options.format == OutputFormat::kJson) {
      print_json_page(page, fields);
      return {};
    }
    if (fields.contains("folders")) return print_level(page, context_);
    if (context_.options.format == OutputFormat::kTable) return print_page_rows(page, context_);
    std::string buffer;
    for (const io::JsonValue& item : page.list("kvs")) {
      const bool has_value = item.field("value") != nullptr;
      const auto bytes = TRY(has_value ? bytes_in(item, "value", "encoding", buffer)
                                       : bytes_in(item, "key", "key_encoding", buffer));
      write_data(bytes, context_.console);
      // Keys may contain newlines, but rarely a zero byte.
      if (!has_value) out_ << '\0';
    }
    return {};
  }
  std::uint64_t printed() const { return printed_; }
  // Call after the last page.
  void end() {
    if (context_.options.format != OutputFormat::kJson) return;
    out_ << "]";
    if (folders_) write_json_text(",\"folders\":[" + *folders_ + "]", context_.console);
    out_ << ",\"count\":" << count_ << ",\"more\":" << (rest_.empty() ? "false" : "true");
    write_json_text(rest_ + "}\n", context_.console);
  }

 private:
  void print_json_page(const ParsedPage& page, const Json& fields) {
    if (!std::exchange(begun_, true)) {
      out_ << "{\"revision\":" << number_in(fields, "revision") << ",\"kvs\":[";
      count_ = number_in(fields, "count");
    }
    std::string text;
    for (const io::JsonValue& item : page.list("kvs")) {
      text = std::exchange(has_keys_, true) ? "," : "";
      append_json(text, item);
      write_json_text(text, context_.console);
    }
    if (fields.contains("folders") && !folders_) folders_.emplace();
    for (const io::JsonValue& folder : page.list("folders"))
      append_json(folders_->append(folders_->empty() ? "" : ","), folder);
    rest_.clear();
    for (const char* name : {"next", "next_encoding", "cursor"}) {
      if (fields.contains(name)) rest_ += ",\"" + std::string(name) + "\":" + fields[name].dump();
    }
  }

  const Context& context_;
  std::ostream& out_;
  std::uint64_t printed_ = 0;
  bool begun_ = false;
  bool has_keys_ = false;
  std::optional<std::string> folders_;  // if the list has folders, which follow all keys
  std::uint64_t count_ = 0;
  std::string rest_;  // fields of the last page that tell where the list continues
};

}  // namespace

void declare_read_options(Arguments& arguments, ReadOptions& read) {
  arguments.number("--rev", "read the state at this revision", {.low = 1}, read.revision);
  arguments.consistency(read.consistency);
  arguments.duration("--max-staleness",
                     "stale: maximum age of the data; if it may be older, the leader is asked",
                     {.most = std::chrono::hours(366 * 24)}, read.max_staleness);
  arguments.number("--min-revision", "read the state at this revision or a later one", {.low = 1},
                   read.min_revision);
}

Result<void> check_read_options(const ReadOptions& read) {
  if (!read.max_staleness || read.consistency == "stale") return {};
  return failure("--max-staleness requires --consistency stale");
}

std::expected<void, Failure> print_rows(const Json& page, const Context& context) {
  ParsedPage parsed;
  parsed.parse(page.dump());
  return print_page_rows(parsed, context);
}

std::expected<std::uint64_t, Failure> print_list(const KeyPages::Query& query,
                                                 const Context& context) {
  KeyPages pages(context.client, query);
  ListPrinter printer(context);
  ParsedPage page;
  while (true) {
    const auto text = TRY(pages.next_text(std::bind_front(&ParsedPage::parse, &page)));
    if (!text) break;
    const Json fields = page.parse(*text);
    TRY(printer.print(page, fields));
    if (!context.console.out) return std::unexpected(output_failed());
  }
  printer.end();
  return printer.printed();
}

}  // namespace anchor::cli
