#pragma once

#include <ostream>

#include "tests/crash/image_checker.h"

namespace anchor::crash {

// Prints the servers, the moment, the broken promise, and those servers' last disk operations.
void print_violation(std::ostream& out, const Recording& recording, const Violation& violation);

// Adds the counts of another recording.
void add_counts(Checked& total, const Checked& more);
void print_counts(std::ostream& out, const Checked& checked, Duration elapsed);

}  // namespace anchor::crash
