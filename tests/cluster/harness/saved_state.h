#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>

#include "core/storage/snapshot_codec.h"
#include "io/storage/file.h"
#include "tests/cluster/harness/test_node.h"

// Shows how a server stores its values, which clients cannot see.
namespace anchor::cluster {

// Makes the server save a snapshot, and returns its state; nullopt if the server is busy with
// another.
inline std::optional<kv::Store> saved_state(const Node& node) {
  const auto answer = node.request(io::HttpMethod::kPost, "/snapshot");
  if (!answer || answer->status != 200) return std::nullopt;
  std::map<std::uint64_t, std::string> paths;
  for (const auto& entry :
       std::filesystem::directory_iterator(node.data_directory() + "/snapshots")) {
    if (entry.path().extension() == ".snap")
      paths[std::stoull(entry.path().filename())] = entry.path();
  }
  if (paths.empty()) return std::nullopt;
  const auto file = io::read_file(paths.rbegin()->second).value_or(std::nullopt);
  storage::SnapshotReader reader;
  if (!file || !reader.take(file->view())) return std::nullopt;
  Result<storage::Snapshot> snapshot = reader.finish();
  if (!snapshot) return std::nullopt;
  return std::move(snapshot->store);
}

// Waits until the condition holds for the server's kv::Compression.
bool compression_becomes(const Node& node, const auto& condition) {
  return eventually([&] {
    test_clock::pass(200ms);
    const std::optional<kv::Store> store = saved_state(node);
    return store && condition(store->compression());
  });
}

}  // namespace anchor::cluster
