#include "server/discovery/joiner.h"

#include <utility>

#include "core/codec/joining_codec.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

// A member with slow disks may take longer. It goes on, and knows the next request by its token.
constexpr Duration kJoiningTimeout = 6s;
// How often to check for addresses while there are none.
constexpr Duration kAddressPoll = 200ms;

}  // namespace

Joiner::Joiner(uv_loop_t* loop, Joining::Options options, std::string purpose,
               io::PeerTransport& transport, Log& log, Handlers handlers)
    : names_(options.peers, log),
      joining_(std::move(options)),
      purpose_(std::move(purpose)),
      transport_(transport),
      failures_(log),
      handlers_(std::move(handlers)),
      timer_(loop, [this] { step(); }) {}

void Joiner::step() {
  if (over_ || !joining_.deadline()) return;
  names_.refresh(boottime_now());
  std::vector<std::string> addresses = names_.addresses();
  if (addresses.empty()) return timer_.start(kAddressPoll);
  joining_.set_peers(std::move(addresses));
  carry_out(joining_.step(boottime_now()));
  const auto deadline = joining_.deadline();
  if (!over_ && deadline) timer_.start(*deadline - boottime_now());
}

void Joiner::ask(const Joining::Call& call) {
  asked_ = call.address;
  if (call.address == kSelf) {
    return handlers_.ask_self(call.request, [this](const JoinReply& reply) { take_answer(reply); });
  }
  transport_.call_join(
      call.address, codec::encode_join_request(call.request), kJoiningTimeout,
      [this, address = call.address, alive = std::weak_ptr(alive_)](const Result<Bytes>& answer) {
        if (alive.expired()) return;
        if (!answer) return take_answer(std::unexpected(answer.error()));
        auto reply = codec::decode_join_reply(*answer);
        if (reply) return take_answer(*reply);
        take_answer(failure("invalid answer from " + address + ": " + reply.error().message));
      });
}

void Joiner::take_answer(const Result<JoinReply>& reply) {
  if (over_) return;
  Joining::Output output = joining_.replied(reply);
  // Joining reports a failure only if it differs from the previous one at that address.
  if (output.notes.empty() && !output.joined && !output.rejected)
    failures_.failed_again(asked_, boottime_now());
  carry_out(std::move(output), reply ? Error::Kind::kOther : reply.error().kind);
  step();
}

void Joiner::carry_out(Joining::Output output, Error::Kind failure_kind) {
  for (const std::string& note : output.notes)
    failures_.failed(asked_, Error{purpose_ + ": " + note, failure_kind}, boottime_now());
  if (output.call) ask(*output.call);
  over_ = over_ || output.joined || output.rejected;
  if (output.joined) handlers_.joined(*output.joined);
  if (output.rejected) handlers_.rejected(*output.rejected);
}

void Joiner::stop() {
  over_ = true;
  timer_.stop();
}

}  // namespace anchor::server
