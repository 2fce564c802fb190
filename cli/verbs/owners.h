#pragma once

#include <expected>
#include <string>

#include "cli/command/output.h"
#include "cli/http/answer.h"

// What the verbs share that show who holds leases and sessions.
namespace anchor::cli {

// Names the user in the fields "owner" and "owner_id" of a lease or an owner; "-" if there is none.
std::string owner_text(const Json& object, const Context& context);

// Asks GET /quotas, with the parameters of `target`.
std::expected<Json, Failure> ask_for_quotas(const Context& context,
                                            const std::string& target = "/quotas");
// Returns what the first owner holds whose field has this value; an empty object if there is none.
std::expected<Json, Failure> ask_for_owner(const char* field, const Json& value,
                                           const Context& context);
// Returns "3 leases with 2 keys".
std::string leases_text(const Json& owner);

// Prints an empty line if the table `follows` another one. Prints nothing without owners.
void print_owners(const Json& owners, bool follows, const Context& context);

}  // namespace anchor::cli
