#include "cli/snapshot/new_cluster.h"

#include <algorithm>
#include <random>

#include "cli/command/escapes.h"
#include "cli/files/new_directory.h"
#include "cli/http/answer.h"
#include "core/base/text.h"
#include "core/codec/standing_codec.h"
#include "core/raft/types/successor.h"
#include "io/net/host_port.h"
#include "io/net/server_name.h"
#include "io/storage/file.h"
#include "io/storage/offline_directory.h"
#include "io/storage/split_notes.h"

namespace anchor::cli {
namespace {

// A server's default HTTP port is this much higher than its peer port.
constexpr std::uint16_t kHttpPortDistance = 1000;

std::string start_command(const std::string& directory, const raft::Member& member) {
  const io::HostPort peer = io::parse_host_port(member.address).value_or(io::HostPort());
  const io::HostPort http = io::parse_host_port(member.http_address).value_or(io::HostPort());
  return "anchor --id " + shell_word(member.id.name()) + " --dir " + shell_word(directory) +
         " --listen " + shell_word(peer.host) + " --port " + std::to_string(peer.port) +
         " --http-port " + std::to_string(http.port) +
         (http.host == peer.host ? "" : " --http-listen " + shell_word(http.host));
}

Result<void> note_old_members(const std::string& directory, const Predecessor& old) {
  if (!old.members || old.members->members.empty()) return {};
  const Bytes note = codec::encode_standing(MemberStanding{old.cluster_id, *old.members});
  return io::replace_file(directory, io::kOldMembersFile, note.view());
}

}  // namespace

void NewCluster::declare_member(Arguments& arguments) {
  arguments.add("--id", "ID", "the id of the new cluster's first server",
                [this](const std::string& id) {
                  member.id = raft::ServerId(id);
                  return io::check_server_id(id);
                });
  arguments.parsed("--advertise", "HOST:PORT", "its address for other servers",
                   io::parse_dialled_address, member.address);
  arguments.parsed("--http-advertise", "HOST:PORT",
                   "its address for clients (default: the same host, and the port plus 1000)",
                   io::parse_dialled_address, member.http_address);
}

void NewCluster::declare_revision_gap(Arguments& arguments) {
  arguments.number(
      "--revision-gap",
      revision_gap == 0
          ? "with --into: number of revisions to skip, if clients have seen newer ones than the "
            "source has (default 0)"
          : "number of revisions, lease ids and session ids to skip, because clients may "
            "have seen newer ones (default 1000000000)",
      {.low = std::min<std::uint64_t>(revision_gap, 1), .high = 1'000'000'000'000'000},
      revision_gap);
}

Result<void> NewCluster::check() const {
  if (directory.empty()) return failure("the name of the directory is empty");
  TRY(io::check_no_tilde(directory));
  if (member.id.empty()) return failure("--id is required");
  const auto address = io::parse_host_port(member.address);
  if (!address) return failure("--advertise is required");
  if (member.http_address.empty() && address->port > UINT16_MAX - kHttpPortDistance)
    return failure("--http-advertise is required with such a high port");
  return {};
}

std::expected<Json, Failure> NewCluster::write(kv::Store store,
                                               const std::optional<Predecessor>& predecessor,
                                               const Context& context,
                                               const Approve& approve) const {
  const std::uint64_t old_level = store.settings().feature_level;
  store.raise_to_lowest_level();
  raft::Member first = member;
  if (auto address = io::parse_host_port(first.address); address && first.http_address.empty()) {
    address->port += kHttpPortDistance;
    first.http_address = io::to_text(*address);
  }
  std::random_device entropy;
  raft::ClusterId id(std::uniform_int_distribution<std::uint64_t>(1)(entropy));
  if (revision_gap > 0) {
    if (store.revision().value() > io::kLastNumber / 2 - revision_gap) {
      return std::unexpected(Failure{ExitCode::kUsage, "the new revision would be too high",
                                     "use a smaller --revision-gap"});
    }
    store.skip_ahead(revision_gap);
  }
  if (predecessor) {
    id = predecessor->is_recovered ? recovered_id(predecessor->cluster_id, id.value())
                                   : successor_id(predecessor->cluster_id, id.value());
  }
  Json description{{"directory", directory},
                   {"cluster_id", hex16(id.value())},
                   {"revision", store.revision().value()},
                   {"keys", store.tree().size()},
                   {"leases", store.leases().size()},
                   {"start", start_command(directory, first)},
                   {"peers", first.address}};
  if (store.access().enabled()) description["access_control"] = true;
  const auto created = create_directory_with(
      directory, [&](const std::string& path, const CheckSignals&) -> std::expected<void, Failure> {
        Result<void> written = io::write_data_directory(path, id, first, std::move(store));
        if (written && predecessor) written = note_old_members(path, *predecessor);
        if (!written) return std::unexpected(unwritable(written.error()));
        if (approve) return approve();
        return {};
      });
  if (!created) return std::unexpected(created.error());
  note_raise(old_level, kv::kLowestLevel, context);
  return description;
}

void note_raise(std::uint64_t from, std::uint64_t to, const Context& context) {
  if (from >= kv::kLowestLevel) return;
  print_note("the source has feature level " + std::to_string(from) +
                 "; the new cluster has level " + std::to_string(to) + ", with compression=0",
             context);
}

void print_new_cluster(const Json& description, const Context& context) {
  if (context.options.format == OutputFormat::kJson) return print_json(description, context);
  Json fields = description;
  fields.erase("start");
  fields.erase("peers");
  print_fields(fields, context);
  context.console.out
      << "\nStart the new cluster's first server (behind NAT, with its usual "
         "--listen and --advertise):\n  "
      << printable(text_in(description, "start"))
      << "\nIts usual configuration works too, if this directory is moved to the configured place."
         "\nThen start the other servers with empty directories; move their old ones aside. Their "
         "usual options work, if --peers names "
      << printable(text_in(description, "peers"))
      << "\nWith etcd's command line, use that for the first start too: it decides which "
         "certificates the servers may have. Run 'etcdctl member add' before you start each other "
         "server.\n";
  if (description.contains("access_control")) {
    print_note("access control is on, with the users and tokens of the source", context,
               "add --tls-cert, --tls-key and --tls-ca; without them the peer port stays closed, "
               "unless the source has the setting insecure_peers");
  }
}

}  // namespace anchor::cli
