#include "server/etcd/calls/etcd_answer_queue.h"

#include <cstddef>
#include <utility>

namespace anchor::etcd {

void AnswerQueue::abandon(io::HttpTicket ticket) {
  const auto read = reads_.find(ticket);
  if (read == reads_.end()) return;
  read->second.abandoned = true;
  const auto dropped = waiting_.extract(ticket);
  if (dropped.empty()) return;
  if (!has_waiting(ticket.connection)) std::erase(turns_, ticket.connection);
  add_abandoned(read->second, std::move(dropped.mapped()));
}

void AnswerQueue::add_abandoned(Read read, Job job) {
  constexpr std::size_t kAbandonedMost = 8;
  if (!read.may_half_close) return job.done(false);
  abandoned_.push_back(std::move(job));
  if (!busy_) run_next();
  if (abandoned_.size() <= kAbandonedMost) return;
  const Job oldest = std::move(abandoned_.front());
  abandoned_.pop_front();
  oldest.done(false);
}

void AnswerQueue::add(io::HttpTicket ticket, Job job) {
  constexpr std::size_t kWaitingMost = 1024;
  const auto read = reads_.find(ticket);
  if (read != reads_.end() && read->second.abandoned)
    return add_abandoned(read->second, std::move(job));
  if (!busy_) return run(std::move(job));
  if (waiting_.size() == kWaitingMost) return job.done(false);
  if (!has_waiting(ticket.connection)) turns_.push_back(ticket.connection);
  waiting_.emplace(ticket, std::move(job));
}

bool AnswerQueue::has_waiting(std::uint64_t connection) const {
  const auto first = waiting_.lower_bound({connection, 0});
  return first != waiting_.end() && first->first.connection == connection;
}

void AnswerQueue::run(Job job) {
  busy_ = true;
  lane_.run(std::move(job.work), [this, done = std::move(job.done)] {
    run_next();
    done(true);
  });
}

void AnswerQueue::run_next() {
  busy_ = false;
  if (turns_.empty()) {
    if (abandoned_.empty()) return;
    run(std::move(abandoned_.front()));
    return abandoned_.pop_front();
  }
  const std::uint64_t connection = turns_.front();
  turns_.pop_front();
  run(std::move(waiting_.extract(waiting_.lower_bound({connection, 0})).mapped()));
  if (has_waiting(connection)) turns_.push_back(connection);
}

void AnswerQueue::stop() {
  waiting_.clear();
  turns_.clear();
  abandoned_.clear();
  lane_.stop([] {});
}

}  // namespace anchor::etcd
