#include "server/start/founder.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/codec/founding_codec.h"
#include "server/process/system.h"
#include "server/start/member_files.h"
#include "server/start/start_errors.h"

namespace anchor::server {
namespace {

// The timeout of calls to an address doubles after a slow failure, so that slow TLS gets through.
constexpr Duration kFoundingTimeout = 1s;
constexpr Duration kLongestFoundingTimeout = 8s;

// Then no name has to resolve: a founder may be dialled at another of its URLs.
bool are_peers_founders(const Founding::Options& options) {
  return !options.founders.empty() && std::ranges::all_of(options.peers, [&](const auto& peer) {
    return std::ranges::any_of(options.addresses,
                               [&](const auto& each) { return each.second == peer; });
  });
}

}  // namespace

Founder::Founder(start::Create beginning, const PhaseContext& context)
    : Phase(context),
      self_(beginning.options.self.id),
      bound_(beginning.accepted.has_value()),
      expect_(beginning.options.expect),
      named_founders_(!beginning.options.founders.empty()),
      relies_on_dns_(named_founders_ || beginning.options.peers.size() < expect_),
      expected_addresses_(beginning.options.addresses),
      are_peers_founders_(are_peers_founders(beginning.options)),
      names_(beginning.options.peers, log()),
      founding_(std::move(beginning.options), std::move(beginning.accepted)),
      timer_(context.loop, [this] { step(); }) {}

void Founder::start() {
  step();
}

void Founder::step() {
  if (over_) return;
  follow_names();
  carry_out(founding_.step(boottime_now()));
  if (over_) return;
  timer_.start(founding_.deadline() - boottime_now());
}

// Passes on what DNS says now. Holds the bootstrap back while any of those servers could belong to
// another cluster, or could create one.
void Founder::follow_names() {
  names_.refresh(boottime_now());
  const std::vector<std::string> addresses = names_.addresses();
  founding_.set_peers(addresses);
  if (!relies_on_dns_) return;
  const bool too_many = !named_founders_ && names_.most_servers() > expect_;
  if (too_many) {
    failures_.warn_once("--peers",
                        "bootstrap: a name in --peers stands for " +
                            std::to_string(names_.most_servers()) +
                            " servers, but --bootstrap-expect is " + std::to_string(expect_) +
                            ", so they could create two clusters: use --founders instead");
  }
  const auto tried = [&](const std::string& address) { return tried_.contains(address); };
  founding_.set_held(too_many || !(are_peers_founders_ || names_.resolved()) ||
                     !std::ranges::all_of(addresses, tried));
}

Bytes Founder::answer_founder(const Bytes& request) {
  const auto decoded = codec::decode_founding_request(request);
  if (!decoded || over_) {
    const std::string reason = decoded ? self_.name() + " is about to become a member of a cluster"
                                       : decoded.error().message;
    return codec::encode_founding_reply(FoundingRefused{reason});
  }
  Founding::Output output;
  const FoundingReply reply = founding_.answer(*decoded, output);
  carry_out(std::move(output));
  return codec::encode_founding_reply(reply);
}

void Founder::carry_out(Founding::Output output) {
  if (output.store) {
    if (auto stored = store_proposal(server().directory, *output.store); !stored) {
      exit_with(log(), kExitStorage, stored.error().message);
    }
    bound_ = output.store->has_value();
  }
  for (const std::string& note : output.notes) log().info("bootstrap: " + note);
  for (const Founding::Call& each : output.calls) call(each);
  if (output.rejected) exit_with(log(), kExitIdentity, *output.rejected);
  if (output.lacks_level)
    exit_with(log(), kExitUsage, low_level_refusal(self_, server().options.feature_level));
  if (!output.founded) return;
  over_ = true;
  founded_ = std::move(output.founded);
}

void Founder::call(const Founding::Call& call) {
  Line& line = lines_[call.address];
  const auto older = std::ranges::find(line.waiting, call.request.index(),
                                       [](const auto& each) { return each.request.index(); });
  if (older == line.waiting.end()) {
    line.waiting.push_back(call);
  } else {
    *older = call;
  }
  if (!line.busy) call_next(call.address);
}

void Founder::call_next(const std::string& address) {
  Line& line = lines_.at(address);
  line.busy = !line.waiting.empty();
  if (!line.busy) return;
  const Founding::Call next = std::move(line.waiting.front());
  line.waiting.pop_front();
  line.timeout = std::max(line.timeout, kFoundingTimeout);
  // The loop's clock, which measures the timeout, may lag.
  const Instant late = boottime_now() + line.timeout / 2;
  const auto answered = [this, &line, next, late,
                         alive = std::weak_ptr(alive_)](const Result<Bytes>& answer) {
    if (alive.expired() || over_) return;
    if (!answer && boottime_now() >= late)
      line.timeout = std::min(2 * line.timeout, kLongestFoundingTimeout);
    take_answer(next, answer);
    if (!over_) call_next(next.address);
  };
  server().transport.call_found(address, codec::encode_founding_request(next.request), line.timeout,
                                answered);
}

// Takes a peer's answer. If the answer is lost or malformed, the peer is asked again.
void Founder::take_answer(const Founding::Call& call, const Result<Bytes>& answer) {
  const std::string& address = call.address;
  tried_.insert(address);
  if (!answer) {
    return failures_.failed(address, answer.error().prefixed("bootstrap: " + missing_at(address)),
                            boottime_now());
  }
  const auto reply = codec::decode_founding_reply(*answer);
  if (!reply) {
    return failures_.warn_once(
        address, "bootstrap: invalid answer from " + address + ": " + reply.error().message);
  }
  failures_.succeeded(address);
  // Servers that wait to join refuse hellos. That must not abort a proposal.
  if (named_founders_ && std::holds_alternative<FoundingHello>(call.request) &&
      std::holds_alternative<FoundingRefused>(*reply)) {
    return;
  }
  Founding::Output output = founding_.replied(address, *reply);
  if (!output.rejected || !may_join(*reply)) return carry_out(std::move(output));
  over_ = true;
  must_join_ = true;
}

// A cluster with fewer members than expected was restored, or has removed a lost server.
bool Founder::may_join(const FoundingReply& reply) const {
  const auto* member = std::get_if<AlreadyMember>(&reply);
  return !bound_ && member != nullptr &&
         (named_founders_ || member->members.size() < expect_ ||
          std::ranges::count(member->members, self_) > 0);
}

// Returns the beginning of a message that names the founder at this address, if that is known.
std::string Founder::missing_at(const std::string& address) const {
  for (const auto& [id, expected] : expected_addresses_) {
    if (expected == address && id != self_)
      return id.name() + " is missing, and a new cluster needs all its members: ";
  }
  return {};
}

std::optional<Beginning> Founder::take_next() {
  if (must_join_) return join_instead();
  if (!founded_) return std::nullopt;
  auto opened = store_founder(server().directory, server().id, *founded_);
  if (!opened) exit_with(log(), kExitStorage, opened.error().message);
  log().info("created a cluster with " + std::to_string(founded_->founders.size()) + " servers",
             Fields().add("feature_level", founded_->feature_level));
  if (founded_->founders.size() == 1)
    log().warn("this cluster has only one server: if its disk is lost, all data is lost");
  return ResumeMember{*std::move(opened)};
}

void Founder::close(std::function<void()> closed) {
  over_ = true;
  timer_.stop();
  closed();
}

}  // namespace anchor::server
