#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "core/start/start_plan.h"
#include "io/import/etcd_holdings.h"
#include "io/storage/damaged_directory.h"
#include "io/storage/log_store.h"
#include "server/options/options.h"

namespace anchor::server {

// What a data directory holds, with the data behind the summaries in `contents`.
struct DirectoryReading {
  start::Contents contents{};
  io::LmdbFileFound database{};
  // At most one of these is set, since each may fill the memory.
  std::optional<io::LoadedMember> member{};
  std::unique_ptr<io::DamagedDirectory> damaged{};
  std::unique_ptr<storage::Salvaged> salvaged{};
  std::unique_ptr<io::EtcdMemberData> etcd_data{};
};

enum class DirectoryUse : std::uint8_t {
  kByOthers,
  kLocked,
  kMetaPagesRewritten,  // and locked
};

// Reads the directory, and changes nothing. Loads the data that the plan needs, unless another
// process uses the directory.
DirectoryReading read_directory(const Options& options, DirectoryUse use);

start::Options start_options(const Options& options);

}  // namespace anchor::server
