#include "io/net/name_cache.h"

#include <netdb.h>
#include <pthread.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "core/base/text.h"

namespace anchor::io {

Result<IpAddresses> look_up_host(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(host.c_str(), nullptr, &hints, &found); error != 0) {
    return failure(lower_case(::gai_strerror(error)));
  }
  IpAddresses addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    ::getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), NI_MAXHOST, nullptr, 0,
                  NI_NUMERICHOST);
    addresses.emplace_back(text.data());
  }
  ::freeaddrinfo(found);
  return addresses;
}

struct NameCache::Entry {
  using Clock = std::chrono::steady_clock;

  void take(Result<IpAddresses> found) {
    began.reset();
    ended = Clock::now();
    problem = found ? "" : found.error().message;
    if (found) addresses = *std::move(found);
  }

  IpAddresses addresses;
  std::string problem;                     // of the last lookup
  std::optional<Clock::time_point> began;  // set while a lookup runs
  std::optional<Clock::time_point> ended;
};

struct NameCache::Shared {
  LookUp look_up;
  std::mutex mutex;
  std::map<std::string, Entry> entries;
};

NameCache::NameCache(Duration max_age, LookUp look_up)
    : max_age_(max_age), shared_(std::make_shared<Shared>(std::move(look_up))) {}

std::optional<Result<IpAddresses>> NameCache::find(const std::string& host, bool in_a_hurry) {
  constexpr std::size_t kMostNames = 1024;
  const std::lock_guard lock(shared_->mutex);
  if (shared_->entries.size() >= kMostNames && !shared_->entries.contains(host)) {
    std::erase_if(shared_->entries, [](const auto& each) { return !each.second.began; });
  }
  Entry& entry = shared_->entries[host];
  // A name without addresses may appear at any moment.
  const Duration max_age =
      entry.addresses.empty() ? std::min<Duration>(max_age_, kPatience) : max_age_;
  const auto now = Entry::Clock::now();
  if (!entry.began && (!entry.ended || now - *entry.ended > max_age / 2)) begin(host, entry);
  const bool current = entry.ended && now - *entry.ended <= max_age;
  if (entry.addresses.empty()) {
    if (current) return failure(entry.problem);
  } else if (current || in_a_hurry || now - *entry.began >= kPatience) {
    return entry.addresses;
  }
  return std::nullopt;
}

void NameCache::begin(const std::string& host, Entry& entry) {
  // The thread inherits this mask, so that it takes no signal that the program waits for.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, &before);
  entry.began = Entry::Clock::now();
  try {
    std::thread([shared = shared_, host] {
      Result<IpAddresses> found = shared->look_up(host);
      const std::lock_guard lock(shared->mutex);
      shared->entries[host].take(std::move(found));
    }).detach();
  } catch (const std::system_error& error) {
    entry.take(failure(std::string("cannot start a thread: ") + error.what()));
  }
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

std::optional<Result<IpAddresses>> NameCache::wait_for(const std::string& host, Duration longest,
                                                       const std::stop_token& stop) {
  const auto began = Entry::Clock::now();
  for (Duration pause = 100us;; pause = std::min(2 * pause, kPollInterval)) {
    const auto waited = std::chrono::duration_cast<Duration>(Entry::Clock::now() - began);
    auto found = find(host, waited >= longest / 4);
    if (found || stop.stop_requested() || waited >= longest) return found;
    std::this_thread::sleep_for(pause);
  }
}

std::string NameCache::trouble(const std::string& host) const {
  const std::lock_guard lock(shared_->mutex);
  const auto found = shared_->entries.find(host);
  if (found == shared_->entries.end()) return "";
  const Entry& entry = found->second;
  const std::string failed = "cannot resolve " + host + " (DNS): ";
  if (entry.addresses.empty()) {
    return failed + (entry.ended ? entry.problem : "the name server has not answered yet");
  }
  return entry.problem.empty() ? "" : failed + entry.problem + "; using its last known address";
}

}  // namespace anchor::io
