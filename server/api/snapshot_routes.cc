#include "server/api/snapshot_routes.h"

#include "core/base/text.h"
#include "server/api/answer_parts.h"

namespace anchor::server {

io::HttpResponse render_snapshot(const SnapshotRequest& request,
                                 const SnapshotRequests::Answer& answer) {
  if (!answer) return render_error(answer.error(), ErrorStyle::kJson);
  const storage::SnapshotSummary& summary = (*answer)->summary();
  io::HttpResponse response;
  if (request.wants_file) {
    response.add_header("Content-Type", "application/octet-stream");
    response.add_header("Anchor-Revision", summary.revision.value());
    response.add_header("Anchor-Digest", hex16(summary.digest));
    if (request.may_be_old) response.add_header("Anchor-Stale", "true");
    response.parts_bytes = summary.file.size_bytes;
    response.body = io::HttpParts([download = *answer] { return download->next(); });
  } else {
    response = json_answer({{"index", summary.file.position.index.value()},
                            {"term", summary.file.position.term.value()},
                            {"revision", summary.revision.value()},
                            {"bytes", summary.file.size_bytes},
                            {"digest", hex16(summary.digest)}});
  }
  response.add_header("Cache-Control", "no-store");
  return response;
}

}  // namespace anchor::server
