#pragma once

#include <expected>
#include <string>

#include "server/diagnosis/queries/record_reads.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// GET /record and /record/events: the record of this server.
struct RecordRequest {
  record::Period period{};
  bool only_events = false;
};
std::expected<RecordRequest, ApiError> parse_record_request(const io::HttpRequest& request,
                                                            const HttpTarget& target);
io::HttpResponse render_record(std::expected<RecordDownload, ApiError> download);
io::HttpResponse render_record(const std::expected<RecordedEvents, ApiError>& page);

// GET /record/history: the charts and incidents of all members.
struct HistoryRequest {
  Duration length = std::chrono::hours(1);
};
std::expected<HistoryRequest, ApiError> parse_history_request(const io::HttpRequest& request,
                                                              const HttpTarget& target);
io::HttpResponse render_history(std::expected<std::string, ApiError> body);

}  // namespace anchor::server
