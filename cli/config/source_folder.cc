#include "cli/config/source_folder.h"

#include <fnmatch.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "cli/config/key_names.h"
#include "cli/formats/key_files.h"
#include "core/base/text.h"
#include "core/kv/types/limits.h"

namespace anchor::cli::config {
namespace {

// A larger folder is most likely the wrong one.
constexpr std::size_t kFilesMost = 100'000;
constexpr std::size_t kFolderBytesMost = 256 << 20;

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

bool looks_like_backup(std::string_view path) {
  static constexpr std::array kEndings{"~", "#", ".swp", ".swo", ".bak", ".orig", ".rej"};
  return std::ranges::any_of(kEndings, [&](const char* end) { return path.ends_with(end); });
}

std::expected<std::map<std::string, std::string>, Failure> read_source_folder(
    const std::string& folder, const std::string& prefix, const Exclusions& exclusions) {
  if (std::error_code ignored; !std::filesystem::is_directory(folder, ignored)) {
    return std::unexpected(Failure{ExitCode::kLocalFile, "found no folder " + in_quotes(folder),
                                   "name the folder first, and then the prefix"});
  }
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
  const auto skips = [&](std::string_view path) {
    return has_git_part(path) || exclusions.match(path);
  };
  const Result<void> read = read_key_files(folder, take, {.decodes_names = false, .skips = skips});
  if (read) return files;
  return std::unexpected(Failure{ExitCode::kLocalFile, folder + ": " + read.error().message,
                                 "nothing was written; --exclude PATTERN leaves files out"});
}

}  // namespace anchor::cli::config
