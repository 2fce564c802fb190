#include "cli/undo/past_change.h"

#include <algorithm>
#include <sstream>

#include "cli/undo/key_history.h"
#include "core/base/text.h"

namespace anchor::cli::undo {

Result<Revisions> Revisions::parse(const std::string& text) {
  constexpr const char* kExpected = "expected ascending revisions above 1, such as 7 or 7-9,12";
  Revisions revisions;
  std::istringstream parts(text);
  for (std::string part; std::getline(parts, part, ',');) {
    const std::size_t dash = part.find('-');
    const std::uint64_t from = parse_number(part.substr(0, dash)).value_or(0);
    const std::uint64_t to =
        dash == std::string::npos ? from : parse_number(part.substr(dash + 1)).value_or(0);
    if (from <= (revisions.empty() ? 1 : revisions.last()) || to < from) return failure(kExpected);
    revisions.runs_.emplace_back(from, to);
  }
  if (revisions.empty()) return failure(kExpected);
  return revisions;
}

std::string Revisions::text() const {
  std::string text;
  for (const auto& [from, to] : runs_) {
    text += (text.empty() ? "" : ",") + std::to_string(from);
    if (to > from) text += "-" + std::to_string(to);
  }
  return text;
}

void Revisions::add(std::uint64_t revision) {
  if (empty() || last() + 1 != revision) runs_.emplace_back(revision, revision);
  runs_.back().second = revision;
}

bool Revisions::contains(std::uint64_t revision) const {
  return std::ranges::any_of(
      runs_, [&](const auto& run) { return run.first <= revision && revision <= run.second; });
}

std::expected<PastChange, Failure> PastChange::read(const Selection& selection,
                                                    const Revisions& revisions,
                                                    const Context& context) {
  PastChange change;
  change.revision_before_ = revisions.first() - 1;
  change.revision_now_ = TRY(revision_in_cluster(context.client, selection, std::nullopt));
  bool lacks_old_value = false;
  const TakeEntry take = [&](const HistoryEntry& entry) {
    const Version& version = entry.version;
    const bool is_own = revisions.contains(version.revision);
    if (!is_own && !change.keys_.contains(version.key)) return;
    Key& key = change.keys_.try_emplace(version.key, Key{entry.replaced}).first->second;
    key.present = entry.deleted ? std::nullopt : std::optional(version);
    key.has_other_writes |= !is_own;
    if (!is_own) return;
    lacks_old_value |= entry.lacks_replaced();
    key.revision = entry.deleted ? 0 : version.revision;
  };
  // Up to the present, because a key that was created and deleted since looks unchanged.
  const Period period{backup::Point{.revision = change.revision_before_},
                      {.revision = change.revision_now_}};
  for (const Selection& part : selection.parts()) {
    auto read = history_in_cluster(part, period, /*wants_replaced=*/true, context, take);
    if (read && lacks_old_value) {
      read = std::unexpected(Failure{.cause = "the values before that revision were compacted",
                                     .server_code = "compacted"});
    }
    if (read) continue;
    if (read.error().server_code == "compacted") {
      read.error().hint = "a backup may still have the old values; in place of --undo, give --to " +
                          std::to_string(change.revision_before_) +
                          " --from URL, which also takes back all later changes";
    }
    return std::unexpected(read.error());
  }
  if (!change.keys_.empty()) return change;
  return std::unexpected(
      Failure{ExitCode::kNotFound,
              "revision " + revisions.text() + " has changed no key of " + in_quotes(selection.key),
              "'anchorctl history KEY --prefix' shows the revisions"});
}

bool PastChange::is_last_for(const Difference& difference) const {
  const Key& key = keys_.at(difference.key());
  return !key.has_other_writes &&
         key.revision == (difference.before ? difference.before->revision : 0);
}

}  // namespace anchor::cli::undo
