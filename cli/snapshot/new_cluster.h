#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "cli/command/arguments.h"
#include "cli/command/output.h"
#include "core/kv/store/store.h"
#include "core/raft/types/configuration.h"
#include "io/storage/offline_directory.h"

namespace anchor::cli {

// The cluster of anchor that the data of a new one comes from.
struct Predecessor {
  raft::ClusterId cluster_id;
  raft::SharedConfiguration members{};  // may be null
  bool is_recovered = false;            // the data is that of a member's directory, not a backup
};

// The data directory of a new cluster with one member, as restore, recover and import write it.
struct NewCluster {
  std::string directory;
  raft::Member member{};
  std::uint64_t revision_gap = io::kRecoveryGap;

  // Declares --id, --advertise and --http-advertise.
  void declare_member(Arguments& arguments);
  // Without a default gap, zero is allowed.
  void declare_revision_gap(Arguments& arguments);
  // Returns an error if the directory, the id or an address is missing.
  Result<void> check() const;

  // Writes the directory. Returns a description, with the command that starts the server.
  // A store below kv::kLowestLevel is raised to that level.
  // `approve` is called when the store has been freed. If it fails, nothing is left.
  using Approve = std::function<std::expected<void, Failure>()>;
  std::expected<nlohmann::ordered_json, Failure> write(
      kv::Store store, const std::optional<Predecessor>& predecessor, const Context& context,
      const Approve& approve = {}) const;
};

// Tells the user if data of the level `from` had to be raised for a new cluster of the level `to`.
void note_raise(std::uint64_t from, std::uint64_t to, const Context& context);

// Prints the result of NewCluster::write(), and what to do next.
void print_new_cluster(const nlohmann::ordered_json& description, const Context& context);

}  // namespace anchor::cli
