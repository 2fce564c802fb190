#pragma once

#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "cli/command/output.h"
#include "cli/http/answer.h"

// What the verbs auth, user and role share.
namespace anchor::cli {

using AccessAnswer = std::expected<Json, Failure>;
using AccessRows = std::vector<std::vector<Cell>>;

// Sends a change. It is never repeated after an unknown outcome: a delayed first attempt could undo
// a later revocation, although anchorctl had reported success.
AccessAnswer change_access(io::HttpMethod method, const std::string& target, const Json& fields,
                           const Context& context);

// Prints the failure, the JSON, or the table that `rows_of` makes of the answer.
VerbResult show_access(const AccessAnswer& answer, const Context& context,
                       const std::function<AccessRows(const Json&)>& rows_of);
VerbResult show_done(const AccessAnswer& answer, const std::string& done, const Context& context);

bool is_set_in(const Json& object, const char* name);
// Returns the elements of a list as "a,b", or "-".
Cell list_cell(const Json& object, const char* name);
// Describes a prefix or a range of a role.
std::string granted_keys_text(const Json& keys);

}  // namespace anchor::cli
