#include "sim/actors/memory_run.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace anchor::sim {
namespace {

class MemoryRun {
 public:
  MemoryRun(Driver& driver, Choices& choices)
      : driver_(driver), choices_(choices), memory_bytes_(driver.world().setup().memory_bytes) {}

  void run() {
    driver_.run_until(Instant(3s));
    const std::uint64_t revisions = draw(2) == 0 ? 8 : 1000;
    send(kv::ChangeSettings{{{"history_bytes", memory_bytes_ / 4},
                             {"history_revisions", revisions},
                             {"compression", 0}}});
    put_values("a/", 48);
    send(kv::ChangeSettings{{{"compression", 1}}});
    for (std::uint64_t changes = draw(6); changes > 0; --changes) {
      wait(draw(2) == 0 ? 20ms : 2000ms);
      change();
    }
    // Gives an idle server steps.
    for (int second = 0; second < 8; ++second) {
      wait(1s);
      send(kv::Put{"small", {}, {}});
    }
  }

 private:
  static constexpr std::size_t kValueBytes = 2000;

  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kFault); }
  void wait(Duration time) { driver_.run_until(driver_.now() + time); }

  void send(kv::Command command) {
    driver_.perform(Request{.server = {draw(driver_.size())}, .body = std::move(command)});
    wait(10ms);
  }

  // Only the dots of a value compress.
  void put_values(const std::string& prefix, std::uint64_t percent_of_memory) {
    const std::size_t varied_bytes = kValueBytes * (1 + draw(4)) / 5;
    const std::uint64_t bytes = memory_bytes_ * percent_of_memory / 100;
    for (std::uint64_t key = 0; key < bytes / kv::item_bytes(prefix.size(), kValueBytes); ++key) {
      std::string value;
      while (value.size() < varied_bytes) value += std::to_string(mix64(++words_));
      value.resize(kValueBytes, '.');
      send(kv::Put{prefix + std::to_string(key), Bytes::copy_of(value), {}});
    }
  }

  void change() {
    const std::string prefix = draw(2) == 0 ? "a/" : "b/";
    switch (draw(8)) {
      case 0:
        return send(kv::ChangeCompression{.retires_dictionaries = true});
      case 1:
        return send(kv::ChangeCompression{std::vector{prefix}});
      case 2:
        return send(kv::ChangeSettings{{{"compression", draw(2)}}});
      case 3:
        send(kv::DeleteRange{kv::KeyRange::of_prefix(prefix)});
        return send(kv::Compact{driver_.model().revision(driver_.checker().commit_index())});
      case 4:
        driver_.perform(Crash{.server = {draw(driver_.size())}, .down = 100ms});
        return;
      default:
        return put_values(prefix, 10 + draw(80));
    }
  }

  Driver& driver_;
  Choices& choices_;
  const std::uint64_t memory_bytes_;
  std::uint64_t words_ = 0;
};

}  // namespace

void fill_memory(Driver& driver, Choices& choices) {
  MemoryRun(driver, choices).run();
}

}  // namespace anchor::sim
