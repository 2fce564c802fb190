#include "server/options/version.h"

#include <capnp/common.h>
#include <llhttp.h>
#include <lmdb.h>
#include <spdlog/version.h>
#include <uv.h>

#include "core/base/program_version.h"

namespace anchor::server {

std::string version_text() {
  const auto dotted = [](int major, int minor, int patch) {
    return std::to_string(major) + "." + std::to_string(minor) + "." + std::to_string(patch);
  };
  const std::string commit(program_commit().empty() ? "unknown" : program_commit());
  return "anchor " + std::string(program_version()) + "\n" + "libuv " + uv_version_string() + "\n" +
         "capnproto " + dotted(CAPNP_VERSION_MAJOR, CAPNP_VERSION_MINOR, CAPNP_VERSION_MICRO) +
         "\n" + mdb_version(nullptr, nullptr, nullptr) + "\n" + "llhttp " +
         dotted(LLHTTP_VERSION_MAJOR, LLHTTP_VERSION_MINOR, LLHTTP_VERSION_PATCH) + "\n" +
         "spdlog " + dotted(SPDLOG_VER_MAJOR, SPDLOG_VER_MINOR, SPDLOG_VER_PATCH) + "\n" +
         "commit " + commit + "\n";
}

}  // namespace anchor::server
