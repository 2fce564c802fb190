#include "server/etcd/handlers/etcd_scans.h"

#include <optional>
#include <utility>

#include "io/etcd/etcd_rights.h"
#include "io/etcd/etcd_snapshot.h"
#include "server/etcd/handlers/etcd_handlers.h"
#include "server/etcd/messages/etcd_ranges.h"
#include "server/options/version.h"

namespace anchor::etcd {
namespace {

// Sends the keys of a view in parts.
class RangeStream final : public Stream {
 public:
  RangeStream(Streams& streams, const Call& call, const pb::RangeRequest& asked,
              const RangeRead& found)
      : Stream(streams, call, false),
        view_(std::make_shared<const kv::RangeView>(found.view)),
        parts_(*view_, asked, calls_.header_for(found)) {}
  ~RangeStream() override { calls_.release(call_.caller.sender, std::move(view_)); }

 private:
  std::optional<StreamResponse> next_response() override {
    constexpr std::size_t kBytesPerPart = 256 << 10;
    if (done()) return std::nullopt;
    pb::RangeStreamResponse part;
    const std::size_t bytes = parts_.fill(*part.mutable_range_response(), kBytesPerPart);
    StreamResponse response = response_of(std::move(part));
    response.size_bytes = bytes;
    return response;
  }
  bool done() const override { return parts_.finished(); }
  bool holds_view() const override { return true; }

  std::shared_ptr<const kv::RangeView> view_;
  RangeParts parts_;
};

// Recomputes each item's hash, so that damaged memory changes the result.
std::uint32_t hash_of(const kv::RangeView& view) {
  std::uint64_t sum = 0;
  for (kv::RangeView::Reader reader(view); reader.peek();) sum += kv::hash_item(*reader.next());
  return static_cast<std::uint32_t>(sum ^ sum >> 32);
}

// Returns nullopt if the node has not applied a configuration yet.
std::optional<storage::SnapshotMeta> applied_meta_of(const server::Node& node) {
  const raft::Index applied = node.replica().applied_index();
  const auto& configured = node.raft().log().configuration_at(applied);
  const auto term = node.raft().log().term_at(applied);
  if (applied == raft::Index() || !term || !configured.configuration) return std::nullopt;
  return storage::SnapshotMeta{
      node.raft().state().cluster_id, {applied, *term}, configured.index, configured.configuration};
}

}  // namespace

// Another thread makes the next piece of the file while the client takes the one before.
class Scans::SnapshotStream final : public Stream {
 public:
  SnapshotStream(Scans& owner, const Call& call, storage::SnapshotMeta meta)
      : Stream(owner.streams_, call, false),
        owner_(owner),
        header_(calls_.header(calls_.store().revision())),
        job_(std::make_shared<Job>(std::move(meta), calls_.store())) {
    owner_.snapshots_.add(call_.caller.sender, 1);
  }
  ~SnapshotStream() override {
    owner_.snapshots_.remove(call_.caller.sender, 1);
    calls_.release(call_.caller.sender, std::move(job_));
  }

 private:
  struct Job {
    storage::SnapshotMeta meta;
    kv::Store store;
    std::optional<io::EtcdSnapshotWriter> writer{};
    std::string piece{};
  };

  void make_piece() {
    state_ = State::kMaking;
    calls_.scan(
        call_.caller.sender,
        [job = job_] {
          if (!job->writer) job->writer.emplace(job->meta, std::move(job->store));
          job->piece = job->writer->next();
        },
        [this, alive = weak_from_this()] {
          if (alive.expired()) return;
          state_ = State::kMade;
          wake();
        });
  }

  std::optional<StreamResponse> next_response() override {
    if (const auto denied = calls_.store().access().check(call_.caller, kv::Right::kBackup)) {
      deny(*denied);
      return std::nullopt;
    }
    if (state_ == State::kNew) make_piece();
    if (state_ != State::kMade || done()) return std::nullopt;
    const std::size_t bytes = job_->piece.size();
    pb::SnapshotResponse part;
    *part.mutable_header() = header_;
    part.set_remaining_bytes(job_->writer->remaining_bytes());
    part.set_blob(std::move(job_->piece));
    part.set_version(server::kEtcdClusterVersion);
    make_piece();
    StreamResponse response = response_of(std::move(part));
    response.size_bytes = bytes;
    return response;
  }
  bool done() const override { return state_ == State::kMade && job_->piece.empty(); }
  bool holds_view() const override { return true; }

  enum class State : std::uint8_t { kNew, kMaking, kMade };
  Scans& owner_;
  const pb::ResponseHeader header_;
  std::shared_ptr<Job> job_;  // the other thread's while a piece is being made
  State state_ = State::kNew;
};

void Scans::range_stream(const Call& call, const Request& request) {
  pb::RangeRequest asked;
  if (!calls_.take_message(call, request, asked)) return;
  if (const auto fault = check_range(asked)) return calls_.fail(call, *fault);
  if (asked.sort_target() != pb::RangeRequest::KEY)
    return calls_.fail(call, {Code::kUnimplemented, "RangeStream sorts only by key"});
  if (calls_.http().crowded(call.caller)) return calls_.fail(call, too_many_requests());
  Read read =
      calls_.backend().read_of(range_of(asked.key(), asked.range_end()), asked.serializable());
  if (asked.revision() > 0) read.at_revision = kv::Revision(asked.revision());
  calls_.submit<RangeRead>(
      call, std::move(read), [this, call, request, asked](const RangeRead& found) {
        streams_.open(std::make_shared<RangeStream>(streams_, call, asked, found), request);
      });
}

void Scans::hash_kv(const Call& call, const Request& request) {
  pb::HashKVRequest asked;
  if (!calls_.take_message(call, request, asked)) return;
  Read read = calls_.backend().read_of(kv::KeyRange(), true);
  if (asked.revision() > 0) read.at_revision = kv::Revision(asked.revision());
  // The route has checked the right operate, which does not include the keys.
  const Call own{call.ticket, call.form, Caller::server(call.caller.sender)};
  calls_.submit<RangeRead>(own, std::move(read), [this, call](const RangeRead& found) {
    if (!hashes_.has_room(call.caller.sender, kMostAtOnce))
      return calls_.fail(call, too_many_requests());
    hashes_.add(call.caller.sender, 1);
    const auto response = std::make_shared<pb::HashKVResponse>();
    const auto compacted = static_cast<std::int64_t>(calls_.store().compaction().value());
    *response->mutable_header() = calls_.header_for(found);
    response->set_compact_revision(compacted == 0 ? -1 : compacted);
    response->set_hash_revision(static_cast<std::int64_t>(found.view.revision().value()));
    const auto view = std::make_shared<std::optional<kv::RangeView>>(found.view);
    calls_.scan(
        call.caller.sender,
        [view, response] { response->set_hash(hash_of(*std::exchange(*view, std::nullopt))); },
        [this, call, response] {
          hashes_.remove(call.caller.sender, 1);
          calls_.answer(call, std::move(*response));
        });
  });
}

// Without a quorum, the snapshot has what this server knows, as in etcd.
void Scans::snapshot(const Call& call, const Request& request) {
  const auto begin = [this, call, request](bool caught_up) {
    const auto meta = applied_meta_of(calls_.node());
    if (!meta || !calls_.node().serves()) return calls_.fail(call, no_leader());
    if (calls_.store().settings().feature_level < kv::kLowestLevel)
      return calls_.fail(call, status_of(server::level_not_raised(), false));
    if (!snapshots_.has_room(call.caller.sender, kMostAtOnce))
      return calls_.fail(call, too_many_requests());
    if (!caught_up) warn_("sending a snapshot without a quorum: it may lack acknowledged writes");
    const std::string warning = io::etcd_password_warning(calls_.store().access());
    if (!warning.empty()) warn_("sending a snapshot in etcd's format; " + warning);
    streams_.open(std::make_shared<SnapshotStream>(*this, call, *meta), request);
  };
  calls_.node().no_leader() ? begin(false) : calls_.backend().catch_up({}, begin);
}

}  // namespace anchor::etcd
