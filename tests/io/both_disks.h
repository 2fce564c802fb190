#pragma once

// The simulator's disk and the real store behind one interface.

#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/storage/snapshot_save.h"
#include "io/storage/damaged_directory.h"
#include "sim/world/disk.h"
#include "tests/core/storage/snapshots.h"
#include "tests/io/temporary_directory.h"

namespace anchor::io {

class AnyDisk {
 public:
  virtual ~AnyDisk() = default;

  // These three require that the member runs.
  virtual void commit(const raft::PersistBatch& batch) = 0;
  virtual void save(const storage::SnapshotMeta& meta) = 0;
  virtual std::vector<raft::Entry> read(raft::Index first, raft::Index last) = 0;

  // Stops the member, and damages a part. The record with `text` is `decay.place` before the last.
  virtual void rot(const sim::Decay& decay, const std::string& text) = 0;
  virtual Result<raft::Recovered> restart() = 0;
  // Requires: restart() has failed.
  virtual Result<repair::Repair*> begin_repair() = 0;
  virtual raft::Recovered finish_repair() = 0;
};

class VirtualDisk final : public AnyDisk {
 public:
  VirtualDisk(const codec::StableState& state, const std::vector<raft::Entry>& entries,
              const codec::StableState& other)
      : disk_(state, entries), other_(other, entries) {
    static_cast<void>(restart());
  }

  void commit(const raft::PersistBatch& batch) override {
    disk_.submit(batch);
    disk_.begin();
    disk_.complete();
  }
  void save(const storage::SnapshotMeta& meta) override {
    disk_.snapshots().begin_save(
        {meta.position, {meta.configuration_index, meta.configuration}, storage::raised()});
    while (disk_.snapshots().busy()) disk_.step_snapshots();
  }
  std::vector<raft::Entry> read(raft::Index first, raft::Index last) override {
    return disk_.read_entries(first, last);
  }
  void rot(const sim::Decay& decay, const std::string& /*text*/) override {
    disk_.rot(decay, other_.image());
  }
  Result<raft::Recovered> restart() override {
    const auto member = disk_.load(UINT64_MAX);
    if (!member) return std::unexpected(member.error());
    disk_.count_start(*member);
    return member->raft;
  }
  Result<repair::Repair*> begin_repair() override {
    const auto damage = disk_.examine();
    if (!damage) return std::unexpected(damage.error());
    return &repair_.emplace(*damage, disk_.snapshots().files());
  }
  raft::Recovered finish_repair() override {
    const repair::Outcome& outcome = repair_.value().outcome().value();
    if (const auto* mended = std::get_if<repair::Mended>(&outcome)) {
      const auto member = disk_.load(UINT64_MAX, mended->mends).value();
      disk_.count_start(member, mended->mends);
      return member.raft;
    }
    disk_.give_up_log(std::get<repair::Shortened>(outcome).state);
    return restart().value();
  }

 private:
  sim::Disk disk_;
  sim::Disk other_;
  std::optional<repair::Repair> repair_;
};

class RealDisk final : public AnyDisk {
 public:
  RealDisk(const codec::StableState& state, const std::vector<raft::Entry>& entries,
           const codec::StableState& other)
      : id_(state.self.id), opened_(LogStore::create(directory_, state, entries).value()) {
    LogStore::create(DataDirectory::open(temporary_.path_of("other")).value(), other, entries)
        .value();
  }

  void commit(const raft::PersistBatch& batch) override {
    opened_.value().store->commit(std::span(&batch, 1)).value();
  }
  void save(const storage::SnapshotMeta& meta) override {
    storage::SnapshotSave save(opened_.value().snapshots, meta, storage::raised());
    while (!save.step().value()) {
    }
    newest_snapshot_ = meta.position;
  }
  // The store does not read from the write-ahead file, which a restart empties.
  std::vector<raft::Entry> read(raft::Index first, raft::Index last) override {
    restart().value();
    return opened_.value().store->read_entries(first, last);
  }
  void rot(const sim::Decay& decay, const std::string& text) override {
    namespace fs = std::filesystem;
    opened_.reset();
    const std::string snapshot = "snapshots/" + storage::snapshot_name(newest_snapshot_);
    const std::string name = decay.part == sim::Decay::Part::kSnapshot    ? snapshot
                             : decay.part == sim::Decay::Part::kHardState ? "hardstate"
                                                                          : "raft.db";
    const std::string path = directory_.path_of(name);
    if (decay.harm == sim::Decay::Harm::kCut) fs::resize_file(path, fs::file_size(path) / 4);
    if (decay.harm >= sim::Decay::Harm::kDeleted) fs::remove(path);
    if (decay.harm == sim::Decay::Harm::kSwapped)
      fs::copy(temporary_.path_of("other/" + name), path);
    if (decay.harm != sim::Decay::Harm::kFlipped) return;
    std::string bytes(read_file(path).value().value().text());
    if (decay.part != sim::Decay::Part::kRecord) bytes[1] ^= 1;
    // Free pages may have copies of the record.
    for (std::size_t at = 0; !text.empty() && (at = bytes.find(text, at)) != std::string::npos;)
      bytes[at] ^= 1;
    std::ofstream(path, std::ios::binary) << bytes;
  }
  Result<raft::Recovered> restart() override {
    opened_.reset();
    auto opened = LogStore::open(directory_, {.expected_id = id_});
    if (!opened) return std::unexpected(opened.error());
    return opened_.emplace(std::move(opened->value())).recovered;
  }
  Result<repair::Repair*> begin_repair() override {
    auto damaged = DamagedDirectory::open(directory_.path(), id_);
    if (!damaged) return std::unexpected(damaged.error());
    damaged_ = *std::move(damaged);
    if (const auto allowed = damaged_->allow_writes(); !allowed)
      return std::unexpected(allowed.error());
    return &damaged_->repair();
  }
  raft::Recovered finish_repair() override {
    const raft::Recovered& found = opened_.emplace(damaged_->finish(directory_).value()).recovered;
    if (!found.snapshots.empty()) newest_snapshot_ = found.snapshots.back().position;
    return found;
  }

 private:
  raft::ServerId id_;
  TemporaryDirectory temporary_;
  DataDirectory directory_ = DataDirectory::open(temporary_.path_of("own")).value();
  std::optional<OpenedLogStore> opened_;
  std::unique_ptr<DamagedDirectory> damaged_;
  raft::LogPosition newest_snapshot_;
};

}  // namespace anchor::io
