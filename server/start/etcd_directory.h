#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "core/start/start_plan.h"
#include "io/import/etcd_holdings.h"
#include "io/storage/data_directory.h"
#include "io/storage/log_store.h"
#include "server/options/options.h"

// Reads and marks etcd's folder "member" in a data directory (docs/operate/in-place-of-etcd.md).
namespace anchor::server {

std::filesystem::path etcd_folder_in(const std::string& directory);
// Returns nullopt if the folder does not exist, or has no file.
std::optional<start::EtcdFolder> read_etcd_folder(const std::string& directory);
// Also measures whether the data fits this server.
start::EtcdData summary_of(const io::EtcdMemberData& data, const Options& options);
bool does_etcd_run(const std::string& directory);

// Stores the plan that this server has accepted; nullopt removes the mark.
Result<void> store_mark(const io::DataDirectory& directory, const EtcdHoldings& holdings,
                        const std::optional<TakeoverPlan>& plan);
// Makes the directory that of the source. Requires: all other voters have marked theirs.
Result<io::OpenedLogStore> store_source(const Options& options, const io::DataDirectory& directory,
                                        std::unique_ptr<io::EtcdMemberData> data,
                                        const TakeoverPlan& plan, std::uint64_t highest_level);

// Gives the folder its final mark, if there is a folder. Call when the server has left etcd for
// good.
Result<void> mark_etcd_data(const Options& options, const io::DataDirectory& directory);
// Does the same, but with etcd's command line it also creates a missing folder. Call before a
// member sends its first message.
Result<void> keep_etcd_out(const Options& options, const io::DataDirectory& directory);
// Returns a warning if a member's directory has a folder of etcd that this start ignores.
std::optional<std::string> ignored_etcd_folder(const Options& options);

}  // namespace anchor::server
