#pragma once

// A core dump has all values that its process holds, in a place that no purge reaches.
namespace anchor::io {

// From now on, neither this process nor a program that it runs leaves a core dump. Debuggers and
// profilers can still attach.
void forbid_core_dumps();

// Does the same for this process alone, and leaves the programs that it runs as they are. Only
// privileged debuggers and profilers can attach afterwards.
void forbid_own_core_dump();

}  // namespace anchor::io
