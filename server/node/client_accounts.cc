#include "server/node/client_accounts.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "core/kv/types/work.h"

namespace anchor::server {

ClientAccounts::Account& ClientAccounts::account_of(std::uint64_t client) {
  const auto found = accounts_.find(client);
  Account& account = found != accounts_.end()
                         ? found->second
                         : accounts_[accounts_.size() + 1 < kAccountsMost ? client : 0];
  account.idle_periods = 0;
  return account;
}

void ClientAccounts::add_work(std::uint64_t client, const std::optional<KeyFolder>& folder,
                              std::uint64_t work) {
  if (client == 0) return;
  Account& account = account_of(client);
  account.sums.work += static_cast<double>(work);
  if (!folder) return;
  auto* found = std::ranges::find(account.folders, folder->text(), &Folder::prefix);
  if (found == account.folders.end()) {
    found = std::ranges::min_element(account.folders, {}, &Folder::work);
    found->prefix = folder->text();
  }
  found->work += work + kv::Work::kPerElement;
}

void ClientAccounts::add_traffic(std::uint64_t client, const monitor::ClientLoad& traffic) {
  // What parsing a request and sending its answer take, whatever it asks for.
  constexpr double kWorkPerRequest = 128;
  const double work =
      kWorkPerRequest * traffic.requests + traffic.sent_bytes / kv::Work::kCopiedBytes;
  if (work == 0 && !accounts_.contains(client)) return;
  Account& account = account_of(client);
  account.sums.work += work;
  account.sums.requests += traffic.requests;
  account.sums.received_bytes += traffic.received_bytes;
  account.sums.sent_bytes += traffic.sent_bytes;
  account.sums.refusals += traffic.refusals;
  if (!accounts_.contains(client)) return;
  account.rates.kind = traffic.kind;
  account.rates.name = traffic.name;
  account.rates.address = traffic.address;
}

void ClientAccounts::end_period(Duration length) {
  using monitor::ClientLoad;
  constexpr int kIdlePeriodsMost = 10;
  const double seconds = std::chrono::duration<double>(std::max<Duration>(length, 1ms)).count();
  for (auto& [client, account] : accounts_) {
    const ClientLoad sums = std::exchange(account.sums, {});
    for (const auto rate : {&ClientLoad::requests, &ClientLoad::work, &ClientLoad::received_bytes,
                            &ClientLoad::sent_bytes, &ClientLoad::refusals})
      account.rates.*rate = (account.rates.*rate + sums.*rate / seconds) / 2;
    account.rates.watches = sums.watches;
    const Folder& busiest = *std::ranges::max_element(account.folders, {}, &Folder::work);
    if (busiest.work > 0) account.rates.prefix = busiest.prefix;
    for (Folder& folder : account.folders) folder.work /= 2;
    ++account.idle_periods;
  }
  std::erase_if(accounts_, [](const std::pair<const std::uint64_t, Account>& each) {
    return each.second.idle_periods > kIdlePeriodsMost;
  });
  if (accounts_.size() + 1 >= kAccountsMost) drop_lightest();
}

void ClientAccounts::drop_lightest() {
  std::vector<std::pair<double, std::uint64_t>> by_work;
  by_work.reserve(accounts_.size());
  for (const auto& [client, account] : accounts_) by_work.emplace_back(account.rates.work, client);
  std::ranges::sort(by_work);
  by_work.resize(by_work.size() / 2);
  for (const auto& [work, client] : by_work) accounts_.erase(client);
}

monitor::ClientLoads ClientAccounts::loads() const {
  monitor::ClientLoads loads;
  for (const auto& [client, account] : accounts_) loads.push_back(account.rates);
  return monitor::summed_up(std::move(loads));
}

}  // namespace anchor::server
