#pragma once

#include <string_view>
#include <vector>

#include "core/replica/replica_io.h"
#include "sim/trace/syntax.h"

namespace anchor::sim {

// Returns the word with which the request's line begins.
std::string_view verb_of(const RequestBody& body);
// Returns an empty request for each verb that a trace may have.
const std::vector<RequestBody>& request_prototypes();
// Describes what follows the verb.
void describe(Syntax& syntax, RequestBody& body);

}  // namespace anchor::sim
