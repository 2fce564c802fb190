#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "core/discovery/takeover.h"
#include "io/import/etcd_holdings.h"
#include "io/storage/data_directory.h"
#include "io/storage/log_store.h"
#include "server/options/options.h"

// The rules for etcd's folder "member" in a data directory (docs/operate/in-place-of-etcd.md).
// Errors have the cause and the next step.
namespace anchor::server {

// The server takes the directory over from etcd.
struct TakeOver {
  std::unique_ptr<io::EtcdMemberData> data;
  Takeover::Options options;
  // The plan for which an earlier start has marked the directory.
  std::optional<TakeoverPlan> marked;
  bool ignores_force = false;  // of --force-new-cluster
};

// Returns whether the folder exists, and has a file.
bool has_etcd_files(const Options& options);
// Returns what to take over; nullopt if the start goes on as without etcd. Changes nothing.
Result<std::optional<TakeOver>> inspect_etcd_directory(const Options& options);

// Stores the plan that this server has accepted; nullopt removes the mark.
Result<void> store_mark(const io::DataDirectory& directory, const EtcdHoldings& holdings,
                        const std::optional<TakeoverPlan>& plan);
// Makes the directory that of the source. Requires: all other voters have marked theirs.
Result<io::OpenedLogStore> store_source(const Options& options, const io::DataDirectory& directory,
                                        std::unique_ptr<io::EtcdMemberData> data,
                                        const TakeoverPlan& plan);

// Gives the folder its final mark, if there is a folder. Call when the server has left etcd for
// good.
Result<void> mark_etcd_data(const Options& options, const io::DataDirectory& directory);
// Does the same, but with etcd's command line it also creates a missing folder. Call before a
// member sends its first message.
Result<void> keep_etcd_out(const Options& options, const io::DataDirectory& directory);
// Returns a warning if a member's directory has a folder of etcd that this start ignores.
std::optional<std::string> ignored_etcd_folder(const Options& options);

}  // namespace anchor::server
