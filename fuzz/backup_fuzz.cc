// Reads the input as a segment of a backup, as the name of each kind of object, and as each text
// that users type for backups. A time that was accepted must be read from its printed form again.

#include "cli/backup/object_names.h"
#include "cli/backup/retention.h"
#include "cli/backup/segment.h"
#include "cli/backup/typed_time.h"
#include "cli/object_store/s3_settings.h"
#include "cli/undo/key_history.h"
#include "core/base/assert.h"
#include "core/kv/commands/command.h"

namespace anchor::cli::backup {
namespace {

template <typename Object>
void check_name(const std::string& name) {
  const auto object = Object::parse({name});
  ANCHOR_ASSERT(!object || object->name().ends_with("/" + name));
}

void check(const std::string& input) {
  const Bytes bytes = Bytes::copy_of(input);
  std::ignore = decode_segment(raft::ClusterId(7), 1, bytes);
  if (const auto command = kv::decode_command(bytes))
    ANCHOR_ASSERT(kv::decode_command(kv::with_time(bytes, 1)) == *command);
  check_name<SnapshotObject>(input);
  check_name<SegmentObject>(input);
  check_name<KeptObject>(input);
  check_name<ClaimObject>(input);
  std::ignore = parse_retention(input);
  std::ignore = parse_s3_url(input, {{"HOME", "/nonexistent"}});
  std::ignore = undo::parse_period(input);
  constexpr std::uint64_t kNowMs = 1'800'000'000'000;
  constexpr std::uint64_t kYear9999Ms = 253'370'764'800'000;
  if (const auto time_ms = parse_typed_time(input, kNowMs); time_ms && *time_ms < kYear9999Ms)
    ANCHOR_ASSERT(parse_typed_time(local_time_text(*time_ms), kNowMs) == *time_ms / 1000 * 1000);
}

}  // namespace
}  // namespace anchor::cli::backup

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  anchor::cli::backup::check({reinterpret_cast<const char*>(data), size});
  return 0;
}
