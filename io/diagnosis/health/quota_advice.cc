#include "io/diagnosis/health/quota_advice.h"

#include <algorithm>
#include <cstdint>

#include "io/text/human_text.h"

namespace anchor::monitor {
namespace {

bool is_near_quota(std::uint64_t used, std::uint64_t quota) {
  constexpr std::uint64_t kNearlyFullPercent = 90;
  return quota > 0 && used / (quota / 100 + 1) >= kNearlyFullPercent;
}

// Returns the member whose memory holds the least; null unless all members report that.
const Node* member_with_least_memory(const Cluster& cluster) {
  const Members* const members = cluster.members();
  if (members == nullptr) return nullptr;
  const Node* least = nullptr;
  for (const Member& member : members->members) {
    const Node* const node = cluster.node(member.id);
    if (node == nullptr || !node->answers() || node->status->memory_holds_bytes == 0)
      return nullptr;
    if (least == nullptr || node->status->memory_holds_bytes < least->status->memory_holds_bytes)
      least = node;
  }
  return least;
}

}  // namespace

std::optional<Finding> quota_finding(const Cluster& cluster) {
  const Status* newest = nullptr;
  for (const Node& node : cluster.nodes()) {
    if (!node.answers() || node.removed()) continue;
    if (newest == nullptr || node.status->applied_index > newest->applied_index)
      newest = &*node.status;
  }
  if (newest == nullptr || !is_near_quota(newest->store_bytes, newest->quota_bytes))
    return std::nullopt;
  std::string text = "the store uses " + amount(newest->store_bytes) + " of its quota of " +
                     amount(newest->quota_bytes);
  if (const Node* least = member_with_least_memory(cluster)) {
    text += "; the smallest memory, on " + least->id + ", would hold " +
            amount(least->status->memory_holds_bytes);
  }
  return Finding{Tone::kWarning, text, quota_remedy(cluster, *newest)};
}

std::string quota_remedy(const Cluster& cluster, const Status& status) {
  const Node* const least = member_with_least_memory(cluster);
  if (least == nullptr)
    return "delete keys, or raise the quota: 'anchorctl settings quota_bytes=...'";
  const std::uint64_t holds = least->status->memory_holds_bytes;
  if (is_near_quota(status.quota_bytes, holds) || least->status->short_of_memory)
    return "delete keys, or give " + least->id + " more memory before you raise the quota";
  std::string raise = "delete keys, or raise the quota up to 'anchorctl settings quota_bytes=" +
                      std::to_string(holds >> 20) + "MiB'";
  if (!least->status->is_compressed()) return raise;
  return raise + "; leave a margin: if values compress less than now, the memory is full first";
}

std::uint64_t HeldData::room() const {
  if (stored_bytes >= plain_bytes) return memory_holds_bytes;
  return ((memory_holds_bytes >> 20) + 1) * stored_bytes / plain_bytes << 20;
}

HeldData with_least_room(const Cluster& cluster, const HeldData& own) {
  HeldData least = own;
  for (const Member& member :
       cluster.members() != nullptr ? cluster.members()->members : std::vector<Member>()) {
    const Node* const node = cluster.node(member.id);
    if (node == nullptr || !node->status || node->status->memory_holds_bytes == 0) continue;
    const HeldData other{member.id, node->status->memory_holds_bytes, node->status->store_bytes,
                         node->status->stored_bytes};
    if (other.room() < least.room()) least = other;
  }
  return least;
}

std::optional<std::string> shortage_for_plain_values(const Cluster& cluster, const HeldData& own) {
  const HeldData least = with_least_room(cluster, own);
  if (own.plain_bytes <= std::max(own.stored_bytes, least.room())) return std::nullopt;
  return "without compression, the data grows from " + amount(own.stored_bytes) + " to " +
         amount(own.plain_bytes) + ", but the memory of " + least.id + " holds " +
         amount(least.room());
}

}  // namespace anchor::monitor
