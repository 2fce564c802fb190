#pragma once

#include <string>
#include <vector>

#include "cli/command/output.h"
#include "cli/http/answer.h"
#include "core/storage/salvage.h"

// Log entries as anchorctl shows them: with their keys, but without values or credentials.
namespace anchor::cli {

// The user has a name only if the state of `data` knows it.
Json log_entry_json(const raft::Entry& entry, const storage::Salvaged& data);

std::vector<Cell> log_entry_headings();
// Both take a result of log_entry_json(), and show only its first keys.
std::vector<Cell> log_entry_row(const Json& entry);
std::string log_entry_line(const Json& entry);

// Returns "entry 5" or "entries 5 to 9". Requires: after < last.
std::string entries_text(raft::Index after, raft::Index last);

}  // namespace anchor::cli
