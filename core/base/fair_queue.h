#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "core/base/sender.h"

namespace anchor {

// Waiting work, of which each client gets an equal share, and each connection an equal part of its
// client's share. The items of one connection keep their order.
//
// Both levels use self-clocked fair queueing (Golestani, 1994): an item is due when its sender
// would have completed it if all senders were served at once. Nothing is stored about senders that
// have no waiting items.
template <typename Item>
class FairQueue {
 public:
  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  std::size_t client_count() const { return clients_.size(); }

  void push(const Sender& sender, std::uint64_t cost, Item item) {
    const auto [found, is_new] = clients_.try_emplace(sender.client);
    Client& client = found->second;
    std::uint64_t& due = client.last_due[sender.connection];
    due = std::max(due, client.clock) + cost + 1;
    const auto placed = client.items.emplace(due, Waiting{sender, cost, std::move(item)});
    ++size_;
    if (placed != client.items.begin()) return;
    if (is_new) client.waits_since = clock_;
    if (!is_new) turns_.erase(client.turn);
    schedule(client, sender.client);
  }

  // Requires: !empty().
  Item pop() { return take().item; }

  // Call when an item has cost more than was expected. Delays the client's waiting items.
  void charge(std::uint64_t id, std::uint64_t cost) {
    const auto found = clients_.find(id);
    if (found == clients_.end()) return;
    found->second.waits_since += cost;
    // Or items that claim to be cheap would overtake the client's others without end.
    found->second.clock += cost / found->second.last_due.size();
    turns_.erase(found->second.turn);
    schedule(found->second, id);
  }

  // The other items lose the credit for their wait.
  template <typename Predicate>
  void erase_if(Predicate is_unwanted) {
    for (FairQueue old = std::exchange(*this, {}); !old.empty();) {
      Waiting next = old.take();
      if (!is_unwanted(next.item)) push(next.sender, next.cost, std::move(next.item));
    }
  }

 private:
  // When a client's next item is due, and a serial number for ties.
  using Turn = std::pair<std::uint64_t, std::uint64_t>;
  struct Waiting {
    Sender sender;
    std::uint64_t cost;
    Item item;
  };
  struct Client {
    // On the queue's clock.
    std::uint64_t waits_since = 0;
    Turn turn;
    // On the client's own clock.
    std::uint64_t clock = 0;
    std::multimap<std::uint64_t, Waiting> items;
    std::map<std::uint64_t, std::uint64_t> last_due;  // by connection
  };

  void schedule(Client& client, std::uint64_t id) {
    client.turn = {client.waits_since + client.items.begin()->second.cost + 1, ++last_serial_};
    turns_.emplace(client.turn, id);
  }

  Waiting take() {
    const std::uint64_t id = turns_.extract(turns_.begin()).mapped();
    Client& client = clients_.at(id);
    clock_ = std::max(clock_, client.turn.first);
    // A cheap item that has overtaken a costly one does not use up the credit of that one.
    client.waits_since = client.turn.first;
    auto first = client.items.extract(client.items.begin());
    client.clock = std::max(client.clock, first.key());
    const auto connection = client.last_due.find(first.mapped().sender.connection);
    if (connection->second == first.key()) client.last_due.erase(connection);
    --size_;
    if (client.items.empty()) {
      clients_.erase(id);
    } else {
      schedule(client, id);
    }
    return std::move(first.mapped());
  }

  std::map<std::uint64_t, Client> clients_;
  std::map<Turn, std::uint64_t> turns_;
  std::uint64_t clock_ = 0;
  std::uint64_t last_serial_ = 0;
  std::size_t size_ = 0;
};

}  // namespace anchor
