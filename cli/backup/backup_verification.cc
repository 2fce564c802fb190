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
      add({archive_->store->location(catalog_.path("")) + ": " + missing});
    if (catalog_.snapshots.empty())
      add({archive_->store->location(catalog_.path(kSnapshotFolder)) + " has no snapshot"});
    std::set<std::string> replayed;
    const std::vector<Span> spans = catalog_.spans();
    if (!spans.empty() && !catalog_.segments.empty() &&
        catalog_.segments.back().last > spans.back().last_index) {
      add({"revisions after " + std::to_string(spans.back().end.revision) +
           " cannot be restored: the log has a gap there, and no snapshot follows yet"});
    }
    for (const Span& span : spans) {
      if (!replay_span(span)) continue;
      for (const SegmentObject& segment : span.segments) replayed.insert(segment.name());
    }
    for (const SegmentObject& segment : catalog_.segments) {
      if (replayed.contains(segment.name())) continue;
      if (const auto read = read_segment(*archive_, catalog_.cluster_id, segment); !read)
        add(read.error());
    }
    return std::move(result_);
  }

 private:
  // Returns whether the span is sound. After a problem, it continues with the next snapshot.
  bool replay_span(const Span& span) {
    const std::size_t problems = result_.problems.size();
    for (const SnapshotObject& snapshot : span.snapshots) {
      advance({.index = snapshot.index});
      if (replay_) compare_with(snapshot);
      if (replay_) continue;
      auto begun = Replay::begin(archive_, catalog_.cluster_id, span, snapshot);
      begun ? void(replay_.emplace(*std::move(begun))) : add(begun.error());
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
    if (advanced) return;
    add(advanced.error());
    replay_.reset();
  }

  void compare_with(const SnapshotObject& snapshot) {
    const auto summary = scan_snapshot(*archive_, catalog_.cluster_id, snapshot);
    if (!summary) return add(summary.error());
    ++result_.digests;
    if (summary->digest == replay_->store().digest()) {
      result_.compared_revision = std::max(result_.compared_revision, snapshot.revision);
      return;
    }
    add({archive_->store->location(catalog_.path(snapshot.name())) +
         " differs from the result of the snapshot and the log before it"});
    replay_.reset();
  }

  void add(const Error& problem) {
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
    if (result.problems.empty() || pass == kMostPasses) return result;
    auto present = read_catalog(*archive->store, catalog.cluster_id);
    if (!present || present->expired_index == catalog.expired_index) return result;
    catalog = *std::move(present);
  }
}

}  // namespace anchor::cli::backup
