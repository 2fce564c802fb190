#include "cli/formats/folder_scan.h"

#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

#include "cli/files/text_input.h"
#include "cli/formats/key_files.h"
#include "cli/process/child_process.h"
#include "core/base/text.h"
#include "io/storage/file.h"

namespace anchor::cli {
namespace {

namespace fs = std::filesystem;
using PathSet = std::set<std::string, std::less<>>;

// An export encodes a '%' in a key, so no key has this name.
constexpr const char* kExportListName = "%exported";

fs::file_type type_at(const fs::path& path) {
  std::error_code unknown;
  return fs::symlink_status(path, unknown).type();
}

bool is_top_of_checkout(const fs::path& folder) {
  const fs::file_type type = type_at(folder / ".git");
  return type != fs::file_type::not_found && type != fs::file_type::none;
}

// Returns no records if the file does not exist.
std::vector<std::string> records_in(const fs::path& file, char separator) {
  std::vector<std::string> records;
  std::ifstream stream(file, std::ios::binary);
  for (std::string record; std::getline(stream, record, separator);) records.push_back(record);
  return records;
}

// Runs git in a folder, and returns the records of its output, which zero bytes separate. Exit
// codes up to `last_good_code` are not errors.
Result<std::vector<std::string>> run_git(const fs::path& folder,
                                         const std::vector<std::string>& words, int last_good_code,
                                         std::string input = {}) {
  const Descriptor output(::memfd_create("git", 0));
  const Descriptor errors(::memfd_create("git", MFD_CLOEXEC));
  if (output.number() < 0 || errors.number() < 0)
    return std::unexpected(io::system_error("cannot run git", errno));
  const auto path_of = [](const Descriptor& file) {
    return "/proc/self/fd/" + std::to_string(file.number());
  };
  // The shell keeps git's warnings out of its answer. core.fsmonitor would run a program that the
  // folder names. A hook of git sets the withheld variables for its own repository.
  ChildOptions options{.command = {"/bin/sh", "-c", "exec git \"$@\" >" + path_of(output), "sh",
                                   "-C", folder, "-c", "core.fsmonitor="},
                       .variables = {{"GIT_DISCOVERY_ACROSS_FILESYSTEM", "1"}},
                       .withheld = {"GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR",
                                    "GIT_CEILING_DIRECTORIES", "GIT_LITERAL_PATHSPECS"},
                       .input = std::move(input),
                       .output = errors.number()};
  options.command.insert(options.command.end(), words.begin(), words.end());
  const auto child = TRY(ChildProcess::start(options));
  const int code = child.wait().code;
  if (code <= last_good_code) return records_in(path_of(output), '\0');
  const std::vector<std::string> said = records_in(path_of(errors), '\n');
  return failure(said.empty() ? "exit code " + std::to_string(code) : said.front());
}

// Returns those of the paths that git ignores. `uses_index`: none that is or has a tracked file.
Result<PathSet> ignored_by_git(const fs::path& folder, const std::vector<std::string>& paths,
                               bool uses_index) {
  // "./" keeps git from interpreting a ':' at the beginning.
  std::string input;
  for (const std::string& path : paths) input += "./" + path + '\0';
  std::vector<std::string> words{"check-ignore", "-z", "--stdin"};
  if (!uses_index) words.emplace_back("--no-index");
  const auto records = TRY(run_git(folder, words, /*last_good_code=*/1, std::move(input)));
  PathSet ignored;
  for (const std::string& record : records) ignored.insert(record.substr(record.find('/') + 1));
  return ignored;
}

// Returns whether the rules of a checkout apply to the folder. Requires: its path is canonical.
Result<bool> follows_git(const fs::path& folder) {
  fs::path top = folder;
  while (!is_top_of_checkout(top)) {
    if (!top.has_relative_path()) return false;
    top = top.parent_path();
  }
  if (top == folder) return true;
  const auto ignored =
      TRY(ignored_by_git(folder.parent_path(), {folder.filename()}, /*uses_index=*/true));
  return ignored.empty();
}

// Recognises what a checkout has in place of a file if a filter of git has not run.
std::optional<Gap> gap_in_file(const fs::path& file) {
  using namespace std::string_view_literals;
  std::array<char, 256> bytes{};
  std::ifstream stream(file, std::ios::binary);
  stream.read(bytes.data(), bytes.size());
  const std::string start(bytes.data(), static_cast<std::size_t>(stream.gcount()));
  if (start.starts_with("\0GITCRYPT\0"sv)) return Gap::kEncrypted;
  if (!start.contains("\noid sha256:")) return std::nullopt;
  std::istringstream source(start);
  const bool points = TextInput(source).peek().starts_with("version https://git-lfs.github.com/");
  return points ? std::optional(Gap::kPointer) : std::nullopt;
}

// Scans the part of a folder that belongs to one checkout, or to none.
class CheckoutScanner {
 public:
  // `place` is the path of `folder` in the result: empty, or with a slash at its end.
  CheckoutScanner(fs::path folder, std::string place, const ScanRules& rules,
                  const PathSet& exported, FolderScan& scan)
      : folder_(std::move(folder)),
        place_(std::move(place)),
        rules_(rules),
        exported_(exported),
        scan_(scan) {}

  Result<void> run() {
    const Result<bool> follows = follows_git(folder_);
    Result<void> asked;
    if (!follows) asked = std::unexpected(follows.error());
    if (follows && *follows) asked = read_index();
    if (!asked && !rules_.all_files) return git_failed(asked.error());
    // One run of git for each depth.
    for (std::vector<std::string> paths = entries_of(""); !paths.empty();) {
      const Result<PathSet> ignored = has_index_ && !rules_.all_files
                                          ? ignored_by_git(folder_, paths, /*uses_index=*/false)
                                          : PathSet();
      if (!ignored) return git_failed(ignored.error());
      std::vector<std::string> deeper;
      for (const std::string& path : paths) {
        TRY(judge(path, ignored->contains(path), deeper));
      }
      paths = std::move(deeper);
    }
    return {};
  }

 private:
  std::unexpected<Error> git_failed(const Error& error) const {
    return failure("cannot ask git what it ignores in " + in_quotes("./" + place_) + " (" +
                   error.message +
                   "); install or repair git, or add --all-files to publish ignored files too");
  }

  bool is_excluded(const std::string& path) const {
    return rules_.excludes && rules_.excludes(place_ + path);
  }

  Result<void> read_index() {
    const auto records =
        TRY(run_git(folder_, {"ls-files", "-z", "-t", "--stage"}, /*last_good_code=*/0));
    for (const std::string& record : records) {
      // "TAG MODE OBJECT STAGE\tPATH"
      const std::size_t tab = record.find('\t');
      if (tab == std::string::npos || tab < 2) return failure("its answer has an unknown form");
      const std::string path = record.substr(tab + 1);
      for (std::size_t end = 0; end != std::string::npos;) {
        end = path.find('/', end + 1);
        tracked_.insert(path.substr(0, end));
      }
      const auto gap = gap_in_index(std::string_view(record).substr(0, tab), folder_ / path);
      if (gap && !is_excluded(path)) scan_.gaps.emplace(place_ + path, *gap);
    }
    has_index_ = true;
    return {};
  }

  // A tracked file that is missing for no such reason has been deleted on purpose.
  static std::optional<Gap> gap_in_index(std::string_view fields, const fs::path& path) {
    const std::string_view mode = fields.substr(2);
    if (!fields.ends_with('0')) return Gap::kUnmerged;
    if (fields.starts_with('S') && type_at(path) == fs::file_type::not_found) return Gap::kSparse;
    if (mode.starts_with("120000") && type_at(path) == fs::file_type::regular)
      return Gap::kLinkAsText;
    if (!mode.starts_with("160000")) return std::nullopt;
    // Without its .git, the folder has at most stray files, such as a cache.
    if (!is_top_of_checkout(path)) return Gap::kSubmodule;
    std::error_code error;
    for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
      if (at->path().filename() != ".git") return std::nullopt;
    }
    return Gap::kSubmodule;
  }

  // `subfolder` is empty, or ends with a slash.
  std::vector<std::string> entries_of(const std::string& subfolder) const {
    std::vector<std::string> paths;
    std::error_code error;
    for (fs::directory_iterator at(folder_ / subfolder, error), end; !error && at != end;
         at.increment(error))
      paths.push_back(subfolder + at->path().filename().string());
    return paths;
  }

  // Records what is special about a path, or adds the entries of its folder to `deeper`.
  Result<void> judge(const std::string& path, bool is_ignored, std::vector<std::string>& deeper) {
    const std::string whole = place_ + path;
    if (is_excluded(path) || scan_.skips(whole)) return {};
    const fs::path file = folder_ / path;
    const fs::file_type type = type_at(file);
    const bool is_folder = type == fs::file_type::directory;
    const bool is_exported = exported_.contains(whole);
    const bool counts = rules_.all_files || is_exported || tracked_.contains(path);
    if (file.filename() == ".git") {
      scan_.left_out.emplace(whole, LeftOut::kGit);
    } else if (!counts && is_ignored) {
      scan_.left_out.emplace(whole, LeftOut::kIgnored);
    } else if (!counts && !is_folder && looks_like_backup(file.filename().string())) {
      scan_.left_out.emplace(whole, LeftOut::kBackup);
    } else if (is_folder && is_top_of_checkout(file)) {
      return CheckoutScanner(file, whole + "/", rules_, exported_, scan_).run();
    } else if (is_folder) {
      const std::vector<std::string> entries = entries_of(path + "/");
      if (!tracked_.contains(path) && std::ranges::all_of(entries, is_placeholder))
        scan_.empty_folders.insert(whole);
      deeper.insert(deeper.end(), entries.begin(), entries.end());
    } else if (type == fs::file_type::regular) {
      const auto gap = is_exported ? std::nullopt : gap_in_file(file);
      if (gap) scan_.gaps.emplace(whole, *gap);
    } else if (type != fs::file_type::none) {
      return special_file(whole);
    }
    return {};
  }

  const fs::path folder_;
  const std::string place_;
  const ScanRules& rules_;
  const PathSet& exported_;
  FolderScan& scan_;
  bool has_index_ = false;
  PathSet tracked_;  // files, and the folders above them
};

}  // namespace

Result<FolderScan> scan_folder(const std::string& folder, const ScanRules& rules) {
  FolderScan scan;
  std::error_code error;
  const fs::path top = fs::canonical(folder, error);
  if (error) return std::unexpected(io::system_error("cannot open", error.value()));
  PathSet exported;
  if (type_at(top / kExportListName) == fs::file_type::regular) {
    for (std::string& path : records_in(top / kExportListName, '\n')) {
      if (path.ends_with('\r')) path.pop_back();
      if (rules.may_be_export) exported.insert(std::move(path));
    }
    scan.left_out.emplace(kExportListName, LeftOut::kExportList);
  }
  TRY(CheckoutScanner(top, "", rules, exported, scan).run());
  return scan;
}

bool is_placeholder(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  return name.starts_with(".git") || name == ".keep" || name == ".empty" ||
         name == ".placeholder" || name == ".DS_Store";
}

std::string describe_gap(const std::string& path, Gap gap) {
  const std::string name = shell_word(path);
  switch (gap) {
    case Gap::kSubmodule:
      return name +
             " is a submodule that is not checked out (git submodule update --init --recursive)";
    case Gap::kSparse:
      return name + " is outside the sparse checkout (git sparse-checkout disable)";
    case Gap::kUnmerged:
      return name + " has an unresolved conflict (git status)";
    case Gap::kLinkAsText:
      return name + " is a symbolic link that git has checked out as text";
    case Gap::kPointer:
      return name + " is only a pointer of Git LFS (git lfs pull)";
    case Gap::kEncrypted:
      break;
  }
  return name + " is still encrypted (git-crypt unlock)";
}

Result<void> list_exported_files(const std::string& folder) {
  // If git fails, an import fails too, and names the flag that takes all files.
  auto scan = scan_folder(folder, {});
  if (!scan) scan = scan_folder(folder, {.all_files = true});
  if (!scan) return std::unexpected(scan.error());
  // The names in an export have no line ends.
  std::string list;
  for (const auto& [path, gap] : scan->gaps) list += path + '\n';
  for (const auto& [path, reason] : scan->left_out) {
    list += path + '\n';
    std::error_code error;
    for (fs::recursive_directory_iterator at(fs::path(folder) / path, error), end;
         !error && at != end; at.increment(error))
      list += at->path().lexically_relative(folder).string() + '\n';
  }
  if (list.empty()) return {};
  return io::replace_file(folder, kExportListName, as_bytes(list));
}

}  // namespace anchor::cli
