#pragma once

#include <expected>
#include <optional>
#include <string>

#include "core/kv/store/store_state.h"
#include "io/http/http_message.h"
#include "server/api/replica_request.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

// The quotas of prefixes and users (docs/operate/sharing.md).
namespace anchor::server {

// GET /quotas.
struct QuotasRequest {
  // Also asks where else the users can write without a quota who may write under this prefix.
  std::optional<std::string> writers_of{};

  kv::Right right() const { return writers_of ? kv::Right::kOperate : kv::Right::kUser; }
};
std::expected<QuotasRequest, ApiError> parse_quotas_request(const io::HttpRequest& request,
                                                            const HttpTarget& target);
// A caller without the `operate` permission sees only the quotas that bind it.
io::HttpResponse render_quotas(const QuotasRequest& request, const kv::StoreState& store,
                               const Caller& caller);

// POST /quotas/prefix and POST /quotas/user.
std::expected<ReplicaRequest, ApiError> parse_prefix_quota(const io::HttpRequest& request,
                                                           const HttpTarget& target);
std::expected<ReplicaRequest, ApiError> parse_user_quota(const io::HttpRequest& request,
                                                         const HttpTarget& target);
io::HttpResponse render(const kv::QuotaSet& set, const AnswerOptions& options);

}  // namespace anchor::server
