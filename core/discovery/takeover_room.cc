#include "core/discovery/takeover_room.h"

namespace anchor {

std::string shortage_of(const DataSize& size, const DataRoom& room, DataNeed need,
                        const std::string& server) {
  constexpr std::uint64_t kMiB = 1 << 20;
  // For the program itself, and for the log's files.
  constexpr std::uint64_t kBaseBytes = 8 * kMiB;
  std::string text;
  const auto add = [&](std::uint64_t needed, std::uint64_t present, const char* resource) {
    if (needed <= present) return;
    text += (text.empty() ? "the data needs " : "; it needs ") +
            std::to_string((needed + kMiB - 1) / kMiB) + " MiB of " + resource + ", but " + server +
            " has " + std::to_string(present / kMiB) + " MiB";
  };
  const bool writes = need == DataNeed::kToTakeWrites;
  const std::uint64_t stored = size.stored_bytes;
  add(kBaseBytes + stored + (writes ? stored : stored / 4), room.memory_bytes, "memory");
  // Beside the first snapshot, the next one must fit.
  add(kBaseBytes + stored + (writes ? stored + room.reserve_bytes : 0), room.free_disk_bytes,
      "free disk space with --disk-reserve");
  if (writes) {
    add(size.plain_bytes + 1, room.quota_bytes,
        "quota (--quota-backend-bytes, or half of the memory)");
  }
  return text;
}

}  // namespace anchor
