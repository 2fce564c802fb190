#include "sim/actors/workload.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "sim/actors/request_chooser.h"

namespace anchor::sim {
namespace {

bool served(const Outcome* outcome) {
  return outcome != nullptr && !std::holds_alternative<NotApplied>(*outcome) &&
         !std::holds_alternative<OutcomeUnknown>(*outcome);
}

// Returns whether the request may have reached the leader, or been on its way, when time was up.
bool may_have_waited_for_leader(const Outcome* outcome) {
  if (outcome == nullptr) return false;
  const auto* refused = std::get_if<NotApplied>(outcome);
  return refused == nullptr || refused->reason == Refusal::kOverloaded;
}

}  // namespace

void Workload::start() {
  for (std::size_t number = 0; number < clients_.size(); ++number) later(number);
}

bool Workload::idle() const {
  return std::ranges::none_of(clients_,
                              [](const Client& client) { return client.waiting.has_value(); });
}

void Workload::demand(Servers nodes) {
  for (std::size_t node = 0; node < driver_.size(); ++node) {
    if (nodes.has(node)) demanded_of_.push_back(node);
  }
  for (std::size_t number = 0; number < clients_.size(); ++number) {
    if (clients_[number].waiting) give_up(number, *clients_[number].waiting);
  }
}

void Workload::later(std::size_t number) {
  const Duration think = choices_.between(0us, load_.think_most, Stream::kClient, number);
  driver_.after(think, [this, number] { next(number); });
}

void Workload::next(std::size_t number) {
  Client& client = clients_[number];
  if (stopped_ || client.waiting) return;
  const bool demanding = !demanded_of_.empty();
  const std::uint64_t choice = draw(number, demanding ? demanded_of_.size() : driver_.size());
  const std::size_t node = demanding ? demanded_of_[choice] : choice;
  if (!driver_.node(node).up()) return later(number);
  if (!std::exchange(client.again, false)) {
    const ClientMemory* neighbour =
        users_.any() ? &clients_[(number + 1) % clients_.size()].memory : nullptr;
    client.request =
        RequestChooser(load_, driver_, choices_, client.memory, number).choose(neighbour);
  }
  send(number, node);
  if (demanding) return;
  // Some clients leave while their requests are on their way.
  const Duration patience = draw(number, 32) == 0
                                ? choices_.scaled(50us, 200ms, Stream::kClient)
                                : choices_.between(200ms, 8s, Stream::kClient, number);
  driver_.after(patience, [=, this, id = *client.waiting] { give_up(number, id); });
}

void Workload::send(std::size_t number, std::size_t node) {
  Client& client = clients_[number];
  client.asked = driver_.now();
  client.demanding = !demanded_of_.empty();
  demanded_ += client.demanding ? 1 : 0;
  Request request{.server = {node}, .body = client.request, .caller = users_.caller_for(number)};
  if (draw(number, 2) == 0) request.timeout = 500ms * static_cast<int>(1 + draw(number, 6));
  const RequestId id = driver_.world().desk().next_id();
  client.waiting = driver_
                       .ask(request,
                            [this, number, id](const Outcome* outcome) {
                              if (clients_[number].waiting == id) answered(number, outcome);
                            })
                       .value();
}

void Workload::demand_write(std::size_t node) {
  ANCHOR_ASSERT(stopped_ && idle() && !demanded_of_.empty());
  ClientMemory& memory = clients_.front().memory;
  memory.in_session = false;
  memory.key = key_name(0);
  const Bytes value = RequestChooser(load_, driver_, choices_, memory, 0).choose_value();
  clients_.front().request = kv::Command(kv::Put{memory.key, value, kv::Always{}});
  send(0, node);
}

void Workload::give_up(std::size_t number, RequestId id) {
  Client& client = clients_[number];
  if (client.waiting != id) return;
  client.waiting.reset();
  if (draw(number, 2) == 0) driver_.perform(Abandon{id, draw(number, 4) == 0});
  consider_retry(number, false);
  later(number);
}

void Workload::consider_retry(std::size_t number, bool certain) {
  const bool chance = draw(number, 4) < (certain ? 3U : 1U);
  clients_[number].again = chance || clients_[number].memory.in_session;
}

void Workload::answered(std::size_t number, const Outcome* outcome) {
  Client& client = clients_[number];
  client.waiting.reset();
  later(number);
  if (served(outcome)) {
    if (!client.memory.foreign) client.memory.learn(*outcome);
    return;
  }
  if (client.demanding) {
    const bool writes = !std::holds_alternative<Read>(client.request) &&
                        !std::holds_alternative<kv::LeaseQuery>(client.request);
    const bool slowed = writes && may_have_waited_for_leader(outcome) &&
                        driver_.world().processes().writes_slowed() >= client.asked;
    ++(slowed ? slowed_ : unserved_);
  }
  consider_retry(number, outcome != nullptr && std::holds_alternative<NotApplied>(*outcome));
}

}  // namespace anchor::sim
