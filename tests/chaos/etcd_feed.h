#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "proto/etcd.pb.h"
#include "tests/chaos/grpc_client.h"
#include "tests/chaos/watch_feed.h"

namespace anchor::chaos {

// Returns what the response shows; nullopt if no server should send it. A cancellation because of
// a compaction is a resync.
std::optional<std::vector<Shown>> shown_by(const etcd::pb::WatchResponse& response);

// A watch through etcd's API. It gets periodic progress notices, and requests others at random.
class EtcdFeed final : public WatchFeed {
 public:
  EtcdFeed(const cluster::Endpoint& server, Revision from, std::uint64_t seed);

  bool receive(Duration patience) override;
  std::optional<Shown> next() override;

  bool accepted() const override { return accepted_; }
  bool ended() const override { return cancelled_ || client_.ended(); }
  std::string fault() const override { return fault_; }

 private:
  void take(const std::string& message);

  GrpcClient client_;
  std::minstd_rand random_;
  std::deque<Shown> unread_;
  Revision newest_ = 0;  // of all that was received
  bool accepted_ = false;
  bool cancelled_ = false;
  std::string fault_;
};

}  // namespace anchor::chaos
