#include "server/diagnosis/queries/cluster_history.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace anchor::server {

ClusterHistory::ClusterHistory(uv_loop_t* loop, std::string self, RecordReads& own,
                               Handlers handlers)
    : self_(std::move(self)),
      own_(own),
      handlers_(std::move(handlers)),
      lane_(loop, io::WorkLane::Serves::kClients) {}

void ClusterHistory::take(Duration length, const Sender& sender, Answered answered) {
  if (const auto known = finished_.find(length); known != finished_.end())
    return answered(known->second.body);
  if (!shares_.has_room(sender, kWaitingRequests)) return answered(std::unexpected(record_busy()));
  shares_.add(sender, 1);
  waiting_.push_back({length, sender, std::move(answered)});
  begin_next();
}

void ClusterHistory::begin_next() {
  if (collection_ || evaluates_ || waiting_.empty()) return;
  const Duration length = waiting_.front().length;
  const std::uint64_t now_ms = handlers_.now_ms();
  const auto length_ms = std::min(now_ms, static_cast<std::uint64_t>(length / 1ms));
  collection_ = Collection{length, {now_ms - length_ms, now_ms}};
  for (const std::string& member : handlers_.members()) ask(member, collection_->transfers[member]);
  evaluate_if_complete();
}

void ClusterHistory::ask(const std::string& member, Transfer& transfer) {
  if (member != self_) {
    if (!handlers_.ask(member, collection_->question_for(transfer)))
      transfer.progress = Progress::kUnreachable;
    return;
  }
  while (transfer.progress == Progress::kPending) {
    const io::RecordPart part = own_.part_for(collection_->question_for(transfer));
    add_part(transfer, part);
    if (part.state == io::RecordPart::State::kPreparing) return;
  }
}

void ClusterHistory::add_part(Transfer& transfer, const io::RecordPart& part) {
  using State = io::RecordPart::State;
  transfer.silent = {};
  // A peer that has restarted condenses its record again, with another result.
  if (part.state == State::kPreparing) return transfer.bytes.clear();
  const bool has_bytes = part.state == State::kMore || part.state == State::kLast;
  if (has_bytes && !part.bytes.empty() &&
      transfer.bytes.size() + part.bytes.size() <= RecordSource::kPackedBytes) {
    transfer.bytes += part.bytes;
    if (part.state == State::kLast) transfer.progress = Progress::kComplete;
    return;
  }
  transfer.progress = part.state == State::kNoRecord ? Progress::kNoRecord : Progress::kUnreadable;
}

void ClusterHistory::on_part(const std::string& peer, const io::RecordQuestion& question,
                             const io::RecordPart& part) {
  if (!collection_ || !collection_->transfers.contains(peer)) return;
  Transfer& transfer = collection_->transfers.at(peer);
  if (transfer.progress != Progress::kPending || question != collection_->question_for(transfer))
    return;
  add_part(transfer, part);
  if (transfer.progress != Progress::kPending) return evaluate_if_complete();
  if (part.state == io::RecordPart::State::kMore) ask(peer, transfer);
}

void ClusterHistory::tick(Duration elapsed) {
  for (auto& [length, result] : finished_) result.age += elapsed;
  std::erase_if(finished_, [](const auto& each) { return each.second.age >= kReuse; });
  if (!collection_) return;
  collection_->age += elapsed;
  for (auto& [member, transfer] : collection_->transfers) {
    if (transfer.progress != Progress::kPending) continue;
    transfer.silent += elapsed;
    if (transfer.silent >= kSilence) {
      transfer.progress = Progress::kUnreachable;
    } else if (collection_->age >= kPatience) {
      transfer.progress = Progress::kTooSlow;
    } else {
      ask(member, transfer);
    }
  }
  evaluate_if_complete();
}

void ClusterHistory::evaluate_if_complete() {
  const auto is_pending = [](const auto& each) {
    return each.second.progress == Progress::kPending;
  };
  if (std::ranges::any_of(collection_->transfers, is_pending)) return;
  evaluates_ = true;
  const Duration length = collection_->length;
  auto body = std::make_shared<std::string>();
  lane_.run(
      [body, &source = own_.source(), all = *std::exchange(collection_, std::nullopt)]() mutable {
        *body = body_of(std::move(all), source);
      },
      [this, length, body] { finish(length, *body); });
}

io::Json ClusterHistory::missing_json(const std::string& member, Progress progress) {
  const auto because = [&](const char* reason, const char* text) {
    return io::Json{{"member", member}, {"reason", reason}, {"text", member + text}};
  };
  switch (progress) {
    case Progress::kUnreachable:
      return because("unreachable", " does not answer");
    case Progress::kNoRecord:
      return because("no_record", " keeps no record");
    case Progress::kTooSlow:
      return because("too_slow", " has not sent its record in time; try 'anchorctl report'");
    default:
      return because("unreadable", " cannot read its record; 'anchorctl report' shows why");
  }
}

std::string ClusterHistory::body_of(Collection collection, const RecordSource& source) {
  io::Json json{{"from_ms", collection.period.from_ms},
                {"until_ms", collection.period.until_ms},
                {"charts", nullptr}};
  for (const char* list : {"incidents", "notes", "missing"}) json[list] = io::Json::array();
  std::map<std::string, std::string> packed;
  for (auto& [member, transfer] : collection.transfers) {
    if (transfer.progress == Progress::kComplete) {
      packed[member] = std::move(transfer.bytes);
    } else {
      json["missing"].push_back(missing_json(member, transfer.progress));
    }
  }
  if (!packed.empty()) json.update(source.history(packed, collection.period));
  return json.dump(-1, ' ', false, io::Json::error_handler_t::replace);
}

void ClusterHistory::finish(Duration length, const std::string& body) {
  finished_[length] = {body};
  for (Request& request : std::exchange(waiting_, {})) {
    if (request.length != length) {
      waiting_.push_back(std::move(request));
      continue;
    }
    shares_.remove(request.sender, 1);
    request.answered(body);
  }
  evaluates_ = false;
  begin_next();
}

void ClusterHistory::end() {
  collection_.reset();
  shares_ = {};
  for (const Request& request : std::exchange(waiting_, {}))
    request.answered(std::unexpected(shutting_down()));
}

}  // namespace anchor::server
