#include "sim/trace/etcd_steps.h"

#include <algorithm>
#include <variant>

#include "core/etcd/queue_keys.h"
#include "sim/trace/action_notes.h"
#include "sim/trace/descriptions.h"

namespace anchor::sim {

Result<void> EtcdSteps::perform(const TraceLine& line, const EtcdCall& call, Answered answered) {
  next_ = {&line, call, std::move(answered)};
  return driver_.world().perform(call);
}

void EtcdSteps::note(const TraceLine& line, const std::string& text) const {
  if (report_ && !text.empty()) report_(line, text);
}

void EtcdSteps::begin(const Node& node) {
  const EtcdCall& call = next_.call;
  next_.call.server = {node.number};
  const auto [open, is_new] = open_.try_emplace(call.client, next_);
  if (!report_) return;
  if (is_new) watches_.erase(call.client);
  const EtcdCall& first = open->second.call;
  if (std::holds_alternative<EtcdLeave>(call.method)) {
    if (has_one_answer(first.method) && !std::holds_alternative<EtcdLock>(first.method))
      note(*next_.line, "the call goes on; only a lock or a stream ends when its client leaves");
    return examined(open->second.line);
  }
  const bool changes = (call.caller != Caller() && call.caller != first.caller) ||
                       (call.every != EtcdCall().every && call.every != first.every);
  if (changes) note(*next_.line, "a stream keeps 'as' and 'every' from its first step");
  const auto* command = std::get_if<etcd::WatchCommand>(&call.method);
  if (command != nullptr) watches_[call.client].waiting.push_back(next_);
  const auto* request = std::get_if<EtcdRequest>(&call.method);
  if (call.caller.user != UserId() &&
      (request == nullptr || caller_matters_only_for_rights(request->body)) &&
      !driver_.model().rights(driver_.checker().commit_index()).enabled)
    note(*next_.line, "the caller's permissions are not checked before 'access on'");
}

void EtcdSteps::follow_watches(const EtcdEvent& event, WatchLines& lines) const {
  using Response = etcd::WatchResponse;
  if (std::holds_alternative<EtcdEvent::Served>(event.what)) {
    lines.served = lines.waiting.front().line;
    const auto& command = std::get<etcd::WatchCommand>(lines.waiting.front().call.method);
    const auto* cancel = std::get_if<etcd::CancelWatch>(&command);
    if (cancel != nullptr && lines.open.erase(cancel->name) == 0)
      note(*lines.served, "the client has no watch with this id");
    if (std::holds_alternative<etcd::RequestProgress>(command) && lines.open.empty())
      note(*lines.served, "the client has no watch");
    lines.waiting.pop_front();
  }
  const auto* response = std::get_if<Response>(&event.what);
  if (response == nullptr) return;
  if (std::holds_alternative<Response::Created>(response->body))
    lines.open[response->name] = lines.served;
  const StreamNews news = news_in(event).value();
  if (!news.is_error) return;
  const auto ended = lines.open.extract(response->name);
  if (ended.empty()) return note(*lines.served, "the watch is " + news.text);
  note(*ended.mapped(), "the watch has ended: " + news.text);
}

void EtcdSteps::end(const Step& step, const Outcome* outcome) {
  step.answered(outcome);
  if (!report_) return;
  const auto* lead = std::get_if<EtcdLead>(&step.call.method);
  if (is_notable_failure(*step.line, outcome))
    failures_.emplace_back(step.line, answer_text(outcome));
  if (outcome == nullptr || lead == nullptr) return;
  const auto* done = etcd::result_in<kv::TransactionDone>(*outcome);
  const bool is_refused = etcd::result_in<kv::ConditionFailed>(*outcome) != nullptr;
  if (done != nullptr ? !done->succeeded : is_refused && !is_notable_failure(*step.line, outcome))
    note(*step.line, "nothing changes: no key with this name was created at this revision");
}

void EtcdSteps::etcd_event(const Node& node, const EtcdEvent& event) {
  if (std::holds_alternative<EtcdEvent::Called>(event.what)) return begin(node);
  if (std::holds_alternative<EtcdEvent::Closed>(event.what)) open_.erase(event.client);
  if (const auto answer = answer_in(event)) end(open_.extract(event.client).mapped(), &*answer);
  if (const auto lines = watches_.find(event.client); lines != watches_.end())
    return follow_watches(event, lines->second);
  if (const auto news = report_ ? news_in(event) : std::nullopt; news && news->is_error)
    note(*open_.at(event.client).line, "the stream has ended: " + news->text);
}

void EtcdSteps::stopped(const Node& node) {
  std::erase_if(open_, [&](const auto& open) {
    const Step& step = open.second;
    const bool ends = !node.is_copy && step.call.server.number == node.number;
    if (ends && has_one_answer(step.call.method)) end(step, nullptr);
    return ends;
  });
}

void EtcdSteps::finish(bool ends_on_purpose) const {
  for (const auto& [line, failure] : failures_) {
    if (std::ranges::count(examined_, line) == 0)
      note(*line, "no line expects the answer: " + failure);
  }
  for (const auto& [client, step] : open_) {
    if (!ends_on_purpose && has_one_answer(step.call.method))
      note(*step.line, "the run ended before the answer");
  }
}

}  // namespace anchor::sim
