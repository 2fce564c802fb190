#include "tests/cluster/harness/file_damage.h"

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <functional>

#include "core/base/assert.h"
#include "io/storage/file.h"

namespace anchor::cluster {

std::string contents_of_file(const std::string& path) {
  return std::string(io::read_file(path).value().value_or(Bytes()).text());
}

void flip_bit(const std::string& path, std::uint64_t bit) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  const auto at = static_cast<std::streamoff>(bit / 8);
  const int byte = file.seekg(at).get();
  ANCHOR_ASSERT(file.seekp(at).put(static_cast<char>(byte ^ 1 << bit % 8)).good(), path);
}

bool flip_in_text(const std::string& path, std::string_view text) {
  const std::string bytes = contents_of_file(path);
  for (auto at = bytes.find(text); at != std::string::npos; at = bytes.find(text, at + 1))
    flip_bit(path, 8 * at);
  return bytes.contains(text);
}

std::vector<std::string> snapshots_in(const std::string& directory) {
  std::vector<std::string> paths;
  for (const auto& file : std::filesystem::directory_iterator(directory + "/snapshots")) {
    if (file.path().extension() == ".snap") paths.push_back(file.path());
  }
  std::ranges::sort(paths, std::greater(),
                    [](const std::filesystem::path& path) { return std::stoull(path.filename()); });
  return paths;
}

std::vector<WrittenCommit> commits_in(const std::string& path) {
  // The end of a commit's header (docs/reference/data-format.md).
  struct {
    std::uint64_t number;
    std::uint32_t offset;
    std::uint32_t item_bytes;
  } fields{};
  const std::string bytes = contents_of_file(path);
  std::vector<WrittenCommit> commits;
  for (std::size_t at = 0; at + 4096 <= bytes.size(); at += 4096) {
    // A stamped commit has a stamp, and then two equal headers.
    const std::string header = bytes.substr(at + 8, 48);
    const bool stamped = header == bytes.substr(at + 56, 48) && header != std::string(48, '\0');
    std::memcpy(&fields, bytes.data() + at + (stamped ? 24 : 16), sizeof(fields));
    if (fields.offset != at) continue;
    const std::size_t size = (stamped ? 96 : 32) + std::size_t{fields.item_bytes};
    commits.push_back({fields.number, at, stamped ? size + 8 + (size - 1) / 496 * 16 : size});
  }
  std::ranges::sort(commits, std::greater(), &WrittenCommit::number);
  return commits;
}

}  // namespace anchor::cluster
