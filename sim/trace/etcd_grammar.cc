#include "sim/trace/etcd_grammar.h"

#include <algorithm>
#include <array>
#include <vector>

#include "sim/trace/request_grammar.h"

namespace anchor::sim {
namespace {

void convert_watch_name(Syntax& syntax, std::int64_t& name) {
  auto number = static_cast<std::uint64_t>(name);
  syntax.convert(number, 0, INT32_MAX);
  name = static_cast<std::int64_t>(number);
}

void describe_method(Syntax& syntax, EtcdRequest& request) {
  if (syntax.at_operands()) {
    std::vector<std::string_view> verbs;
    for (const RequestBody& body : request_prototypes()) verbs.push_back(verb_of(body));
    auto number =
        static_cast<std::size_t>(std::ranges::find(verbs, verb_of(request.body)) - verbs.begin());
    syntax.choose(number, verbs);
    if (syntax.reads()) request.body = request_prototypes().at(number);
  }
  describe(syntax, request.body);
}

void describe_method(Syntax& syntax, EtcdLock& lock) {
  syntax.operand(lock.name);
  syntax.option("lease", lock.lease);
  syntax.option("value", lock.value);
  syntax.flag("needs-leader", lock.needs_leader);
  syntax.option("timeout", lock.timeout);
}

void describe_method(Syntax& syntax, EtcdLead& lead) {
  syntax.operand(lead.leader.key);
  syntax.operand(lead.leader.created);
  if (lead.value) syntax.operand(*lead.value);
  syntax.option("lease", lead.leader.lease);
}

void describe_method(Syntax& syntax, EtcdObserve& observe) {
  syntax.operand(observe.name);
}

void describe_method(Syntax& /*syntax*/, EtcdLeave& /*leave*/) {}

void describe_method(Syntax& syntax, etcd::WatchCommand& command) {
  auto* cancel = std::get_if<etcd::CancelWatch>(&command);
  if (cancel != nullptr && syntax.at_operands()) convert_watch_name(syntax, cancel->name);
  auto* create = std::get_if<etcd::CreateWatch>(&command);
  if (create == nullptr) return;
  syntax.operand(create->range);
  syntax.option_with("id", create->name != 0, [&] { convert_watch_name(syntax, create->name); });
  syntax.option("since", create->from);
  syntax.flag("no-puts", create->hides_puts);
  syntax.flag("no-deletes", create->hides_deletes);
  syntax.flag("previous", create->previous);
  syntax.flag("fragments", create->fragments);
  syntax.flag("notices", create->notifies_progress);
}

void convert_method_word(Syntax& syntax, EtcdMethod& method) {
  // In the order of the variants' alternatives; only the last word has none of its own.
  constexpr auto kWords = std::to_array<std::string_view>(
      {"call", "lock", "resign", "observe", "leave", "watch", "cancel", "progress", "proclaim"});
  std::size_t number = method.index();
  if (const auto* command = std::get_if<etcd::WatchCommand>(&method)) number += command->index();
  if (const auto* lead = std::get_if<EtcdLead>(&method); lead != nullptr && lead->value)
    number = kWords.size() - 1;
  syntax.choose(number, kWords);
  if (!syntax.reads()) return;
  const std::vector<EtcdMethod> empty{EtcdRequest(),
                                      EtcdLock(),
                                      EtcdLead(),
                                      EtcdObserve(),
                                      EtcdLeave(),
                                      etcd::CreateWatch(),
                                      etcd::CancelWatch(),
                                      etcd::RequestProgress(),
                                      EtcdLead{.value = Bytes()}};
  method = empty.at(number);
}

}  // namespace

void describe_etcd(Syntax& syntax, EtcdCall& call) {
  syntax.operand(call.client);
  if (syntax.at_operands()) convert_method_word(syntax, call.method);
  syntax.option("at", call.server, Server{Server::kLeader});
  std::visit([&](auto& method) { describe_method(syntax, method); }, call.method);
  syntax.option("as", call.caller);
  syntax.option("every", call.every, EtcdCall().every);
  if (call.every < 100us) Syntax::fail("a client reads at most every 100us");
}

}  // namespace anchor::sim
