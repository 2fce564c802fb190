#pragma once

#include <condition_variable>
#include <cstdint>
#include <expected>
#include <map>
#include <mutex>
#include <set>
#include <stop_token>
#include <string>
#include <thread>

#include "cli/http/client.h"
#include "cli/process/mailbox.h"

namespace anchor::cli::config {

// Keeps keys for as long as this object lives, with a lease that a thread renews. If the lease has
// expired during an outage, or someone has deleted a key, the thread writes the key again. It
// leaves a key alone while that belongs to another process.
//
// A key that was taken over from a process that still runs goes back to that process at the end. So
// a second start of a service, which fails, does not unregister the first.
class Registration {
 public:
  // `keys` has the values. Warnings go to the mailbox, which must outlive this object.
  Registration(ClientOptions client, std::map<std::string, std::string> keys, Duration ttl,
               Mailbox& warnings);
  // Withdraws the keys. If that fails, they expire.
  ~Registration();
  Registration(const Registration&) = delete;
  Registration& operator=(const Registration&) = delete;

  // Writes the keys, with a client that has the user's whole timeout. Replaces those of an earlier
  // process, but no key without a lease.
  std::expected<void, Failure> begin(Client& client);
  // Starts the thread. Requires: begin() has succeeded.
  std::expected<void, Failure> start();
  // Makes the thread withdraw the keys, or write them again.
  void set_wanted(bool is_wanted);

 private:
  // A key as an earlier process had written it.
  struct Earlier {
    std::string value;
    std::uint64_t lease = 0;
  };

  std::expected<void, Failure> grant(Client& client, const std::stop_token& stop);
  std::expected<void, Failure> take_over(Client& client, const std::string& key,
                                         const std::string& value);
  // Gets a new lease, perhaps from a cluster that has taken the place of the last one.
  std::expected<void, Failure> grant_again(const std::stop_token& stop);
  std::expected<void, Failure> renew(const std::stop_token& stop);
  void hand_back(const std::string& key, const Earlier& earlier);
  std::expected<void, Failure> withdraw();
  void run(const std::stop_token& stop);

  Client client_;  // used only by the thread while it runs
  const std::map<std::string, std::string> keys_;
  const Duration ttl_;
  Mailbox& warnings_;
  std::uint64_t lease_ = 0;  // 0 while there is none
  bool is_withdrawn_ = false;
  std::map<std::string, Earlier> taken_over_;
  std::set<std::string> foreign_;  // the keys that another process has written

  std::mutex mutex_;
  std::condition_variable_any wish_changed_;
  bool is_wanted_ = true;  // guarded by the mutex
  std::jthread thread_;
};

}  // namespace anchor::cli::config
