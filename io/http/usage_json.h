#pragma once

#include <nlohmann/json.hpp>

#include "core/kv/keys/usage.h"
#include "io/text/json_bytes.h"

namespace anchor::io {

// Returns the answer to GET /usage. anchorctl makes the same from a file. Stored sizes tell
// something about values, and are only for users who may monitor. `owners` is from owners_json().
inline nlohmann::ordered_json usage_json(const kv::Usage& usage,
                                         const nlohmann::ordered_json& owners,
                                         bool with_stored_bytes) {
  const auto row = [with_stored_bytes](const kv::PrefixUsage& each) {
    nlohmann::ordered_json json;
    put_bytes(json, "prefix", "prefix_encoding", each.prefix);
    json["depth"] = each.depth;
    json["keys"] = each.keys;
    json["bytes"] = each.bytes;
    if (with_stored_bytes) json["stored_bytes"] = each.bytes - each.saved_bytes;
    json["changes"] = each.changes;
    json["history_bytes"] = each.history_bytes;
    return json;
  };
  nlohmann::ordered_json json{{"revision", usage.revision.value()},
                              {"total", row(usage.total)},
                              {"folders", nlohmann::ordered_json::array()},
                              {"omitted", usage.omitted}};
  for (const kv::PrefixUsage& folder : usage.folders) json["folders"].push_back(row(folder));
  if (!owners.empty()) json["owners"] = owners;
  return json;
}

}  // namespace anchor::io
