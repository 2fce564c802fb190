#include "cli/incidents/incident_text.h"

#include <array>
#include <utility>

#include "cli/backup/typed_time.h"
#include "cli/command/escapes.h"

namespace anchor::cli {
namespace {

struct DayAndTime {
  std::string day;  // with the zone, which changes with summer time
  std::string time;
};

DayAndTime day_and_time(std::uint64_t time_ms) {
  const std::string text = backup::local_time_text(time_ms);
  const std::size_t date_size = text.find('T');
  const std::string zone = text.substr(date_size + 9);
  return {text.substr(0, date_size) + " (UTC" + (zone == "Z" ? "" : zone) + ")",
          text.substr(date_size + 1, 8)};
}

std::string report_heading(const Evidence& evidence, std::size_t incidents) {
  std::string members;
  for (const record::Record& record : evidence.records)
    members += (members.empty() ? "" : ", ") + printable(record.member);
  return (incidents == 0 ? "no" : std::to_string(incidents)) +
         (incidents == 1 ? " incident" : " incidents") + " from " +
         backup::local_time_text(evidence.period.from_ms) + " to " +
         backup::local_time_text(evidence.period.until_ms) +
         (members.empty()                ? ", but there are no records"
          : evidence.records.size() == 1 ? " in the record of "
                                         : " in the records of ") +
         members + "\n";
}

std::string missing_record_text(const MissingRecord& missing) {
  constexpr std::array kByWhy{" was not reached", " keeps no record",
                              " denied access to its record", " has no readable record"};
  return (missing.member.empty() ? "a server" : missing.member) +
         kByWhy.at(std::to_underlying(missing.why)) +
         (missing.cause.empty() ? "" : ": " + missing.cause);
}

}  // namespace

std::string missing_records_text(const Evidence& evidence) {
  std::string text;
  for (const MissingRecord& missing : evidence.missing)
    text += (text.empty() ? "" : "; ") + missing_record_text(missing);
  return text;
}

incidents::Findings findings_in(const Evidence& evidence) {
  incidents::Findings findings = incidents::find_incidents(evidence.records, evidence.period);
  std::vector<std::string> notes = evidence.notes;
  for (const MissingRecord& missing : evidence.missing)
    notes.push_back(missing_record_text(missing));
  findings.notes.insert(findings.notes.begin(), notes.begin(), notes.end());
  return findings;
}

std::string report_text(const Evidence& evidence, const incidents::Findings& findings) {
  std::string text = report_heading(evidence, findings.incidents.size());
  const auto add_detail = [&](const char* label, const std::string& line) {
    if (!line.empty()) text += std::string(10, ' ') + label + printable(line) + "\n";
  };
  std::string last_day;
  for (const incidents::Incident& incident : findings.incidents) {
    const auto [day, time] = day_and_time(incident.period.from_ms);
    if (std::exchange(last_day, day) != day) text += "\n" + day + "\n";
    text += time + "  " + printable(incident.effect) + "\n";
    for (const std::string& line : incident.evidence) add_detail("", line);
    add_detail("runbook: ", incident.runbook);
    add_detail("what if: ", incident.what_if);
  }
  if (!findings.notes.empty()) text += "\n";
  for (const std::string& note : findings.notes) text += "note: " + printable(note) + "\n";
  return text;
}

io::Json report_json(const Evidence& evidence, const incidents::Findings& findings) {
  io::Json json{{"from_ms", evidence.period.from_ms}, {"until_ms", evidence.period.until_ms},
                {"members", io::Json::array()},       {"missing", io::Json::array()},
                {"incidents", io::Json::array()},     {"notes", findings.notes}};
  for (const record::Record& record : evidence.records) json["members"].push_back(record.member);
  for (const MissingRecord& missing : evidence.missing) {
    json["missing"].push_back({{"member", missing.member}, {"text", missing_record_text(missing)}});
  }
  for (const incidents::Incident& incident : findings.incidents)
    json["incidents"].push_back(incidents::json_of(incident));
  return json;
}

}  // namespace anchor::cli
