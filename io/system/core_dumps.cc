#include "io/system/core_dumps.h"

#include <sys/prctl.h>
#include <sys/resource.h>

#include <fstream>

namespace anchor::io {

// Linux ignores the limit if it hands dumps to a program, unless the limit is exactly one byte. If
// it hands them to a socket, it ignores every limit. The filter then leaves out all memory.
void forbid_core_dumps() {
  rlimit limit{};
  const bool is_known = ::getrlimit(RLIMIT_CORE, &limit) == 0;
  limit.rlim_cur = limit.rlim_max == 0 ? 0 : 1;
  const bool is_limited = is_known && ::setrlimit(RLIMIT_CORE, &limit) == 0 && limit.rlim_cur == 1;
  const bool is_filtered =
      (std::ofstream("/proc/self/coredump_filter") << "0" << std::flush).good();
  if (!is_limited && !is_filtered) forbid_own_core_dump();
}

void forbid_own_core_dump() {
  ::prctl(PR_SET_DUMPABLE, 0);
}

}  // namespace anchor::io
