#include "server/node/log_shrinker.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "io/text/human_text.h"

namespace anchor::server {
namespace {

constexpr Duration kFreeLongEnough = 60s;
constexpr std::uint64_t kSmallGainBytes = 8 << 20;

// Returns an upper bound for the size of a file with only this log.
std::uint64_t largest_file_for(const raft::Log& log) {
  constexpr std::uint64_t kBesideRecord = 128;
  return 2 * log.bytes() + kBesideRecord * (log.last().index - log.base().index);
}

}  // namespace

void LogShrinker::tick(Instant now) {
  // The log of a small state grows to about this size again before each snapshot.
  constexpr std::uint64_t kUsualFileBytes = 128 << 20;
  if (offer_) follow_offer(now);
  if (is_busy() || now < next_attempt_) return;
  const raft::State& state = replica_.raft().state();
  const bool hurried = now < hurried_until_;
  if (hurried && replica_.saves_snapshot() && state.snapshot_index() == snapshot_at_hurry_)
    hurried_until_ = now + kFreeLongEnough;
  const std::uint64_t needed = largest_file_for(state.log);
  const std::uint64_t file_bytes = store_.database_bytes();
  // On a nearly full disk, the replica shrinks the file with each cut.
  if (file_bytes <= (hurried ? needed + kSmallGainBytes : 2 * needed + kUsualFileBytes) ||
      state.shortage.of_disk() || !replica_.serves()) {
    return mostly_free_since_.reset();
  }
  if (!mostly_free_since_) mostly_free_since_ = now;
  if (!hurried && now - *mostly_free_since_ < kFreeLongEnough) return;
  next_attempt_ = now + 10s;
  begin(false, [this, file_bytes](const Result<raft::Index>& cut) {
    if (!cut) {
      next_attempt_ += 10 * kFreeLongEnough;
      log_.warn("cannot shrink raft.db; will retry: " + cut.error().message);
    } else if (const std::uint64_t bytes = store_.database_bytes(); bytes < file_bytes) {
      log_.info("shrank raft.db from " + monitor::amount(file_bytes) + " to " +
                monitor::amount(bytes));
    }
  });
}

// After many deletes, the log and the snapshot still have the values.
void LogShrinker::hurry(Instant now) {
  hurried_until_ = now + kFreeLongEnough;
  const raft::State& state = replica_.raft().state();
  snapshot_at_hurry_ = state.snapshot_index();
  if (replica_.saves_snapshot() || replica_.applied_index() <= state.snapshot_index()) return;
  const std::uint64_t stored =
      state.log.bytes_between(state.snapshot_index(), replica_.applied_index()) +
      (state.snapshots.empty() ? 0 : state.snapshots.newest().size_bytes);
  if (stored > 2 * replica_.store().snapshot_bytes() + kSmallGainBytes) input_(SnapshotAsked{});
}

void LogShrinker::try_to_purge(Done done) {
  if (!is_busy()) begin(true, std::move(done));
}

void LogShrinker::begin(bool purges, Done done) {
  done_ = std::move(done);
  // The copy must leave as much space to the log, and usually that for the next snapshot.
  const std::uint64_t room = 2 * largest_file_for(replica_.raft().log()) + kSmallGainBytes +
                             (purges ? 0 : replica_.store().snapshot_bytes() / 4 * 5);
  auto prepared = std::make_shared<Result<Offer>>(failure("not prepared"));
  lane_.run([this, prepared, purges, room] { *prepared = prepare(purges, room); },
            [this, prepared] {
              if (!*prepared) return done_(std::unexpected(prepared->error()));
              offer_ = *std::move(*prepared);
            });
}

Result<LogShrinker::Offer> LogShrinker::prepare(bool purges, std::uint64_t room) {
  if (const auto volume = io::volume_of(store_.directory()); volume && volume->free < room)
    return failure("its copy needs " + monitor::amount(room) + " of free disk space");
  io::SmallerCopy copy = TRY(store_.begin_copy());
  Result<bool> more = true;
  while (more && *more) {
    const auto began = io::Rests::Clock::now();
    more = stop_ ? failure("the server stops") : store_.continue_copy(copy);
    rests_.rest_after(began, io::Rests::kShort);
  }
  if (!more) {
    store_.abandon_copy(copy);
    return std::unexpected(more.error());
  }
  const raft::Index cut = copy.cut();
  return Offer{store_.offer_copy(std::move(copy), purges), cut};
}

void LogShrinker::follow_offer(Instant now) {
  if (offer_->result.wait_for(0s) != std::future_status::ready) {
    // A batch leaves the files alone while one of them has vanished, so it may have to be repeated.
    constexpr Duration kUntilBatch = 1s;
    const std::optional<Instant> begun =
        offer_->asked ? std::optional(*offer_->asked + kUntilBatch) : std::nullopt;
    if (begun && (now < *begun || replica_.raft().state().writes.busy_since(*begun))) return;
    offer_->asked = now;
    return input_(ShrinkAsked{});
  }
  auto result = std::make_shared<io::LogStore::ShrinkResult>(offer_->result.get());
  const raft::Index cut = std::exchange(offer_, std::nullopt)->cut;
  if (!*result) return done_(std::unexpected(result->error()));
  if (!**result) return done_(raft::Index());
  lane_.run(
      [this, result] {
        std::optional<io::RemovedFile> old = std::move((**result)->old_database);
        for (auto began = io::Rests::Clock::now(); old && !stop_ && old->step();
             began = io::Rests::Clock::now())
          rests_.rest_after(began, io::Rests::kLong);
      },
      [this, cut] { done_(cut); });
}

void LogShrinker::close(std::function<void()> closed) {
  stop_ = true;
  lane_.stop(std::move(closed));
}

}  // namespace anchor::server
