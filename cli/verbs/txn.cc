#include <string>

#include "cli/command/input.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/key_calls.h"
#include "cli/verbs/verbs.h"

namespace anchor::cli {
namespace {

// Adds a row for each key-value of a result, for example "get  order/1  apple".
std::expected<void, Failure> add_rows(const Json& result, const Console& console,
                                      std::vector<std::vector<Cell>>& rows) {
  const std::string op = text_in(result, "op");
  if (op == "delete") rows.push_back({{op}, {std::to_string(number_in(result, "deleted"))}, {""}});
  if (op == "put") rows.push_back({{op}, {""}, {""}});
  for (const Json& item : list_in(result, "kvs")) {
    const auto key = bytes_in(item, "key", "key_encoding");
    if (!key) return std::unexpected(key.error());
    const auto value =
        item.contains("value") ? bytes_in(item, "value", "encoding") : std::string("-");
    if (!value) return std::unexpected(value.error());
    rows.push_back({{op}, {cell_text(*key, console)}, {cell_text(*value, console)}});
  }
  return {};
}

class TransactionVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"txn", "compare, read and write several keys in one transaction",
            "anchorctl txn -f move.json                 the file has the JSON of POST /txn\n"
            "anchorctl txn -f - < move.json             exits 4 if a comparison does not hold"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("-f,--file", "FILE|-", "the transaction; -: read it from standard input", file_)
        .required();
  }
  ExitCode run(const Context& context) const override;

 private:
  std::string file_;
};

ExitCode TransactionVerb::run(const Context& context) const {
  const auto body = read_input(file_, context.console);
  if (!body) return report(body.error(), context);
  const auto reply = send_transaction(context.client, *body);
  if (!reply) return report(reply.error(), context);
  const auto answer = json_of(*reply);
  if (!answer) return report(answer.error(), context);
  if (context.options.format == OutputFormat::kTable) {
    std::vector<std::vector<Cell>> rows;
    for (const Json& result : list_in(*answer, "results")) {
      const auto added = add_rows(result, context.console, rows);
      if (!added) return report(added.error(), context);
    }
    context.console.out << number_in(*answer, "revision") << "\n";
    print_table(rows, context);
  } else {
    print_json(*answer, context);
  }
  if (answer->value("succeeded", Json(false)) == true) return ExitCode::kOk;
  return report({ExitCode::kConditionFailed, "a comparison does not hold",
                 "the operations of 'failure' were carried out"},
                context);
}

}  // namespace

Verbs transaction_verbs() {
  return make_verbs<TransactionVerb>();
}

}  // namespace anchor::cli
