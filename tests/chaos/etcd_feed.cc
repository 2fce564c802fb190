#include "tests/chaos/etcd_feed.h"

#include "tests/chaos/etcd_requests.h"

namespace anchor::chaos {
namespace {

namespace pb = etcd::pb;

// The watch_id of the answer to a request for progress.
constexpr std::int64_t kWholeStream = -1;

std::optional<Shown> change_in(const pb::Event& event) {
  const std::string& key = event.kv().key();
  if (!key.starts_with('k')) return std::nullopt;
  if (event.has_prev_kv() && event.prev_kv().key() != key) return std::nullopt;
  const Shown shown{.last_of_revision = true,
                    .key = static_cast<std::uint32_t>(number_in(key.substr(1))),
                    .revision = static_cast<Revision>(event.kv().mod_revision()),
                    .value = number_in(event.kv().value()),
                    .previous_revision = static_cast<Revision>(event.prev_kv().mod_revision()),
                    .previous_value = number_in(event.prev_kv().value())};
  if ((event.type() == pb::Event::PUT) != (shown.value != 0)) return std::nullopt;
  return shown;
}

}  // namespace

std::optional<std::vector<Shown>> shown_by(const pb::WatchResponse& response) {
  const Revision revision = response.header().revision();
  std::vector<Shown> all;
  for (const pb::Event& event : response.events()) {
    const auto shown = change_in(event);
    if (!shown || shown->revision > revision) return std::nullopt;
    // A response holds whole revisions.
    if (!all.empty()) all.back().last_of_revision = all.back().revision != shown->revision;
    all.push_back(*shown);
  }
  if (response.canceled()) {
    // The first revision that can be watched.
    const Revision first = response.compact_revision();
    if (first == 0) return std::nullopt;
    all.push_back(
        {.kind = Shown::Kind::kResync, .revision = revision, .previous_revision = first - 1});
  } else if (all.empty() && !response.created()) {
    all.push_back({.kind = Shown::Kind::kProgress,
                   .requested = response.watch_id() == kWholeStream,
                   .revision = revision});
  }
  return all;
}

EtcdFeed::EtcdFeed(const cluster::Endpoint& server, Revision from, std::uint64_t seed)
    : client_(server), random_(seed) {
  pb::WatchRequest request;
  pb::WatchRequest::Create& create = *request.mutable_create_request();
  create.set_key("k");
  create.set_range_end("l");
  create.set_start_revision(static_cast<std::int64_t>(from));
  create.set_prev_kv(true);
  create.set_progress_notify(true);
  client_.begin("/etcdserverpb.Watch/Watch", kConnectPatience);
  client_.send(request.SerializeAsString(), /*last=*/false);
}

bool EtcdFeed::receive(Duration patience) {
  // A notice is most likely to overtake the old events with which a watch begins.
  if (random_() % (accepted_ ? 8 : 2) == 0) {
    pb::WatchRequest request;
    request.mutable_progress_request();
    client_.send(request.SerializeAsString(), /*last=*/false);
  }
  client_.receive(patience);
  const Revision before = newest_;
  while (const auto message = client_.next_message()) take(*message);
  if (client_.ended()) {
    const GrpcAnswer end = client_.finish();
    if (!is_transient(end)) fault_ = "the stream has ended: " + end.message;
  }
  // A server that is cut off repeats its last notice.
  return newest_ != before;
}

void EtcdFeed::take(const std::string& message) {
  // Progress of a stream says nothing about a cancelled watch.
  if (cancelled_ || !fault_.empty()) return;
  pb::WatchResponse response;
  const auto shown = response.ParseFromString(message) ? shown_by(response) : std::nullopt;
  // The first response, and no other, confirms the watch.
  if (!shown || response.created() == accepted_) {
    fault_ = "invalid response: " + response.ShortDebugString();
    return;
  }
  accepted_ = true;
  cancelled_ = response.canceled();
  if (!shown->empty()) newest_ = shown->back().revision;
  unread_.insert(unread_.end(), shown->begin(), shown->end());
}

std::optional<Shown> EtcdFeed::next() {
  if (unread_.empty()) return std::nullopt;
  const Shown shown = unread_.front();
  unread_.pop_front();
  return shown;
}

}  // namespace anchor::chaos
