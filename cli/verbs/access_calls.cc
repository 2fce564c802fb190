#include "cli/verbs/access_calls.h"

#include "cli/http/endpoint.h"
#include "core/base/text.h"

namespace anchor::cli {

using io::HttpMethod;

AccessAnswer change_access(HttpMethod method, const std::string& target, const Json& fields,
                           const Context& context) {
  const std::string body = fields.is_null() ? "" : fields.dump();
  return ask_json(context.client, {.method = method,
                                   .target = target,
                                   .headers = {"Content-Type: application/json"},
                                   .body = as_bytes(body)});
}

VerbResult show_access(const AccessAnswer& answer, const Context& context,
                       const std::function<AccessRows(const Json&)>& rows_of) {
  if (!answer) return std::unexpected(answer.error());
  if (context.options.format == OutputFormat::kJson) {
    print_json(*answer, context);
  } else {
    print_table(rows_of(*answer), context);
  }
  return ExitCode::kOk;
}

VerbResult show_done(const AccessAnswer& answer, const std::string& done, const Context& context) {
  return show_access(answer, context, [&](const Json&) { return AccessRows{{Cell{done}}}; });
}

bool is_set_in(const Json& object, const char* name) {
  return object.contains(name) && object[name] == true;
}

Cell list_cell(const Json& object, const char* name) {
  std::vector<std::string> texts;
  for (const Json& each : list_in(object, name)) {
    texts.push_back(each.is_string() ? each.get<std::string>() : each.dump());
  }
  return {texts.empty() ? "-" : printable(joined(texts))};
}

std::string granted_keys_text(const Json& keys) {
  const auto bound = [&](const char* name) {
    const std::string bytes = bytes_in(keys, name, "key_encoding").value_or("");
    const bool readable = valid_utf8(bytes) && printable(bytes) == bytes;
    return readable ? "'" + bytes + "'" : "0x" + hexadecimal(as_bytes(bytes));
  };
  if (!text_in(keys, "prefix").empty()) return "prefix " + bound("prefix");
  if (!text_in(keys, "to").empty()) return "from " + bound("from") + " to before " + bound("to");
  return text_in(keys, "from").empty() ? "all keys" : "from " + bound("from") + " on";
}

}  // namespace anchor::cli
