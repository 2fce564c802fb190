#include "server/api/record_routes.h"

#include <utility>

#include "core/base/text.h"
#include "server/api/answer_parts.h"

namespace anchor::server {
namespace {

io::HttpResponse record_json_answer(std::string json) {
  io::HttpResponse response = json_answer(std::move(json));
  response.add_header("Cache-Control", "no-store");
  return response;
}

}  // namespace

std::expected<RecordRequest, ApiError> parse_record_request(const io::HttpRequest& /*request*/,
                                                            const HttpTarget& target) {
  RecordRequest parsed{.only_events = target.path == "/record/events"};
  for (const QueryParameter& parameter : target.parameters) {
    const auto& [text, name, value] = parameter;
    if (name != "since" && name != "until")
      return std::unexpected(unknown_parameter(parameter, "a request for the record"));
    const auto time_ms = parse_number(value);
    if (!time_ms)
      return std::unexpected(bad_parameter(name + " must be a Unix time in milliseconds"));
    (name == "since" ? parsed.period.from_ms : parsed.period.until_ms) = *time_ms;
  }
  if (parsed.period.from_ms > parsed.period.until_ms)
    return std::unexpected(bad_parameter("since must not be after until"));
  return parsed;
}

io::HttpResponse render_record(std::expected<RecordDownload, ApiError> download) {
  if (!download) return render_error(download.error(), ErrorStyle::kJson);
  io::HttpResponse response;
  response.add_header("Content-Type", "application/octet-stream");
  response.add_header("Cache-Control", "no-store");
  if (download->bytes == 0) return response;
  response.parts_bytes = download->bytes;
  response.body = std::move(download->parts);
  return response;
}

io::HttpResponse render_record(const std::expected<RecordedEvents, ApiError>& page) {
  if (!page) return render_error(page.error(), ErrorStyle::kJson);
  std::string json = "{\"events\":[" + page->list + "],";
  append_number(json, "dropped", page->dropped);
  json.append(",\"next\":").append(page->next_ms ? std::to_string(*page->next_ms) : "null");
  json.append(",\"recorded\":").append(page->recorded ? "true}" : "false}");
  return record_json_answer(std::move(json));
}

std::expected<HistoryRequest, ApiError> parse_history_request(const io::HttpRequest& /*request*/,
                                                              const HttpTarget& target) {
  const std::string period = target.parameters.empty() ? "1h" : target.parameters[0].value;
  if (period == "1h") return HistoryRequest{std::chrono::hours(1)};
  if (period == "1d") return HistoryRequest{std::chrono::hours(24)};
  if (period == "3d") return HistoryRequest{std::chrono::hours(72)};
  return std::unexpected(bad_parameter("period must be 1h, 1d or 3d"));
}

io::HttpResponse render_history(std::expected<std::string, ApiError> body) {
  if (!body) return render_error(body.error(), ErrorStyle::kJson);
  return record_json_answer(*std::move(body));
}

}  // namespace anchor::server
