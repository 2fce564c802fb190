#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "cli/command/context.h"
#include "cli/command/output.h"
#include "io/import/key_set.h"

namespace anchor::cli {

struct UploadOptions {
  bool if_absent = false;  // never overwrite a key
  bool dry_run = false;    // only compare
};

enum class KeyOutcome : std::uint8_t { kPending, kCreated, kChanged, kUnchanged };

struct Uploaded {
  std::vector<KeyOutcome> outcomes;  // for each key, in the order of the keys
  std::optional<Failure> failure{};  // why some keys are still pending
};

// Compares the keys with the cluster's, and writes those that differ in transactions, each only if
// it has not changed since. Keys with a lease get a new one. Shows its progress on a terminal.
Uploaded upload(const io::KeySet& keys, UploadOptions options, const Context& context);

}  // namespace anchor::cli
