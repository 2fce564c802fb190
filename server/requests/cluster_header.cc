#include "server/requests/cluster_header.h"

#include <utility>

#include "core/base/text.h"

namespace anchor::server {

std::optional<ApiError> refuse_for_other_cluster(const io::HttpRequest& request,
                                                 raft::ClusterId own) {
  const auto meant = request.header("Anchor-Cluster");
  if (!meant || own == raft::ClusterId()) return std::nullopt;
  const std::string own_id = hex16(own.value());
  if (io::equals_ignoring_case(*meant, own_id)) return std::nullopt;
  return meant_for_other_cluster(*meant, own_id);
}

std::string cluster_line_for(const io::HttpRequest& request, raft::ClusterId own) {
  if (own == raft::ClusterId()) return {};
  if (!request.target.starts_with("/livez") && !refuse_for_other_cluster(request, own)) return {};
  io::HttpResponse lines;
  lines.add_header("Anchor-Cluster-Id", hex16(own.value()));
  return std::move(lines.header_lines);
}

}  // namespace anchor::server
