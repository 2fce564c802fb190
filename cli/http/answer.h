#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "cli/http/client.h"
#include "cli/http/http_exchange.h"
#include "cli/process/failure.h"
#include "io/text/json_fields.h"

namespace anchor::cli {

using io::Json;
using io::list_in;
using io::number_in;
using io::text_in;

// Functions to read the replies of nodes. A reply may come from a server that is not anchor, so
// every part is checked.

// Returns the failure for a reply that lacks `what`, or has an invalid one.
Failure foreign_reply(std::string_view what);

// Parses the reply's body, which must be a JSON object.
std::expected<Json, Failure> json_of(const HttpReplyIn& reply);

// Sends a request and parses the reply's body, which must be a JSON object.
std::expected<Json, Failure> ask_json(Client& client, HttpRequestOut request);

// Returns the bytes of a field. They are decoded from base64 if the object has a field
// `encoding_name`.
std::expected<std::string, Failure> bytes_in(const Json& object, const char* name,
                                             const char* encoding_name);

// Returns the number in a header. It may be in quotes, as in an entity tag.
std::expected<std::uint64_t, Failure> number_header(const HttpReplyIn& reply,
                                                    std::string_view name);

// Asks for all leases, and returns their TTLs by id.
std::expected<std::map<std::uint64_t, std::uint64_t>, Failure> lease_ttls_ms(Client& client);

}  // namespace anchor::cli
