#include "core/repair/fetched_file.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "core/codec/entry_codec.h"
#include "core/codec/frame.h"
#include "core/storage/recovery.h"
#include "proto/repair.capnp.h"

namespace anchor::repair {
namespace {

constexpr std::string_view kUnfinishedFetchedFile = "fetched.new";

Bytes encode_fetched(const codec::StableState& state, const Fetched& fetched) {
  std::size_t body_bytes = codec::kSmallBodyBytes;
  for (const raft::Entry& entry : fetched.entries) body_bytes += codec::entry_size_bytes(entry);
  return codec::encode_frame<proto::RepairFetched>(body_bytes, [&](auto to) {
    to.setClusterId(state.cluster_id.value());
    to.setServerId(wire::as_capnp(state.self.id.name()));
    to.setIncarnation(state.self.incarnation.value());
    to.setBoot(state.boot.value());
    auto after = to.initAfter();
    after.setIndex(fetched.after.index.value());
    after.setTerm(fetched.after.term.value());
    to.setFollowsSnapshot(fetched.follows_snapshot);
    auto entries = to.initEntries(static_cast<unsigned>(fetched.entries.size()));
    for (unsigned i = 0; i < entries.size(); ++i)
      codec::write_entry(entries[i], fetched.entries[i]);
    to.setAcknowledged(fetched.acknowledged.value());
  });
}

Result<Fetched> read_fetched(const codec::StableState& state, proto::RepairFetched::Reader from,
                             const Bytes& buffer) {
  if (from.getClusterId() != state.cluster_id.value() || from.getBoot() != state.boot.value() ||
      wire::as_text(from.getServerId()) != state.self.id.name() ||
      from.getIncarnation() != state.self.incarnation.value()) {
    return failure("the file belongs to another member or boot");
  }
  raft::LogPosition end{raft::Index(from.getAfter().getIndex()),
                        raft::Term(from.getAfter().getTerm())};
  Fetched fetched{end, from.getFollowsSnapshot(), {}, raft::Index(from.getAcknowledged())};
  for (const auto each : from.getEntries()) {
    auto entry = TRY(codec::read_entry(each, buffer));
    if (entry.index.previous() != end.index || entry.term < end.term ||
        entry.term > state.hard_state.term)
      return failure("the entries do not continue the log");
    end = {entry.index, entry.term};
    fetched.entries.push_back(std::move(entry));
  }
  return fetched;
}

}  // namespace

Result<void> store_fetched(storage::SnapshotFiles& files, const codec::StableState& state,
                           const Fetched& fetched) {
  Result<void> done = files.create(kUnfinishedFetchedFile);
  if (done) done = files.append(kUnfinishedFetchedFile, encode_fetched(state, fetched).view());
  if (done) done = files.sync(kUnfinishedFetchedFile);
  if (done) done = files.rename(kUnfinishedFetchedFile, kFetchedFile);
  return done ? files.sync_directory() : done;
}

Result<void> store_known_loss(storage::SnapshotFiles& files, raft::ClusterId cluster_id,
                              const raft::ServerStart& start) {
  return store_fetched(files, {cluster_id, start.peer, start.boot, {}},
                       {.acknowledged = start.last_index.next()});
}

Result<std::optional<Fetched>> load_fetched(storage::SnapshotFiles& files,
                                            const codec::StableState& state) {
  // The last entry may exceed the size of a commit, and so may the encoding.
  constexpr std::uint64_t kMostBytes = 8 * storage::kTornBytesMost;
  const auto names = TRY(files.list());
  if (std::ranges::count(names, kFetchedFile) == 0) return std::nullopt;
  const std::uint64_t size = TRY(files.size_bytes(kFetchedFile));
  if (size > kMostBytes) return std::nullopt;
  const Bytes frame = TRY(files.read(kFetchedFile, 0, size + 1));
  auto message = codec::open_frame(frame);
  if (!message) return std::nullopt;
  auto fetched = wire::read_flat<proto::RepairFetched>(*std::move(message),
                                                       std::bind_front(read_fetched, state));
  return fetched ? std::optional(*std::move(fetched)) : std::nullopt;
}

// Needs no sync, since a file that returns has an old boot.
Result<void> remove_fetched(storage::SnapshotFiles& files) {
  const auto names = TRY(files.list());
  for (const std::string& name : names) {
    if (name != kFetchedFile && name != kUnfinishedFetchedFile) continue;
    TRY(files.remove(name));
  }
  return {};
}

}  // namespace anchor::repair
