#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/import/bolt.h"
#include "io/import/key_set.h"

namespace anchor::cli {

// Reading the data of the Go implementation of anchor.

// The files of one server, each a MappedFile. The snapshot's files are empty if it has none.
struct GoFiles {
  std::string name;
  io::Bolt database;
  std::string_view snapshot_meta{};
  std::string_view snapshot_data{};
};

// What the user knows about the cluster, whose files may not list its members.
struct GoCluster {
  std::optional<std::uint64_t> voters{};
  // Maps a server's second name, an id or an address, to its first.
  std::map<std::string, std::string> aliases{};
};

// Applies the newest log as far as a majority may have held it, and notes what was assumed. The
// files have no commit index. Requires: at least one server.
Result<void> read_go_servers(const std::vector<GoFiles>& servers, const GoCluster& cluster,
                             io::KeySet& keys);

}  // namespace anchor::cli
