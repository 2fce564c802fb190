#include "server/discovery/peer_finder.h"

#include <utility>

#include "core/codec/founding_codec.h"
#include "io/net/pinned_address.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

constexpr Duration kStepInterval = 500ms;
constexpr Duration kAnswerTimeout = 2s;

}  // namespace

PeerFinder::PeerFinder(uv_loop_t* loop, PeerSearch::Options options, PeerNames names,
                       io::PeerTransport& transport, Handlers handlers)
    : search_(std::move(options)),
      names_(std::move(names)),
      transport_(transport),
      handlers_(std::move(handlers)),
      timer_(loop, [this] { step(); }) {
  timer_.start(0ms, kStepInterval);
}

void PeerFinder::step() {
  const bool leader_known = handlers_.leader_known();
  if (!leader_known) names_.refresh(boottime_now());
  if (!search_.step(boottime_now(), leader_known)) return;
  for (const std::string& address : names_.addresses()) ask(address);
}

void PeerFinder::ask(const std::string& address) {
  transport_.call_found(address, codec::encode_founding_request(search_.question()), kAnswerTimeout,
                        [this, address](const Result<Bytes>& answer) {
                          if (over_ || !answer) return;
                          const auto reply = codec::decode_founding_reply(*answer);
                          if (!reply) return;
                          if (search_.is_from_successor(*reply))
                            handlers_.replaced(io::named_address(address));
                          if (auto found = search_.replied(address, *reply))
                            handlers_.found(*found);
                        });
}

void PeerFinder::stop() {
  over_ = true;
  timer_.stop();
}

}  // namespace anchor::server
