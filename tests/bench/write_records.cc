// bench_write_records DIRECTORY: writes three days of five busy members into DIRECTORY/node1 and so
// on. One member stands still in each hour.

#include <filesystem>
#include <iostream>

#include "io/diagnosis/record/record_writer.h"
#include "tests/io/busy_record.h"

int main(int argc, char** argv) {
  namespace record = anchor::record;
  if (argc != 2) {
    std::cerr << "usage: bench_write_records DIRECTORY\n";
    return 2;
  }
  for (int number = 1; number <= 5; ++number) {
    const std::string name = "node" + std::to_string(number);
    const std::string directory = argv[1] + ("/" + name);
    std::filesystem::create_directories(directory);
    record::BusyMember member(number);
    record::RecordWriter writer(directory, 64 << 20, name,
                                {.started_ms = record::BusyMember::kStartMs});
    for (int file = 0; file < 72 * 6; ++file) {
      record::Record news = member.next(600);
      if (file % 30 == number * 6 - 1) news.runs[0].samples[100]["standstill_us"] = 900'000;
      if (const auto added = writer.add(std::move(news)); !added) {
        std::cerr << added.error().message << '\n';
        return 1;
      }
    }
  }
}
