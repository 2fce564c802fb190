#pragma once

#include <string>

// Names the log entry that a process was applying when it ended (docs/operate/crashing-entry.md).
namespace anchor::io {

// From now on, a crash of the calling thread while it applies an entry is reported on stderr.
// Failed assertions and uncaught exceptions count, because they raise SIGABRT. The signal then has
// its previous effect. Call once. Requires: `program` stays valid.
void report_crashing_entries(const char* program);

// Returns "while applying log entry ..." and the next step, also between the slices of an entry;
// empty if no entry is being applied. Any thread may call this.
std::string describe_unfinished_entry();

}  // namespace anchor::io
