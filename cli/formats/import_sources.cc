#include "cli/formats/import_sources.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <utility>

#include "cli/files/unpacked_input.h"
#include "cli/formats/hashicorp_log.h"
#include "cli/formats/key_files.h"
#include "cli/formats/text_formats.h"
#include "cli/process/descriptor.h"
#include "core/base/text.h"
#include "core/codec/frame.h"
#include "io/import/etcd_database.h"
#include "io/import/takeover_mark.h"

namespace anchor::cli {
namespace {

bool is_plain_file(const std::filesystem::path& path) {
  std::error_code missing;
  return is_regular_file(path, missing);
}

// Returns the database in another program's data directory; an empty path if there is none.
std::filesystem::path database_in(const std::filesystem::path& directory) {
  for (const char* name : {"raft.db", "raft/raft.db", "member/snap/db", "snap/db"}) {
    if (is_plain_file(directory / name)) return directory / name;
  }
  return {};
}

Result<std::string> format_of(const io::Bolt& database) {
  for (const auto& [bucket, format] : {std::pair("key", "etcd"), std::pair("stable", "anchor-go"),
                                       std::pair("conf", "hashicorp")}) {
    const bool found = TRY(database.has_bucket(bucket));
    if (found) return format;
  }
  return failure("a bbolt database of an unknown program");
}

std::unexpected<Error> own_data(const std::string& path) {
  return failure(
      "this is anchor's own data. Use 'anchorctl export --from " + path +
      " | anchorctl import -' for its keys, or 'snapshot restore' or 'recover' for a new cluster");
}

class SourceReader {
 public:
  SourceReader(const ImportSources& sources, io::KeySet& keys)
      : sources_(sources), format_(sources.format), keys_(keys) {}

  // `path` is empty for a pipe.
  Result<void> read_stream(std::istream& stream, const std::filesystem::path& path = {}) {
    UnpackedInput input(stream);
    const Result<void> read = read_unpacked(input, path);
    return input.error() ? std::unexpected(*input.error()) : read;
  }

  Result<void> read_path(const std::filesystem::path& path) {
    std::error_code missing;
    if (format_ == "dir") return read_files(path);
    if (is_directory(path, missing)) return read_directory(path);
    if (is_plain_file(path) && !wants_text()) {
      const auto bytes = TRY(map(path));
      if (starts_with_frame(bytes)) return own_data(path);
      const bool database = !format_.empty() || io::Bolt::recognises(bytes);
      if (database && !is_packed(bytes)) return read_database(path, bytes);
      files_.pop_back();
    }
    std::ifstream file(path, std::ios::binary);
    if (!file) return std::unexpected(io::system_error("cannot open", errno));
    return read_stream(file, is_plain_file(path) ? path : "");
  }

  // The servers of the Go implementation are read together, after all other sources.
  Result<void> finish() {
    return go_servers_.empty() ? Result<void>()
                               : read_go_servers(go_servers_, sources_.go_cluster, keys_);
  }

 private:
  bool wants_text() const {
    return format_ == "jsonl" || format_ == "csv" || format_ == "consul" || format_ == "etcd-json";
  }

  Result<void> read_unpacked(UnpackedInput& input, const std::filesystem::path& path) {
    const std::string_view start = input.peek();
    if (const auto wrapping = describe_wrapping(start)) return failure("the file is " + *wrapping);
    if (starts_with_frame(start)) return own_data(path.empty() ? "FILE" : path);
    const bool database = format_.empty() ? io::Bolt::recognises(start) : !wants_text();
    if (database && !path.empty()) {
      const auto bytes = map_unpacked(input);
      return bytes ? read_database(path, *bytes) : std::unexpected(bytes.error());
    }
    if (database && !format_.empty())
      return failure("the format " + format_ + " cannot be read from a pipe; name its path");
    std::istream text(&input);
    return read_text_keys(text, {format_, sources_.exact}, keys_);
  }

  // A database is read in any order, so it is unpacked into a temporary file without a name.
  Result<std::string_view> map_unpacked(UnpackedInput& input) {
    const char* const chosen = std::getenv("TMPDIR");
    const std::string directory = chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp";
    std::string name = directory + "/anchorctl-XXXXXX";
    const auto failed = [&] {
      const int reason = errno;
      return std::unexpected(
          io::system_error("cannot unpack it in " + directory + " (TMPDIR)", reason));
    };
    const Descriptor file(::mkostemp(name.data(), O_CLOEXEC));
    if (file.number() < 0) return failed();
    ::unlink(name.c_str());
    for (std::string_view rest = input.take(); !rest.empty();
         rest = rest.empty() ? input.take() : rest) {
      const ssize_t written = ::write(file.number(), rest.data(), rest.size());
      if (written < 0) return failed();
      rest.remove_prefix(static_cast<std::size_t>(written));
    }
    if (input.error()) return std::unexpected(*input.error());
    return map("/proc/self/fd/" + std::to_string(file.number()));
  }

  Result<std::string_view> map(const std::string& path) {
    auto file = TRY(io::MappedFile::open(path));
    return files_.emplace_back(std::move(file)).bytes();
  }

  Result<void> read_files(const std::string& directory) {
    const auto scan =
        TRY(scan_folder(directory, {.all_files = sources_.all_files, .may_be_export = true}));
    for (const auto& [path, gap] : scan.gaps) keys_.note_gap(describe_gap(path, gap));
    if (sources_.scanned) sources_.scanned(directory, scan);
    return read_key_files(
        directory,
        [&](std::string_view key, std::string_view value) -> Result<void> {
          const bool database = key.ends_with("/raft.db") || io::Bolt::recognises(value);
          if (format_ == "dir" || !database) return keys_.add(key, value);
          return failure(in_quotes(key) +
                         " is a database. Name each server's own directory or file; or use "
                         "--format dir to import files as keys");
        },
        {.skips = [&](const std::string& path) { return scan.skips(path); }});
  }

  Result<void> read_directory(const std::filesystem::path& path) {
    const std::filesystem::path database = database_in(path);
    if (database.empty() && format_.empty()) return read_files(path);
    if (database.empty()) return failure("a directory, but not in the format " + format_);
    if (is_plain_file(path / "hardstate")) return own_data(path);
    if (io::has_takeover_mark(database.parent_path().parent_path())) {
      keys_.note_gap(
          "anchor has taken this directory over, and etcd's data in it lacks all later writes");
    }
    const auto bytes = TRY(map(database));
    if (io::Bolt::recognises(bytes)) return read_database(database, bytes);
    return failure(database.string() +
                   " is not a bbolt database; if the files are keys, use --format dir");
  }

  Result<void> read_database(const std::filesystem::path& path, std::string_view bytes) {
    const auto database = TRY(io::Bolt::open(bytes));
    const auto format = TRY(format_of(database));
    if (!format_.empty() && format_ != format)
      return failure("its format is " + format + ", not " + format_);
    if (database.lost_meta_page())
      keys_.note_gap(path.string() + ": a meta page is damaged, so the last write may be missing");
    if (format == "hashicorp") return read_hashicorp_log(database, keys_);
    if (format == "anchor-go") return add_go_server(path, database);
    if (std::exchange(has_etcd_, true))
      return failure(
          "a second database of etcd could bring back deleted keys; name only one snapshot, or the "
          "last leader's directory");
    const Result<void> verified = io::verify_etcd_file(bytes, keys_);
    return verified ? io::read_etcd(database, keys_) : verified;
  }

  Result<void> add_go_server(const std::filesystem::path& path, const io::Bolt& database) {
    std::error_code unknown;
    const auto same = [&](const GoFiles& other) { return equivalent(path, other.name, unknown); };
    if (std::ranges::any_of(go_servers_, same))
      return failure("given twice, so it would count as two servers");
    GoFiles server{.name = path, .database = database};
    for (const auto& [name, target] : {std::pair("meta.json", &server.snapshot_meta),
                                       std::pair("snapshot.dat", &server.snapshot_data)}) {
      const std::filesystem::path file = path.parent_path() / "snapshots" / name;
      if (!is_plain_file(file)) continue;
      const auto bytes = TRY(map(file));
      *target = bytes;
    }
    go_servers_.push_back(std::move(server));
    return {};
  }

  const ImportSources& sources_;
  const std::string& format_;
  io::KeySet& keys_;
  std::vector<io::MappedFile> files_;
  std::vector<GoFiles> go_servers_;
  bool has_etcd_ = false;
};

}  // namespace

// A snapshot of anchor starts with a small frame.
bool starts_with_frame(std::string_view bytes) {
  if (bytes.size() < codec::kFrameHeaderBytes) return false;
  const std::uint64_t size = codec::stated_frame_bytes(as_bytes(bytes));
  return size <= kv::kValueBytes && codec::open_frame(Bytes::copy_of(bytes.substr(0, size)));
}

Result<void> read_sources(const ImportSources& sources, std::istream& standard_input,
                          io::KeySet& keys) {
  SourceReader reader(sources, keys);
  for (const std::string& path : sources.paths) {
    keys.begin_source();
    const Result<void> read =
        path == "-" ? reader.read_stream(standard_input) : reader.read_path(path);
    if (!read) return io::error_at(path == "-" ? "standard input" : path, read.error());
  }
  return reader.finish();
}

}  // namespace anchor::cli
