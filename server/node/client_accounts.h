#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>

#include "core/base/time.h"
#include "io/diagnosis/health/client_load.h"
#include "server/node/key_folder.h"

namespace anchor::server {

// What each client causes on this server, averaged over the last few seconds. The table is bounded:
// further clients share one account, until light ones have made room.
class ClientAccounts {
 public:
  static constexpr std::size_t kAccountsMost = 1024;

  // `client` is that of a Sender.
  void add_work(std::uint64_t client, const std::optional<KeyFolder>& folder, std::uint64_t work);
  void add_watches(std::uint64_t client, std::uint64_t count) {
    account_of(client).sums.watches += count;
  }
  // Takes the client's names from `traffic`, and adds its figures, which are sums and not rates.
  void add_traffic(std::uint64_t client, const monitor::ClientLoad& traffic);
  // Turns the sums into rates. Call about once a second.
  void end_period(Duration length);

  monitor::ClientLoads loads() const;
  std::size_t size() const { return accounts_.size(); }

 private:
  struct Folder {
    std::string prefix;
    std::uint64_t work = 0;
  };
  struct Account {
    monitor::ClientLoad rates{.kind = "others"};
    monitor::ClientLoad sums;
    // The busiest ones, by the algorithm Space-Saving (Metwally and others, 2005).
    std::array<Folder, 4> folders;
    int idle_periods = 0;
  };

  Account& account_of(std::uint64_t client);
  void drop_lightest();

  std::unordered_map<std::uint64_t, Account> accounts_;
};

}  // namespace anchor::server
