#include "cli/verbs/key_list.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "core/base/text.h"

namespace anchor::cli {
namespace {

// Prints the keys and folders of a page in one order. A terminal also gets the folders' sizes.
std::expected<void, Failure> print_level(const Json& page, const Context& context) {
  std::vector<std::pair<std::string, std::uint64_t>> names;  // with the number of a folder's keys
  for (const auto& [list, name] : {std::pair("kvs", "key"), std::pair("folders", "prefix")}) {
    for (const Json& entry : list_in(page, list)) {
      auto bytes = TRY(bytes_in(entry, name, "key_encoding"));
      names.emplace_back(std::move(bytes), number_in(entry, "count"));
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

  std::expected<void, Failure> print(const Json& page) {
    printed_ += list_in(page, "kvs").size();
    if (context_.options.format == OutputFormat::kJson) {
      print_json_page(page);
      return {};
    }
    if (page.contains("folders")) return print_level(page, context_);
    if (context_.options.format == OutputFormat::kTable) return print_rows(page, context_);
    for (const Json& item : list_in(page, "kvs")) {
      const auto bytes = TRY(item.contains("value") ? bytes_in(item, "value", "encoding")
                                                    : bytes_in(item, "key", "key_encoding"));
      write_data(bytes, context_.console);
      // Keys may contain newlines, but rarely a zero byte.
      if (!item.contains("value")) out_ << '\0';
    }
    return {};
  }
  std::uint64_t printed() const { return printed_; }
  // Call after the last page.
  void end() {
    if (context_.options.format != OutputFormat::kJson) return;
    out_ << "]";
    if (!folders_.is_null()) write_json_text(",\"folders\":" + folders_.dump(), context_.console);
    out_ << ",\"count\":" << count_ << ",\"more\":" << (rest_.empty() ? "false" : "true");
    write_json_text(rest_ + "}\n", context_.console);
  }

 private:
  void print_json_page(const Json& page) {
    if (!std::exchange(begun_, true)) {
      out_ << "{\"revision\":" << number_in(page, "revision") << ",\"kvs\":[";
      count_ = number_in(page, "count");
    }
    for (const Json& item : list_in(page, "kvs")) {
      if (std::exchange(has_keys_, true)) out_ << ",";
      write_json_text(item.dump(), context_.console);
    }
    if (page.contains("folders") && folders_.is_null()) folders_ = Json::array();
    for (const Json& folder : list_in(page, "folders")) folders_.push_back(folder);
    rest_.clear();
    for (const char* name : {"next", "next_encoding", "cursor"}) {
      if (page.contains(name)) rest_ += ",\"" + std::string(name) + "\":" + page[name].dump();
    }
  }

  const Context& context_;
  std::ostream& out_;
  std::uint64_t printed_ = 0;
  bool begun_ = false;
  bool has_keys_ = false;
  Json folders_;  // null unless the list has folders, which follow all keys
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
  std::vector<std::vector<Cell>> rows;
  for (const Json& item : list_in(page, "kvs")) {
    const auto key = TRY(bytes_in(item, "key", "key_encoding"));
    std::vector<Cell>& row =
        rows.emplace_back(std::vector<Cell>{{cell_text(key, context.console)}});
    if (!item.contains("value")) continue;
    const auto value = TRY(bytes_in(item, "value", "encoding"));
    row.push_back({cell_text(value, context.console)});
  }
  print_table(rows, context);
  return {};
}

std::expected<std::uint64_t, Failure> print_list(const KeyPages::Query& query,
                                                 const Context& context) {
  KeyPages pages(context.client, query);
  ListPrinter printer(context);
  while (true) {
    const auto page = TRY(pages.next());
    if (!page) break;
    TRY(printer.print(*page));
    if (!context.console.out) return std::unexpected(output_failed());
  }
  printer.end();
  return printer.printed();
}

}  // namespace anchor::cli
