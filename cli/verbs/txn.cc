#include <istream>
#include <sstream>
#include <string>

#include "cli/command/input.h"
#include "cli/files/text_input.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/key_calls.h"
#include "cli/verbs/incomplete_results.h"
#include "cli/verbs/verbs.h"

namespace anchor::cli {
namespace {

// Adds a row for each key-value of a result, for example "get  order/1  apple". Previous
// values, which the transaction must ask for, have rows with "prev".
std::expected<void, Failure> add_rows(const Json& result, const Console& console,
                                      std::vector<std::vector<Cell>>& rows) {
  if (!result.is_object()) return std::unexpected(foreign_reply("results"));
  const std::string op = text_in(result, "op");
  if (op == "delete") rows.push_back({{op}, {std::to_string(number_in(result, "deleted"))}, {""}});
  if (op == "put") rows.push_back({{op}, {""}, {""}});
  Json items = result.value(op == "get" ? "kvs" : "prev", Json::array());
  if (items.is_object()) items = Json::array({items});
  for (const Json& item : items) {
    const auto key = TRY(bytes_in(item, "key", "key_encoding"));
    const auto value =
        TRY(item.contains("value") ? bytes_in(item, "value", "encoding") : std::string("-"));
    rows.push_back(
        {{op == "get" ? op : "prev"}, {cell_text(key, console)}, {cell_text(value, console)}});
  }
  return {};
}

// Returns the gets that the server has cut short to limit its answer, as text; empty if there are
// none. A get that its own `limit` ends is complete.
std::string shortened_gets(const std::string& body, const char* branch, const Json& answer) {
  std::istringstream bytes(body);
  TextInput text(bytes);
  std::istream stream(&text);
  const Json request = Json::parse(stream, nullptr, /*allow_exceptions=*/false);
  const Json& operations = list_in(request, branch);
  const Json& results = list_in(answer, "results");
  std::string names;
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (!results[i].contains("more") || results[i]["more"] != true) continue;
    const std::uint64_t limit = i < operations.size() ? number_in(operations[i], "limit") : 0;
    if (limit != 0 && list_in(results[i], "kvs").size() == limit) continue;
    names.append(names.empty() ? "" : ", ").append(branch).append("[" + std::to_string(i) + "]");
  }
  if (names.empty()) return "";
  return "the transaction was carried out, but its answer has no room for all keys of " + names;
}

struct TransactionVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "txn", "compare, read and write several keys in one transaction",
      "anchorctl txn -f move.json                 the file has the JSON of POST /txn\n"
      "anchorctl txn -f - < move.json             exits 4 if a comparison does not hold"};
  void declare(Arguments& arguments) override {
    arguments.text("-f,--file", "FILE|-", "the transaction; -: read it from standard input", file)
        .required();
    partial.declare(arguments, "exit with 0 although a get has more keys than the answer holds");
  }
  VerbResult run(const Context& context) const override;

  std::string file;
  Allowance partial = Allowance::partial();
};

VerbResult TransactionVerb::run(const Context& context) const {
  const auto body = TRY(read_input(file, context.console));
  const auto reply = TRY(send_transaction(context.client, body));
  const auto answer = TRY(json_of(reply));
  if (context.options.format == OutputFormat::kTable) {
    std::vector<std::vector<Cell>> rows;
    for (const Json& result : list_in(answer, "results")) {
      TRY(add_rows(result, context.console, rows));
    }
    context.console.out << number_in(answer, "revision") << "\n";
    print_table(rows, context);
  } else {
    print_json(answer, context);
  }
  const bool holds = answer.value("succeeded", Json(false)) == true;
  const std::string lack = shortened_gets(body, holds ? "success" : "failure", answer);
  if (holds) return exit_code_for(lack, partial, context);
  if (!lack.empty()) print_warning(lack, context);
  return std::unexpected(Failure{ExitCode::kConditionFailed, "a comparison does not hold",
                                 "the operations of 'failure' were carried out"});
}

}  // namespace

Verbs transaction_verbs() {
  return make_verbs<TransactionVerb>();
}

}  // namespace anchor::cli
