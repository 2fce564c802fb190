#pragma once

// What all of etcd's methods need from the server. Call every function on the main loop.
// Responses are encoded on the threads of their connections.

#include <atomic>
#include <concepts>
#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "core/etcd/backend.h"
#include "io/loop/work_lane.h"
#include "server/etcd/messages/etcd_member_id.h"
#include "server/etcd/messages/etcd_ranges.h"
#include "server/node/node.h"
#include "server/options/etcd_limits.h"
#include "server/options/usable_cores.h"
#include "server/requests/answer_queue.h"
#include "server/requests/responder.h"

namespace anchor::etcd {

// A call that has not been answered yet.
struct Call {
  io::HttpTicket ticket;
  Form form{};
  Caller caller{};
};

// Returns the id of a server, which the node's configuration may lack.
std::uint64_t member_id_of(const server::Node& node, const raft::ServerId& id);

class Calls {
 public:
  // `http` must outlive all calls of this object's functions.
  Calls(uv_loop_t* loop, server::Responder& http, server::Deny deny,
        const server::EtcdLimits& limits)
      : http_(http),
        deny_(std::move(deny)),
        limits_(limits),
        large_answers_(loop, kWaitingAnswers, limits.workers.value_or(server::answer_workers())),
        scans_lane_(loop, io::WorkLane::Serves::kClients) {
    for (std::size_t left = limits.workers.value_or(server::answer_workers()); left > 0; --left)
      events_lanes_.emplace_back(loop, io::WorkLane::Serves::kClients);
  }

  void set_node(server::Node& node);
  bool has_node() const { return node_ != nullptr; }
  // Requires for these and all further functions but fail(): has_node().
  server::Node& node() const { return *node_; }
  const kv::Store& store() const { return node_->store(); }
  server::Responder& http() const { return http_; }
  const server::EtcdLimits& limits() const { return limits_; }
  Backend& backend() { return *backend_; }

  // Returns the header of a response with this revision.
  pb::ResponseHeader header(kv::Revision revision);
  pb::ResponseHeader header() { return header(backend_->known_revision()); }
  template <typename Done>
  pb::ResponseHeader header_for(const Done& done) {
    return header(backend_->revision_for(done));
  }

  // Moves the request's message into `message`, which must have its type. If the message is
  // malformed, answers the call and returns false.
  template <typename Asked>
  bool take_message(const Call& call, const Request& request, Asked& message) {
    if (request.body.fault) fail(call, *request.body.fault);
    if (!request.body.fault) message.Swap(&dynamic_cast<Asked&>(*request.body.message));
    return !request.body.fault;
  }
  // Sends a request to the replica. Calls `succeeded` with the outcome or the command's result if
  // that is a `Wanted`, and otherwise answers the call with the error.
  template <typename Wanted, typename Succeeded>
  void submit(const Call& call, RequestBody body, Succeeded succeeded) {
    backend_->call(std::move(body), call.caller, expecting<Wanted>(call, std::move(succeeded)));
  }
  // Does the same for a put or a transaction, to which Backend::call() has nothing to add.
  template <typename Wanted, typename Succeeded>
  void write(const Call& call, kv::CommandBody&& body, const server::PreparedValues& values,
             Succeeded succeeded) {
    node_->requests().submit(kv::Command(std::move(body)), call.caller,
                             expecting<Wanted>(call, std::move(succeeded)), values);
  }

  template <std::derived_from<Message> Response>
  void answer(const Call& call, Response response) {
    respond_with(call, [this, call, response = std::move(response)] {
      return render(call, encode(response, call.form));
    });
  }
  // Answers with a response that has only a header.
  void answer(const Call& call, kv::Revision revision);
  // Answers with a response that may be large. If so, `encode` runs on a worker thread, and
  // otherwise on that of the connection. `stop` is as in AnswerQueue::Job.
  using Encode = std::function<std::expected<Encoded, Status>(SortedCount&)>;
  void answer(const Call& call, const Effort& effort, Encode encode,
              std::stop_source stop = std::stop_source(std::nostopstate));
  void fail(const Call& call, const Status& status);
  Status status_of(const Call& call, const Outcome& failure);

  // Answers the call with an error if it has no answer after this time. It may still take effect.
  void limit_time(const Call& call, Duration timeout);
  // Fails the calls whose time is over. Call about ten times a second.
  void tick();

  // See AnswerQueue for these two.
  void read_begun(const Call& call) {
    large_answers_.read_begun(call.ticket, call.form != Form::kGrpc);
  }
  void abandon(io::HttpTicket ticket) { large_answers_.abandon(ticket); }
  // For the large revisions of watches, so that other answers do not wait for them.
  // Jobs of different calls may overtake each other.
  io::WorkLane& events_lane() { return events_lanes_[++event_jobs_ % events_lanes_.size()]; }

  // Runs work on the whole store on a thread of its own, and then `done`, unless the server stops.
  void scan(const Sender& sender, std::function<void()> work, std::function<void()> done);
  // Destroys the object on that thread: it may be the last holder of many deleted keys.
  void release(const Sender& sender, std::shared_ptr<const void> object);

  // Call in each turn of the loop.
  void turn();
  // Drops the responses that wait for a worker thread. The loop must then run until it is idle.
  void stop();

 private:
  static constexpr std::size_t kWaitingAnswers = 1024;

  struct Timed {
    Instant deadline;
    Form form;
    bool failed = false;
  };

  template <typename Wanted, typename Succeeded>
  Backend::Answered expecting(const Call& call, Succeeded succeeded);
  // Forgets the call's deadline. Returns false if the call was answered because of it.
  bool settle(const Call& call);
  void respond_with(const Call& call, server::Responder::Render&& render) {
    if (settle(call)) http_.respond_with(call.ticket, std::move(render));
  }
  // Runs on the thread of the connection.
  io::HttpResponse render(const Call& call, std::expected<Encoded, Status> response);

  server::Responder& http_;
  const server::Deny deny_;
  const server::EtcdLimits limits_;
  server::Node* node_ = nullptr;
  raft::SharedConfiguration configuration_;  // from which the next field follows
  std::uint64_t member_id_ = 0;
  std::optional<Backend> backend_;
  std::map<io::HttpTicket, Timed> timed_;
  SortedCount sorted_ = 0;
  // Of answers, which the HTTP servers may not have counted yet.
  std::atomic<std::size_t> bytes_in_turn_ = 0;
  server::AnswerQueue large_answers_;
  std::deque<io::WorkLane> events_lanes_;
  std::size_t event_jobs_ = 0;
  io::WorkLane scans_lane_;
  bool stopped_ = false;
};

template <typename Wanted, typename Succeeded>
Backend::Answered Calls::expecting(const Call& call, Succeeded succeeded) {
  return [this, call, succeeded = std::move(succeeded)](const Outcome& outcome) mutable {
    const Wanted* wanted = nullptr;
    if constexpr (std::is_constructible_v<Outcome, Wanted>) {
      wanted = std::get_if<Wanted>(&outcome);
    } else {
      wanted = result_in<Wanted>(outcome);
    }
    if (wanted == nullptr) return fail(call, status_of(call, outcome));
    succeeded(*wanted);
  };
}

}  // namespace anchor::etcd
