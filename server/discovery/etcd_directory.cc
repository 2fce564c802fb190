#include "server/discovery/etcd_directory.h"

#include <filesystem>
#include <system_error>

namespace anchor::server {

std::optional<std::string> refuse_etcd_directory(const Options& options) {
  const auto has = [&options](const char* name) {
    std::error_code unknown;
    const auto type =
        std::filesystem::status(std::filesystem::path(options.dir) / name, unknown).type();
    // A directory that cannot be searched fails later, with the cause.
    return type != std::filesystem::file_type::not_found &&
           type != std::filesystem::file_type::none;
  };
  if (!has("member") || has("raft.db")) return std::nullopt;
  return options.dir +
         " holds the data of an etcd, and was left as it is. To move the data to anchor:\n"
         "  1. With etcd running, stop the programs that write to it.\n"
         "  2. Run 'etcdctl snapshot save etcd.db'. Then stop all members, and move their "
         "directories aside.\n"
         "  3. On one machine only, run 'anchorctl import etcd.db --into " +
         options.dir + " --id " + options.id + " --advertise " + options.advertise +
         " --http-advertise " + options.http_advertise +
         "', and start anchor there.\n"
         "  4. Join the others with empty directories: 'etcdctl member add', then start each with "
         "--initial-cluster-state=existing.\n"
         "See docs/operate/in-place-of-etcd.md";
}

}  // namespace anchor::server
