#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "cli/command/arguments.h"
#include "cli/command/output.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/http_exchange.h"
#include "cli/http/key_calls.h"

namespace anchor::cli {

void declare_read_options(Arguments& arguments, ReadOptions& read);
Result<void> check_read_options(const ReadOptions& read);

// Prints keys, and their values if the query asks for them, page by page, since a list may have any
// length. Table format: one line per key. Raw format: the values only or, without values, each key
// followed by a zero byte. JSON format: the list as in the HTTP API. Returns the number of keys.
std::expected<std::uint64_t, Failure> print_list(const KeyPages::Query& query,
                                                 const Context& context);

// Prints the keys and values of a page, one line each.
std::expected<void, Failure> print_rows(const Json& page, const Context& context);

}  // namespace anchor::cli
