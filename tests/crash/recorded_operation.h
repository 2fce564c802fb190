#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <string_view>

// The contract between the preloaded recorder and the program `crash`.
namespace anchor::crash {

// The environment variable with the server's data directory.
inline constexpr std::string_view kDirectoryVariable = "CRASH_DATA_DIRECTORY";
// The recorder appends to the file whose path is the data directory's with this suffix.
inline constexpr std::string_view kRecordingSuffix = ".recording";
// If the file with this suffix holds "VERB END", the recorder empties it and kills its process
// after the next operation with that verb on a path with that end. A SIGKILL from outside could
// separate an operation from its record.
inline constexpr std::string_view kKillSuffix = ".kill";

enum class Operation : std::uint32_t {
  kStart,  // of a process
  kCreate,
  kMakeDirectory,
  kRename,  // the data is the new path
  kRemove,
  kWrite,
  kSyncedWrite,  // through O_DSYNC; durable with the thread's next kSyncEnd
  kResize,       // the offset is the new size
  kSyncFile,     // the beginning of the sync
  kSyncDirectory,
  kSyncEnd,
  kSend,  // to a socket
};

constexpr std::string_view verb_of(Operation operation) {
  constexpr auto kVerbs = std::to_array<std::string_view>({"start", "create", "mkdir", "rename",
                                                           "remove", "write", "O_DSYNC", "resize",
                                                           "fdatasync", "fsync", "synced", "send"});
  return kVerbs.at(static_cast<std::size_t>(operation));
}

constexpr bool changes_names(Operation operation) {
  return operation >= Operation::kCreate && operation <= Operation::kRemove;
}

// Returns the nanoseconds of CLOCK_MONOTONIC_RAW, which all processes share.
inline std::uint64_t recording_time() {
  // Unlike the test's clock (test_clock.h), this one is the same in the servers and in the test.
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC_RAW, &now);
  return static_cast<std::uint64_t>(now.tv_sec * 1'000'000'000 + now.tv_nsec);
}

// A record is this header, a path and data. Paths are relative to the data directory's parent,
// whose own path is empty.
struct RecordHeader {
  // A send has the time before its system call, and kSyncEnd the time after.
  std::uint64_t time = 0;
  Operation operation = Operation::kStart;
  std::uint32_t thread = 0;
  std::uint64_t inode = 0;  // of the file or socket
  std::uint64_t offset = 0;
  std::uint32_t path_bytes = 0;
  std::uint32_t data_bytes = 0;
};

}  // namespace anchor::crash
