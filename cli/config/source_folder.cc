#include "cli/config/source_folder.h"

#include <fnmatch.h>

#include <algorithm>
#include <filesystem>

#include "cli/command/output.h"
#include "cli/command/printed_command.h"
#include "cli/config/key_names.h"
#include "cli/formats/key_files.h"
#include "core/base/text.h"
#include "core/kv/types/limits.h"

namespace anchor::cli::config {
namespace {

// A larger folder is most likely the wrong one.
constexpr std::size_t kFilesMost = 100'000;
constexpr std::size_t kFolderBytesMost = 256 << 20;

// Joins the texts, and only counts those that would flood a terminal.
std::string first_of(const std::vector<std::string>& texts, const char* separator) {
  constexpr std::size_t kNamedMost = 50;
  std::string list;
  for (std::size_t i = 0; i < std::min(texts.size(), kNamedMost); ++i)
    list += (i == 0 ? "" : separator) + texts[i];
  if (texts.size() <= kNamedMost) return list;
  return list + separator + "and " + grouped(texts.size() - kNamedMost) + " more";
}

}  // namespace

Result<void> Exclusions::add(std::string_view pattern) {
  given_.emplace_back(pattern);
  if (pattern.ends_with('/')) pattern.remove_suffix(1);
  const bool is_anywhere = pattern.starts_with("**/");
  if (is_anywhere) pattern.remove_prefix(3);
  const bool is_path = !is_anywhere && pattern.contains('/');
  if (pattern.ends_with("/**")) pattern.remove_suffix(3);
  if ((is_anywhere && pattern.contains('/')) || pattern.contains("**"))
    return failure("'**' is not supported here; a name without '/' matches at any depth");
  if (pattern.starts_with("./")) pattern.remove_prefix(1);
  if (pattern.starts_with('/')) pattern.remove_prefix(1);
  if (pattern.empty()) return failure("the pattern is empty");
  (is_path ? paths_ : names_).emplace_back(pattern);
  return {};
}

void Exclusions::declare(Arguments& arguments, const char* help) {
  arguments.each("--exclude", "PATTERN", help,
                 [this](const std::string& text) { return add(text); });
}

bool Exclusions::match(std::string_view path) const {
  const auto any_matches = [](const std::vector<std::string>& patterns, std::string_view text) {
    return std::ranges::any_of(patterns, [whole = std::string(text)](const std::string& pattern) {
      return ::fnmatch(pattern.c_str(), whole.c_str(), FNM_PATHNAME) == 0;
    });
  };
  for (std::size_t start = 0; start < path.size();) {
    const std::size_t end = std::min(path.find('/', start), path.size());
    if (any_matches(names_, path.substr(start, end - start)) ||
        any_matches(paths_, path.substr(0, end)))
      return true;
    start = end + 1;
  }
  return false;
}

std::expected<SourceFolder, Failure> read_source_folder(const std::string& folder,
                                                        const std::string& prefix,
                                                        const Exclusions& exclusions,
                                                        bool all_files) {
  if (std::error_code ignored; !std::filesystem::is_directory(folder, ignored)) {
    return std::unexpected(Failure{ExitCode::kLocalFile, "found no folder " + in_quotes(folder),
                                   "name the folder first, and then the prefix"});
  }
  const auto excludes = [&](const std::string& path) { return exclusions.match(path); };
  auto scan = scan_folder(folder, {.all_files = all_files, .excludes = excludes});
  const auto unusable = [&](const Error& error) {
    return std::unexpected(Failure{ExitCode::kLocalFile, folder + ": " + error.message,
                                   "nothing was written; --exclude PATTERN leaves files out"});
  };
  if (!scan) return unusable(scan.error());
  std::map<std::string, std::string> files;
  std::size_t bytes = 0;
  const auto take = [&](std::string_view path, std::string_view value) -> Result<void> {
    const std::string_view problem = path_problem(path);
    if (!problem.empty()) return failure(in_quotes(path) + " " + std::string(problem));
    if (prefix.size() + path.size() > kv::kKeyBytes)
      return failure("the key for " + in_quotes(path) + " would have more than 4,096 bytes");
    if (value.size() > kv::kLargeValueBytes)
      return failure(in_quotes(path) + " is too large: a value has at most 1.5 MiB");
    bytes += value.size();
    if (files.size() == kFilesMost || bytes > kFolderBytesMost)
      return failure("the folder has more than 100,000 files or 256 MiB");
    files.emplace(prefix + std::string(path), value);
    return {};
  };
  const auto skips = [&](const std::string& path) { return excludes(path) || scan->skips(path); };
  const Result<void> read = read_key_files(folder, take, {.decodes_names = false, .skips = skips});
  if (!read) return unusable(read.error());
  return SourceFolder{std::move(files), *std::move(scan)};
}

void declare_all_files(Arguments& arguments, bool& all_files) {
  arguments.flag("--all-files", "also publish what git ignores, and editors' backups; never .git",
                 all_files);
}

void note_left_out(const FolderScan& scan, const Context& context) {
  std::map<LeftOut, std::vector<std::string>> paths;
  for (const auto& [path, reason] : scan.left_out) paths[reason].push_back(printed_word(path));
  const auto note = [&](LeftOut reason, const std::string& what) {
    if (!paths[reason].empty())
      print_note("left out " + what + first_of(paths[reason], ", "), context);
  };
  note(LeftOut::kGit, "");
  note(LeftOut::kIgnored, "what git ignores, which --all-files publishes: ");
  note(LeftOut::kBackup, "editors' backups, which --all-files publishes: ");
}

bool warn_if_published(const std::string& folder, const std::string& path, const std::string& key,
                       const Context& context) {
  std::error_code unknown;
  const auto type = std::filesystem::symlink_status(folder + "/" + path, unknown).type();
  if (type == std::filesystem::file_type::not_found) return false;
  print_warning("the file " + printed_word(path) +
                    " is left out, but still has a key; to delete it: " +
                    printed_command(context.options, "del", key),
                context);
  return true;
}

std::expected<void, Failure> accept_gaps(const std::vector<std::string>& gaps,
                                         const Allowance& partial, const Context& context) {
  if (gaps.empty()) return {};
  return partial.accept({ExitCode::kLocalFile, "the source is incomplete: " + first_of(gaps, "; "),
                         "nothing was written"},
                        context);
}

}  // namespace anchor::cli::config
