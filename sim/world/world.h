#pragma once

#include <cstdint>
#include <optional>

#include "core/base/result.h"
#include "sim/world/action.h"
#include "sim/world/disk_copies.h"
#include "sim/world/etcd_servers.h"
#include "sim/world/processes.h"
#include "sim/world/request_desk.h"
#include "sim/world/transport.h"
#include "sim/world/watch_clients.h"
#include "sim/world/world_state.h"

namespace anchor::sim {

// A cluster on one thread: production replicas with a virtual network, disks and clocks. What
// happens in it depends only on its setup, and on the actions and their times.
class World {
 public:
  // Requires: check_setup() accepts the setup.
  explicit World(const Setup& setup) : state_(setup) {}

  // Witnesses are told in the reverse order of these calls, and must outlive the world's last
  // event.
  void add_witness(Witness& witness) {
    state_.witnesses.insert(state_.witnesses.begin(), &witness);
  }
  // Starts the founders. Call once.
  void start();
  void run_until(Instant end) { state_.timeline.run_until(end); }
  // Performs the action now. If it cannot be performed, changes nothing and returns the reason.
  Result<void> perform(const Action& action);

  const Setup& setup() const { return state_.setup; }
  Instant now() const { return state_.now(); }
  const Timeline& timeline() const { return state_.timeline; }
  const std::vector<Node>& nodes() const { return state_.nodes; }
  const Network& network() const { return state_.network; }
  const Transport& transport() const { return transport_; }
  const Processes& processes() const { return processes_; }
  const RequestDesk& desk() const { return desk_; }
  const WatchClients& watch_clients() const { return watch_clients_; }
  const EtcdServers& etcd() const { return etcd_; }
  Instant disks_busy_until() const { return state_.disks_busy_until; }
  const FaultCounts& counts() const { return state_.counts; }
  std::optional<std::size_t> leader(Servers among = Servers::all()) const {
    return state_.leader(among);
  }
  // Returns the number of the server, or of the one that has the role now.
  Result<std::size_t> number_of(Server server) const;
  // Returns whether some server has each role that the action names.
  bool has_roles_of(Action action) const { return resolve(action).has_value(); }
  // Returns the action with the servers that have its roles now. Requires: has_roles_of(action).
  Action resolved(Action action) const;
  // Returns when the members were last asked to change, or a server lost its disk.
  std::optional<Instant> last_change() const { return std::max(desk_.last_change(), last_wipe_); }
  bool clone_runs() const { return copies_.clone_runs(); }

 private:
  Result<void> resolve(Server& server) const;
  Result<void> resolve(Servers& first, Servers& second) const;
  Result<void> resolve(Action& action) const;
  void speed_up_disk(Node& node);
  void speed_up_syncs(Node& node);
  void end_starvation(Node& node);
  Node& at(Server server) { return state_.nodes[server.number]; }

  void carry_out(const Crash& crash) { processes_.crash(at(crash.server), crash); }
  void carry_out(const Stop& stop);
  void carry_out(const Restart& restart) { processes_.start(at(restart.server)); }
  void carry_out(const Configure& configure) { at(configure.server).options = configure; }
  void carry_out(const Pause& pause);
  void carry_out(const Resume& resume) { processes_.resume(at(resume.server)); }
  void carry_out(const Starve& starve);
  void carry_out(const JumpClock& jump);
  void carry_out(const SetWallClock& set);
  void carry_out(const Move& move);
  void carry_out(const SlowDisk& slow);
  void carry_out(const SetSyncs& syncs);
  void carry_out(const SetRoom& room);
  void carry_out(const Wipe& wipe);
  void carry_out(const Damage& damage);
  void carry_out(const Vanish& vanish) { processes_.vanish(at(vanish.server), vanish); }
  void carry_out(const Purge& purge);
  void carry_out(const Rot& rot) { processes_.rot(at(rot.server), rot); }
  void carry_out(const CopyDisk& copy) { copies_.copy(at(copy.server)); }
  void carry_out(const StartCopy& start) { copies_.start_copy(start); }
  void carry_out(const Clone& clone) { copies_.start_clone(at(clone.server), clone.lasts); }
  void carry_out(const Cut& cut) { transport_.cut(cut); }
  void carry_out(const SetLink& link) { transport_.set_link(link); }
  void carry_out(const Heal& /*heal*/) { transport_.heal(); }
  void carry_out(const Reset& reset) { transport_.reject(at(reset.from), at(reset.to)); }
  void carry_out(const Connect& connect) { transport_.connect_to(at(connect.server)); }
  void carry_out(const Intercept& intercept) { transport_.intercept(intercept); }
  void carry_out(const Calm& calm);
  void carry_out(const Request& request) { desk_.submit(at(request.server), request); }
  void carry_out(const Abandon& abandon) {
    state_.give(*desk_.node_of(abandon.request), ClientGone{abandon.request, abandon.may_listen});
  }
  void carry_out(const Watch& watch) { watch_clients_.open(at(watch.server), watch); }
  void carry_out(const EtcdCall& call) { etcd_.perform(call); }

  WorldState state_;
  Transport transport_{state_};
  RequestDesk desk_{state_};
  Processes processes_{state_, transport_, desk_};
  DiskCopies copies_{state_, processes_};
  WatchClients watch_clients_{state_};
  EtcdServers etcd_{state_, desk_};
  std::optional<Instant> last_wipe_;
};

}  // namespace anchor::sim
