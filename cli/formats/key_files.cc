#include "cli/formats/key_files.h"

#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>

#include "core/base/text.h"
#include "core/kv/types/limits.h"
#include "io/http/percent_encoding.h"
#include "io/import/key_set.h"
#include "io/storage/file.h"

namespace anchor::cli {
namespace {

// A name that reaches this size is cut: it becomes a folder whose name ends with '%'.
constexpr std::size_t kNameBytes = 240;
// Below this many folders, a slash stays in the name.
constexpr int kSlashFolders = 64;
constexpr int kDeepestFolder = kSlashFolders + 3 * kv::kKeyBytes / kNameBytes + 1;

// Returns a short path for a name in an open folder. The full path of a key may exceed PATH_MAX.
std::string path_in(const io::File& folder, const std::string& name) {
  return "/proc/self/fd/" + std::to_string(folder.descriptor()) + "/" + name;
}

// Encodes the names that no file can have, or that no import takes.
std::string usable_name(const std::string& name) {
  if (name == "..") return "%2E%2E";
  return name == "." || name == ".git" ? "%2E" + name.substr(1) : name;
}

// Creates the subfolder if needed, and moves `folder` there. Returns false and sets errno if that
// fails; ENOTDIR means that a file has this name.
bool enter_folder(io::File& folder, const std::string& name) {
  if (::mkdirat(folder.descriptor(), name.c_str(), io::kDirectoryMode) != 0 && errno != EEXIST)
    return false;
  auto inner = io::File::open(path_in(folder, name), O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  if (!inner) return false;
  folder = *std::move(inner);
  return true;
}

// A name with a '%' that starts no escape was not written by an export, and stays as it is.
std::string decoded_name(const std::string& name) {
  return io::percent_decoded(name).value_or(name);
}

Result<void> read_key_file(const std::string& path, const std::string& key,
                           const TakeKeyFile& take) {
  const auto file = io::File::open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  if (!file) return std::unexpected(io::system_error("cannot open " + in_quotes(key), errno));
  // One byte beyond the limit is enough for the caller to refuse the value.
  std::string value(
      std::min<std::uint64_t>(file->size_bytes().value_or(UINT64_MAX), kv::kLargeValueBytes) + 1,
      '\0');
  const auto size = file->read_at(0, std::as_writable_bytes(std::span(value)));
  if (!size) return io::error_at(in_quotes(key), size.error());
  return take(key, std::string_view(value).substr(0, *size));
}

// `place` is the folder's path from the top, with a slash at its end, and `prefix` that of its
// keys.
Result<void> read_key_folder(const std::string& path, const std::string& place,
                             const std::string& prefix, int depth, const TakeKeyFile& take,
                             const KeyFileRules& rules) {
  if (depth > kDeepestFolder)
    return failure("the folders below " + in_quotes(prefix) + " are nested too deeply");
  const auto folder = io::File::open(path, O_RDONLY | O_DIRECTORY);
  if (!folder)
    return std::unexpected(io::system_error("cannot open " + in_quotes("./" + prefix), errno));
  std::error_code error;
  for (std::filesystem::directory_iterator at(path_in(*folder, ""), error), end;
       !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    if (rules.skips && rules.skips(place + name)) continue;
    const auto status = at->symlink_status(error);
    if (error) break;
    const std::string key = prefix + (rules.decodes_names ? decoded_name(name) : name);
    Result<void> read;
    if (is_regular_file(status)) {
      read = read_key_file(at->path(), key, take);
    } else if (is_directory(status)) {
      const bool cut = rules.decodes_names && name.size() > kNameBytes && name.ends_with('%');
      read =
          read_key_folder(at->path(), place + name + "/",
                          cut ? prefix + decoded_name(name.substr(0, name.size() - 1)) : key + "/",
                          depth + 1, take, rules);
    } else {
      read = special_file(key);
    }
    if (!read) return read;
  }
  if (error)
    return std::unexpected(
        io::system_error("cannot list " + in_quotes("./" + prefix), error.value()));
  return {};
}

}  // namespace

Result<void> write_key_file(const std::string& directory, std::string_view key,
                            std::string_view value) {
  const auto failed = [&] {
    return std::unexpected(io::system_error("cannot write the file for " + in_quotes(key), errno));
  };
  auto folder = io::File::open(directory, O_RDONLY | O_DIRECTORY);
  if (!folder) return failed();
  const bool text = valid_utf8(key);
  std::string name;
  int slashes = 0;
  for (std::size_t at = 0; at < key.size(); ++at) {
    const auto byte = static_cast<unsigned char>(key[at]);
    const bool within_character = text && (byte & 0xc0) == 0x80;
    if (name.size() >= kNameBytes && !within_character) {
      if (!enter_folder(*folder, name + "%")) return failed();
      name.clear();
    }
    if (byte == '/' && !name.empty() && at + 1 < key.size() && ++slashes <= kSlashFolders) {
      if (enter_folder(*folder, usable_name(name))) {
        name.clear();
        continue;
      }
      if (errno != ENOTDIR) return failed();
    }
    const bool plain =
        byte >= 0x80 ? text : byte >= 0x20 && byte != 0x7f && byte != '%' && byte != '/';
    name += plain ? std::string(1, key[at]) : io::percent_encoded(key.substr(at, 1));
  }
  const auto file =
      io::File::open(path_in(*folder, usable_name(name)), O_WRONLY | O_CREAT | O_EXCL);
  if (!file || !file->write_at(0, as_bytes(value))) return failed();
  return {};
}

Result<void> read_key_files(const std::string& directory, const TakeKeyFile& take,
                            const KeyFileRules& rules) {
  return read_key_folder(directory, "", "", 0, take, rules);
}

std::unexpected<Error> special_file(std::string_view path) {
  return failure(in_quotes(path) +
                 " is a symbolic link or a special file; remove it, or replace it by a copy");
}

bool looks_like_backup(std::string_view name) {
  static constexpr std::array kEndings{"~", "#", ".swp", ".swo", ".swn", ".bak", ".orig", ".rej"};
  const std::string lower = lower_case(name);
  return name.starts_with(".#") ||
         std::ranges::any_of(kEndings, [&](const char* end) { return lower.ends_with(end); });
}

bool has_git_part(std::string_view path) {
  return path == ".git" || path.starts_with(".git/") || path.ends_with("/.git") ||
         path.contains("/.git/");
}

}  // namespace anchor::cli
