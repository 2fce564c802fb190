#include "tests/crash/disk_model.h"

#include <algorithm>
#include <functional>

#include "core/base/assert.h"

namespace anchor::crash {
namespace {

void apply_edit(std::string& contents, const Edit& edit) {
  const std::size_t end = edit.offset + edit.bytes.size();
  if (edit.bytes.empty() || end > contents.size()) contents.resize(end);
  contents.replace(edit.offset, edit.bytes.size(), edit.bytes);
}

// Returns edits that give an empty file these contents. Zeros at the end are not written, because
// that saves much of the time for a write-ahead file.
std::vector<Edit> edits_for(std::string_view contents) {
  static constexpr std::array<char, 4096> kZeros{};
  std::string_view written = contents;
  while (written.ends_with(std::string_view(kZeros.data(), kZeros.size())))
    written.remove_suffix(kZeros.size());
  return {{0, written}, {contents.size(), {}}};
}

std::uint64_t with_edit(std::uint64_t fingerprint, std::uint64_t number, const Edit& edit) {
  return mix64(mix64(mix64(fingerprint ^ number) ^ edit.offset) ^ edit.bytes.size());
}

}  // namespace

// Decides what becomes of each change that is not durable, in one image.
class DiskModel::Fates {
 public:
  Fates(const DiskModel& disk, Loss loss, Random& random) : loss_(loss), random_(random) {
    if (loss != Loss::kSuffix) return;
    std::vector<std::uint64_t> numbers;
    for (const NameChange& change : disk.name_changes_) numbers.push_back(change.number);
    for (const auto& [name, node] : disk.names_) {
      for (const FileChange& change : disk.nodes_[node].changes) {
        if (!change.durable) numbers.push_back(change.number);
      }
    }
    if (!numbers.empty()) interrupted_ = numbers[random.below(numbers.size())];
  }

  bool keeps(const NameChange& change) { return loss_ == Loss::kData || is_whole(change.number); }

  // Returns the parts of the change that have reached the disk.
  std::vector<Edit> remains_of(const FileChange& change, bool has_atomic_sectors) {
    if (change.durable) return {change.edit};
    const bool torn = change.number == interrupted_ || (loss_ == Loss::kTorn && random_.one_in(2));
    if (torn && !change.edit.bytes.empty()) {
      const bool spoils = !has_atomic_sectors && random_.one_in(2);
      return spoils ? spoil_sector(change.edit) : tear(change.edit);
    }
    if (is_whole(change.number)) return {change.edit};
    return {};
  }

 private:
  bool is_whole(std::uint64_t number) {
    if (loss_ == Loss::kSome || loss_ == Loss::kTorn) return random_.one_in(2);
    return loss_ == Loss::kNothing || number < interrupted_;
  }

  // Keeps the first sectors, the last ones, or any.
  std::vector<Edit> tear(const Edit& edit) {
    const std::uint64_t end = edit.offset + edit.bytes.size();
    const std::uint64_t shape = random_.below(3);
    const std::uint64_t border = edit.offset + random_.below(edit.bytes.size());
    std::vector<Edit> parts;
    for (std::uint64_t at = edit.offset; at < end;) {
      const std::uint64_t next = std::min(end, (at / kSectorBytes + 1) * kSectorBytes);
      const bool kept = shape == 2 ? random_.one_in(2) : (next <= border) == (shape == 0);
      if (kept) parts.push_back({at, edit.bytes.substr(at - edit.offset, next - at)});
      at = next;
    }
    return parts;
  }

  // Keeps all sectors but one, which is half-written, zeroed or garbled. That one is mostly the
  // first, since the others of a small commit are padding. Requires: the edit has whole sectors.
  std::vector<Edit> spoil_sector(const Edit& edit) {
    static const std::string kZeros(kSectorBytes, '\0');
    static const std::string kGarbage(kSectorBytes, '\xa5');
    const std::size_t at =
        random_.one_in(2) ? 0 : random_.below(edit.bytes.size() / kSectorBytes) * kSectorBytes;
    const std::size_t border = at + 1 + random_.below(kSectorBytes - 1);
    const auto part = [&](std::size_t begin, std::size_t end) {
      return Edit{edit.offset + begin, edit.bytes.substr(begin, end - begin)};
    };
    const std::array sectors{part(at, border), part(border, at + kSectorBytes),
                             Edit{edit.offset + at, kZeros}, Edit{edit.offset + at, kGarbage}};
    std::vector<Edit> parts{part(0, at), sectors.at(random_.below(sectors.size())),
                            part(at + kSectorBytes, edit.bytes.size())};
    std::erase_if(parts, [](const Edit& each) { return each.bytes.empty(); });
    return parts;
  }

  Loss loss_;
  Random& random_;
  std::uint64_t interrupted_ = 0;  // the number of a change, with Loss::kSuffix
};

std::string Image::File::contents() const {
  std::string contents;
  for (const Edit& edit : edits) apply_edit(contents, edit);
  return contents;
}

void DiskModel::NameChange::apply_to(Names& names, bool whole) const {
  for (const Half& half : halves) {
    if (!whole && !half.durable) continue;
    if (half.adds) {
      names[half.name] = node;
    } else if (const auto found = names.find(half.name);
               found != names.end() && found->second == node) {
      names.erase(found);
    }
  }
}

void DiskModel::apply(const Event& event) {
  using enum Operation;
  if (changes_names(event.operation)) {
    change_names(event);
  } else if (event.operation == kSyncDirectory) {
    sync_of_thread_[event.thread] = {node_at(event.path), 0, change_count_};
  } else if (event.operation == kSyncEnd) {
    const Sync& sync = sync_of_thread_.at(event.thread);
    if (!removed_site_.empty() && event.site == removed_site_) return;
    nodes_[sync.node].is_directory ? finish_directory_sync(sync) : finish_file_sync(sync);
  } else if (event.operation != kStart && event.operation != kSend) {
    const auto node = node_of_inode_.find(event.inode);
    ANCHOR_ASSERT(node != node_of_inode_.end(), "no record creates " + std::string(event.path));
    if (event.operation == kSyncFile) {
      sync_of_thread_[event.thread] = {node->second, 0, change_count_};
      return;
    }
    nodes_[node->second].changes.push_back({++change_count_, {event.offset, event.data}});
    if (event.operation == kSyncedWrite)
      sync_of_thread_[event.thread] = {node->second, change_count_, change_count_};
  }
}

DiskModel::Name DiskModel::name_of(std::string_view path) const {
  const std::string_view parent = parent_of(path);
  return {node_at(parent), path.substr(parent.empty() ? 0 : parent.size() + 1)};
}

DiskModel::NodeId DiskModel::node_at(std::string_view path) const {
  if (path.empty()) return 0;
  const auto found = names_.find(name_of(path));
  ANCHOR_ASSERT(found != names_.end(), "no record creates " + std::string(path));
  return found->second;
}

void DiskModel::change_names(const Event& event) {
  NameChange change{.number = ++change_count_};
  const bool creates =
      event.operation == Operation::kCreate || event.operation == Operation::kMakeDirectory;
  change.node = creates ? nodes_.size() : node_at(event.path);
  if (creates) nodes_.push_back({.is_directory = event.operation == Operation::kMakeDirectory});
  if (event.operation == Operation::kCreate) node_of_inode_[event.inode] = change.node;
  change.halves.push_back({.name = name_of(event.path), .adds = creates});
  if (event.operation == Operation::kRename)
    change.halves.push_back({.name = name_of(event.data), .adds = true});
  change.apply_to(names_, true);
  name_changes_.push_back(std::move(change));
}

void DiskModel::finish_file_sync(const Sync& sync) {
  Node& node = nodes_[sync.node];
  for (FileChange& change : node.changes)
    change.durable |= change.number >= sync.first && change.number <= sync.last;
  for (; !node.changes.empty() && node.changes.front().durable; node.changes.pop_front()) {
    const FileChange& change = node.changes.front();
    apply_edit(node.settled, change.edit);
    node.settled_fingerprint = with_edit(node.settled_fingerprint, change.number, change.edit);
  }
}

void DiskModel::finish_directory_sync(const Sync& sync) {
  for (NameChange& change : name_changes_) {
    for (NameChange::Half& half : change.halves)
      half.durable |= half.name.first == sync.node && change.number <= sync.last;
  }
  while (!name_changes_.empty() &&
         std::ranges::all_of(name_changes_.front().halves, &NameChange::Half::durable)) {
    name_changes_.front().apply_to(settled_names_, true);
    name_changes_.pop_front();
  }
}

Image DiskModel::image(Loss loss, Random& random) const {
  Fates fates(*this, loss, random);
  Names names = settled_names_;
  for (const NameChange& change : name_changes_) change.apply_to(names, fates.keeps(change));
  Image image;
  add_directory(image, names, 0, "", fates);
  return image;
}

void DiskModel::add_directory(Image& image, const Names& names, NodeId directory,
                              const std::string& prefix, Fates& fates) const {
  for (const auto& [name, id] : names) {
    if (name.first != directory) continue;
    const Node& node = nodes_[id];
    const std::string path = prefix + std::string(name.second);
    Image::File& file = image.files[path];
    file.is_directory = node.is_directory;
    file.edits = edits_for(node.settled);
    std::uint64_t fingerprint = node.settled_fingerprint;
    for (const FileChange& change : node.changes) {
      for (const Edit& edit : fates.remains_of(change, name.second != "raft.wal")) {
        file.edits.push_back(edit);
        fingerprint = with_edit(fingerprint, change.number, edit);
      }
    }
    image.fingerprint =
        mix64(mix64(image.fingerprint ^ std::hash<std::string>()(path)) ^ fingerprint);
    if (node.is_directory) add_directory(image, names, id, path + "/", fates);
  }
}

}  // namespace anchor::crash
