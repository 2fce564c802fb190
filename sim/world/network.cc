#include "sim/world/network.h"

#include <algorithm>
#include <utility>

namespace anchor::sim {

Network::Network(std::size_t nodes, const Background& faults, Choices& choices, FaultCounts& counts)
    : nodes_(nodes),
      faults_(faults),
      choices_(choices),
      counts_(counts),
      links_(nodes * nodes, Link{{faults.delay_least, faults.bandwidth}}) {}

std::vector<Delivery> Network::send(std::size_t from, std::size_t to, const Bytes& frame,
                                    Instant now, bool by_copy, bool overtakes) {
  Link& on = link(from, to);
  const std::size_t of = from * nodes_ + to;
  const Delivery plain{now + faults_.delay_least, frame, frame, now, on.connection};
  if (on.perfect && on.speed.set_by == 0) return {plain};
  if (on.perfect)
    return {{arrival(on, of, now, frame.size(), overtakes), frame, frame, now, on.connection}};
  if (choices_.chance(faults_.loss_ppm, Stream::kLoss, of)) {
    ++counts_.of[FaultCounts::kLost];
    return {};
  }
  std::vector<Delivery> deliveries;
  const auto deliver = [&](Delivery what) {
    what.at = arrival(on, of, now, what.frame.size(), overtakes);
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

Instant Network::arrival(Link& on, std::size_t of, Instant now, std::uint64_t bytes,
                         bool overtakes) {
  const Speed& speed = on.speed;
  Instant at = now;
  if (speed.bandwidth.limited()) {
    const TcpFlow::Path path{speed.bandwidth, 2 * speed.delay,
                             on.perfect ? 0 : faults_.packet_loss_ppm};
    at = overtakes ? now + queueing(on, path, of, now) : on.flow.send(path, now, bytes);
    at += resending(path, of, bytes);
  }
  at += speed.delay + (on.perfect ? Duration() : jitter(of));
  if (!faults_.ordered_links && !speed.bandwidth.limited()) return at;
  Instant& last = on.last_arrival[overtakes ? 1 : 0];
  return last = std::max(at, last);
}

// A full queue drops packets of all connections. A later heartbeat reveals that.
Duration Network::queueing(const Link& on, const TcpFlow::Path& path, std::size_t of, Instant now) {
  constexpr std::uint32_t kOverflowPpm = 20'000;
  const Duration backlog = on.flow.backlog(path, now);
  if (backlog < faults_.queue) return backlog;
  if (!choices_.chance(kOverflowPpm, Stream::kLoss, of)) return faults_.queue;
  return 2 * faults_.queue + path.round_trip + 50ms;
}

Duration Network::jitter(std::size_t of) {
  const Duration least = faults_.delay_least;
  if (choices_.chance(faults_.straggler_ppm, Stream::kDelay, of)) {
    ++counts_.of[FaultCounts::kDelayed];
    return choices_.between(faults_.delay_most, faults_.straggler_most, Stream::kDelay, of) - least;
  }
  return choices_.between(least, faults_.delay_most, Stream::kDelay, of) - least;
}

// Later packets reveal a loss after a round trip; without them, a timeout does. The timeout doubles
// if the packet is lost again. Only a message's last flight counts: the window reflects the others.
Duration Network::resending(const TcpFlow::Path& path, std::size_t of, std::uint64_t bytes) {
  constexpr std::uint64_t kFlightPackets = 10;
  constexpr Duration kLongestTimeout = 120s;
  const auto packets =
      static_cast<std::uint32_t>(std::min(bytes / TcpFlow::kPacketBytes + 1, kFlightPackets));
  if (!choices_.chance(packets * path.loss_ppm, Stream::kLoss, of)) return {};
  ++counts_.of[FaultCounts::kDelayed];
  Duration timeout = path.round_trip + 200ms;
  Duration late = choices_.between(path.round_trip, timeout, Stream::kLoss, of);
  for (; timeout < kLongestTimeout && choices_.chance(path.loss_ppm, Stream::kLoss, of);
       timeout *= 2) {
    late += timeout;
  }
  return late;
}

void Network::reset(std::size_t from, std::size_t to) {
  Link& on = link(from, to);
  ++on.connection;
  on.flow = {};
  if (on.speed.bandwidth.limited()) on.last_arrival = {};
}

void Network::make_perfect(std::size_t from, std::size_t to) {
  link(from, to).perfect = true;
  set_speed(from, to, {faults_.delay_least, Bandwidth()}, false);
}

void Network::set_speed(std::size_t from, std::size_t to, Speed speed, bool temporary) {
  link(from, to).speed = speed;
  if (!temporary) link(from, to).usual_speed = speed;
}

void Network::end_speed(std::uint64_t set_by) {
  for (Link& each : links_) {
    if (each.speed.set_by == set_by) each.speed = each.usual_speed;
  }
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
