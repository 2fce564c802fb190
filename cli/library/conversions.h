#pragma once

#include <expected>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "cli/http/answer.h"
#include "cli/include/anchor/client.h"

namespace anchor::client {

// Conversions between the library's types and those of cli/http, and checks of arguments.

std::unexpected<Error> error_of(const cli::Failure& failure);
// Takes the failure of a request that names a lease. A lease ends with its cluster.
cli::Failure of_lease(cli::Failure failure);
std::unexpected<Error> invalid(std::string message);
// Returns the error for a successful reply to a write that cannot be understood.
std::unexpected<Error> unclear_reply();

Result<void> check_key(std::string_view key, bool is_prefix = false);
Result<void> check_value(std::string_view value);
Result<void> check_duration(std::string_view name, Milliseconds value, Duration least,
                            Duration most);
Result<void> check_ttl(Milliseconds ttl);
// Returns the first error.
Result<void> check_all(std::initializer_list<Result<void>> checks);

Result<KeyValue> item_of(const cli::Json& json);
// Appends the elements of the object's list "kvs".
Result<void> append_items(const cli::Json& json, std::vector<KeyValue>& items);
// Reads the reply to a request that deletes several keys.
Result<Erased> erased_of(const std::expected<cli::HttpReplyIn, cli::Failure>& reply);

}  // namespace anchor::client
