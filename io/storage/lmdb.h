#pragma once

#include <lmdb.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace anchor::io {

// Address space, not disk space; less if the process has little. A file that fills half of it gets
// more.
inline constexpr std::size_t kLmdbMapBytes = std::size_t{64} << 30;

// Returns the size of the pages of a file that is created on this machine. A file keeps that size
// on any other machine.
std::size_t lmdb_page_bytes();

struct LmdbItem {
  ByteView key;
  ByteView value;
};

// A position in a bucket, whose keys are in byte order. Must not outlive its transaction. Returned
// items are valid until the transaction makes its next change or ends. Each move returns nullopt if
// there is no such item.
class LmdbCursor {
 public:
  Result<std::optional<LmdbItem>> first() { return move(MDB_FIRST, {}); }
  Result<std::optional<LmdbItem>> last() { return move(MDB_LAST, {}); }
  Result<std::optional<LmdbItem>> next() { return move(MDB_NEXT, {}); }
  Result<std::optional<LmdbItem>> previous() { return move(MDB_PREV, {}); }
  // Moves to the first item whose key is not less than `key`.
  Result<std::optional<LmdbItem>> seek(ByteView key) { return move(MDB_SET_RANGE, key); }
  // Erases the item at the cursor. next() then moves to its successor. Requires: the cursor is at
  // an item.
  Result<void> erase();
  // Does the same as LmdbBucket::append(), but faster for many items.
  Result<void> append(ByteView key, ByteView value);

 private:
  friend class LmdbBucket;
  struct Close {
    void operator()(MDB_cursor* cursor) const { mdb_cursor_close(cursor); }
  };
  explicit LmdbCursor(MDB_cursor* cursor) : cursor_(cursor) {}
  Result<std::optional<LmdbItem>> move(MDB_cursor_op operation, ByteView key);

  std::unique_ptr<MDB_cursor, Close> cursor_;
};

// Keys and values under a name, within a transaction. A key has 1 to 511 bytes.
class LmdbBucket {
 public:
  Result<std::optional<ByteView>> get(ByteView key) const;
  Result<void> put(ByteView key, ByteView value);
  // Requires: `key` sorts after all others; otherwise returns an error. Fills pages completely,
  // where `put` leaves them half full.
  Result<void> append(ByteView key, ByteView value);
  // Returns whether the key existed.
  Result<bool> erase(ByteView key);
  Result<LmdbCursor> cursor() const;

 private:
  friend class LmdbTransaction;
  LmdbBucket(MDB_txn* transaction, MDB_dbi handle) : transaction_(transaction), handle_(handle) {}
  Result<void> put(ByteView key, ByteView value, unsigned flags);

  MDB_txn* transaction_;
  MDB_dbi handle_;
};

class Lmdb;

class LmdbTransaction {
 public:
  // Requires: the environment was opened with this bucket.
  LmdbBucket bucket(std::string_view name) const;
  // See Lmdb::release_pages(). Items stay valid.
  void release_pages() const;

 private:
  friend class Lmdb;
  LmdbTransaction(const Lmdb& environment, MDB_txn* transaction)
      : environment_(environment), transaction_(transaction) {}

  const Lmdb& environment_;
  MDB_txn* transaction_;
};

// An LMDB environment in one file, with an interface like bbolt's: named buckets, and transactions
// that are functions. Every commit is synchronous: when `update` has returned, the disk has the
// data. LMDB trusts the file's contents and may crash on a damaged one: see lmdb_check.h.
class Lmdb {
 public:
  enum class Mode {
    kOpen,    // file and buckets exist
    kCreate,  // creates what is missing
    kRead,    // changes nothing and uses no lock file; no process may write meanwhile
  };
  static Result<Lmdb> open(const std::string& path, Mode mode,
                           const std::vector<std::string>& buckets,
                           std::size_t map_bytes = kLmdbMapBytes);

  // Runs `body` and commits its changes, unless it returns an error. Run one update at a time.
  using Body = std::function<Result<void>(const LmdbTransaction&)>;
  Result<void> update(const Body& body);
  // Runs `body` on a snapshot. Keep it short: updates cannot reuse the pages that it holds.
  Result<void> view(const Body& body) const;

  // Returns the size of the pages that were ever used, including free ones.
  std::size_t used_bytes() const;
  // Returns whether the file has filled half of its address space.
  bool needs_larger_map() const;
  // Doubles the address space in that case. Requires: no update and no view is running.
  Result<void> fit_map();

  // Releases the file's pages from this process's memory, where they would stay otherwise. Every
  // view and some updates do this too.
  void release_pages() const;
  // Starts to read these values of a view from the disk, all at the same time.
  void prefetch(std::vector<ByteView> values) const;

  // Closes the file. Afterwards this object may only be assigned to or destroyed.
  void close() { environment_.reset(); }
  bool is_open() const { return environment_ != nullptr; }

 private:
  friend class LmdbTransaction;
  struct Close {
    void operator()(MDB_env* environment) const { mdb_env_close(environment); }
  };
  struct OpenBucket {
    std::string name;
    MDB_dbi handle;
  };

  Lmdb(std::unique_ptr<MDB_env, Close> environment, std::string path)
      : environment_(std::move(environment)), path_(std::move(path)) {}
  Result<void> open_buckets(Mode mode, const std::vector<std::string>& names);
  Result<void> run(unsigned flags, const std::function<Result<void>(MDB_txn*)>& body) const;

  std::unique_ptr<MDB_env, Close> environment_;
  std::string path_;
  std::vector<OpenBucket> buckets_;
  std::uint64_t updates_ = 0;
  void* map_ = nullptr;  // address of the mapped file; null if unknown
  std::size_t map_bytes_ = 0;
};

}  // namespace anchor::io
