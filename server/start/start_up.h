#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/start/start_plan.h"
#include "io/import/etcd_holdings.h"
#include "io/storage/damaged_directory.h"
#include "io/storage/data_directory.h"
#include "io/storage/log_store.h"
#include "server/access/certificate_files.h"
#include "server/options/options.h"

namespace anchor::server {

// How a server begins: the end of its plan (core/start/start_plan.h), with the data for that.
struct ResumeMember {
  io::OpenedLogStore opened;
  // The other members may know another address.
  bool may_have_moved = true;
  // The last commit was incomplete, and there is no other member to ask.
  bool has_dropped_commit = false;
};
struct ResumeCopy : start::ResumeCopy {
  ResumeMember member;
};
struct RepairMember {
  std::unique_ptr<io::DamagedDirectory> directory;
  std::string cause;
};
struct TakeOver : start::TakeOver {
  std::unique_ptr<io::EtcdMemberData> data;
};
struct ForceCluster {
  std::unique_ptr<storage::Salvaged> data;
};
using Beginning = std::variant<ResumeMember, ResumeCopy, start::Create, start::Join, RepairMember,
                               TakeOver, ForceCluster>;

struct StartUp {
  io::DataDirectory directory;
  Beginning beginning;
  // The id in the data directory, or else in the options.
  std::string id;
  CertificateFiles certificates;
  std::vector<start::MemberStep> member_steps;
  // The last commit of raft.db had failed, and the plan has completed it.
  bool failed_commit = false;
};

// Locks the data directory, and carries out its plan. The error says why the server cannot start.
std::expected<StartUp, Exit> start_up(const Options& options);

// Returns why start_up(), listening or a takeover would fail, as far as that is known without a
// change in the directory and without other servers. A server may be running there.
std::optional<Exit> check_start(const Options& options);

// Begins to join the cluster of the peers: stores the token by which its members will know this
// server. Requires: the directory is empty.
std::expected<start::Join, Exit> begin_joining(const Options& options,
                                               const io::DataDirectory& directory);

}  // namespace anchor::server
