// anchor: a server of the cluster. This file is compiled alone, so it includes as little as it can.

#include "server/program.h"

#ifdef ANCHOR_JEMALLOC
#include <jemalloc/jemalloc.h>

// Unused memory returns to the system within ten seconds: a history that is compacted every few
// seconds would otherwise be faulted in again each time. Huge pages save most of the other page
// faults, if MemoryWatch allows them. Threads cache a few large blocks, since calloc() would
// otherwise fetch new pages for each RPC message. MALLOC_CONF overrides these options.
const char* malloc_conf =
    "max_background_threads:1,dirty_decay_ms:10000,thp:always,tcache_max:262144,"
    "tcache_nslots_large:4";
#endif

int main(int argc, char** argv) {
  return anchor::server::run_program(argc, argv);
}
