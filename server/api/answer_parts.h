#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/kv/types/item.h"
#include "core/kv/types/kv_types.h"
#include "core/raft/types/raft_types.h"
#include "io/http/http_message.h"

namespace anchor::server {

// Parts of answers that several routes send.

// Room for the header lines of an answer about one key. With its final zero, the text fills a size
// class of the allocator.
inline constexpr std::size_t kHeaderBytes = 383;

// Returns the answer "OK" to a request that has nothing else to return.
io::HttpResponse ok_answer();
// Returns a response with status 200 and the JSON on one line.
io::HttpResponse json_answer(std::string json);
// Invalid UTF-8 in the JSON becomes replacement characters.
io::HttpResponse json_answer(const nlohmann::ordered_json& json);
// Returns the answer to a delete of several keys.
io::HttpResponse keys_deleted_answer(kv::Revision revision, std::uint64_t deleted);

// Adds the revision and the log index of the state that was read, and the age of a stale read.
void add_read_headers(kv::Revision revision, raft::Index applied_index,
                      const std::optional<Duration>& age, io::HttpResponse& response);

// Returns a stream of Server-Sent Events (the HTML standard, 9.2).
io::HttpResponse event_stream(io::HttpParts parts);
// A comment in such a stream that shows both ends that the connection still works.
inline constexpr std::string_view kHeartbeat = ":\n\n";

// --- JSON in parts. It is appended as text, since the event loop waits while a part is built ----

// Appends a key-value as JSON. Its key and its value are strings if they are UTF-8, and otherwise
// base64, with "key_encoding" or "encoding" beside them.
void append_item(std::string& json, const kv::Item& item, bool key_only = false);
// Does the same with the plain value given, or without a value.
void append_item_with(std::string& json, const kv::Item& item,
                      std::optional<std::string_view> value);
// Appends `,"prev":...`: null if there was no previous key-value.
void append_previous(std::string& json, const kv::ItemRef& previous);
// Appends an array of key-values. Requires: no item is null.
void append_items(std::string& json, const std::vector<kv::ItemRef>& items, bool keys_only = false);
// Appends `"name":number`.
void append_number(std::string& json, std::string_view name, std::uint64_t number);

// Returns the time rounded up, so that data is never older than reported.
std::uint64_t whole_milliseconds(Duration time);

}  // namespace anchor::server
