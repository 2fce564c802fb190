#include "sim/world/watch_clients.h"

#include <algorithm>
#include <utility>

namespace anchor::sim {

void WatchClients::open(Node& node, Watch watch) {
  Client& client = clients_[watch.watcher];
  leave(client);
  // Revision 1 is the empty store, which has no changes.
  watch.from = watch.from == kv::Revision() ? client.next : std::max(watch.from, kv::Revision(2));
  WatchedKeys keys = WatchedKeys::of_range(watch.range);
  keys.shows_puts = !watch.hides_puts;
  keys.shows_deletes = !watch.hides_deletes;
  node.watches.notice(node.replica->store());
  client = {.watch = watch,
            .next = watch.from,
            .node = &node,
            .process_number = node.process_number,
            .id = node.watches.open(std::move(keys), watch.from, watch.caller)};
  state_.tell(&Witness::watch_opened, watch);
  read_later(client, node);
}

void WatchClients::leave(Client& client) {
  const Node* node = std::exchange(client.node, nullptr);
  if (node != nullptr && node->process_number == client.process_number)
    state_.nodes[node->number].watches.close(client.id);
}

void WatchClients::read_later(Client& client, Node& node) {
  state_.in_process(node, client.watch.every, [this, &client, &node, id = client.id] {
    if (client.node != &node || client.id != id) return;
    if (!client.connected()) return leave(client);
    while (read(client, node) && client.watch.drains) continue;
    read_later(client, node);
  });
}

bool WatchClients::read(Client& client, Node& node) {
  const kv::Store& store = node.replica->store();
  node.watches.notice(store);
  WatchRead read =
      node.watches.read(client.id, store, client.watch.bytes, client.watch.whole_revisions);
  auto* got = std::get_if<Watches::Events>(&read);
  for (; got != nullptr && !got->rest.empty(); got->rest.pop_front())
    got->events.push_back({got->rest.front()});
  // Such a client takes the end of a read for the end of a revision.
  if (got != nullptr && client.watch.whole_revisions && !got->events.empty())
    got->events.back().last_of_revision = true;
  state_.tell(&Witness::watch_read, node, client.watch, read);
  state_.timeline.note(got != nullptr ? got->events.size() : UINT64_MAX);
  if (got == nullptr) {
    client.node = nullptr;
    const auto* resync = std::get_if<Watches::Resync>(&read);
    client.missed = resync != nullptr;
    if (client.missed) client.next = resync->compacted.next();
    return false;
  }
  for (const Watches::Event& event : got->events) {
    client.next = event.change.revision + (event.last_of_revision ? 1 : 0);
  }
  if (!got->more) client.next = std::max(client.next, got->revision.next());
  return got->more;
}

}  // namespace anchor::sim
