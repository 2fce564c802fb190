#include "tests/crash/recovered_image.h"

#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <variant>

#include "core/base/assert.h"
#include "core/codec/founding_codec.h"
#include "core/storage/hard_state_file.h"
#include "io/storage/data_directory.h"
#include "io/storage/log_database.h"
#include "io/storage/log_store.h"
#include "tests/crash/damaged_commit.h"

namespace anchor::crash {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(StoredVote, boot, term, vote)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(RecoveredImage, is_member, has_founding_proposal, recovered,
                                   copy, feature_level, compresses, dictionary, base, terms, writes,
                                   has_damaged_variant)

namespace {

constexpr unsigned kRecoverySeconds = 60;

Result<void> write_file(const std::string& path, const std::vector<Edit>& edits) {
  const Result<io::File> file = io::File::open(path, O_WRONLY | O_CREAT | O_EXCL);
  if (!file) return std::unexpected(file.error());
  for (const Edit& edit : edits) {
    if (edit.bytes.empty() && ::ftruncate(file->descriptor(), static_cast<off_t>(edit.offset)) != 0)
      return std::unexpected(io::system_error("cannot resize " + path, errno));
    if (auto written = file->write_at(edit.offset, as_bytes(edit.bytes)); !written) return written;
  }
  return {};
}

StoredVote stored_vote(std::uint64_t boot, const raft::HardState& state) {
  return {boot, state.term.value(), state.vote ? state.vote->id.name() : ""};
}

// Reads the files that LogStore::open() ignores or overwrites.
Result<void> read_small_files(const io::DataDirectory& directory, RecoveredImage& image) {
  if (const auto file = directory.read_file("founding").value_or(std::nullopt)) {
    if (const auto proposal = codec::decode_founding_proposal(*file); !proposal)
      return failure("the file founding is damaged: " + proposal.error().message);
    image.has_founding_proposal = true;
  }
  if (const auto file = directory.read_file(io::kHardStateFile).value_or(std::nullopt)) {
    const auto copy = storage::read_hard_state_file(*file);
    if (!copy) return failure("the file hardstate is damaged: " + copy.error().message);
    image.copy = stored_vote(copy->state.boot.value(), copy->state.hard_state);
  }
  return {};
}

// Notes the terms of the log, and applies all of its entries, whether committed or not.
void replay_log(io::OpenedLogStore& opened, RecoveredImage& image) {
  raft::Recovered& recovered = opened.recovered;
  raft::LogOutline outline = recovered.take_outline();
  const raft::Index snapshot =
      recovered.snapshots.empty() ? raft::Index() : recovered.snapshots.back().position.index;
  for (const raft::Entry& entry : recovered.entries) {
    outline.extend(entry);
    const auto* logged = std::get_if<raft::Command>(&entry.payload);
    if (logged == nullptr || entry.index <= snapshot) continue;
    if (const auto command = kv::command_to_apply(logged->payload, entry.term.value()))
      static_cast<void>(opened.state.apply(*command));
  }
  image.base = outline.base().index.value();
  image.terms.clear();
  for (raft::Index at = outline.base().index; at <= outline.last().index; at = at.next())
    image.terms.push_back(outline.term_at(at)->value());
}

Result<RecoveredImage> recover_here(const std::string& path,
                                    const std::vector<AcknowledgedWrite>& writes) {
  const auto directory = io::DataDirectory::open(path);
  if (!directory)
    return failure(std::visit([](const auto& why) { return why.message; }, directory.error()));
  RecoveredImage image{.writes = std::string(writes.size(), '0')};
  if (auto read = read_small_files(*directory, image); !read) return std::unexpected(read.error());
  const Result<bool> damaged = check_damaged_last_commit(path);
  if (!damaged) return std::unexpected(damaged.error());
  image.has_damaged_variant = *damaged;
  // This fails if a torn commit is taken for a damaged one.
  auto opened = io::LogStore::open(*directory);
  if (!opened) return failure(storage::cause_of(opened.error()));
  if (!*opened) return image;

  io::OpenedLogStore& member = **opened;
  if (!member.damaged_snapshots.empty()) return failure("a snapshot is damaged");
  if (!member.recovered.configuration()) return failure("the list of members is missing");
  image.is_member = true;
  // The recovery has counted its own start.
  image.recovered = stored_vote(member.recovered.boot.value() - 1, member.recovered.hard_state);
  replay_log(member, image);
  image.feature_level = member.state.settings().feature_level;
  image.compresses = member.state.settings().compresses();
  for (const kv::Compression::Held& held : member.state.compression().held()) {
    if (held.items > 0) image.dictionary = held.dictionary->number();
  }
  for (std::size_t i = 0; i < writes.size(); ++i) {
    const kv::ItemRef item = member.state.find(writes[i].key);
    if (item && item->copy_of_value() == writes[i].value) image.writes[i] = '1';
  }
  return image;
}

// Writes the image as a JSON object, or the error as a JSON string, and ends the process.
[[noreturn]] void recover_in_child(const std::string& path, const std::string& result_path,
                                   const std::vector<AcknowledgedWrite>& writes) noexcept {
  const rlimit no_core_file{};
  ::setrlimit(RLIMIT_CORE, &no_core_file);
  ::alarm(kRecoverySeconds);
  const Result<RecoveredImage> image = recover_here(path, writes);
  std::ofstream(result_path) << (image ? nlohmann::json(*image)
                                       : nlohmann::json(image.error().message));
  ::_exit(0);
}

}  // namespace

Result<void> write_image(const Image& image, const std::string& directory) {
  std::filesystem::remove_all(directory);
  std::filesystem::create_directories(directory);
  for (const auto& [name, file] : image.files) {
    const std::string path = directory + "/" + name;
    if (file.is_directory) {
      std::filesystem::create_directory(path);
    } else if (Result<void> written = write_file(path, file.edits); !written) {
      return written;
    }
  }
  return {};
}

ImageRecovery::ImageRecovery(const std::string& data_directory,
                             const std::vector<AcknowledgedWrite>& writes)
    : result_path_(data_directory + ".json"), child_(::fork()) {
  ANCHOR_ASSERT(child_ >= 0);
  if (child_ == 0) recover_in_child(data_directory, result_path_, writes);
}

Result<RecoveredImage> ImageRecovery::finish() const {
  int status = 0;
  while (::waitpid(child_, &status, 0) != child_) ANCHOR_ASSERT(errno == EINTR);
  if (WIFSIGNALED(status))
    return failure(std::string("the recovery ended by a signal: ") + ::strsignal(WTERMSIG(status)));
  if (WEXITSTATUS(status) != 0)
    return failure("the recovery ended with exit code " + std::to_string(WEXITSTATUS(status)));
  const auto result = nlohmann::json::parse(std::ifstream(result_path_));
  if (result.is_string()) return failure(result.get<std::string>());
  return result.get<RecoveredImage>();
}

}  // namespace anchor::crash
