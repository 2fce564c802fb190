#include "sim/trace/descriptions.h"

#include <array>
#include <variant>

#include "core/raft/types/configuration.h"
#include "sim/trace/grammar.h"
#include "sim/world/message_kind.h"

namespace anchor::sim {
namespace {

std::string clipped(std::string text) {
  constexpr std::size_t kMost = 90;
  if (text.size() <= kMost) return text;
  std::size_t end = kMost;
  while ((static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;  // within a character
  text.resize(end);
  return text + " ...";
}

template <typename Tag>
std::string number_text(Strong<Tag> number) {
  return std::to_string(number.value());
}

std::string result_text(const kv::CommandResult& result) {
  constexpr auto kTexts = std::to_array<const char*>({"ok",
                                                      "ok",
                                                      "ok",
                                                      "ok",
                                                      "failed: the condition does not hold",
                                                      "ok",
                                                      "ok",
                                                      "ok",
                                                      "ok",
                                                      "ok",
                                                      "ok",
                                                      "failed: over the quota",
                                                      "failed: unknown session",
                                                      "failed: the session has expired",
                                                      "failed: out of order in its session",
                                                      "failed: too many sessions",
                                                      "failed: the result is too large",
                                                      "failed: invalid command",
                                                      "ok",
                                                      "ok",
                                                      "ok",
                                                      "failed: unknown lease",
                                                      "failed: too many leases",
                                                      "ok",
                                                      "failed: the change is refused",
                                                      "denied",
                                                      "ok",
                                                      "ok",
                                                      "failed: the state does not allow it",
                                                      "ok",
                                                      "failed: the dictionary was dropped",
                                                      "ok",
                                                      "failed: over the quota of a prefix or user",
                                                      "ok"});
  static_assert(kTexts.size() == std::variant_size_v<kv::CommandResult>);
  std::string text = kTexts.at(result.index());
  if (const auto* refused = std::get_if<kv::ChangeRefused>(&result))
    return text + ": " + clipped(harmless(refused->message));
  if (text != "ok") return text;
  std::visit(
      [&](const auto& done) {
        if constexpr (requires { done.succeeded; }) text += done.succeeded ? " (then)" : " (else)";
        if constexpr (requires { done.id; }) text += " with ID " + number_text(done.id);
        if constexpr (requires { done.revision; })
          text += " at revision " + number_text(done.revision);
      },
      result);
  return text;
}

struct OutcomeText {
  std::string operator()(const WriteApplied& applied) const { return result_text(applied.result); }
  std::string operator()(const ReadDone& read) const {
    const std::string where =
        " at revision " + number_text(read.revision) + ", index " + number_text(read.applied_index);
    if (!read.item) return "absent" + where;
    Syntax value = Syntax::writer(nullptr);
    Bytes bytes = Bytes::copy_of(read.item->copy_of_value());
    value.convert(bytes);
    return "found " + clipped(join_words(value.words())) + where;
  }
  std::string operator()(const RangeRead& read) const {
    return "ok with " + std::to_string(read.view.count()) + " keys at revision " +
           number_text(read.revision);
  }
  std::string operator()(const RevisionCompacted& /*read*/) const {
    return "failed: the revision is compacted";
  }
  std::string operator()(const RevisionInFuture& /*read*/) const {
    return "failed: the revision is in the future";
  }
  std::string operator()(const LeaseQueryDone& told) const {
    return told.answer ? "ok with " + time_word(told.answer->remaining) + " left" : "absent";
  }
  std::string operator()(const LockAnswer& answer) const {
    if (const auto* lock = std::get_if<LockAcquired>(&answer))
      return "ok with token " + number_text(lock->token);
    if (std::holds_alternative<LockBusy>(answer)) return "busy";
    return std::holds_alternative<LockReleased>(answer) ? "ok" : "failed: the lock is not held";
  }
  std::string operator()(const NotApplied& refused) const {
    constexpr std::array kReasons{"no leader",
                                  "overloaded",
                                  "short of disk",
                                  "short of memory",
                                  "the state is distrusted",
                                  "the data's age is unknown"};
    return std::string("refused: ") + kReasons.at(static_cast<std::size_t>(refused.reason));
  }
  std::string operator()(const OutcomeUnknown& /*unknown*/) const { return "unknown"; }
  std::string operator()(const AdminDone& done) const {
    const auto* refused = std::get_if<raft::AdminRefused>(&done.answer);
    return refused != nullptr ? clipped("refused: " + harmless(refused->message)) : "ok";
  }
  std::string operator()(const kv::Denied& /*denied*/) const { return "denied"; }
  std::string operator()(const LeasesRead& /*read*/) const { return "ok"; }
  std::string operator()(const AccessRead& /*read*/) const { return "ok"; }
};

std::string command_text(const Bytes& payload) {
  const auto command = kv::decode_command(payload);
  return command ? request_text(*command) : "an invalid command";
}

Outcome nearest_outcome(etcd::Queues::Failure failure) {
  using enum etcd::Queues::Failure;
  switch (failure) {
    case kKeyGone:
    case kDeadline:
    case kAbandoned:
      return LockAnswer(LockBusy{});
    case kTooManyKeys:
    case kTooManyCalls:
      return NotApplied{Refusal::kOverloaded};
    case kDismissed:
      break;
  }
  return NotApplied{Refusal::kNoLeader};
}

struct WatchNews {
  using Response = etcd::WatchResponse;
  kv::Revision revision;

  StreamNews operator()(Response::Progress /*notice*/) const {
    return {"progress to revision " + number_text(revision)};
  }
  StreamNews operator()(Response::Created /*created*/) const {
    return {"created at revision " + number_text(revision)};
  }
  StreamNews operator()(Response::Cancelled /*cancelled*/) const { return {"cancelled"}; }
  StreamNews operator()(Response::Compacted /*compacted*/) const {
    return {.text = "its changes are compacted", .is_error = true};
  }
  StreamNews operator()(const kv::Denied& /*denied*/) const {
    return {.text = "denied", .is_error = true};
  }
  StreamNews operator()(Response::Invalid reason) const {
    constexpr std::array kReasons{"the key is too long", "the range is empty", "the id is taken",
                                  "too many watches"};
    return {.text = std::string("refused: ") + kReasons.at(static_cast<std::size_t>(reason)),
            .is_error = true};
  }
  StreamNews operator()(const Response::Refused& refused) const {
    return std::visit(*this, refused.reason);
  }
  StreamNews operator()(const Response::Events& sent) const {
    StreamNews news;
    for (etcd::WatchEvents rest = sent.events; !rest.empty(); rest.pop_front())
      news = {change_text(rest.front()), news.changes + 1};
    return news;
  }
};

}  // namespace

std::string request_text(const RequestBody& body) {
  return clipped(join_words(write_step({Request{.body = body}}).words));
}

std::string answer_text(const Outcome* outcome) {
  return outcome == nullptr ? "unknown: the server has crashed"
                            : std::visit(OutcomeText(), *outcome);
}

std::string answer_word(const Outcome* outcome) {
  const std::string text = answer_text(outcome);
  return text.substr(0, text.find_first_of(" :"));
}

std::string change_text(const kv::Change& change) {
  return (change.after ? "put " : "delete ") + clipped(word_of(change.key())) + " at revision " +
         number_text(change.revision);
}

std::string watch_text(const WatchRead& read) {
  if (std::holds_alternative<kv::Denied>(read)) return "denied";
  const auto* got = std::get_if<Watches::Events>(&read);
  if (got == nullptr) return "its changes are compacted";
  std::string text;
  for (const Watches::Event& event : got->events) {
    if (!text.empty()) text += ", ";
    text += change_text(event.change);
  }
  return clipped(text);
}

bool has_one_answer(const EtcdMethod& method) {
  return std::holds_alternative<EtcdRequest>(method) || std::holds_alternative<EtcdLock>(method) ||
         std::holds_alternative<EtcdLead>(method);
}

std::optional<Outcome> answer_in(const EtcdEvent& event) {
  if (const auto* answered = std::get_if<EtcdEvent::Answered>(&event.what)) {
    Outcome outcome = answered->outcome;
    const auto* done = etcd::result_in<kv::TransactionDone>(outcome);
    // etcd answers such a proclamation with an error, but not such a resignation.
    if (answered->proclaims && done != nullptr && !done->succeeded)
      std::get<WriteApplied>(outcome).result = kv::ConditionFailed{done->revision, {}};
    return outcome;
  }
  const auto* answer = std::get_if<etcd::Queues::Answer>(&event.what);
  if (answer == nullptr) return std::nullopt;
  if (const auto* acquired = std::get_if<etcd::Queues::Acquired>(answer))
    return LockAnswer(LockAcquired{acquired->leader.created, acquired->leader.lease});
  const auto* failure = std::get_if<etcd::Queues::Failure>(answer);
  return failure != nullptr ? nearest_outcome(*failure) : std::get<Outcome>(*answer);
}

std::optional<StreamNews> news_in(const EtcdEvent& event) {
  if (const auto* response = std::get_if<etcd::WatchResponse>(&event.what))
    return std::visit(WatchNews{response->revision}, response->body);
  const auto* observed = std::get_if<etcd::Observer::Response>(&event.what);
  if (observed == nullptr) return std::nullopt;
  if (const auto* leader = std::get_if<kv::ItemRef>(observed))
    return StreamNews{"the leader " + clipped(word_of((*leader)->key())), 1};
  const bool denied = std::holds_alternative<kv::Denied>(*observed);
  return StreamNews{.text = denied ? "denied" : "refused: too many keys", .is_error = true};
}

std::string entry_text(const raft::Entry& entry) {
  if (const auto* command = std::get_if<raft::Command>(&entry.payload))
    return command_text(command->payload);
  const auto* shared = std::get_if<raft::SharedConfiguration>(&entry.payload);
  if (shared == nullptr) return "the empty entry of a new leader";
  const raft::Configuration& members = **shared;
  return "voters " + raft::names_of(members.voters) +
         (members.joint() ? ", joint with " + raft::names_of(members.outgoing_voters) : "") +
         (members.learners.empty() ? "" : "; learners " + raft::names_of(members.learners));
}

std::string message_detail(const raft::Message& message) {
  if (const auto* reply = std::get_if<raft::VoteReply>(&message.body))
    return reply->granted ? "granted" : "refused";
  if (const auto* append = std::get_if<raft::AppendEntries>(&message.body);
      append != nullptr && append->entries.size() > 1)
    return std::to_string(append->entries.size()) + " entries";
  if (const auto* request = std::get_if<raft::RequestVote>(&message.body);
      request != nullptr && request->transfer)
    return "for a transfer";
  return {};
}

std::string message_text(const raft::Message& message) {
  const std::string detail = message_detail(message);
  const raft::Index index = index_of(message);
  return std::string(kMessageKinds.at(static_cast<std::size_t>(kind_of(message)))) + " (term " +
         number_text(message.term) +
         (index == raft::Index() ? "" : ", index " + number_text(index)) +
         (detail.empty() ? "" : ", " + detail) + ")";
}

std::string input_text(const Input& input) {
  if (const auto* received = std::get_if<PeerMessage>(&input))
    return "the message " + message_text(received->message) + " from " +
           received->message.from.id.name();
  if (const auto* request = std::get_if<ClientRequest>(&input))
    return "the request '" + request_text(request->body) + "'";
  if (const auto* snapshot = std::get_if<SnapshotReceived>(&input))
    return "a snapshot of index " + number_text(snapshot->file.position.index);
  if (const auto* refused = std::get_if<PeerRefused>(&input))
    return "a refused connection to " + refused->peer.name();
  if (std::holds_alternative<raft::DiskDamage>(input)) return "a finding of its scrub";
  if (std::holds_alternative<CompressionJobDone>(input)) return "the end of a job of compression";
  if (std::holds_alternative<Persisted>(input)) return "the end of a write to its disk";
  if (std::holds_alternative<SnapshotSaved>(input)) return "the end of saving a snapshot";
  return std::holds_alternative<EntriesRead>(input) ? "entries from its disk" : "";
}

std::string event_text(const raft::Event& event) {
  // The event of a pre-vote has the term that the server would campaign in.
  const auto* campaign = std::get_if<raft::CampaignStarted>(&event);
  const bool is_ahead = campaign != nullptr && campaign->pre_vote;
  const std::uint64_t term = raft::term_of(event).value() - (is_ahead ? 1 : 0);
  return "term " + std::to_string(term) + ": " + raft::describe(event);
}

}  // namespace anchor::sim
