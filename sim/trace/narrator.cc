#include "sim/trace/narrator.h"

#include <algorithm>
#include <variant>

#include "sim/trace/descriptions.h"
#include "sim/trace/grammar.h"

namespace anchor::sim {

void Narrator::observe(Driver& driver) {
  world_ = &driver.world();
  driver.world().add_witness(*this);
}

void Narrator::begins(const TraceLine& line) {
  const auto phrase = read_step(line.words, kMostServers);
  electing_ = phrase && std::holds_alternative<Elect>(phrase->step.what);
  if (phrase && !std::holds_alternative<Action>(phrase->step.what))
    say("> " + harmless(join_words(line.words)));
}

void Narrator::performing(const Action& action, RequestId /*first*/) {
  if (!electing_) say("> " + join_words(write_step({action}).words));
}

void Narrator::noted(const Node& node, std::string_view what) {
  say(node.id.name() + (node.is_copy ? " (a copy) " : " ") + harmless(what));
}

void Narrator::stepped(const Node& node, const std::vector<Input>& /*inputs*/,
                       const Output& output) {
  for (const raft::Event& event : output.events) noted(node, event_text(event));
}

void Narrator::requested(const Node& /*node*/, const ClientRequest& request) {
  calls_.emplace(request.id, Call{request_text(request.body), world_->now()});
}

void Narrator::answered(const Node& node, RequestId id, const Outcome* outcome) {
  const auto call = calls_.extract(id);
  if (call.empty()) return;
  say("< " + call.mapped().text + " at " + node.id.name() + ", after " +
      time_word(world_->now() - call.mapped().at) + ": " + answer_text(outcome));
}

void Narrator::etcd_event(const Node& node, const EtcdEvent& event) {
  const std::string client =
      "< etcd " + std::to_string(event.client) + " at " + node.id.name() + ": ";
  if (const auto answer = answer_in(event)) say(client + answer_text(&*answer));
  if (const auto news = news_in(event)) say(client + news->summary());
}

void Narrator::watch_read(const Node& node, const Watch& watch, const WatchRead& read) {
  if (const std::string text = watch_text(read); !text.empty())
    say("< watcher " + std::to_string(watch.watcher) + " at " + node.id.name() + ": " + text);
}

void Narrator::say(const std::string& line) const {
  constexpr std::size_t kWidth = 13;
  std::string time = seconds_word(world_->now());
  time.pop_back();
  print_(std::string(kWidth - std::min(kWidth, time.size()), ' ') + time + " " + line + "\n");
}

}  // namespace anchor::sim
