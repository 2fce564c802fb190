#include "cli/backup/restored_access.h"

#include <algorithm>
#include <string>
#include <vector>

namespace anchor::cli::backup {
namespace {

// Returns why the operator may expect access control; empty if there is no reason.
std::string contrast_of(const RestoredAccess& access, const Result<bool>& later) {
  if (access.was_on) return "but it was on earlier";
  if (!later) return "and whether it was on later is unknown (" + later.error().message + ")";
  if (*later) return "but it was on later";
  return access.has_users ? "although it has users" : "";
}

}  // namespace

RestoredAccess access_of(const Replay& replay, const Catalog& catalog, const Point& point) {
  const std::vector<Span> spans = catalog.spans();
  const std::uint64_t last_index = std::max(spans.back().last_index, catalog.last_known_index());
  const bool ends_span = std::ranges::count(spans, replay.index(), &Span::last_index) > 0;
  const kv::Access& access = replay.store().access();
  return {.has_users = !access.users().empty(),
          .is_on = access.enabled(),
          .was_on = replay.had_access_control(),
          .is_newest = replay.index() >= spans.back().last_index,
          .lacks_end = spans.back().last_index < last_index,
          .may_lack_changes = point.revision && ends_span && replay.index() < last_index};
}

Result<bool> drops_access_control(const RestoredAccess& access, const Source& source,
                                  raft::ClusterId cluster_id) {
  if (access.is_on) return false;
  if (access.lacks_end)
    return failure("the end of the backup's log is missing, or an agent is still storing it");
  if (access.is_newest) return false;
  const auto later = source.ends_with_access_control(cluster_id);
  if (!later) return failure(later.error().cause);
  return *later;
}

Failure open_cluster_refusal(std::uint64_t revision, const Result<bool>& drops) {
  return {ExitCode::kFailed,
          "access control is off at revision " + std::to_string(revision) + ", " +
              contrast_of({}, drops) +
              ". Anyone could read and change the restored keys, so nothing was restored",
          "add --without-access-control; if the cluster needs access control, switch it on before "
          "clients can reach the server"};
}

void warn_of_access(const RestoredAccess& access, const Result<bool>& drops,
                    const Context& context) {
  if (access.has_users) {
    print_warning(
        "tokens and passwords that were revoked after this revision are valid again, and "
        "newer ones are gone; check 'anchorctl user list', and the backup agent's token",
        context);
  }
  if (access.may_lack_changes) {
    print_warning(
        "the backup lacks the log that follows this revision, so its last changes of users, access "
        "control and settings may be missing",
        context);
  }
  const std::string contrast = access.is_on ? "" : contrast_of(access, drops);
  if (contrast.empty()) return;
  print_warning("access control is off in the restored cluster, " + contrast +
                    ". Anyone who reaches it can read and change all keys: switch it on before "
                    "clients can; see docs/operate/access-control.md",
                context);
}

}  // namespace anchor::cli::backup
