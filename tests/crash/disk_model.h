#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/random.h"
#include "tests/crash/recording.h"

namespace anchor::crash {

inline constexpr std::size_t kSectorBytes = 512;

// What a power loss does to the changes that are not durable yet.
enum class Loss {
  kAll,      // all are missing
  kTorn,     // each is whole or missing, or a write keeps some of its sectors
  kData,     // changes of directories are there, and those of files are missing
  kSuffix,   // those before a random one are there, that one is torn, and the later are missing
  kSome,     // each is whole or missing
  kNothing,  // all are there, as after the crash of only the process
};
inline constexpr auto kLossNames =
    std::to_array<std::string_view>({"all", "torn", "data", "suffix", "some", "nothing"});

// A write, or without bytes a change of the file's size to `offset`.
struct Edit {
  std::uint64_t offset = 0;
  std::string_view bytes{};
};

// The files and directories that a power loss has left. It is valid until its model changes.
struct Image {
  struct File {
    bool is_directory = false;
    std::vector<Edit> edits{};  // to be applied in order to an empty file

    std::string contents() const;
  };

  std::map<std::string, File> files;  // by path
  // Equal for the images of one recording that have the same names and the same changes.
  std::uint64_t fingerprint = 0;
};

// A server's disk, which promises only this: a sync of a file makes durable the changes of that
// file that were complete when the sync began, a sync of a directory does the same for the names in
// it, and a write through O_DSYNC is durable when it returns. Renames are atomic, and so are
// sectors, except in raft.wal.
class DiskModel {
 public:
  // The syncs at `removed_site` have no effect.
  explicit DiskModel(std::string removed_site = {}) : removed_site_(std::move(removed_site)) {}

  // Requires: the server's events are applied in order, and outlive the model.
  void apply(const Event& event);
  Image image(Loss loss, Random& random) const;

 private:
  using NodeId = std::size_t;                        // an index of nodes_
  using Name = std::pair<NodeId, std::string_view>;  // a directory, and a name in it
  using Names = std::map<Name, NodeId>;

  struct FileChange {
    std::uint64_t number = 0;  // counts the changes of this disk
    Edit edit;
    bool durable = false;
  };
  // A file or directory, with or without a name.
  struct Node {
    bool is_directory = false;
    std::string settled{};  // the contents before `changes`
    std::uint64_t settled_fingerprint = 0;
    std::deque<FileChange> changes{};  // from the first that is not durable
  };
  // A rename has both halves. Each becomes durable with its own directory.
  struct NameChange {
    struct Half {
      Name name;
      bool adds = false;
      bool durable = false;
    };

    std::uint64_t number = 0;
    NodeId node = 0;
    std::vector<Half> halves{};

    // Applies the durable halves, or all if `whole`.
    void apply_to(Names& names, bool whole) const;
  };
  // A sync in progress, which covers the node's changes with these numbers.
  struct Sync {
    NodeId node = 0;
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };
  class Fates;

  Name name_of(std::string_view path) const;
  NodeId node_at(std::string_view path) const;
  void change_names(const Event& event);
  void finish_file_sync(const Sync& sync);
  void finish_directory_sync(const Sync& sync);
  void add_directory(Image& image, const Names& names, NodeId directory, const std::string& prefix,
                     Fates& fates) const;

  std::string removed_site_;
  std::uint64_t change_count_ = 0;
  std::deque<Node> nodes_{Node{.is_directory = true}};  // the first is the root
  std::map<std::uint64_t, NodeId> node_of_inode_;
  Names names_;                          // as the server sees them
  Names settled_names_;                  // before `name_changes_`
  std::deque<NameChange> name_changes_;  // from the first that is not durable
  std::map<std::uint32_t, Sync> sync_of_thread_;
};

}  // namespace anchor::crash
