#include "server/etcd/calls/etcd_calls.h"

#include <memory>
#include <vector>

#include "server/process/system.h"

namespace anchor::etcd {

std::uint64_t member_id_of(const server::Node& node, const raft::ServerId& id) {
  const raft::Member* member = node.raft().configuration().find(id);
  return member != nullptr ? member_id_of(*member) : member_id_of({.id = id});
}

void Calls::set_node(server::Node& node) {
  node_ = &node;
  backend_.emplace(node.replica(),
                   [&node](RequestBody&& body, const Caller& caller, Backend::Answered&& answered) {
                     return node.requests().submit(std::move(body), caller, std::move(answered));
                   });
  member_id_ = member_id_of(node, node.raft().state().self.id);
}

// A new member replays configurations of the time before it was added.
void Calls::turn() {
  bytes_in_turn_.store(0, std::memory_order_relaxed);
  const raft::SharedConfiguration& newest = node_->raft().log().configuration();
  if (configuration_ == newest) return;
  configuration_ = newest;
  const raft::Peer& self = node_->raft().state().self;
  if (node_->raft().configuration().has(self)) member_id_ = member_id_of(*node_, self.id);
}

void Calls::scan(const Sender& sender, std::function<void()> work, std::function<void()> done) {
  scans_lane_.run(std::move(work), std::move(done), sender);
}

void Calls::release(const Sender& sender, std::shared_ptr<const void> object) {
  const auto holder = std::make_shared<std::shared_ptr<const void>>(std::move(object));
  scan(sender, [holder] { holder->reset(); }, [] {});
}

pb::ResponseHeader Calls::header(kv::Revision revision) {
  backend_->tell(revision);
  pb::ResponseHeader header;
  header.set_cluster_id(node_->raft().state().cluster_id.value());
  header.set_member_id(member_id_);
  header.set_revision(static_cast<std::int64_t>(revision.value()));
  header.set_raft_term(node_->raft().term().value());
  return header;
}

void Calls::answer(const Call& call, kv::Revision revision) {
  pb::Response response;
  *response.mutable_header() = header(revision);
  answer(call, std::move(response));
}

void Calls::answer(const Call& call, const Effort& effort, Encode encode, std::stop_source stop) {
  if (!effort.exceeds_limit()) {
    return respond_with(
        call, [this, call, encode = std::move(encode)] { return render(call, encode(sorted_)); });
  }
  if (stopped_) return fail(call, server_stopped());
  const auto response = std::make_shared<std::expected<Encoded, Status>>();
  auto work = [this, response, encode = std::move(encode)] { *response = encode(sorted_); };
  auto done = [this, response, call](const server::AnswerQueue::Ended& job) {
    node_->requests().note_job(call.caller.sender, job.queued, job.worked);
    if (!job.has_run) return fail(call, answer_dropped());
    respond_with(call, [this, call, response] { return render(call, std::move(*response)); });
  };
  large_answers_.add(call.ticket, {std::move(work), std::move(done), call.caller.sender.client,
                                   effort.keys(), std::move(stop)});
}

io::HttpResponse Calls::render(const Call& call, std::expected<Encoded, Status> response) {
  const Form form = call.form;
  if (!response) return render_status(response.error(), form);
  io::HttpResponse answer = std::move(*response).as_answer();
  const auto* whole = std::get_if<std::string>(&answer.body);
  const std::size_t bytes = whole != nullptr ? whole->size() : answer.parts_hold_bytes;
  // Many small requests may each ask for a large value before any answer is counted.
  constexpr std::size_t kBytesPerTurn = 256 << 20;
  if (bytes > io::kPartBytes && (http_.crowded(call.caller) || bytes_in_turn_ > kBytesPerTurn)) {
    return render_status(answer_dropped(), form);
  }
  bytes_in_turn_.fetch_add(bytes, std::memory_order_relaxed);
  return answer;
}

void Calls::fail(const Call& call, const Status& status) {
  if (settle(call)) http_.respond(call.ticket, render_status(status, call.form));
}

void Calls::limit_time(const Call& call, Duration timeout) {
  timed_.emplace(call.ticket, Timed{server::boottime_now() + timeout, call.form});
}

void Calls::tick() {
  backend_->tick();
  const Instant now = server::boottime_now();
  // An answer may let the next request of its connection begin.
  std::vector<Call> late;
  for (auto& [ticket, timed] : timed_) {
    if (timed.deadline <= now && !std::exchange(timed.failed, true))
      late.push_back({ticket, timed.form});
  }
  for (const Call& call : late) {
    http_.respond(call.ticket, render_status(deadline_exceeded(), call.form));
    large_answers_.abandon(call.ticket);
    node_->requests().abandon_call({0, call.ticket.connection, call.ticket.sequence}, false);
  }
}

bool Calls::settle(const Call& call) {
  large_answers_.answered(call.ticket);
  const auto timed = timed_.extract(call.ticket);
  return timed.empty() || !timed.mapped().failed;
}

Status Calls::status_of(const Call& call, const Outcome& failure) {
  const kv::Denied* denied = denial_in(failure);
  if (denied == nullptr) return etcd::status_of(failure);
  return etcd::status_of(deny_(call.ticket, call.caller, *denied), call.caller != Caller());
}

void Calls::stop() {
  stopped_ = true;
  large_answers_.stop();
  for (io::WorkLane& lane : events_lanes_) lane.stop([] {});
  scans_lane_.stop([] {});
}

}  // namespace anchor::etcd
