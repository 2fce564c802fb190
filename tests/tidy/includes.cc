#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "tests/tidy/laws.h"

namespace anchor::tidy {
namespace {

using Folders = std::vector<std::string_view>;

// A part of the repository, and the other parts that it may include. In the list, a folder stands
// after its own subfolders.
struct Part {
  std::string_view folder;
  Folders may_include;
};

const Folders kCore{"core/base",    "core/wire",      "core/raft",  "core/kv",
                    "core/replica", "core/discovery", "core/codec", "core/storage",
                    "core/repair",  "core/etcd",      "core/start"};

Folders core_and(Folders others) {
  others.insert(others.end(), kCore.begin(), kCore.end());
  return others;
}

const std::vector<Part> kParts{
    {"core/base", {}},
    {"core/wire", {"core/base"}},
    {"core/raft", {"core/base"}},
    {"core/kv", {"core/base", "core/wire", "proto"}},
    {"core/replica", {"core/base", "core/raft", "core/kv"}},
    {"core/etcd", {"core/base", "core/kv", "core/replica"}},
    {"core/discovery", {"core/base", "core/raft", "core/kv"}},
    {"core/codec", {"core/base", "core/wire", "core/raft", "core/kv", "core/discovery", "proto"}},
    {"core/storage", {"core/base", "core/wire", "core/raft", "core/kv", "core/codec", "proto"}},
    {"core/repair",
     {"core/base", "core/wire", "core/raft", "core/kv", "core/codec", "core/storage", "proto"}},
    {"core/start",
     {"core/base", "core/raft", "core/kv", "core/discovery", "core/codec", "core/storage",
      "core/repair"}},
    {"proto", {}},
    {"sim", kCore},
    {"io", core_and({"proto"})},
    {"server", core_and({"io", "proto"})},
    {"cli", core_and({"proto", "io"})},
};

const Folders kLayered{"core/raft", "core/kv", "sim", "io", "cli", "server"};

// The folders of these larger parts, each with the others of the same part that it may include.
// Each names only earlier ones, so there is no cycle.
const std::vector<Part> kLayers{
    {"core/raft/types", {}},
    {"core/raft/upkeep", {"core/raft/types"}},
    {"core/raft", {"core/raft/types", "core/raft/upkeep"}},
    {"core/raft/inspect", {"core/raft", "core/raft/types", "core/raft/upkeep"}},

    {"core/kv/types", {}},
    {"core/kv/keys", {"core/kv/types"}},
    {"core/kv/tables", {"core/kv/keys", "core/kv/types"}},
    {"core/kv/users", {"core/kv/keys", "core/kv/tables", "core/kv/types"}},
    {"core/kv/commands", {"core/kv/keys", "core/kv/types", "core/kv/users"}},
    {"core/kv/store",
     {"core/kv/commands", "core/kv/keys", "core/kv/tables", "core/kv/types", "core/kv/users"}},

    {"sim/model", {}},
    {"sim/world", {}},
    {"sim/checks", {"sim/model", "sim/world"}},
    {"sim/actors", {"sim/checks", "sim/model", "sim/world"}},
    {"sim/trace", {"sim/actors", "sim/checks", "sim/world"}},
    {"sim/report", {"sim/actors", "sim/checks", "sim/trace", "sim/world"}},
    {"sim/search", {"sim/actors"}},
    {"sim/program", {"sim/actors", "sim/report", "sim/search", "sim/trace", "sim/world"}},

    {"io/system", {}},
    {"io/text", {}},
    {"io/loop", {}},
    {"io/compression", {}},
    {"io/net", {"io/loop"}},
    {"io/meters", {}},
    {"io/diagnosis/health", {"io/meters", "io/net", "io/system", "io/text"}},
    {"io/storage", {"io/diagnosis/health", "io/loop", "io/meters", "io/system"}},
    {"io/diagnosis/record", {"io/storage", "io/system"}},
    {"io/diagnosis/incidents", {"io/diagnosis/health", "io/diagnosis/record", "io/text"}},
    {"io/tls", {"io/net", "io/storage"}},
    {"io/etcd", {"io/tls"}},
    {"io/import",
     {"io/compression", "io/etcd", "io/net", "io/storage", "io/system", "io/text", "io/tls"}},
    {"io/peer", {"io/loop", "io/meters", "io/net", "io/tls"}},
    {"io/http", {"io/loop", "io/text"}},
    {"io/grpc", {"io/http", "io/loop"}},
    {"io/serving", {"io/grpc", "io/http", "io/loop", "io/net", "io/tls"}},

    {"cli/process", {}},
    {"cli/include/anchor", {}},
    {"cli/http", {"cli/include/anchor", "cli/process"}},
    {"cli/library", {"cli/http", "cli/include/anchor"}},
    {"cli/command", {"cli/http", "cli/process"}},
    {"cli/files", {"cli/command", "cli/process"}},
    {"cli/formats", {"cli/files", "cli/process"}},
    {"cli/snapshot", {"cli/command", "cli/files", "cli/formats", "cli/http"}},
    {"cli/object_store", {"cli/command", "cli/files", "cli/http"}},
    {"cli/backup", {"cli/command", "cli/files", "cli/formats", "cli/http", "cli/object_store"}},
    {"cli/agent", {"cli/backup", "cli/command", "cli/http", "cli/process", "cli/snapshot"}},
    {"cli/undo", {"cli/backup", "cli/command", "cli/http"}},
    {"cli/config", {"cli/command", "cli/formats", "cli/http", "cli/process"}},
    {"cli/bench", {"cli/command", "cli/http"}},
    {"cli/top", {"cli/command", "cli/http", "cli/process"}},
    {"cli/incidents", {"cli/backup", "cli/command", "cli/files", "cli/http", "cli/process"}},
    {"cli/verbs",
     {"cli/agent", "cli/backup", "cli/bench", "cli/command", "cli/config", "cli/files",
      "cli/formats", "cli/http", "cli/process", "cli/incidents", "cli/snapshot", "cli/top",
      "cli/undo"}},

    {"server/console", {}},
    {"server/options", {}},
    {"server/process", {"server/options"}},
    {"server/node", {"server/options", "server/process"}},
    {"server/requests", {"server/node", "server/options", "server/process"}},
    {"server/access", {"server/node", "server/options", "server/process", "server/requests"}},
    {"server/discovery", {"server/access", "server/node", "server/options", "server/process"}},
    {"server/start",
     {"server/access", "server/discovery", "server/node", "server/options", "server/process"}},
    {"server/streams", {"server/node", "server/process", "server/requests"}},
    {"server/diagnosis/queries", {"server/node", "server/process", "server/requests"}},
    {"server/api",
     {"server/access", "server/console", "server/diagnosis/queries", "server/node",
      "server/options", "server/process", "server/requests", "server/streams"}},
    {"server/etcd/messages", {"server/options", "server/requests"}},
    {"server/etcd/calls",
     {"server/etcd/messages", "server/node", "server/options", "server/process",
      "server/requests"}},
    {"server/etcd/handlers",
     {"server/access", "server/etcd/calls", "server/etcd/messages", "server/node", "server/options",
      "server/process"}},
    {"server/etcd/service",
     {"server/access", "server/etcd/handlers", "server/etcd/messages", "server/node",
      "server/options", "server/requests"}},
    {"server/routes",
     {"server/access", "server/api", "server/etcd/handlers", "server/etcd/service",
      "server/options", "server/process", "server/requests"}},
    {"server/diagnosis/polling", {"server/access", "server/api", "server/node"}},
    {"server/clients",
     {"server/access", "server/api", "server/diagnosis/polling", "server/diagnosis/queries",
      "server/etcd/messages", "server/etcd/service", "server/node", "server/options",
      "server/process", "server/requests", "server/routes", "server/streams"}},
    {"server/diagnosis/recorder",
     {"server/clients", "server/node", "server/options", "server/process", "server/routes"}},
};
// The only files outside of those folders. They may include all of them.
const std::vector<std::string_view> kWiring{
    "cli/main.cc",      "server/main.cc",  "server/program.cc",    "server/program.h",
    "server/server.cc", "server/server.h", "server/server_tls.cc", "server/server_tls.h"};
// The protocols of clients, which the folders below server/requests do not know.
const Folders kClientProtocols{"io/grpc", "io/http", "io/serving"};
const Folders kWithoutClients{"server/node", "server/options", "server/process"};

// A library, by the start of its headers' names, and the parts that may include it. The first match
// counts: `core` may use Cap'n Proto's data types, but not its RPC.
struct Library {
  std::string_view header;
  Folders users;
};

const std::vector<Library> kLibraries{
    {"<capnp/rpc", {"io"}},
    {"<capnp/ez-rpc", {}},
    {"<kj/async", {"io"}},
    {"<capnp/", {"core/wire", "core/kv", "core/codec", "core/storage", "proto", "io", "cli"}},
    {"<kj/", {"core/wire", "core/kv", "core/codec", "core/storage", "proto", "io", "cli"}},
    {"<zstd.h", {"core/kv", "io", "cli"}},
    {"<zdict.h", {"io"}},
    {"<lmdb.h", {"io"}},
    {"<llhttp.h", {"io"}},
    {"<nghttp2/", {"io"}},
    {"<openssl/", {"io", "cli"}},
    {"<uv.h", {"io", "server", "cli"}},
    {"<nlohmann/", {"io", "server", "cli", "sim"}},
    {"<google/protobuf/", {"server"}},
    {"<absl/", {"server"}},
    {"<prometheus/", {"server", "cli"}},
    {"<spdlog/", {"server"}},
    {"<toml++/", {"server", "cli"}},
    {"<CLI/", {"server", "cli", "sim"}},
    {"<curl/", {"cli"}},
    {"<sodium.h", {"cli"}},
    {"<pugixml.hpp", {"cli"}},
    {"<curses.h", {"cli"}},
    {"<unistr.h", {"cli"}},
    {"<uniwidth.h", {"cli"}},
    {"<gtest/", {}},
    {"<rapidcheck", {}},
    {"<benchmark/", {}},
    {"<yaml-cpp/", {"server"}},
};

bool contains(const Folders& folders, std::string_view folder) {
  return std::ranges::find(folders, folder) != folders.end();
}

// Returns null for tests and fuzz, which may include anything.
const Part* part_of(std::string_view path) {
  for (const Part& part : kParts) {
    if (path.starts_with(part.folder) && path.substr(part.folder.size()).starts_with('/')) {
      return &part;
    }
  }
  return nullptr;
}

// Returns null unless the file lies directly in a folder of kLayers.
const Part* layer_of(std::string_view path) {
  const auto found = std::ranges::find(kLayers, path.substr(0, path.rfind('/')), &Part::folder);
  return found == kLayers.end() ? nullptr : &*found;
}

// Returns why the file may not include a header of another layer, or "" if it may.
std::string layer_objection(std::string_view path, std::string_view header) {
  const Part* layer = layer_of(path);
  if (layer == nullptr) return {};
  const std::string_view included_path = header.substr(1, header.size() - 2);
  const std::string refusal = std::string(layer->folder) + " may not depend on ";
  if (contains(kWiring, included_path)) return refusal + std::string(included_path);
  const Part* included = layer_of(included_path);
  if (included == nullptr || included == layer) return {};
  // The order is checked too, so that no entry of the table can close a cycle.
  const bool allowed = part_of(path) == part_of(included_path)
                           ? included < layer && contains(layer->may_include, included->folder)
                           : !contains(kWithoutClients, layer->folder) ||
                                 !contains(kClientProtocols, included->folder);
  return allowed ? "" : refusal + std::string(included->folder);
}

// Returns why this part may not include this header, or "" if it may.
std::string objection(const Part& part, std::string_view header) {
  if (header.starts_with('<')) {
    for (const Library& library : kLibraries) {
      if (!header.starts_with(library.header)) continue;
      if (contains(library.users, part.folder)) return {};
      return std::string(part.folder) + " may not include " + std::string(header);
    }
    return {};
  }
  const Part* included = part_of(header.substr(1));
  if (included == nullptr) {
    return std::string(header) +
           " is not in a part of anchor; write the path from the root of the repository";
  }
  if (header == "\"proto/peer.capnp.h\"" && part.folder.starts_with("core")) {
    return "core may not include the RPC interfaces";
  }
  if (included == &part || contains(part.may_include, included->folder)) return {};
  return std::string(part.folder) + " may not depend on " + std::string(included->folder);
}

}  // namespace

std::string included_by(std::string_view code_line, std::string_view text_line) {
  const std::size_t hash = code_line.find_first_not_of(' ');
  if (hash == std::string_view::npos || code_line[hash] != '#') return {};
  const std::size_t word = code_line.find_first_not_of(' ', hash + 1);
  if (word == std::string_view::npos || !code_line.substr(word).starts_with("include")) return {};
  const std::size_t start = text_line.find_first_of("<\"", word);
  if (start == std::string_view::npos) return {};
  const char mark = text_line[start] == '<' ? '>' : '"';
  const std::size_t end = text_line.find(mark, start + 1);
  if (end == std::string_view::npos) return {};
  return std::string(text_line.substr(start, end - start + 1));
}

namespace {

// Checks that each source file includes its own header first. This proves that the header includes
// all that it uses.
void check_own_header(const Tree& tree, const Source& source, Findings& findings) {
  if (!source.path.ends_with(".cc")) return;
  const std::string own = source.path.substr(0, source.path.size() - 3) + ".h";
  if (std::ranges::find(tree, own, &Source::path) == tree.end()) return;
  const auto code = lines_of(source.code);
  const auto text = lines_of(source.text);
  for (std::size_t i = 0; i < code.size(); ++i) {
    const std::string header = included_by(code[i], text[i]);
    if (header.empty()) continue;
    if (header != '"' + own + '"') findings.push_back({source.path, i + 1, own + " comes first"});
    return;
  }
  findings.push_back({source.path, 1, own + " is not included"});
}

// Checks that no two headers share a name, so that a name is enough to find a header.
void check_header_names(const Tree& tree, Findings& findings) {
  std::map<std::string_view, std::string_view> paths;
  for (const Source& source : tree) {
    // The installed header is known by its folder: <anchor/client.h>.
    if (!source.is_header() || source.path.contains("/include/anchor/")) continue;
    const std::string_view path = source.path;
    const auto [other, is_new] = paths.emplace(path.substr(path.rfind('/') + 1), path);
    if (!is_new)
      findings.push_back({source.path, 0, "has the name of " + std::string(other->second)});
  }
}

}  // namespace

Findings check_layers(const Tree& tree) {
  Findings findings;
  for (const Source& source : tree) {
    const Part* part = part_of(source.path);
    const bool layered = part != nullptr && contains(kLayered, part->folder);
    if (!layered || !source.is_cpp() || contains(kWiring, source.path)) continue;
    if (layer_of(source.path) != nullptr) continue;
    findings.push_back({source.path, 0, "is in no folder of kLayers in tests/tidy/includes.cc"});
  }
  return findings;
}

Findings check_includes(const Tree& tree, Exceptions& exceptions) {
  Findings findings;
  check_header_names(tree, findings);
  for (const Source& source : tree) {
    check_own_header(tree, source, findings);
    const Part* part = part_of(source.path);
    if (part == nullptr || !source.is_cpp()) continue;
    const auto code = lines_of(source.code);
    const auto text = lines_of(source.text);
    for (std::size_t i = 0; i < code.size(); ++i) {
      const std::string header = included_by(code[i], text[i]);
      if (header.empty()) continue;
      std::string why = objection(*part, header);
      if (why.empty()) why = layer_objection(source.path, header);
      if (why.empty() || exceptions.allow(source.path, header)) continue;
      findings.push_back({source.path, i + 1, why});
    }
  }
  return findings;
}

}  // namespace anchor::tidy
