#include "server/diagnosis/queries/stored_record.h"

#include <algorithm>
#include <utility>

#include "io/diagnosis/incidents/chart_data.h"
#include "io/diagnosis/incidents/incident.h"
#include "io/diagnosis/incidents/symptoms.h"
#include "io/diagnosis/record/record_blocks.h"
#include "io/diagnosis/record/record_files.h"
#include "io/diagnosis/record/record_reader.h"

namespace anchor::server {
namespace {

// Maximum number of samples, and of events, in a condensed record.
constexpr std::size_t kCondensedItems = 4000;

record::Record record_in_blocks(std::string_view blocks, record::ReadOptions options) {
  record::RecordReader reader(std::move(options));
  reader.feed(blocks);
  return std::move(reader).finish();
}

// A storm of elections must not push out the first incident.
void keep_first_changes(record::Record& record, std::size_t count) {
  std::size_t room = count;
  for (record::Run& run : record.runs) {
    const std::size_t kept = std::min(room, run.leader_changes.size());
    record.dropped_events += run.leader_changes.size() - kept;
    run.leader_changes.resize(kept);
    room -= kept;
  }
  // Each run needs a block of its own. The middle of a crash loop tells the least.
  const auto at_each_end = static_cast<std::ptrdiff_t>(count / 16);
  if (std::ssize(record.runs) > 2 * at_each_end)
    record.runs.erase(record.runs.begin() + at_each_end, record.runs.end() - at_each_end);
}

}  // namespace

Result<std::vector<RecordSource::Extent>> StoredRecord::extents(record::Period period) const {
  std::vector<Extent> found;
  for (const record::RecordFile& file : record::files_of_period(directory_, period))
    found.push_back({file.path, file.bytes});
  if (found.empty()) return found;
  auto newest = TRY(record::read_record_file(found.back().path));
  found.back().bytes = newest.size();
  found.back().content = std::move(newest);
  return found;
}

Result<std::uint64_t> StoredRecord::visit_events(
    const record::Period& period, const std::function<void(const record::Event&)>& visit) const {
  std::uint64_t dropped = 0;
  for (const record::RecordFile& file : record::list_record_files(directory_)) {
    if (!record::period_of_packed(file).value_or(period).overlaps(period)) continue;
    const auto blocks = record::read_record_file(file.path);
    // The file may have expired meanwhile.
    if (!blocks && blocks.error().kind == Error::Kind::kMissing) continue;
    if (!blocks) return std::unexpected(blocks.error());
    const record::Record part =
        record_in_blocks(*blocks, {.period = period, .most_samples = 0, .most_events = SIZE_MAX});
    dropped += part.dropped_events;
    for (const record::Run& run : part.runs) std::ranges::for_each(run.events, std::cref(visit));
  }
  return dropped;
}

Result<std::string> StoredRecord::packed(record::Period period) const {
  auto condensed = record::read_directory(directory_, {.period = period,
                                                       .symptoms = incidents::symptoms_of,
                                                       .most_samples = kCondensedItems,
                                                       .most_events = kCondensedItems,
                                                       .thins_events = true,
                                                       .wants_event = incidents::is_evidence});
  if (!condensed) return std::unexpected(condensed.error());
  // The rules read no texts.
  for (record::Run& run : condensed->runs) {
    run.verdicts.clear();
    for (record::Event& event : run.events) event.json.clear();
  }
  for (std::size_t items = kCondensedItems; items >= 100; items /= 2) {
    keep_first_changes(*condensed, items);
    std::string blocks = record::encode_record(*condensed);
    if (blocks.size() <= kPackedBytes) return blocks;
    condensed = record_in_blocks(blocks, {.most_samples = items / 2, .most_events = items / 2});
  }
  return failure("the record cannot be condensed");
}

io::Json StoredRecord::history(const std::map<std::string, std::string>& packed,
                               record::Period period) const {
  std::vector<record::Record> records;
  for (const auto& [member, blocks] : packed) {
    records.push_back(record_in_blocks(
        blocks, {.most_samples = kCondensedItems, .most_events = kCondensedItems}));
    records.back().member = member;
  }
  const incidents::Findings findings = incidents::find_incidents(records, period);
  io::Json json{{"incidents", io::Json::array()}, {"notes", findings.notes}};
  for (const incidents::Incident& incident : findings.incidents)
    json["incidents"].push_back(incidents::json_of(incident));
  json["charts"] = incidents::chart_data(records, period);
  return json;
}

}  // namespace anchor::server
