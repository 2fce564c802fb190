#include "sim/world/network.h"

#include <algorithm>
#include <utility>

namespace anchor::sim {

Network::Network(std::size_t nodes, const Background& faults, Choices& choices, FaultCounts& counts)
    : nodes_(nodes), faults_(faults), choices_(choices), counts_(counts), links_(nodes * nodes) {}

std::vector<Delivery> Network::send(std::size_t from, std::size_t to, const Bytes& frame,
                                    Instant now, bool by_copy) {
  Link& on = link(from, to);
  const std::size_t of = from * nodes_ + to;
  const Delivery plain{now + faults_.delay_least, frame, frame, now, on.connection};
  if (on.perfect) return {plain};
  if (choices_.chance(faults_.loss_ppm, Stream::kLoss, of)) {
    ++counts_.of[FaultCounts::kLost];
    return {};
  }
  std::vector<Delivery> deliveries;
  const auto deliver = [&](Delivery what) {
    what.at = now + delay(of);
    if (faults_.ordered_links) what.at = on.last_arrival = std::max(what.at, on.last_arrival);
    what.connection = on.connection;
    deliveries.push_back(std::move(what));
  };
  deliver(plain);
  if (choices_.chance(faults_.duplicate_ppm, Stream::kDuplicate, of)) {
    ++counts_.of[FaultCounts::kDuplicated];
    deliver(duplicate(on.past[by_copy ? 1 : 0], plain, of));
  }
  if (choices_.chance(faults_.corrupt_ppm, Stream::kCorrupt, of)) {
    ++counts_.of[FaultCounts::kCorrupted];
    deliveries.front().frame = corrupted(frame, of);
  }
  return deliveries;
}

Delivery Network::duplicate(Past& past, const Delivery& delivery, std::size_t of) {
  const std::uint64_t choice = choices_.below(2 * past.size(), Stream::kDuplicate, of);
  if (choice >= past.size()) return delivery;
  const Delivery old = std::exchange(past[choice], delivery);
  return old.frame.empty() ? delivery : old;
}

Duration Network::delay(std::size_t of) {
  if (choices_.chance(faults_.straggler_ppm, Stream::kDelay, of)) {
    ++counts_.of[FaultCounts::kDelayed];
    return choices_.between(faults_.delay_most, faults_.straggler_most, Stream::kDelay, of);
  }
  return choices_.between(faults_.delay_least, faults_.delay_most, Stream::kDelay, of);
}

// Returns the frame with a few bits flipped or without its end.
Bytes Network::corrupted(const Bytes& frame, std::size_t of) {
  if (choices_.below(4, Stream::kCorrupt, of) == 0) {
    return frame.slice(0, choices_.below(frame.size(), Stream::kCorrupt, of));
  }
  Buffer copy(frame.size());
  std::ranges::copy(frame.view(), copy.data());
  const std::uint64_t flips = 1 + choices_.below(3, Stream::kCorrupt, of);
  // The bits are eight apart, since flipping the same bit twice would restore it.
  const std::uint64_t first = choices_.below(frame.size() * 8, Stream::kCorrupt, of);
  for (std::uint64_t i = 0; i < std::min<std::uint64_t>(flips, frame.size()); ++i) {
    const std::uint64_t bit = (first + i * 8) % (frame.size() * 8);
    copy.data()[bit / 8] ^= static_cast<std::byte>(1U << (bit % 8));
  }
  return std::move(copy).freeze();
}

void Network::heal(std::uint64_t number) {
  for (Link& each : links_) {
    if (number == 0 || each.cut == number) each.cut = 0;
  }
}

}  // namespace anchor::sim
