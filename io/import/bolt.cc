#include "io/import/bolt.h"

#include <openssl/evp.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <bit>
#include <cerrno>
#include <unordered_set>

#include "core/base/assert.h"
#include "io/etcd/bolt_writer.h"

namespace anchor::io {
namespace {

// io/etcd/bolt_writer.h describes the format.
constexpr std::size_t kBoltBucketBytes = 16;
constexpr std::size_t kBoltMetaBytes = 64;
constexpr std::size_t kSmallestBoltPage = 1024;
constexpr std::size_t kLargestBoltPage = 16 << 20;

std::uint64_t little_endian(std::string_view bytes, std::size_t offset, std::size_t size) {
  ANCHOR_ASSERT(offset + size <= bytes.size());
  std::uint64_t number = 0;
  while (size-- > 0) number = number << 8 | static_cast<unsigned char>(bytes[offset + size]);
  return number;
}

struct BoltMeta {
  std::uint64_t page_bytes;
  std::uint64_t root;
  std::uint64_t page_count;
  std::uint64_t transaction;
};

// Returns nullopt if there is no valid meta page at the offset.
std::optional<BoltMeta> meta_page_at(std::string_view bytes, std::size_t offset) {
  if (bytes.size() < offset + kBoltHeaderBytes + kBoltMetaBytes) return std::nullopt;
  const std::string_view meta = bytes.substr(offset + kBoltHeaderBytes, kBoltMetaBytes);
  const std::uint64_t checksum = bolt_checksum(meta.substr(0, 56));
  const std::uint64_t page_bytes = little_endian(meta, 8, 4);
  const bool valid = little_endian(meta, 0, 4) == kBoltMagic && little_endian(meta, 4, 4) == 2 &&
                     little_endian(meta, 56, 8) == checksum && std::has_single_bit(page_bytes) &&
                     page_bytes >= kSmallestBoltPage && (offset == 0 || offset == page_bytes);
  if (!valid) return std::nullopt;
  return BoltMeta{page_bytes, little_endian(meta, 16, 8), little_endian(meta, 40, 8),
                  little_endian(meta, 48, 8)};
}

// Tries every page size, because the first meta page may be damaged.
std::optional<BoltMeta> second_meta_page(std::string_view bytes) {
  for (std::size_t offset = kSmallestBoltPage; offset <= kLargestBoltPage; offset *= 2) {
    if (const auto meta = meta_page_at(bytes, offset)) return meta;
  }
  return std::nullopt;
}

std::unexpected<Error> bolt_damage(const std::string& what) {
  return failure("the database is damaged: " + what);
}

}  // namespace

// Visits the leaves of one tree, which must all be buckets, or all be plain keys.
class Bolt::Walk {
 public:
  Walk(const Bolt& database, bool buckets, Visit visit)
      : database_(database), buckets_(buckets), visit_(std::move(visit)) {}

  Result<void> page(std::uint64_t id, int depth) {
    const auto damaged = [&](const char* what) {
      return bolt_damage("page " + std::to_string(id) + " " + what);
    };
    const std::uint64_t page_count = database_.pages_.size() / database_.page_bytes_;
    if (id >= page_count) return damaged("is past the end of the file");
    if (depth > 64) return damaged("is more than 64 levels deep");
    const std::string_view rest = database_.pages_.substr(id * database_.page_bytes_);
    if (little_endian(rest, 0, 8) != id) return damaged("has the id of another page");
    const std::uint64_t length = 1 + little_endian(rest, 12, 4);
    if (length > page_count - id) return damaged("continues past the end of the file");
    // bbolt's largest value has 2 GiB.
    if (length * database_.page_bytes_ > std::uint64_t{2} << 30) return damaged("is too large");
    for (std::uint64_t part = id; part < id + length; ++part) {
      if (!seen_.insert(part).second) return damaged("is used twice, or is part of a loop");
    }
    return elements(rest.substr(0, length * database_.page_bytes_), depth);
  }

  Result<void> elements(std::string_view bytes, int depth) {
    if (bytes.size() < kBoltHeaderBytes) return bolt_damage("a bucket is truncated");
    const std::uint64_t kind = little_endian(bytes, 8, 2);
    if (kind != kBoltBranch && kind != kBoltLeaf)
      return bolt_damage("a page of a tree is neither a branch nor a leaf");
    const std::size_t end = kBoltHeaderBytes + little_endian(bytes, 10, 2) * kBoltElementBytes;
    if (end > bytes.size()) return bolt_damage("a page has more elements than fit into it");
    std::uint64_t used = end;
    for (std::size_t at = kBoltHeaderBytes; at < end; at += kBoltElementBytes) {
      Result<void> done = kind == kBoltBranch ? page(little_endian(bytes, at + 8, 8), depth + 1)
                                              : leaf_element(bytes, at, used);
      if (!done) return done;
    }
    return {};
  }

 private:
  // `used` is the end of the previous element's data. Overlapping elements would let a small file
  // yield a huge amount of data.
  Result<void> leaf_element(std::string_view bytes, std::size_t at, std::uint64_t& used) {
    const std::uint64_t key_at = at + little_endian(bytes, at + 4, 4);
    if (key_at < used) return bolt_damage("the elements of a page overlap");
    const std::uint64_t value_at = key_at + little_endian(bytes, at + 8, 4);
    used = value_at + little_endian(bytes, at + 12, 4);
    if (used > bytes.size()) return bolt_damage("an element points past the end of its page");
    const std::string_view key = bytes.substr(key_at, value_at - key_at);
    if (key <= last_key_) return bolt_damage("its keys are out of order");
    last_key_ = key;
    const bool is_bucket = (little_endian(bytes, at, 4) & 1) != 0;
    if (is_bucket != buckets_)
      return bolt_damage("a key is marked as a bucket, or a bucket as a key");
    return visit_(key, bytes.substr(value_at, used - value_at));
  }

  const Bolt& database_;
  const bool buckets_;
  const Visit visit_;
  std::unordered_set<std::uint64_t> seen_;
  std::string_view last_key_;
};

bool Bolt::recognises(std::string_view bytes) {
  const bool magic = bytes.size() >= kBoltHeaderBytes + 4 &&
                     little_endian(bytes, kBoltHeaderBytes, 4) == kBoltMagic;
  return magic || second_meta_page(bytes);
}

Result<Bolt> Bolt::open(std::string_view bytes) {
  if (!recognises(bytes)) return failure("not a bbolt database");
  const auto first = meta_page_at(bytes, 0);
  const auto second = second_meta_page(bytes);
  if (!first && !second) return bolt_damage("both meta pages are invalid");
  const BoltMeta meta =
      !first || (second && second->transaction > first->transaction) ? *second : *first;
  if (meta.page_count > bytes.size() / meta.page_bytes) return bolt_damage("the file is truncated");
  Bolt database;
  database.pages_ = bytes.substr(0, meta.page_count * meta.page_bytes);
  database.page_bytes_ = meta.page_bytes;
  database.root_ = meta.root;
  database.lost_meta_page_ = !first || !second;
  return database;
}

Result<std::optional<std::string_view>> Bolt::find_bucket(std::string_view name) const {
  std::optional<std::string_view> found;
  Walk walk(*this, /*buckets=*/true, [&](std::string_view key, std::string_view value) {
    if (key == name) found = value;
    return Result<void>();
  });
  TRY(walk.page(root_, 0));
  return found;
}

Result<bool> Bolt::has_bucket(std::string_view name) const {
  const auto found = TRY(find_bucket(name));
  return found.has_value();
}

Result<void> Bolt::for_each(std::string_view bucket, const Visit& visit) const {
  const auto found = TRY(find_bucket(bucket));
  if (!found) return {};
  if (found->size() < kBoltBucketBytes) return bolt_damage("a bucket is truncated");
  const std::uint64_t root = little_endian(*found, 0, 8);
  Walk walk(*this, /*buckets=*/false, visit);
  return root == 0 ? walk.elements(found->substr(kBoltBucketBytes), 0) : walk.page(root, 0);
}

std::uint64_t big_endian_number(std::string_view bytes) {
  std::uint64_t number = 0;
  for (const unsigned char byte : bytes.substr(0, 8)) number = number << 8 | byte;
  return number;
}

std::string sha256_releasing_pages(std::string_view bytes) {
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> state(EVP_MD_CTX_new(),
                                                                      EVP_MD_CTX_free);
  ANCHOR_ASSERT(state && EVP_DigestInit(state.get(), EVP_sha256()) == 1);
  while (!bytes.empty()) {
    const std::string_view piece = bytes.substr(0, 4 << 20);
    ANCHOR_ASSERT(EVP_DigestUpdate(state.get(), piece.data(), piece.size()) == 1);
    ::madvise(const_cast<char*>(piece.data()), piece.size(), MADV_DONTNEED);
    bytes.remove_prefix(piece.size());
  }
  std::string hash(EVP_MD_CTX_get_size(state.get()), '\0');
  ANCHOR_ASSERT(
      EVP_DigestFinal(state.get(), reinterpret_cast<unsigned char*>(hash.data()), nullptr) == 1);
  return hash;
}

Result<MappedFile> MappedFile::open(const std::string& path) {
  // O_NONBLOCK keeps a named pipe from blocking the call.
  auto file = TRY(File::open(path, O_RDONLY | O_NONBLOCK));
  struct stat status{};
  if (::fstat(file.descriptor(), &status) != 0 || !S_ISREG(status.st_mode))
    return failure(path + " is not a regular file");
  TRY(file.lock_for_reading());
  const auto size = static_cast<std::size_t>(status.st_size);
  void* map =
      size == 0 ? nullptr : ::mmap(nullptr, size, PROT_READ, MAP_SHARED, file.descriptor(), 0);
  if (map == MAP_FAILED) return std::unexpected(system_error("cannot map " + path, errno));
  return MappedFile(std::move(file), map, size);
}

void MappedFile::Unmap::operator()(char* map) const {
  ::munmap(map, size);
}

}  // namespace anchor::io
