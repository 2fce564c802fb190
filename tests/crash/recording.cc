#include "tests/crash/recording.h"

#include <sys/mman.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <span>
#include <utility>

#include "core/base/hash.h"
#include "io/storage/file.h"
#include "tests/core/base/sample_values.h"

namespace anchor::crash {
namespace {

// Returns the last part of the path, with "N" for each number.
std::string kind_of_file(std::string_view path) {
  if (!path.contains('/')) return path.empty() ? ".." : ".";
  std::string kind;
  for (const char letter : path.substr(path.rfind('/') + 1)) {
    if (std::isdigit(static_cast<unsigned char>(letter)) == 0) {
      kind += letter;
    } else if (!kind.ends_with('N')) {
      kind += 'N';
    }
  }
  return kind;
}

// Sets Event::site. Requires: the events are those of one server.
void name_sites(std::span<Event> events) {
  struct Thread {
    std::map<std::string_view, std::string> unsynced_change;  // the last one in each directory
    std::string site;
  };
  std::map<std::uint32_t, Thread> threads;
  // Events before the first process only describe the files that it has found.
  const auto start = std::ranges::find(events, Operation::kStart, &Event::operation);
  for (Event& event : std::span(start, events.end())) {
    if (event.operation == Operation::kStart) threads.clear();
    if (event.operation == Operation::kSend) continue;
    Thread& thread = threads[event.thread];
    const std::string action =
        std::string(verb_of(event.operation)) + " " + kind_of_file(event.path);
    if (changes_names(event.operation)) {
      thread.unsynced_change[parent_of(event.path)] = action;
      if (event.operation == Operation::kRename)
        thread.unsynced_change[parent_of(event.data)] = action;
    } else if (event.operation == Operation::kSyncDirectory) {
      const std::string change = std::exchange(thread.unsynced_change[event.path], {});
      thread.site = action + "/ after " + (change.empty() ? "no change" : change);
    } else if (event.operation == Operation::kSyncEnd) {
      event.site = thread.site;
    } else {
      // The synchronous writes that fill a new file are apart from those that commit to it.
      const bool is_new =
          event.operation == Operation::kSyncedWrite &&
          thread.unsynced_change[parent_of(event.path)] == "create " + kind_of_file(event.path);
      thread.site = is_new ? action + " after create" : action;
    }
  }
}

// Returns the events that answer with 200, by the answer's ETag.
std::map<std::string_view, std::size_t> answers_by_tag(const std::vector<Event>& events) {
  constexpr std::string_view kHeader = "\r\nETag: ";
  std::map<std::string_view, std::size_t> answers;
  for (std::size_t i = 0; i < events.size(); ++i) {
    const std::string_view data = events[i].data;
    if (events[i].operation != Operation::kSend || !data.starts_with("HTTP/1.1 200")) continue;
    const std::size_t at = data.find(kHeader);
    if (at == std::string_view::npos) continue;
    const std::string_view rest = data.substr(at + kHeader.size());
    answers.emplace(rest.substr(0, rest.find('\r')), i);
  }
  return answers;
}

}  // namespace

std::string value_of(const std::string& key, std::size_t size) {
  const std::uint64_t seed = hash_bytes(as_bytes(key));
  return key.starts_with("random-") ? random_value(size, seed) : json_value(size, seed);
}

std::string describe(const Event& event) {
  std::string text = std::string(verb_of(event.operation)) + " " + std::string(event.path);
  if (event.operation == Operation::kRename) return text + " to " + std::string(event.data);
  if (event.operation == Operation::kResize) return text + " to " + std::to_string(event.offset);
  if (event.operation == Operation::kSyncEnd) return text + " (" + event.site + ")";
  if (event.data.empty()) return text;
  return text + ": " + std::to_string(event.data.size()) + " bytes at " +
         std::to_string(event.offset);
}

std::string_view parent_of(std::string_view path) {
  return path.contains('/') ? path.substr(0, path.rfind('/')) : std::string_view();
}

Result<Recording> Recording::load(const std::string& directory) {
  Recording recording;
  for (std::size_t server = 0; server < kServers.size(); ++server) {
    const std::string path = directory + "/" + kServers[server] + std::string(kRecordingSuffix);
    if (server > 0 && !std::filesystem::exists(path)) break;
    if (auto read = recording.read_events(path, server); !read)
      return std::unexpected(read.error());
  }
  std::ranges::stable_sort(recording.events_, {}, &Event::time);
  if (auto read = recording.read_notes(directory + "/" + std::string(kNotesFile)); !read)
    return std::unexpected(read.error());
  return recording;
}

const std::string& Recording::phase_at(std::size_t moment) const {
  return std::prev(phases_.upper_bound(moment))->second;
}

std::map<std::string, std::size_t> Recording::sites() const {
  std::map<std::string, std::size_t> sites;
  for (std::size_t moment = 0; moment < events_.size(); ++moment) {
    if (!events_[moment].site.empty()) sites.emplace(events_[moment].site, moment);
  }
  return sites;
}

// Maps the file, because a copy in memory would slow down the fork for each image.
Result<void> Recording::read_events(const std::string& path, std::size_t server) {
  const Result<io::File> file = io::File::open(path, O_RDONLY);
  if (!file) return std::unexpected(file.error());
  const std::size_t size = file->size_bytes().value_or(0);
  void* mapped = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, file->descriptor(), 0);
  if (mapped == MAP_FAILED) return std::unexpected(io::system_error("cannot map " + path, errno));
  mapped_files_.emplace_back(mapped, [size](void* address) { ::munmap(address, size); });

  const std::size_t first = events_.size();
  for (std::string_view rest(static_cast<const char*>(mapped), size); !rest.empty();) {
    RecordHeader header;
    std::memcpy(static_cast<void*>(&header), rest.data(), std::min(sizeof(header), rest.size()));
    const std::size_t record_bytes = sizeof(header) + header.path_bytes + header.data_bytes;
    if (record_bytes > rest.size() || header.operation > Operation::kSend)
      return failure(path + " is damaged or truncated");
    events_.push_back({.operation = header.operation,
                       .path = rest.substr(sizeof(header), header.path_bytes),
                       .inode = header.inode,
                       .offset = header.offset,
                       .data = rest.substr(sizeof(header) + header.path_bytes, header.data_bytes),
                       .thread = header.thread,
                       .time = header.time,
                       .server = server});
    rest.remove_prefix(record_bytes);
  }
  name_sites(std::span(events_).subspan(first));
  return {};
}

Result<void> Recording::read_notes(const std::string& path) {
  std::ifstream notes(path);
  if (!notes) return failure("cannot read " + path);
  const auto answers = answers_by_tag(events_);
  for (std::string kind; notes >> kind;) {
    if (kind == "phase") {
      std::uint64_t time = 0;
      notes >> time >> std::ws;
      const auto first = std::ranges::lower_bound(events_, time, {}, &Event::time);
      std::getline(notes, phases_[first - events_.begin()]);
      continue;
    }
    if (kind == "had") {
      AcknowledgedWrite& write = writes_.emplace_back();
      notes >> std::quoted(write.key) >> std::quoted(write.value);
      continue;
    }
    std::string key;
    std::string tag;
    std::size_t size = 0;
    notes >> key >> size >> tag;
    const auto answer = answers.find(tag);
    if (answer == answers.end()) return failure("the recording lacks the answer for key " + key);
    writes_.push_back({key, value_of(key, size), answer->second});
  }
  std::ranges::sort(writes_, {}, &AcknowledgedWrite::event);
  return {};
}

}  // namespace anchor::crash
