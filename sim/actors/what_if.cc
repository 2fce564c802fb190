#include "sim/actors/what_if.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

namespace anchor::sim {

Prober::Prober(Driver& driver, Load load, Instant end) : driver_(driver), load_(load), end_(end) {
  driver.world().add_witness(*this);
  write_later();
}

Trial Prober::finish() {
  driver_.run_until(end_);
  driver_.run_until(end_ + 2 * kTimeout, [&] { return waiting_.empty(); });
  if (faults_.empty()) trial_.failover = longest_failover_;
  if (catching_up_.empty()) trial_.catch_up = longest_catch_up_;
  trial_.snapshot_percent = 100 * snapshot_bytes_sent_ / largest_snapshot_bytes_;
  if (elections_before_)
    trial_.elections = driver_.world().processes().elections() - *elections_before_;
  std::ranges::sort(latencies_);
  if (!latencies_.empty()) trial_.usual_latency = latencies_[latencies_.size() / 2];
  return trial_;
}

// --- Faults -------------------------------------------------------------------------------------

void Prober::performing(const Action& action, RequestId /*first*/) {
  const bool is_condition = std::holds_alternative<SetLink>(action) ||
                            std::holds_alternative<SetSyncs>(action) ||
                            std::holds_alternative<Configure>(action) || length_of(action) == 1us;
  if (is_of_client(action) || writes_data_ || (is_condition && driver_.now() == Instant())) return;
  trial_.any_fault = true;
  if (const auto* crash = std::get_if<Crash>(&action); crash != nullptr && crash->power_lost)
    power_lost_.insert(*driver_.world().number_of(crash->server));
  if (!elections_before_ && load_.data_bytes == 0) trial_.early_fault = true;
  faults_.push_back(driver_.now());
  if (!std::exchange(probing_, true)) driver_.after(0us, [this] { probe(); });
}

void Prober::booted(const Node& node, const codec::StableState& /*stored*/) {
  power_lost_.erase(node.number);
  catching_up_[node.number] = {driver_.now(), driver_.checker().commit_index()};
}

void Prober::stepped(const Node& node, const std::vector<Input>& /*inputs*/,
                     const Output& /*output*/) {
  const auto found = catching_up_.find(node.number);
  if (found == catching_up_.end() || node.replica->applied_index() < found->second.target) return;
  longest_catch_up_ = std::max(longest_catch_up_, driver_.now() - found->second.began);
  catching_up_.erase(found);
}

void Prober::sending(const Node& /*node*/, const raft::Message& message) {
  const auto* part = std::get_if<raft::InstallSnapshot>(&message.body);
  if (part == nullptr) return;
  snapshot_bytes_sent_ += part->chunk.size();
  largest_snapshot_bytes_ = std::max(largest_snapshot_bytes_, part->file.size_bytes);
}

bool Prober::lacks_power(std::size_t server) const {
  return power_lost_.contains(server) && !driver_.node(server).up();
}

// --- Clients ------------------------------------------------------------------------------------

void Prober::write_data() {
  constexpr std::uint64_t kValueBytes = 256 << 10;
  const Duration round_trip = 2 * driver_.world().setup().background.delay_most;
  writes_data_ = true;
  driver_.perform(
      SetLink{Servers::all(), Servers::all(), std::nullopt, Bandwidth(), 500ms + 4 * round_trip});
  for (std::uint64_t bytes = 0; bytes < load_.data_bytes; bytes += kValueBytes) {
    const std::string value(std::min(kValueBytes, load_.data_bytes - bytes), '.');
    const kv::Put put{"data" + std::to_string(bytes), Bytes::copy_of(value), {}};
    const auto answered = [this](const Outcome* /*outcome*/) { --data_writes_; };
    if (driver_.ask({.body = kv::Command(put), .timeout = 60s}, answered)) ++data_writes_;
  }
  writes_data_ = false;
}

void Prober::write_later() {
  driver_.after(load_.interval, [this] {
    if (driver_.now() >= end_) return;
    begin(elections_before_ && data_writes_ == 0, next_for_client_);
    write_later();
  });
}

// Measures the failover in the same way at any rate of the clients.
void Prober::probe() {
  probing_ = !faults_.empty() && driver_.now() < end_;
  if (!probing_) return;
  begin(false, next_for_probe_);
  driver_.after(10ms, [this] { probe(); });
}

// A client whose connection is refused goes on to the next server.
void Prober::begin(bool counts, std::size_t& next_server) {
  // The server's own answer at the deadline still reaches the client.
  constexpr Duration kGrace = 100ms;
  const std::uint64_t number = ++begun_;
  waiting_.emplace(number, Write{driver_.now(), counts});
  for (std::size_t tries = 0; tries < driver_.size(); ++tries) {
    if (send(number, next_server++ % driver_.size()))
      return driver_.after(kTimeout + kGrace, [this, number] { settle(number, nullptr); });
  }
  settle(number, nullptr);
}

// A machine without power neither refuses nor closes a connection. TCP tries again to connect.
bool Prober::send(std::uint64_t number, std::size_t server) {
  Write& write = waiting_.at(number);
  const Duration left = write.began + kTimeout - driver_.now();
  if (left <= 0s) return false;
  if (write.counts && lacks_power(server)) {
    driver_.after(1s, [=, this] {
      if (!send(number, server)) settle(number, nullptr);
    });
    return true;
  }
  std::string value = std::to_string(number);
  if (write.counts && value.size() < load_.value_bytes) value.resize(load_.value_bytes, '.');
  const kv::Put put{"k", Bytes::copy_of(value), {}};
  constexpr Duration kServersTimeout = 4s;
  const Duration timeout = std::min(left, kServersTimeout);
  const auto id = driver_.ask({.server = {server}, .body = kv::Command(put), .timeout = timeout},
                              [=, this](const Outcome* outcome) {
                                if (outcome != nullptr || !lacks_power(server))
                                  settle(number, outcome);
                              });
  write.sent = id.has_value();
  return write.sent;
}

void Prober::acknowledged(Instant began) {
  if (!elections_before_) {
    elections_before_ = driver_.world().processes().elections();
    // The first election is not part of a failover.
    std::ranges::fill(faults_, driver_.now());
    if (load_.data_bytes != 0) write_data();
  }
  for (; !faults_.empty() && faults_.front() <= began; faults_.erase(faults_.begin()))
    longest_failover_ = std::max(longest_failover_, driver_.now() - faults_.front());
}

void Prober::settle(std::uint64_t number, const Outcome* outcome) {
  const auto entry = waiting_.extract(number);
  if (entry.empty()) return;
  const Write& write = entry.mapped();
  const auto* applied = std::get_if<WriteApplied>(outcome);
  const bool done = applied != nullptr && std::holds_alternative<kv::PutDone>(applied->result);
  if (done) acknowledged(write.began);
  if (!write.counts) return;
  const Duration waited = std::min(kTimeout, driver_.now() - write.began);
  ++trial_.writes;
  trial_.longest_wait = std::max(trial_.longest_wait.value_or(waited), waited);
  if (waited > Trial::kSlow) ++trial_.slow;
  if (done) return latencies_.push_back(waited);
  const bool unknown =
      outcome == nullptr ? write.sent : std::holds_alternative<OutcomeUnknown>(*outcome);
  ++(unknown ? trial_.unknown : trial_.refused);
}

}  // namespace anchor::sim
