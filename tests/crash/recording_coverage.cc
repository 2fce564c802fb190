#include "tests/crash/recording_coverage.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <utility>

#include "io/storage/file.h"
#include "tests/crash/disk_model.h"
#include "tests/crash/recovered_image.h"
#include "tests/crash/sent_promises.h"

namespace anchor::crash {
namespace {

// For each subject, whether the recording has it.
using Coverage = std::map<std::string, bool>;

Image whole_image(const DiskModel& disk) {
  Random unused(0);
  return disk.image(Loss::kNothing, unused);
}

Result<RecoveredImage> recover_whole(const DiskModel& disk, std::size_t server,
                                     const std::string& scratch) {
  TRY(write_image(whole_image(disk), scratch));
  return ImageRecovery(scratch + "/" + kServers[server], {}).finish();
}

Result<void> compare_files(Image image, const std::string& directory, const std::string& server) {
  image.files.erase(server);
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator(directory + "/" + server)) {
    const std::string path = entry.path().lexically_relative(directory);
    const auto recorded = image.files.extract(path);
    if (!recorded) return failure("the recording lacks the creation of " + path);
    // LMDB writes its lock file through a map, and resets the file at each start.
    if (entry.is_directory() || path.ends_with("-lock")) continue;
    if (io::read_file(entry.path()).value()->text() != recorded.mapped().contents())
      return failure("the recording lacks a change of " + path);
  }
  if (image.files.empty()) return {};
  return failure("the recording lacks the removal of " + image.files.begin()->first);
}

void cover_messages(const std::vector<SentMessage>& messages, Coverage& coverage) {
  Promises promises;
  for (const SentMessage& sent : messages) {
    promises.add(sent);
    const auto* reply = std::get_if<FoundingReply>(&sent.content);
    const auto* message = std::get_if<raft::Message>(&sent.content);
    coverage["an accepted bootstrap"] |= reply && std::holds_alternative<ProposalAccepted>(*reply);
    coverage["a message after a restart"] |= message && message->from_boot.value() > 1;
  }
  // The scenario has at least six elections, each with the votes of a majority.
  coverage["twelve votes"] = promises.vote_count() >= 12;
  coverage["acknowledgements"] = promises.acknowledgement_count() > 0;
}

void cover_operations(const Recording& recording, Coverage& coverage) {
  std::array<std::uint64_t, kServers.size()> last_offset{};
  for (std::size_t moment = 0; moment < recording.events().size(); ++moment) {
    const Event& event = recording.events()[moment];
    const std::string& phase = recording.phase_at(moment);
    const bool renames = event.operation == Operation::kRename;
    coverage["a saved snapshot"] |= renames && event.path.ends_with(".snap.new");
    if (phase.contains("install")) {
      coverage["an installed snapshot in '" + phase + "'"] |=
          renames && event.path.ends_with("received.part");
    }
    coverage["a removed snapshot"] |=
        event.operation == Operation::kRemove && event.path.ends_with(".snap");
    if (!event.path.ends_with("raft.wal") || event.operation == Operation::kSyncEnd) continue;
    // Only a commit is so small. The zeros of a new file are written in halves.
    const bool commits = event.operation == Operation::kSyncedWrite && event.data.size() < 1 << 20;
    const std::uint64_t before =
        std::exchange(last_offset[event.server], commits ? event.offset : 0);
    coverage["a reused half of the write-ahead file"] |= commits && event.offset < before;
  }
  coverage["acknowledged writes"] = !recording.writes().empty();
}

bool replaces_entry(const RecoveredImage& before, const RecoveredImage& after) {
  const std::uint64_t last = std::min(before.last_index(), after.last_index());
  for (std::uint64_t index = std::max(before.base, after.base); index <= last; ++index) {
    if (before.terms[index - before.base] != after.terms[index - after.base]) return true;
  }
  return false;
}

// Compares the server's states between the phases, and around each commit of the truncation.
void cover_states(const Recording& recording, std::size_t server, const std::string& scratch,
                  Coverage& coverage) {
  DiskModel disk;
  RecoveredImage before;
  for (std::size_t moment = 0; moment < recording.events().size(); ++moment) {
    const Event& event = recording.events()[moment];
    const bool own = event.server == server;
    if (own) disk.apply(event);
    const bool commits = own && event.site.ends_with(" raft.db");
    if (!recording.phases().contains(moment) &&
        !(commits && recording.phase_at(moment) == "truncation")) {
      continue;
    }
    // The checker reports images that do not open.
    const Result<RecoveredImage> after = recover_whole(disk, server, scratch);
    if (!after) continue;
    coverage["a cut log at level 6"] |= before.feature_level == 6 && after->base > before.base;
    coverage["a stamped file"] |= before.feature_level == 6 && after->feature_level == 8;
    coverage["a damaged last commit"] |= after->has_damaged_variant;
    coverage["values with the first dictionary"] |= after->dictionary == 1;
    coverage["values with a later dictionary"] |= after->dictionary > 1;
    coverage["a truncated log"] |= replaces_entry(before, *after);
    before = *after;
  }
}

Coverage cover_cluster(const Recording& recording, const std::vector<SentMessage>& messages,
                       const std::string& scratch) {
  Coverage coverage{{"a reused half of the write-ahead file", false}, {"a truncated log", false}};
  cover_messages(messages, coverage);
  cover_operations(recording, coverage);
  for (std::size_t server = 0; server < kServers.size(); ++server)
    cover_states(recording, server, scratch, coverage);
  return coverage;
}

// Compares the state that the first process has found with the last one.
Coverage cover_upgrade(const Recording& recording, const std::string& scratch) {
  DiskModel disk;
  std::optional<RecoveredImage> first;
  for (const Event& event : recording.events()) {
    if (event.operation == Operation::kStart && !first)
      first = recover_whole(disk, 0, scratch).value_or(RecoveredImage());
    disk.apply(event);
  }
  const RecoveredImage last = recover_whole(disk, 0, scratch).value_or(RecoveredImage());
  return {{"a state below level 6", first && first->is_member && first->feature_level < 6},
          {"a raise to level 6 without compression", last.feature_level == 6 && !last.compresses}};
}

}  // namespace

Result<void> check_reproduces_files(const Recording& recording, const std::string& directory) {
  std::array<DiskModel, kServers.size()> disks;
  for (const Event& event : recording.events()) disks[event.server].apply(event);
  for (std::size_t server = 0; server < recording.server_count(); ++server) {
    if (auto same = compare_files(whole_image(disks[server]), directory, kServers[server]); !same)
      return same;
  }
  return {};
}

Result<void> check_coverage(const Recording& recording, const std::vector<SentMessage>& messages,
                            const std::string& scratch) {
  const Coverage coverage = recording.server_count() == 1
                                ? cover_upgrade(recording, scratch)
                                : cover_cluster(recording, messages, scratch);
  std::string missing;
  for (const auto& [subject, covered] : coverage) {
    if (!covered) missing += (missing.empty() ? "" : ", ") + subject;
  }
  if (missing.empty()) return {};
  return failure("the recording lacks " + missing);
}

}  // namespace anchor::crash
