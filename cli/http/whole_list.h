#pragma once

#include <deque>
#include <expected>
#include <string>

#include "cli/http/key_calls.h"

namespace anchor::cli {

// Reads a list at the present revision in one answer, and so needs no history. Only etcd's API has
// answers of any size. Returns the pages that the HTTP API would send, without their cursors.
// Requires: the query is not exact.
std::expected<std::deque<std::string>, Failure> read_whole_list(Client& client,
                                                                const KeyPages::Query& query);

}  // namespace anchor::cli
