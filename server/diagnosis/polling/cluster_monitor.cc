#include "server/diagnosis/polling/cluster_monitor.h"

#include <utility>

namespace anchor::server {
namespace {

constexpr std::uint64_t kTicksPerSecond = 1s / ClusterMonitor::kTickInterval;
constexpr std::uint64_t kPatienceTicks = 2 * kTicksPerSecond;
constexpr std::size_t kChartSamples = 120;

}  // namespace

ClusterMonitor::ClusterMonitor(const Node& node, io::PeerTransport& transport,
                               KnownPasswords& passwords, KnownBackups& backups,
                               MakeReport make_report)
    : node_(node),
      transport_(transport),
      passwords_(passwords),
      backups_(backups),
      make_report_(std::move(make_report)),
      cluster_({node.raft().state().self.id.name()}, "", node.raft().state().self.id.name()) {
  transport_.set_reporter(*this);
  take(make_report_(0));
}

io::PeerReport ClusterMonitor::own_report(const io::PeerQuestion& question) {
  const auto text_of = [](const io::Json& json) {
    return json.dump(-1, ' ', false, io::Json::error_handler_t::replace);
  };
  auto [status, members, report] = make_report_(question.from_event);
  report.status = text_of(monitor::status_json(status));
  if (members) report.members = text_of(monitor::members_json(*members));
  if (question.passwords_digest != 0 && question.passwords_digest != passwords_.digest()) {
    report.passwords = passwords_.encode();
  }
  report.backups = backups_.encode();
  return report;
}

void ClusterMonitor::tick() {
  load_.reset();
  const bool due = ++ticks_ % kTicksPerSecond == 0;
  if (due) add_sample();
  const auto leader = node_.leader();
  const std::string& reported = cluster_.node(cluster_.observer())->status->leader_id;
  if (due || reported != (leader ? leader->id : "")) ask_all();
}

void ClusterMonitor::ask_all() {
  const std::string& self = cluster_.observer();
  take(make_report_(cluster_.node(self)->next_event));
  std::erase_if(clients_, [&](const auto& each) { return !cluster_.node(each.first); });
  std::erase_if(unanswered_since_, [&](const auto& each) { return !cluster_.node(each.first); });
  for (const monitor::Node& node : cluster_.nodes()) {
    if (node.id != self && !node.endpoint.empty()) ask(node.id);
  }
}

void ClusterMonitor::ask(const std::string& id) {
  const raft::ServerId peer(id);
  const monitor::Node& known = *cluster_.node(id);
  const std::uint64_t waited = ticks_ - unanswered_since_.try_emplace(id, ticks_).first->second;
  const bool connected = transport_.connected(peer);
  // The first connection to a member gets as much time as an answer.
  if (waited >= kPatienceTicks || (!connected && known.status)) {
    cluster_.take_failure(id, connected ? "no answer within 2 s" : "no connection",
                          monitor::present_moment());
  }
  transport_.ask_for_report(peer, {known.next_event, passwords_.digest()});
}

void ClusterMonitor::on_report(const raft::ServerId& peer,
                               const std::optional<io::PeerReport>& report) {
  auto status = report ? monitor::parse_status(report->status) : std::nullopt;
  if (!status || status->id != peer.name()) return;
  take({*std::move(status), monitor::parse_members(report->members), *report});
}

void ClusterMonitor::take(Report report) {
  auto& [status, members, others] = report;
  const std::string id = status.id;
  unanswered_since_.erase(id);
  cluster_.take(id, std::move(status), monitor::present_moment());
  const bool ready = others.readiness.empty();
  cluster_.take_readiness(id, ready ? "" : monitor::failed_checks(others.readiness));
  clients_[id] = std::move(others.clients);
  passwords_.merge(others.passwords);
  backups_.merge(others.backups);
  if (auto events = monitor::parse_events(others.events)) cluster_.take(id, *std::move(events));
  if (!members) return;
  for (monitor::Member& member : members->members) {
    // A member without an HTTP address has not joined yet.
    if (!member.http_address.empty()) member.http_address = member.id;
  }
  cluster_.take(id, *std::move(members));
}

const ClusterLoad& ClusterMonitor::load() {
  if (load_) return *load_;
  ClusterLoad& load = load_.emplace(ClusterLoad());
  for (const monitor::Node& node : cluster_.nodes()) {
    const auto report = clients_.find(node.id);
    const auto clients = node.answers() && report != clients_.end()
                             ? monitor::parse_clients(report->second)
                             : std::nullopt;
    if (clients) load.clients.insert(load.clients.end(), clients->begin(), clients->end());
    if (!clients && !node.endpoint.empty()) load.missing.push_back(node.id);
  }
  load.clients = monitor::summed_up(std::move(load.clients));
  return load;
}

void ClusterMonitor::add_sample() {
  if (history_.size() == kChartSamples) history_.pop_front();
  const auto [writes, reads] = monitor::traffic_of(cluster_);
  history_.push_back({monitor::present_moment().now, writes, reads});
  for (const monitor::Node& node : cluster_.nodes()) {
    if (const auto lag = monitor::match_lag(cluster_, node))
      history_.back().match_lag[node.id] = *lag;
  }
}

}  // namespace anchor::server
