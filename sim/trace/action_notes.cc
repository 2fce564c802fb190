#include "sim/trace/action_notes.h"

#include <algorithm>
#include <variant>

#include "sim/trace/descriptions.h"
#include "sim/trace/words.h"

namespace anchor::sim {
namespace {

class ActionNotes {
 public:
  explicit ActionNotes(const World& world) : world_(world) {}

  template <typename Kind>
  std::string operator()(const Kind& action) const {
    if constexpr (requires { action.lasts; }) {
      if (action.lasts == Duration()) return "'for 0s' ends the fault as soon as it begins";
    }
    if constexpr (requires { action.down; }) {
      const Node& node = at(action.server);
      if (action.down && node.restart_is_planned && !node.has_process())
        return node.id.name() +
               " is already down for a time, and the 'for' that ends sooner counts";
    }
    return on(action);
  }

 private:
  const Node& at(Server server) const { return world_.nodes()[server.number]; }
  const std::string& name(Server server) const { return at(server).id.name(); }

  // Returns a text such as "; n1 is paused; n2 is down".
  std::string halted_servers() const {
    std::string text;
    for (const Node& node : world_.nodes()) {
      if (node.paused || (node.disk && !node.has_process()))
        text += "; " + node.id.name() + (node.paused ? " is paused" : " is down");
    }
    return text;
  }

  // --- Processes

  std::string on(const Crash& crash) const {
    using enum CrashMoment;
    const Node& node = at(crash.server);
    const bool now = crash.moment == kNow;
    const bool in_step =
        crash.moment == kInStep || crash.moment == kInChange || crash.moment == kInWrite;
    if (now && crash.skips != 0) return "'skip' has no effect without 'on'";
    if (!in_step && crash.parts != 0)
      return "'parts' has an effect only with 'on step', 'on change' or 'on write'";
    if (!now && !node.up()) return node.id.name() + " is repairing its disk, and crashes now";
    if (now && crash.surviving != Surviving::kNothing && !node.disk->busy())
      return node.id.name() + " has no write in progress to keep";
    return {};
  }

  std::string on(const Configure& configure) const {
    const Node& node = at(configure.server);
    if (node.disk && node.disk->image().features.level > configure.feature_level)
      return "'level' has no effect below the level of the server's data, " +
             std::to_string(node.disk->image().features.level);
    const bool same = configure.has_options_of(node.options) &&
                      configure.forces == node.options.forces &&
                      configure.gives_up_commit == node.options.gives_up_commit;
    return same ? node.id.name() + " already has these options" : "";
  }

  std::string on(const Pause& pause) const {
    if (!at(pause.server).paused) return {};
    return name(pause.server) + " is already paused; only the end of its pause changes";
  }

  std::string on(const Resume& resume) const {
    if (at(resume.server).paused) return {};
    return "no server resumes: " + name(resume.server) + " is not paused" + halted_servers();
  }

  static std::string on(const Starve& starve) {
    return starve.runs >= starve.every ? "the server runs all the time" : "";
  }

  static std::string on(const JumpClock& jump) {
    return jump.forward == Duration() ? "the clock does not move" : "";
  }

  // --- Disks

  std::string on(const SlowDisk& slow) const {
    const Duration usual = world_.setup().background.disk_most;
    if (slow.most > usual || at(slow.server).slow_disk > usual) return {};
    return "the disk is no slower than usual: a write takes up to " + time_word(usual);
  }

  std::string on(const SetRoom& room) const {
    if (room.room != Room::kAmple) return {};
    if (at(room.server).room == Room::kAmple) return name(room.server) + " already has ample room";
    return room.lasts ? "'for' has no effect: the shortage does not return" : "";
  }

  static std::string on(const Rot& rot) {
    const Decay& decay = rot.decay;
    if (rot.running && rot.down) return "'for' has no effect with 'running'";
    const bool whole = decay.harm == Decay::Harm::kDeleted || decay.harm == Decay::Harm::kSwapped;
    const bool placeless =
        decay.part == Decay::Part::kDatabase || (whole && decay.part != Decay::Part::kRecord);
    return placeless && decay.place != 0 ? "'place' has no effect on this damage" : "";
  }

  // --- The network

  std::string on(const Cut& cut) const {
    const Network& network = world_.network();
    bool any_link = false;
    for (const Node& from : world_.nodes()) {
      for (const Node& to : world_.nodes()) {
        if (&from == &to || !cut.first.has(from.number) || !cut.second.has(to.number)) continue;
        any_link = true;
        if (!network.is_cut(from.number, to.number)) return {};
        if (!cut.one_way && !network.is_cut(to.number, from.number)) return {};
      }
    }
    return any_link ? "these links are already cut; only the end of their cut changes"
                    : "nothing is cut: there is no link between the two sides";
  }

  static std::string on(const SetLink& link) {
    return link.round_trip || link.bandwidth ? "" : "without 'rtt' or 'bandwidth' nothing changes";
  }

  std::string on(const Heal& /*heal*/) const {
    if (world_.network().any_cut() || world_.transport().has_rules()) return {};
    return "there is no cut and no rule for messages to end" + halted_servers();
  }

  std::string on(const Reset& reset) const {
    const Node& from = at(reset.from);
    const Node& to = at(reset.to);
    if (from.up() && to.up() && to.accepted.contains(from.start->peer)) return {};
    return from.id.name() + " has no connection to " + to.id.name();
  }

  std::string on(const Connect& connect) const {
    const std::size_t to = connect.server.number;
    const auto apart = std::ranges::find_if(world_.nodes(), [&](const Node& node) {
      return node.disk && node.number != to &&
             (!node.up() || node.paused || !world_.network().connected(node.number, to));
    });
    if (apart == world_.nodes().end()) return {};
    return apart->id.name() + " does not connect: it is down, paused or cut off";
  }

  static std::string on(const Intercept& rule) {
    if (rule.effect == Intercept::Effect::kDelay && rule.late == Duration())
      return "'by 0s' delays nothing";
    if (!rule.until_elected) return {};
    if (rule.from == Servers::all()) return "'until-elected' has no effect without 'from'";
    return rule.count || rule.lasts ? "" : "only one message is affected; add 'for' or 'count'";
  }

  static std::string on(const Calm& calm) {
    return calm.servers.has(Servers::kOthers) ? "'others' means all servers here" : "";
  }

  // --- Clients

  static std::string on(const Request& request) {
    const auto* read = std::get_if<Read>(&request.body);
    if (read != nullptr && read->max_staleness && read->consistency != Consistency::kStale)
      return "'max-age' has no effect without 'stale'";
    const auto* command = std::get_if<kv::Command>(&request.body);
    const auto* access =
        command != nullptr ? std::get_if<kv::ChangeAccess>(&command->body) : nullptr;
    if (access == nullptr) return {};
    const auto* grant = std::get_if<kv::GrantKeys>(&access->change);
    if (grant != nullptr && !grant->reads && !grant->writes)
      return "without 'reads' or 'writes' the range is revoked";
    const auto* change = std::get_if<kv::ChangeUser>(&access->change);
    if (change != nullptr && !change->roles && !change->password_hash)
      return "without 'roles' or 'password' nothing changes";
    return {};
  }

  static std::string on(const EtcdCall& call) {
    if (has_one_answer(call.method) && call.every != EtcdCall().every)
      return "'every' has an effect only on a stream";
    const auto* watch =
        std::get_if<etcd::CreateWatch>(std::get_if<etcd::WatchCommand>(&call.method));
    if (watch != nullptr && watch->hides_puts && watch->hides_deletes)
      return "the watch hides all events";
    const auto* request = std::get_if<EtcdRequest>(&call.method);
    if (request == nullptr) return {};
    const auto* read = std::get_if<Read>(&request->body);
    if (read != nullptr && (read->max_staleness || read->min_revision != kv::Revision()))
      return "etcd's API has no 'max-age' and no 'min-revision'";
    return on(Request{.body = request->body});
  }

  std::string on(const Watch& watch) const {
    if (watch.hides_puts && watch.hides_deletes) return "the watch hides all events";
    const auto& clients = world_.watch_clients().all();
    const auto same = clients.find(watch.watcher);
    if (same == clients.end() || !same->second.connected()) return {};
    return "this ends the earlier watch of watcher " + std::to_string(watch.watcher) +
           "; another 'watcher N' keeps both";
  }

  template <typename Other>
  static std::string on(const Other& /*action*/) {
    return {};
  }

  const World& world_;
};

const kv::CommandResult* command_result_in(const Outcome* outcome) {
  const auto* applied = std::get_if<WriteApplied>(outcome);
  return applied != nullptr ? &applied->result : nullptr;
}

// Returns whether the cluster has rejected the request itself, as opposed to a failure that faults
// and competing clients explain.
bool is_rejection(const Outcome* outcome) {
  if (const auto* done = std::get_if<AdminDone>(outcome))
    return std::holds_alternative<raft::AdminRefused>(done->answer);
  const kv::CommandResult* result = command_result_in(outcome);
  return std::get_if<kv::InvalidCommand>(result) != nullptr ||
         std::get_if<kv::ChangeRefused>(result) != nullptr;
}

}  // namespace

std::string note_on(const World& world, const Action& action) {
  return std::visit(ActionNotes(world), action);
}

bool caller_matters_only_for_rights(const RequestBody& request) {
  const auto* command = std::get_if<kv::Command>(&request);
  return command == nullptr || (!std::holds_alternative<kv::ChangeAccess>(command->body) &&
                                !std::holds_alternative<kv::LogIn>(command->body));
}

// Steps with a time are mostly the load of a recorded run, where failures are routine.
bool is_notable_failure(const TraceLine& line, const Outcome* outcome) {
  if (line.at) return is_rejection(outcome);
  return std::get_if<ReadDone>(outcome) == nullptr && answer_word(outcome) != "ok";
}

}  // namespace anchor::sim
