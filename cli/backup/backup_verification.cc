#include "cli/backup/backup_verification.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "cli/backup/backup_replay.h"

namespace anchor::cli::backup {
namespace {

class Verifier {
 public:
  Verifier(const std::shared_ptr<const Archive>& archive, const Catalog& catalog)
      : archive_(archive), catalog_(catalog) {}

  Verification run() {
    for (const std::string& missing : catalog_.missing())
      add({archive_->store->location(catalog_.folder()) + ": " + missing, Error::Kind::kMissing});
    if (catalog_.snapshots.empty())
      add({archive_->store->location(catalog_.folder()) + " has no snapshot",
           Error::Kind::kMissing});
    std::set<std::string> replayed;
    const std::vector<Span> spans = catalog_.spans();
    if (!spans.empty() && !catalog_.segments.empty() &&
        catalog_.segments.back().last > spans.back().last_index) {
      add({"revisions after " + std::to_string(spans.back().end.revision) +
               " cannot be restored: the log has a gap there, and no snapshot follows yet",
           Error::Kind::kMissing});
    }
    for (const Span& span : spans) {
      if (!replay_span(span)) continue;
      for (const SegmentObject& segment : span.segments) replayed.insert(segment.name());
    }
    std::vector<SegmentObject> others = catalog_.segments;
    std::erase_if(others,
                  [&](const SegmentObject& each) { return replayed.contains(each.name()); });
    SegmentReader reader(archive_, catalog_.cluster_id, std::move(others));
    while (!reader.is_at_end() && !result_.interruption) {
      if (const auto read = reader.next(); !read) add(read.error());
    }
    return std::move(result_);
  }

 private:
  // Returns whether the span is sound. After a problem, it continues with the next snapshot.
  bool replay_span(const Span& span) {
    const std::size_t problems = result_.problems.size();
    for (const SnapshotObject& snapshot : span.snapshots) {
      advance({.index = snapshot.index});
      if (result_.interruption) return false;
      if (replay_ && snapshot.layout == Layout::kFirst) scan_and_compare(snapshot);
      if (result_.interruption) return false;
      // Only a load checks compressed values.
      if (!replay_ || snapshot.layout != Layout::kFirst) continue_from(span, snapshot);
    }
    advance({});
    replay_.reset();
    return result_.problems.size() == problems;
  }

  void advance(const Point& point) {
    if (!replay_) return;
    const std::uint64_t index = replay_->index();
    const std::uint64_t digests = replay_->agreed_digests();
    const Result<void> advanced = replay_->advance(point);
    result_.entries += replay_->index() - index;
    result_.digests += replay_->agreed_digests() - digests;
    result_.revision = std::max(result_.revision, replay_->store().revision().value());
    result_.compared_revision = std::max(result_.compared_revision, replay_->agreed_revision());
    if (replay_->unknown_commands() > 0) add({kUnknownCommands});
    if (advanced) return;
    add(advanced.error());
    replay_.reset();
  }

  // Frees the replay first, so that only one state is in memory.
  void continue_from(const Span& span, const SnapshotObject& snapshot) {
    const bool compares = replay_.has_value();
    const std::uint64_t replayed_digest = compares ? replay_->store().digest() : 0;
    replay_.reset();
    auto begun = Replay::begin(archive_, catalog_.cluster_id, span, snapshot);
    if (!begun) return add(begun.error());
    if (compares) note_comparison(snapshot, begun->store().digest() == replayed_digest);
    replay_.emplace(*std::move(begun));
  }

  void scan_and_compare(const SnapshotObject& snapshot) {
    const auto summary = scan_snapshot(*archive_, catalog_.cluster_id, snapshot);
    if (!summary) return add(summary.error());
    const bool agrees = summary->digest == replay_->store().digest();
    note_comparison(snapshot, agrees);
    if (!agrees) replay_.reset();
  }

  void note_comparison(const SnapshotObject& snapshot, bool agrees) {
    ++result_.digests;
    if (agrees) {
      result_.compared_revision = std::max(result_.compared_revision, snapshot.revision);
      return;
    }
    add({archive_->store->location(path_of(catalog_.cluster_id, snapshot)) +
         " differs from the result of the snapshot and the log before it"});
  }

  void add(const Error& problem) {
    if (problem.kind == Error::Kind::kUnreachable) {
      result_.interruption = problem;
      return;
    }
    result_.has_damaged = result_.has_damaged || problem.is_damage();
    result_.has_missing = result_.has_missing || problem.kind == Error::Kind::kMissing;
    if (std::ranges::count(result_.problems, problem.message) == 0)
      result_.problems.push_back(problem.message);
  }

  const std::shared_ptr<const Archive>& archive_;
  const Catalog& catalog_;
  std::optional<Replay> replay_;
  Verification result_;
};

}  // namespace

Verification verify(const std::shared_ptr<const Archive>& archive, Catalog& catalog) {
  constexpr int kMostPasses = 5;
  for (int pass = 1;; ++pass) {
    Verification result = Verifier(archive, catalog).run();
    if (result.problems.empty() || result.interruption || pass == kMostPasses) return result;
    auto present = read_catalog(*archive->store, catalog.cluster_id);
    // Objects that are missing may only have expired.
    if (!present && present.error().kind == Error::Kind::kUnreachable)
      return {.interruption = present.error()};
    if (!present || present->expired_index == catalog.expired_index) return result;
    catalog = *std::move(present);
  }
}

}  // namespace anchor::cli::backup
