#include "server/requests/answer_queue.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "server/process/system.h"

namespace anchor::server {

AnswerQueue::AnswerQueue(uv_loop_t* loop, std::size_t waiting_most, std::size_t workers)
    : waiting_most_(waiting_most) {
  while (workers_.size() < workers) workers_.emplace_back(loop);
}

AnswerQueue::Worker* AnswerQueue::idle_worker() {
  const auto idle =
      std::ranges::find_if(workers_, [](const Worker& each) { return !each.running; });
  return idle == workers_.end() ? nullptr : &*idle;
}

void AnswerQueue::abandon(io::HttpTicket ticket) {
  const auto read = reads_.find(ticket);
  if (read == reads_.end()) return;
  read->second.abandoned = true;
  stop_if_unwanted();
  if (!waiting_.contains(ticket)) return;
  add_abandoned(ticket, take(ticket));
  if (turns_.size() > 2 * waiting_.size() + waiting_most_)
    turns_.erase_if([this](io::HttpTicket each) { return !waiting_.contains(each); });
}

void AnswerQueue::stop_if_unwanted() {
  for (const Worker& worker : workers_) {
    const auto read = worker.running ? reads_.find(*worker.running) : reads_.end();
    if (read == reads_.end() || !read->second.abandoned) continue;
    if (!read->second.may_half_close || !waiting_.empty()) read->second.stop.request_stop();
  }
}

void AnswerQueue::add_abandoned(io::HttpTicket ticket, Job job) {
  constexpr std::size_t kAbandonedMost = 8;
  if (!reads_.at(ticket).may_half_close) return job.done({});
  abandoned_.emplace_back(ticket, std::move(job));
  if (Worker* idle = idle_worker()) run_next(*idle);
  if (abandoned_.size() <= kAbandonedMost) return;
  const Job oldest = std::move(abandoned_.front().second);
  abandoned_.pop_front();
  oldest.done({});
}

void AnswerQueue::add(io::HttpTicket ticket, Job job) {
  job.added = boottime_now();
  const auto read = reads_.find(ticket);
  if (read != reads_.end()) read->second.stop = job.stop;
  if (read != reads_.end() && read->second.abandoned) return add_abandoned(ticket, std::move(job));
  if (Worker* idle = idle_worker()) return run(*idle, ticket, std::move(job));
  const Sender sender{job.client, ticket.connection};
  if (!shares_.has_room(sender, waiting_most_)) return job.done({});
  shares_.add(sender, 1);
  turns_.push(sender, job.cost, ticket);
  waiting_.emplace(ticket, std::move(job));
  stop_if_unwanted();
}

AnswerQueue::Job AnswerQueue::take(io::HttpTicket ticket) {
  Job job = std::move(waiting_.extract(ticket).mapped());
  shares_.remove({job.client, ticket.connection}, 1);
  return job;
}

void AnswerQueue::run(Worker& worker, io::HttpTicket ticket, Job job) {
  worker.running = ticket;
  worker.lane.run(std::move(job.work), [this, &worker, done = std::move(job.done),
                                        added = job.added, begun = boottime_now()] {
    run_next(worker);
    done({true, begun - added, boottime_now() - begun});
  });
}

void AnswerQueue::run_next(Worker& worker) {
  while (!turns_.empty()) {
    const io::HttpTicket next = turns_.pop();
    if (waiting_.contains(next)) return run(worker, next, take(next));
  }
  worker.running.reset();
  if (abandoned_.empty()) return;
  run(worker, abandoned_.front().first, std::move(abandoned_.front().second));
  abandoned_.pop_front();
}

void AnswerQueue::stop() {
  waiting_.clear();
  turns_ = {};
  abandoned_.clear();
  for (Worker& worker : workers_) worker.lane.stop([] {});
}

}  // namespace anchor::server
