#include "cli/config/mirror_cleaner.h"

#include <poll.h>

#include <array>
#include <chrono>

#include "cli/process/start_thread.h"

namespace anchor::cli::config {

std::expected<void, Failure> MirrorCleaner::start() {
  return start_thread(thread_, [this](const std::stop_token& stop) { run(stop); });
}

void MirrorCleaner::prune(Duration age) {
  for (const std::string& path : folder_.prune(age))
    warnings_.post(path + " stays, because it has files that the mirror did not create");
}

void MirrorCleaner::finish() {
  constexpr Duration kForReaders = 1s;
  prune(kForReaders);
  if (!folder_.has_earlier()) return;
  std::this_thread::sleep_for(kForReaders);
  prune({});
}

void MirrorCleaner::run(const std::stop_token& stop) {
  // A reader that has entered a generation has this long to finish with it.
  constexpr Duration kEarlierKeptFor = std::chrono::minutes(1);
  constexpr int kIntervalMs = 1000;
  const Mailbox stopped;
  const std::stop_callback on_stop(stop, [&] { stopped.wake(); });
  while (true) {
    std::array<pollfd, 2> events{{{.fd = signals_.descriptor(), .events = POLLIN, .revents = 0},
                                  {.fd = stopped.descriptor(), .events = POLLIN, .revents = 0}}};
    ::poll(events.data(), events.size(), kIntervalMs);
    if (stop.stop_requested()) return;
    prune(kEarlierKeptFor);
    if (events[0].revents == 0) continue;
    const std::unique_lock lock(signals_mutex_, std::try_to_lock);
    // The other thread may have taken the signal, and ended its command, since the poll.
    if (!lock || ::poll(events.data(), 1, 0) <= 0) {
      std::this_thread::sleep_for(10ms);
      continue;
    }
    prune({});
    let_pending_act(signal_set(kEndingSignals));
  }
}

}  // namespace anchor::cli::config
