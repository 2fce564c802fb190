#include <algorithm>
#include <cstring>
#include <utility>

#include "core/base/assert.h"
#include "core/codec/message_codec.h"
#include "sim/cluster.h"
#include "sim/violation.h"

// Input and output of disks and of the network. The rest of Cluster is in cluster.cc.
namespace anchor::sim {

// --- The disk -----------------------------------------------------------------------------------

void Cluster::start_disk(Node& node) {
  if (!node.disk->idle_with_work()) return;
  node.disk->begin();
  const Duration latency = disk_latency(node, Stream::kDiskLatency);
  queue_.schedule(now_ + latency, DiskDone{slot_of(node), node.process_number});
}

Duration Cluster::disk_latency(const Node& node, Stream stream) {
  const Faults& faults = mix_.faults;
  Duration most = faults.disk_most;
  if (node.slow_disk) most = std::max(most, faults.slow_disk_most);
  if (spared(node)) most = faults.disk_least;
  return choices_.between(faults.disk_least, most, stream, node.number);
}

void Cluster::happen(const DiskDone& done) {
  Node& node = at(done.node);
  if (done.process_number != node.process_number) return;
  ++events_;
  node.persisted = node.disk->complete([&](const raft::PersistBatch& batch) {
    if (!is_copy(node)) checker_.writing(node.number, batch);
  });
  start_disk(node);
  wake_within_turn(node);
}

// The records are read as late as possible, so that a compaction may have removed them.
void Cluster::happen(const LogReadDone& done) {
  Node& node = at(done.node);
  if (done.process_number != node.process_number) return;
  ++events_;
  EntriesRead result{done.read, {}};
  for (raft::Index index = done.read.first; index <= done.read.last; ++index) {
    const std::optional<raft::Entry> entry = node.disk->image().entry_at(index);
    check(entry || index <= node.replica->raft().log().base().index, "reads-what-is-stored",
          node.id.name());
    if (!entry) break;
    result.entries.push_back(*entry);
  }
  if (!result.entries.empty() && !spared(node) &&
      choices_.chance(mix_.faults.damaged_record_ppm, Stream::kLongLog, node.number)) {
    result.entries.resize(choices_.below(result.entries.size(), Stream::kLongLog, node.number));
    ++faults_.damaged_records;
  }
  faults_.entries_read += result.entries.size();
  give(node, std::move(result));
}

void Cluster::work_on_snapshots(Node& node, Output& output) {
  SnapshotDisk& snapshots = node.disk->snapshots();
  if (output.snapshot_save) {
    const bool fails = !spared(node) && choices_.chance(mix_.faults.failed_save_ppm,
                                                        Stream::kFailedSaves, node.number);
    snapshots.begin_save(
        std::move(*output.snapshot_save),
        fails ? choices_.below(10, Stream::kFailedSaves, node.number) : UINT64_MAX);
    ++faults_.snapshots_saved;
  }
  for (raft::SnapshotChunk& chunk : output.snapshot_chunks) {
    auto& part = std::get<raft::InstallSnapshot>(chunk.message.body);
    part.chunk = snapshots.read(part, chunk.max_bytes);
    send(node, {chunk.message});
  }
  for (const raft::InstallSnapshot& part : output.snapshot_parts) {
    give(node, SnapshotWritten{part.file, snapshots.receive(part)});
  }
  if (output.snapshots_kept) snapshots.prune(*output.snapshots_kept);
  go_on_with_snapshots(node);
}

void Cluster::go_on_with_snapshots(Node& node) {
  if (node.snapshot_work || !node.disk->snapshots().busy()) return;
  node.snapshot_work = true;
  const Duration latency = disk_latency(node, Stream::kSnapshotWork);
  queue_.schedule(now_ + latency, SnapshotWork{slot_of(node), node.process_number});
}

void Cluster::happen(const SnapshotWork& work) {
  Node& node = at(work.node);
  if (work.process_number != node.process_number) return;
  ++events_;
  node.snapshot_work = false;
  for (SnapshotDisk::Done& done : node.disk->step_snapshots()) {
    if (auto* saved = std::get_if<SnapshotSaved>(&done)) {
      give(node, *saved);
    } else if (std::holds_alternative<SnapshotDisk::NotSaved>(done)) {
      ++faults_.saves_failed;
      after(choices_.between(0ms, 300ms, Stream::kFailedSaves, node.number), [this, work] {
        if (at(work.node).process_number == work.process_number)
          give(at(work.node), SnapshotRetry{});
      });
    } else if (auto* received = std::get_if<SnapshotReceived>(&done)) {
      ++faults_.snapshots_received;
      give(node, std::move(*received));
    } else {
      give(node, SnapshotWritten{std::get<SnapshotDisk::Damaged>(done).file, 0});
    }
  }
  go_on_with_snapshots(node);
}

// --- The network --------------------------------------------------------------------------------

// Returns whether the message reaches its receiver. A node can answer a peer that its
// configurations do not list only if the peer has connected, or, if the peer was removed, in reply
// to its hello.
bool Cluster::reaches(Node& node, const raft::Message& message) {
  const auto said = node.said.find(message.to);
  node.peers.reach(node.replica->raft(), message.to,
                   said == node.said.end() ? nullptr : &said->second, now_);
  if (std::holds_alternative<raft::NotMember>(message.body)) return true;
  const auto dialled = node.peers.addresses().find(message.to.id);
  return dialled != node.peers.addresses().end() &&
         dialled->second == at(route(node, message.to)).address;
}

void Cluster::send(Node& node, const std::vector<raft::Message>& messages) {
  for (const raft::Message& message : messages) {
    if (!is_copy(node)) checker_.sending(node.number, message);
    if (!reaches(node, message)) continue;
    const Bytes frame = codec::encode_message(kClusterId, message);
    std::uint64_t header = 0;
    std::memcpy(&header, frame.data(), sizeof header);
    note(header);
    const Slot to = route(node, message.to);
    for (Delivery& delivery :
         network_.send(node.number, at(to).number, frame, now_, is_copy(node))) {
      const Instant arrives = delivery.at;
      queue_.schedule(arrives, Arrival{slot_of(node), to, node.start, std::move(delivery)});
    }
  }
}

void Cluster::reset_connection(std::size_t from, std::size_t to) {
  network_.reset(from, to);
  if (!nodes_[from].up()) return;
  give(nodes_[from], PeerUnreachable{nodes_[to].id});
  disconnect(nodes_[from], nodes_[to]);
}

// Tells the node that the process's connection to it has ended.
void Cluster::disconnect(const Node& process, Node& node) {
  const raft::ServerStart& start = *process.start;
  const auto accepted = node.accepted.find(start.peer);
  if (accepted == node.accepted.end() || accepted->second != start.number) return;
  node.accepted.erase(accepted);
  node.said.erase(start.peer);
  give(node, PeerDisconnected{start});
}

void Cluster::happen(const Arrival& arrival) {
  Node& node = at(arrival.to);
  if (!node.up() || !network_.alive(at(arrival.from).number, node.number, arrival.delivery)) return;
  ++events_;
  // What a process with a copy has sent is lost when the process ends, as its connections are.
  if (arrival.from == nodes_.size() && copy_.start != arrival.sender) return;
  if (!welcomes(node, arrival)) return;
  // A damaged frame must be detected here and must not pass for another message.
  auto message = codec::decode_message(kClusterId, arrival.delivery.frame);
  if (!message) return;
  // The sender gave its address in the hello that began the connection.
  node.said[message->from] = at(arrival.from).address;
  give(node, PeerMessage{std::move(*message)});
}

// Returns the time to send two snapshots to every node, within the limits for the rate and for the
// data in flight. Chunks that are lost are sent again after a silence.
Duration Cluster::sending_time(const std::vector<bool>& core) const {
  std::uint64_t largest = 0;
  for (std::size_t node = 0; node < core.size(); ++node) {
    if (!core[node]) continue;
    for (const raft::SnapshotFile& file : nodes_[node].replica->raft().state().snapshots) {
      largest = std::max(largest, file.size_bytes);
    }
  }
  const std::uint64_t microseconds =
      2 * size() * largest * 1'000'000 / mix_.raft.snapshot_bytes_per_second;
  const std::uint64_t at_once =
      std::max(mix_.raft.snapshot_chunk_bytes, mix_.raft.snapshot_window_bytes);
  const auto rounds = static_cast<Duration::rep>(2 * largest / at_once);
  const Duration round = 2 * mix_.faults.delay_most + 2 * mix_.raft.heartbeat_interval;
  return Duration(static_cast<Duration::rep>(microseconds)) + rounds * round;
}

}  // namespace anchor::sim
