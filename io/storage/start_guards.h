#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "io/storage/file.h"

namespace anchor::io {

// In etcd's folder member/wal (io/import/takeover_mark.h).
inline constexpr std::string_view kTakeoverMarkFile =
    "ffffffffffffffff-0000000000000000.wal.used-by-anchor.wal";

// The files without which a later start would lose writes: the note that keeps a leftover
// --force-new-cluster from acting, the note of an unconfirmed commit, and the mark that keeps etcd
// out.
class StartGuards {
 public:
  // Remembers those that exist now. Their contents do not change while a member runs.
  explicit StartGuards(std::string directory);

  // Returns the path of one that has vanished; else empty.
  std::string missing_file() const;
  // Writes such files again, durably. Requires: the directory is locked and at its path.
  Result<void> write_missing_files() const;
  // Stops guarding the file with this name, and returns whether it was guarded.
  bool release(std::string_view name);

 private:
  struct Guard {
    FilePlace place;
    Bytes contents;
  };

  std::string directory_;
  std::vector<Guard> guards_;
};

}  // namespace anchor::io
