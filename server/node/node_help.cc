#include "server/node/node_help.h"

#include <memory>
#include <utility>

namespace anchor::server {

void NodeHelp::answer(const repair::Question& question,
                      std::function<void(const repair::Answer&)> reply) {
  // A stalled disk must not make questions pile up.
  constexpr std::size_t kWaitingMost = 16;
  if (waiting_ == kWaitingMost) return reply({.refusal = "its disk is too slow"});
  ++waiting_;
  auto answered = std::make_shared<repair::Answer>();
  lane_.run(
      [this, question, answered, holdings = repair::holdings_of(raft_, question)] {
        *answered = repair::answer(holdings, question,
                                   std::bind_front(&io::LogStore::read_entries, &store_), files_);
      },
      [this, answered, question, reply = std::move(reply)] {
        --waiting_;
        if (answered->refusal.empty()) input_(PeerDamaged{question.from.id, !question.tail});
        if (repair::must_save(raft_, question, *answered)) input_(SnapshotAsked{});
        reply(*answered);
      });
}

}  // namespace anchor::server
