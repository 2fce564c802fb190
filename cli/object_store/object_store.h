#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command/context.h"
#include "core/base/result.h"
#include "core/base/time.h"

namespace anchor::cli::backup {

// A store's errors have these kinds:
// - kUnreachable: the cause may pass, such as the network, a busy server or a lost mount;
// - kDenied: the store refuses this kind of request;
// - kMissing: read() has not found the object;
// - kOther: all others, also a full target and wrong credentials.

inline constexpr Duration kReaderPatience = 30s;

// Takes the next bytes of an object. An error ends the transfer, and is returned unchanged.
using TakeBytes = std::function<Result<void>(std::string_view)>;

struct Listed {
  std::string name;  // within its folder; that of a subfolder ends with '/'
  std::uint64_t size_bytes = 0;
};

// A part of a folder's listing.
struct NameRange {
  std::string after{};
  std::string before{};  // empty: up to the end
  // If the range has more names, any of them are listed.
  std::size_t most = SIZE_MAX;

  bool ends_before(std::string_view name) const { return !before.empty() && name >= before; }
  bool contains(std::string_view name) const { return name > after && !ends_before(name); }
};

// Where backups are kept: a directory, or a bucket of S3. Objects never change once they exist.
// Names are relative, with '/' between their parts; a folder is empty or ends with '/'.
// Thread-safe. Errors name the object.
class ObjectStore {
 public:
  // An object that is being written. It appears with finish(), whole and durable, or not at all.
  class Upload {
   public:
    virtual ~Upload() = default;
    virtual Result<void> append(std::string_view bytes) = 0;
    // If the object exists already, leaves it as it is. Call once.
    virtual Result<void> finish() = 0;
  };

  virtual ~ObjectStore() = default;

  // Returns the folder's objects and subfolders in any order; none if it does not exist.
  virtual Result<std::vector<Listed>> list(const std::string& folder, const NameRange& range) = 0;
  virtual Result<void> read(const std::string& name, const TakeBytes& take) = 0;
  // This store must outlive the upload.
  virtual Result<std::unique_ptr<Upload>> create(const std::string& name) = 0;
  // Succeeds also if the object does not exist.
  virtual Result<void> remove(const std::string& name) = 0;
  // Removes what killed processes have left of uploads in the folder, if `obsolete` agrees for the
  // name that the object would have had there.
  virtual Result<void> remove_unfinished(const std::string& folder,
                                         const std::function<bool(std::string_view)>& obsolete) = 0;
  // Returns the name as a path or URL, for messages.
  virtual std::string location(const std::string& name) const = 0;
  // Returns a name that tells this store from others, and has no secret.
  virtual std::string title() const = 0;
  // Returns what the user should know about the configuration; empty if there is nothing.
  virtual std::string warning() const { return {}; }

  Result<void> write(const std::string& name, std::string_view bytes);
};

// Appends the bytes and finishes the upload, unless it could not be created.
Result<void> upload_whole(const Result<std::unique_ptr<ObjectStore::Upload>>& upload,
                          std::string_view bytes);

// Also true for a mistyped URL, such as s3:bucket.
inline bool has_s3_scheme(std::string_view url) {
  return url.starts_with("s3:");
}

// Opens a path, file://PATH or s3://BUCKET/PREFIX. Does not access it yet. A request to S3 whose
// failure may pass is repeated until it has made no progress for `patience`; for less time if the
// server has never answered.
Result<std::unique_ptr<ObjectStore>> open_object_store(const std::string& url,
                                                       const Environment& environment,
                                                       Duration patience = kReaderPatience);

}  // namespace anchor::cli::backup
