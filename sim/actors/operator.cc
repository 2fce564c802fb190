#include "sim/actors/operator.h"

#include <algorithm>
#include <utility>

namespace anchor::sim {
namespace {

// Returns the configuration after the change; null if the change is not known to have been made.
const raft::Configuration* changed(const Outcome* outcome) {
  const auto* done = outcome == nullptr ? nullptr : std::get_if<AdminDone>(outcome);
  const auto* change =
      done == nullptr ? nullptr : std::get_if<raft::ConfigurationChanged>(&done->answer);
  return change == nullptr ? nullptr : change->configuration.get();
}

}  // namespace

Operator::Operator(const Mix& mix, Driver& driver, Users& users, Choices& choices)
    : mix_(mix),
      driver_(driver),
      users_(users),
      choices_(choices),
      joining_(driver.size(), false) {}

void Operator::start() {
  if (mix_.faults.changes.every == Duration{}) return;
  later();
  if (mix_.faults.rots.every != Duration{}) remove_during_repairs();
}

void Operator::act_now() {
  if (!stopped_) mix_.faults.changes.every != Duration{} ? act() : transfer();
}

// Under a leader, a repair is so short that other changes hardly ever meet one.
void Operator::remove_during_repairs() {
  if (stopped_) return;
  driver_.after(25ms, [this] { remove_during_repairs(); });
  const auto leader = driver_.world().leader();
  const auto is_repairing = [](const Node& node) {
    return node.repair || (node.up() && node.disk->image().stable.hard_state.log_end_unknown);
  };
  if (!leader || std::ranges::none_of(driver_.world().nodes(), is_repairing) || draw(2) == 0)
    return;
  const raft::Configuration& members = driver_.node(*leader).replica->raft().configuration();
  if (members.joint() || members.voters.size() < 3) return;
  const raft::Member member = *members.find(members.voters[draw(members.voters.size())]);
  ask(raft::RemoveServer{.id = member.id},
      [this, member](const Outcome* outcome) { removed(member, outcome); });
}

void Operator::later() {
  // Changes matter most while a snapshot is on its way.
  const bool sends_snapshot = std::ranges::any_of(driver_.world().nodes(), [&](const Node& node) {
    return node.snapshot_begun != Instant() && driver_.now() - node.snapshot_begun < 300ms;
  });
  const Duration every = sends_snapshot ? 50ms : mix_.faults.changes.every;
  const Duration wait = choices_.between(0us, 2 * every, Stream::kOperator);
  driver_.after(wait, [this] {
    if (stopped_) return;
    act();
    later();
  });
}

void Operator::act() {
  if (draw(30) == 0) return lose_disk();
  switch (draw(6)) {
    case 0:
    case 1:
      return add(draw(driver_.size()));
    case 2:
      return remove();
    case 3:
      return promote();
    case 4:
      return move();
    default:
      return transfer();
  }
}

const raft::Configuration* Operator::any_configuration() {
  const std::uint64_t first = draw(driver_.size());
  for (std::size_t offset = 0; offset < driver_.size(); ++offset) {
    const Node& node = driver_.node((first + offset) % driver_.size());
    if (node.up()) return &node.replica->raft().configuration();
  }
  return nullptr;
}

void Operator::ask(const raft::AdminRequest& request, const Driver::Answer& callback,
                   bool never_starts) {
  // Half of the new servers ask to join in their own name.
  const auto* add = std::get_if<raft::AddServer>(&request);
  const bool own = add != nullptr && add->join_token % 2 == 0;
  const Request action{.body = request,
                       .caller = own ? Caller::server() : users_.caller_for(2),
                       .never_starts = never_starts};
  if (own || !users_.maybe_remove(action.caller)) return send(action, callback);
  driver_.after(100us, [=, this] { send(action, callback); });
}

void Operator::send(Request request, const Driver::Answer& callback) {
  // A leader that is cut off gets no forwarded requests.
  const std::size_t any = draw(driver_.size());
  const std::size_t first = draw(3) == 0 ? driver_.world().leader().value_or(any) : any;
  for (std::size_t offset = 0; offset < driver_.size(); ++offset) {
    request.server = {(first + offset) % driver_.size()};
    if (callback ? driver_.ask(request, callback).has_value() : driver_.perform(request)) return;
  }
  if (callback) callback(nullptr);
}

// --- Joining ------------------------------------------------------------------------------------

void Operator::add(std::size_t number) {
  if (driver_.node(number).disk || joining_[number]) return;
  joining_[number] = true;
  ask_to_join({.node = number,
               .token = 1 + draw(UINT32_MAX),
               .learner = draw(4) == 0,
               .never_starts = draw(8) == 0});
}

raft::AddServer Operator::request_of(const Joiner& joiner) const {
  const raft::ServerId& id = driver_.node(joiner.node).id;
  return {.id = id,
          .address = first_address_of(id),
          .http_address = http_address_of(id),
          .join_token = joiner.token,
          .learner = joiner.learner};
}

bool Operator::is_admitted(const Joiner& joiner, const Outcome* outcome) const {
  const raft::Configuration* members = changed(outcome);
  if (members == nullptr) return false;
  const raft::Member* member = members->find(driver_.node(joiner.node).id);
  return member != nullptr && member->join_token == joiner.token;
}

void Operator::ask_to_join(const Joiner& joiner) {
  ask(
      request_of(joiner), [this, joiner](const Outcome* outcome) { joined(joiner, outcome); },
      joiner.never_starts);
}

void Operator::joined(const Joiner& joiner, const Outcome* outcome) {
  constexpr std::uint64_t kTries = 6;
  Joiner again = joiner;
  if (is_admitted(joiner, outcome) || stopped_ || ++again.tries == kTries) {
    joining_[joiner.node] = false;
    return;
  }
  const Duration pause = choices_.between(0us, 500ms, Stream::kOperator);
  driver_.after(pause, [this, again] { ask_to_join(again); });
}

std::optional<std::size_t> Operator::let_newcomer_lead(Instant until) {
  const auto leads = driver_.world().leader();
  if (!leads) return std::nullopt;
  const raft::Raft& raft = driver_.node(*leads).replica->raft();
  for (std::size_t number = 0; number < driver_.size(); ++number) {
    if (driver_.node(number).disk || joining_[number]) continue;
    if (raft.configuration().find(driver_.node(number).id) != nullptr) continue;
    joining_[number] = true;
    driver_.perform(SetRoom{{number}});
    admit({.node = number, .token = 1 + draw(UINT32_MAX)}, until);
    return number;
  }
  return std::nullopt;
}

void Operator::admit(const Joiner& newcomer, Instant until) {
  if (driver_.now() >= until) return;
  const auto again = [=, this] { driver_.after(100ms, [=, this] { admit(newcomer, until); }); };
  const Request request{.body = raft::AdminRequest(request_of(newcomer)),
                        .caller = Caller::server()};
  const auto asked = driver_.ask(request, [=, this](const Outcome* outcome) {
    if (!is_admitted(newcomer, outcome)) return again();
    hand_over_to(newcomer.node, until);
  });
  if (!asked) again();
}

void Operator::hand_over_to(std::size_t number, Instant until) {
  const auto leads = driver_.world().leader();
  if (driver_.now() >= until || leads == number) return;
  const raft::TransferLeadership transfer{driver_.node(number).id};
  driver_.perform(Request{.body = raft::AdminRequest(transfer), .caller = Caller::server()});
  driver_.after(200ms, [=, this] { hand_over_to(number, until); });
}

// --- Everything else ----------------------------------------------------------------------------

// Half of the time, chooses the server that is furthest behind: servers are mostly removed for a
// reason.
const raft::Member& Operator::choose_leaving(const raft::Configuration& configuration) {
  const raft::Member& any = configuration.members[draw(configuration.members.size())];
  if (draw(2) == 0) return any;
  const auto last = [&](const raft::Member& member) {
    for (std::size_t number = 0; number < driver_.size(); ++number) {
      const Node& node = driver_.node(number);
      if (node.id == member.id && node.up()) return node.replica->raft().log().last().index;
    }
    return raft::Index();
  };
  return *std::ranges::min_element(configuration.members, {}, last);
}

// The server's connections stay open, and its last answers may arrive when a new one has its name.
void Operator::fail_silently(Server server) {
  const Duration late = choices_.scaled(50ms, 2s, Stream::kOperator);
  driver_.perform(Intercept{.effect = Intercept::Effect::kRepeat,
                            .kind = MessageKind::kAccept,
                            .from = Servers::of(server.number),
                            .late = late,
                            .lasts = mix_.raft.heartbeat_interval});
  driver_.after(mix_.raft.heartbeat_interval, [=, this] {
    if (!stopped_) driver_.perform(Crash{.server = server, .power_lost = true, .down = late});
  });
}

void Operator::remove() {
  const raft::Configuration* members = any_configuration();
  if (members == nullptr) return;
  const raft::Member member = choose_leaving(*members);
  if (number_of(member.id) < driver_.size() && draw(4) == 0) fail_silently({number_of(member.id)});
  ask(raft::RemoveServer{.id = member.id, .force = draw(8) == 0},
      [this, member](const Outcome* outcome) { removed(member, outcome); });
}

void Operator::removed(const raft::Member& member, const Outcome* outcome) {
  const raft::Configuration* members = changed(outcome);
  if (members == nullptr || members->has(member.peer())) return;
  if (draw(4) == 0) return;  // the server keeps its data
  const Duration wait = choices_.between(0us, mix_.faults.changes.longest, Stream::kOperator);
  driver_.after(wait, [this, member] {
    for (std::size_t number = 0; number < driver_.size(); ++number) {
      const Node& node = driver_.node(number);
      if (!node.disk || node.disk->image().stable.self != member.peer()) continue;
      driver_.perform(Wipe{{number}});
      // Often a server is removed to be replaced immediately by one with the same ID.
      if (!stopped_ && draw(2) == 0) add(number);
    }
  });
}

// A member loses its disk and returns empty under its old name. It must be refused until it was
// removed.
void Operator::lose_disk() {
  const auto leader = driver_.world().leader();
  if (!leader) return;
  const raft::Configuration& members = driver_.node(*leader).replica->raft().configuration();
  const auto runs = [&](const raft::ServerId& id) {
    return std::ranges::any_of(driver_.world().nodes(), [&](const Node& node) {
      return node.disk && node.disk->image().stable.self == members.find(id)->peer();
    });
  };
  if (members.joint() || members.voters.size() < 3 || !std::ranges::all_of(members.voters, runs))
    return;
  const raft::Member member = *members.find(members.voters[draw(members.voters.size())]);
  const std::size_t number =
      std::ranges::find(driver_.world().nodes(), member.id, &Node::id)->number;
  driver_.perform(Wipe{{number}});
  add(number);
  driver_.after(choices_.between(0us, 2s, Stream::kOperator), [this, member] {
    if (!stopped_) ask(raft::RemoveServer{.id = member.id});
  });
}

void Operator::promote() {
  const raft::Configuration* members = any_configuration();
  if (members == nullptr || members->learners.empty()) return;
  ask(raft::PromoteServer{members->learners[draw(members->learners.size())]});
}

// One server gets another address; or all of them do at the same time, as after a change of
// network.
void Operator::move() {
  const std::size_t any = draw(driver_.size());
  const bool all = draw(4) == 0;
  for (std::size_t number = 0; number < driver_.size(); ++number) {
    if (number == any || all) driver_.perform(Move{{number}});
  }
}

void Operator::transfer() {
  const raft::Configuration* members = any_configuration();
  if (members == nullptr) return;
  raft::TransferLeadership request;
  if (draw(2) == 0) request.target = members->members[draw(members->members.size())].id;
  ask(request);
  // Otherwise two transfers would hardly ever overlap.
  if (mix_.brief && draw(4) == 0) transfer();
}

}  // namespace anchor::sim
