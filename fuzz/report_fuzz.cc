// Reads the input as a server's record, as the contents of one of its blocks, and as a file for a
// bug report. Whatever is accepted must give a report.

#include <sstream>

#include "cli/incidents/bug_report_file.h"
#include "cli/incidents/incident_page.h"
#include "core/base/assert.h"
#include "io/diagnosis/incidents/incident.h"
#include "io/diagnosis/incidents/symptoms.h"
#include "io/diagnosis/record/record_blocks.h"
#include "io/diagnosis/record/record_reader.h"

namespace anchor {
namespace {

void check_report(std::span<const record::Record> records, record::Period period) {
  const incidents::Findings findings = incidents::find_incidents(records, period);
  ANCHOR_ASSERT(!cli::incident_page(records, findings, period).empty());
}

void check_blocks(std::string_view bytes) {
  record::RecordReader reader(
      {.symptoms = incidents::symptoms_of, .metrics = true, .most_samples = 64});
  reader.feed(bytes);
  const record::Record read = std::move(reader).finish();
  if (read.runs.empty()) return;
  check_report({&read, 1}, {read.runs[0].started_ms, read.runs[0].last_ms + 1});
  // A start stores the newest file again.
  ANCHOR_ASSERT(!record::encode_record(read).empty());
}

}  // namespace
}  // namespace anchor

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string input(data, data + size);
  anchor::check_blocks(input);
  anchor::check_blocks(anchor::record::block_of(input, {0, 0}));
  std::istringstream file(input);
  if (const auto evidence = anchor::cli::read_bug_report(file))
    anchor::check_report(evidence->records, evidence->period);
  return 0;
}
