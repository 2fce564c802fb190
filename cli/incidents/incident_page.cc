#include "cli/incidents/incident_page.h"

#include "io/diagnosis/incidents/chart_data.h"

namespace anchor::cli {

std::string incident_page(std::span<const record::Record> records,
                          const incidents::Findings& findings, record::Period period) {
  io::Json data{{"from_ms", period.from_ms},
                {"until_ms", period.until_ms},
                {"notes", findings.notes},
                {"incidents", io::Json::array()}};
  for (const incidents::Incident& incident : findings.incidents)
    data["incidents"].push_back(incidents::json_of(incident));
  data["charts"] = incidents::chart_data(records, period);
  // Without "<", no text can end the element that holds the data.
  std::string json;
  for (const char each : data.dump(-1, ' ', false, io::Json::error_handler_t::replace))
    json += each == '<' ? "\\u003c" : std::string_view(&each, 1);
  constexpr std::string_view kPlace = "{data}";
  std::string page(incident_page_template());
  return page.replace(page.find(kPlace), kPlace.size(), json);
}

}  // namespace anchor::cli
