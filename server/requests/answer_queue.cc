#include "server/requests/answer_queue.h"

#include <cstddef>
#include <utility>

#include "server/process/system.h"

namespace anchor::server {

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
  const auto read = reads_.find(running_);
  if (!busy_ || read == reads_.end() || !read->second.abandoned) return;
  if (!read->second.may_half_close || !waiting_.empty()) read->second.stop.request_stop();
}

void AnswerQueue::add_abandoned(io::HttpTicket ticket, Job job) {
  constexpr std::size_t kAbandonedMost = 8;
  if (!reads_.at(ticket).may_half_close) return job.done({});
  abandoned_.emplace_back(ticket, std::move(job));
  if (!busy_) run_next();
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
  if (!busy_) return run(ticket, std::move(job));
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

void AnswerQueue::run(io::HttpTicket ticket, Job job) {
  running_ = ticket;
  busy_ = true;
  lane_.run(std::move(job.work),
            [this, done = std::move(job.done), added = job.added, begun = boottime_now()] {
              run_next();
              done({true, begun - added, boottime_now() - begun});
            });
}

void AnswerQueue::run_next() {
  while (!turns_.empty()) {
    const io::HttpTicket next = turns_.pop();
    if (waiting_.contains(next)) return run(next, take(next));
  }
  busy_ = false;
  if (abandoned_.empty()) return;
  run(abandoned_.front().first, std::move(abandoned_.front().second));
  abandoned_.pop_front();
}

void AnswerQueue::stop() {
  waiting_.clear();
  turns_ = {};
  abandoned_.clear();
  lane_.stop([] {});
}

}  // namespace anchor::server
