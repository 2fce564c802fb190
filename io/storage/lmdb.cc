#include "io/storage/lmdb.h"

#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "io/storage/file.h"
#include "io/storage/lmdb_format.h"
#include "io/storage/lmdb_overflow.h"

namespace anchor::io {
namespace {

constexpr unsigned kLargestBucketCount = 16;

std::unexpected<Error> lmdb_failure(std::string_view what, int code,
                                    Error::Kind kind = Error::Kind::kSystem) {
  std::string message = std::string(what) + ": " + mdb_strerror(code);
  if (code == MDB_MAP_FULL) {
    message +=
        " (the file has outgrown its reserved address space; restart the server, which then "
        "reserves more)";
  }
  if (code == ENOMEM) message += " (too little address space or memory: see ulimit -v and LimitAS)";
  if (code == MDB_MAP_FULL) return failure(message, Error::Kind::kLimit);
  // LMDB's own codes are negative.
  return std::unexpected(Error{message, kind_of_errno(code, kind), std::max(code, 0)});
}

// Returns `bytes`, or less if the address space is limited. Most of that space is left for the
// heap, and for a second database while one replaces the other.
std::size_t fitting_map_bytes(std::size_t bytes) {
  constexpr std::size_t kSmallestBytes = 256 << 20;
  constexpr std::size_t kShare = 8;
  struct rlimit limit{.rlim_cur = RLIM_INFINITY, .rlim_max = RLIM_INFINITY};
  ::getrlimit(RLIMIT_AS, &limit);
  for (; bytes > kSmallestBytes; bytes /= 2) {
    if (bytes > limit.rlim_cur / kShare) continue;
    // Emulators and some kernels have limits that only an attempt shows.
    void* trial =
        ::mmap(nullptr, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (trial == MAP_FAILED) continue;
    ::munmap(trial, bytes);
    break;
  }
  return bytes;
}

// Returns a hint if the disk is full: LMDB reports a write that was cut short only as an
// input/output error.
std::string if_full(const std::string& path) {
  constexpr std::uint64_t kTooLittleBytes = 64 << 10;
  struct statvfs disk{};
  if (::statvfs(path.c_str(), &disk) != 0 || disk.f_blocks == 0) return {};
  return disk.f_bavail * disk.f_frsize < kTooLittleBytes
             ? " (the disk is full: make room, then restart the server with the same data "
               "directory)"
             : "";
}

// LMDB takes its input without const, but only reads it.
MDB_val to_value(ByteView bytes) {
  return {.mv_size = bytes.size(), .mv_data = const_cast<std::byte*>(bytes.data())};
}

ByteView to_view(const MDB_val& value) {
  return {static_cast<const std::byte*>(value.mv_data), value.mv_size};
}

// Returns the address of the mapped file; null if unknown. LMDB reports only fixed addresses.
void* find_map(MDB_env* environment, std::size_t map_bytes) {
  mdb_filehandle_t file = -1;
  struct stat status{};
  if (mdb_env_get_fd(environment, &file) != 0 || ::fstat(file, &status) != 0) return nullptr;
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);) {
    // start-end permissions offset device inode path
    std::uint64_t start = 0;
    std::uint64_t end = 0;
    std::uint64_t inode = 0;
    char dash = 0;
    std::string permissions;
    std::string offset;
    std::string device;
    std::istringstream fields(line);
    fields >> std::hex >> start >> dash >> end >> permissions >> offset >> device;
    fields >> std::dec >> inode;
    if (fields && inode == status.st_ino && end - start == map_bytes) {
      return reinterpret_cast<void*>(start);  // NOLINT(performance-no-int-to-ptr)
    }
  }
  return nullptr;
}

std::size_t used_bytes_of(MDB_env* environment) {
  MDB_envinfo map{};
  MDB_stat pages{};
  mdb_env_info(environment, &map);
  mdb_env_stat(environment, &pages);
  return (map.me_last_pgno + 1) * pages.ms_psize;
}

std::size_t map_bytes_of(MDB_env* environment) {
  MDB_envinfo map{};
  mdb_env_info(environment, &map);
  return map.me_mapsize;
}

}  // namespace

static_assert(MDB_VERSION_MAJOR == 0 && MDB_VERSION_MINOR == 9 && MDB_VERSION_PATCH < 70 &&
                  sizeof(std::size_t) == 8,
              "lmdb_format.h describes the files of LMDB 0.9 on a machine with 64 bits");

std::size_t lmdb_page_bytes() {
  return std::min<std::size_t>(::sysconf(_SC_PAGESIZE), lmdb_format::kLargestPageBytes);
}

Result<std::optional<LmdbItem>> LmdbCursor::move(MDB_cursor_op operation, ByteView key) {
  MDB_val found_key = to_value(key);
  MDB_val found_value{};
  const int code = mdb_cursor_get(cursor_.get(), &found_key, &found_value, operation);
  if (code == MDB_NOTFOUND) return std::nullopt;
  if (code != 0) return lmdb_failure("cannot read with a cursor", code, Error::Kind::kUnreadable);
  return LmdbItem{to_view(found_key), to_view(found_value)};
}

Result<void> LmdbCursor::erase() {
  TRY(lmdb_format::mend_overflow_header(cursor_.get()));
  const int code = mdb_cursor_del(cursor_.get(), 0);
  if (code != 0) return lmdb_failure("cannot erase with a cursor", code);
  return {};
}

Result<void> LmdbCursor::append(ByteView key, ByteView value) {
  MDB_val key_value = to_value(key);
  MDB_val data = to_value(value);
  const int code = mdb_cursor_put(cursor_.get(), &key_value, &data, MDB_APPEND);
  if (code != 0) return lmdb_failure("cannot write", code);
  return {};
}

Result<std::optional<ByteView>> LmdbBucket::get(ByteView key) const {
  MDB_val key_value = to_value(key);
  MDB_val found{};
  const int code = mdb_get(transaction_, handle_, &key_value, &found);
  if (code == MDB_NOTFOUND) return std::nullopt;
  if (code != 0) return lmdb_failure("cannot read", code);
  return to_view(found);
}

Result<void> LmdbBucket::put(ByteView key, ByteView value) {
  return put(key, value, 0);
}

Result<void> LmdbBucket::append(ByteView key, ByteView value) {
  return put(key, value, MDB_APPEND);
}

Result<void> LmdbBucket::put(ByteView key, ByteView value, unsigned flags) {
  MDB_val key_value = to_value(key);
  MDB_val data = to_value(value);
  const int code = mdb_put(transaction_, handle_, &key_value, &data, flags);
  if (code != 0) return lmdb_failure("cannot write", code);
  return {};
}

Result<bool> LmdbBucket::erase(ByteView key) {
  MDB_val key_value = to_value(key);
  const int code = mdb_del(transaction_, handle_, &key_value, nullptr);
  if (code == MDB_NOTFOUND) return false;
  if (code != 0) return lmdb_failure("cannot erase", code);
  return true;
}

Result<LmdbCursor> LmdbBucket::cursor() const {
  MDB_cursor* cursor = nullptr;
  const int code = mdb_cursor_open(transaction_, handle_, &cursor);
  if (code != 0) return lmdb_failure("cannot open a cursor", code);
  return LmdbCursor(cursor);
}

LmdbBucket LmdbTransaction::bucket(std::string_view name) const {
  for (const Lmdb::OpenBucket& bucket : environment_.buckets_) {
    if (bucket.name == name) return {transaction_, bucket.handle};
  }
  assertion_failed(__FILE__, __LINE__, "the environment was opened with this bucket", name);
}

void LmdbTransaction::release_pages() const {
  environment_.release_pages();
}

Result<Lmdb> Lmdb::open(const std::string& path, Mode mode, const std::vector<std::string>& buckets,
                        std::size_t map_bytes) {
  MDB_env* created = nullptr;
  if (const int code = mdb_env_create(&created)) {
    return lmdb_failure("cannot create an LMDB environment", code);
  }
  Lmdb lmdb({created, {}}, path);
  mdb_env_set_maxdbs(created, kLargestBucketCount);
  if (const int code = mdb_env_set_mapsize(created, fitting_map_bytes(map_bytes))) {
    return lmdb_failure("cannot set the size of the memory map of " + path, code);
  }
  // MDB_NOTLS: a read transaction belongs to its object and not to the thread, because one thread
  // opens the file and another one commits.
  const unsigned flags =
      MDB_NOSUBDIR | MDB_NOTLS | (mode == Mode::kRead ? MDB_RDONLY | MDB_NOLOCK : 0);
  if (const int code = mdb_env_open(created, path.c_str(), flags, kOwnerOnly)) {
    return lmdb_failure("cannot open " + path, code);
  }
  // Removes readers that were killed, which would hold back all pages freed since they began.
  int dead_reader_count = 0;
  if (const int code = mdb_reader_check(created, &dead_reader_count)) {
    return lmdb_failure("cannot remove dead readers of " + path, code);
  }
  TRY(lmdb.fit_map());
  TRY(lmdb.open_buckets(mode, buckets));
  return lmdb;
}

std::size_t Lmdb::used_bytes() const {
  return used_bytes_of(environment_.get());
}

bool Lmdb::needs_larger_map() const {
  return used_bytes() > map_bytes_of(environment_.get()) / 2;
}

Result<void> Lmdb::fit_map() {
  MDB_env* environment = environment_.get();
  map_ = nullptr;
  if (needs_larger_map()) {
    const std::size_t bytes = 2 * std::max(used_bytes_of(environment), map_bytes_of(environment));
    if (const int code = mdb_env_set_mapsize(environment, bytes)) {
      return lmdb_failure("cannot enlarge the memory map of " + path_, code);
    }
  }
  map_bytes_ = map_bytes_of(environment);
  map_ = find_map(environment, map_bytes_);
  return {};
}

Result<void> Lmdb::open_buckets(Mode mode, const std::vector<std::string>& names) {
  const bool create = mode == Mode::kCreate;
  return run(create ? 0 : MDB_RDONLY, [&](MDB_txn* transaction) -> Result<void> {
    for (const std::string& name : names) {
      MDB_dbi handle = 0;
      const int code = mdb_dbi_open(transaction, name.c_str(), create ? MDB_CREATE : 0, &handle);
      if (code != 0) return lmdb_failure("cannot open the bucket " + name, code);
      buckets_.push_back({name, handle});
    }
    return {};
  });
}

Result<void> Lmdb::update(const Body& body) {
  constexpr std::uint64_t kCommits = 64;
  if (++updates_ % kCommits == 0) release_pages();
  return run(0, [&](MDB_txn* transaction) { return body(LmdbTransaction(*this, transaction)); });
}

Result<void> Lmdb::view(const Body& body) const {
  auto viewed = run(
      MDB_RDONLY, [&](MDB_txn* transaction) { return body(LmdbTransaction(*this, transaction)); });
  release_pages();
  return viewed;
}

// The pages stay in the kernel's cache, and are mapped again when they are used.
void Lmdb::release_pages() const {
  // This is only advice to the kernel, so errors do not matter.
  if (map_ != nullptr) static_cast<void>(::madvise(map_, map_bytes_, MADV_DONTNEED));
}

void Lmdb::prefetch(std::vector<ByteView> values) const {
  // One request with a gap is cheaper than two. The kernel may shorten a large one.
  constexpr std::ptrdiff_t kGapBytes = 16 << 10;
  constexpr std::ptrdiff_t kRequestBytes = 128 << 10;
  mdb_filehandle_t file = -1;
  if (map_ == nullptr || mdb_env_get_fd(environment_.get(), &file) != 0) return;
  std::ranges::sort(values, {}, &ByteView::data);
  for (auto next = values.begin(); next != values.end();) {
    const std::byte* begin = next->data();
    const std::byte* end = begin;
    for (; next != values.end() && next->data() - end <= kGapBytes && end - begin < kRequestBytes;
         ++next)
      end = next->data() + next->size();
    prefetch_file(file, begin - static_cast<const std::byte*>(map_), end - begin);
  }
}

Result<void> Lmdb::run(unsigned flags, const std::function<Result<void>(MDB_txn*)>& body) const {
  MDB_txn* transaction = nullptr;
  if (const int code = mdb_txn_begin(environment_.get(), nullptr, flags, &transaction)) {
    return lmdb_failure("cannot begin a transaction on " + path_, code);
  }
  if (const Result<void> done = body(transaction); !done) {
    mdb_txn_abort(transaction);
    return std::unexpected(done.error().prefixed(path_ + ": "));
  }
  // A read transaction is committed too: the handles of buckets that were opened in it stay open.
  if (const int code = mdb_txn_commit(transaction)) {
    return lmdb_failure("cannot commit to " + path_ + if_full(path_), code);
  }
  return {};
}

}  // namespace anchor::io
