#include "server/start/repairer.h"

#include <cstdint>
#include <utility>

#include "io/storage/disk_reserve.h"
#include "server/process/log_events.h"
#include "server/process/system.h"
#include "server/start/start_errors.h"

namespace anchor::server {
namespace {

// An answer may bring a megabyte over a slow link. So the timeout of questions to an address
// doubles after a slow failure, up to that of a chunk.
constexpr Duration kQuestionTimeout = 3s;
constexpr Duration kChunkTimeout = 30s;
// A repair that lasts is logged after this time, and then once a minute.
constexpr Duration kFirstReport = 3s;

// Returns the disk space that the answer may need, with the snapshot that it offers.
std::uint64_t bytes_to_store(const repair::Answer& answer) {
  std::uint64_t bytes = answer.snapshot ? answer.snapshot->size_bytes : answer.chunk.size();
  for (const raft::Entry& entry : answer.entries) bytes += raft::entry_bytes(entry);
  return bytes;
}

}  // namespace

Repairer::Repairer(RepairMember beginning, const PhaseContext& context)
    : Phase(context),
      damaged_(std::move(beginning.directory)),
      cause_(std::move(beginning.cause)),
      members_(damaged_->repair().damage().holdings.members),
      has_access_control_(damaged_->repair().damage().has_access_control),
      names_(context.options.peers, log()),
      next_report_(boottime_now() + kFirstReport),
      opener_(context.loop, log()),
      timer_(context.loop, [this] { step(); }) {}

void Repairer::start() {
  const repair::Repair& repair = damaged_->repair();
  is_damaged_ = !repair.only_doubts() || repair.damage().damaged_commit.has_value();
  if (!is_damaged_) {
    log().info(cause_ + ", as after a power failure; asking the other members for its writes");
  } else {
    log().warn(cause_ + "; asking the other members for the data",
               Fields().add("event", log_event::kDiskDamaged));
  }
  step();
}

Phase::Status Repairer::status() const {
  const std::string progress = cause_ + "; " + progress_;
  return {.why_not_ready = "being repaired: " + progress,
          .repair = progress,
          .only_doubts = only_doubts_,
          .withholds_rights = has_access_control_};
}

void Repairer::step() {
  if (over_) return;
  const Instant now = boottime_now();
  repair::Repair& repair = damaged_->repair();
  names_.refresh(now);
  std::vector<std::string> peers = names_.addresses();
  std::erase(peers, server().options.advertise);
  repair.set_peers(std::move(peers));
  const auto call = repair.step(now);
  if (repair.outcome()) return finish(*repair.outcome());
  progress_ = repair.progress();
  only_doubts_ = repair.only_doubts();
  if (now >= next_report_) {
    log().warn("not repaired yet: " + progress_);
    next_report_ = now + 60s;
  }
  if (!call) return timer_.start(repair.deadline() - now);
  Duration& usual = timeouts_.try_emplace(call->address, kQuestionTimeout).first->second;
  const Duration timeout = call->question.snapshot ? kChunkTimeout : usual;
  // This object outlives the call: it is destroyed only after the repair, or after the transport
  // was closed.
  server().transport.call_repair(
      call->address, repair::encode_question(call->question), timeout,
      [this, &usual, late = now + timeout * 3 / 4](const Result<Bytes>& answer) {
        if (!answer && boottime_now() >= late) usual = std::min(2 * usual, kChunkTimeout);
        take_answer(answer ? repair::decode_answer(*answer) : std::unexpected(answer.error()));
      });
}

void Repairer::take_answer(Result<repair::Answer> answer) {
  if (over_) return;
  opener_.lane().run(
      [this, answer = std::move(answer)] {
        if (answer) io::make_room_for_start(server().directory.path(), bytes_to_store(*answer));
        damaged_->repair().answered(boottime_now(), answer);
      },
      [this] { step(); });
}

void Repairer::report(const repair::Doubt::Finding& finding) {
  const std::string text = repair::describe(finding);
  if (!finding.timed_out) return log().info(text);
  log().warn(text, Fields().add("event", log_event::kCommitUnconfirmed));
  server().history.note_unconfirmed_commit(unix_seconds(), text);
}

void Repairer::finish(const repair::Outcome& outcome) {
  over_ = true;
  if (const auto* refused = std::get_if<repair::Refused>(&outcome))
    exit_with(log(), exit_for(start::refusal_of_repair(cause_, *refused)));
  progress_ = "opening the repaired directory";
  std::string done;
  if (const auto* shortened = std::get_if<repair::Shortened>(&outcome)) {
    done = "moved the log to " + server().directory.path_of(io::kGivenUpFolder) + " (" +
           shortened->reason + "); this server votes and serves again when it has the leader's log";
  } else {
    const auto& [mends, doubt] = std::get<repair::Mended>(outcome);
    if (doubt) report(*doubt);
    if (is_damaged_ || (doubt && doubt->was_acknowledged)) {
      done = "repaired with " + std::to_string(mends.records.size()) + " entries of other members" +
             (mends.discarded > raft::Index() ? " and a snapshot" : "");
    }
  }
  opener_.open([this] { return damaged_->finish(server().directory); },
               [this, done](io::OpenedLogStore& opened) {
                 if (done.empty()) return;
                 log().warn(done + "; check the disk",
                            Fields().add("event", log_event::kDiskDamaged));
                 server().history.add(unix_seconds(), cause_);
                 // They are part of the same case.
                 opened.damaged_snapshots.clear();
                 opened.mended.clear();
               });
}

void Repairer::answer_repair(const repair::Question& question,
                             const std::function<void(const repair::Answer&)>& reply) {
  if (over_) return reply({.refusal = "it is opening its data directory"});
  auto answered = std::make_shared<repair::Answer>();
  opener_.lane().run([this, question, answered] { *answered = damaged_->answer(question); },
                     [answered, reply] { reply(*answered); });
}

void Repairer::close(std::function<void()> closed) {
  over_ = true;
  timer_.stop();
  opener_.lane().stop(std::move(closed));
}

}  // namespace anchor::server
