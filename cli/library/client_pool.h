#pragma once

#include <exception>
#include <list>
#include <mutex>
#include <utility>

#include "cli/http/client.h"
#include "cli/library/include/anchor/client.h"

namespace anchor::client {

// Lends each call a cli::Client, which has its own connections and its own session.
class Client::Pool {
 public:
  class Loan {
   public:
    explicit Loan(Pool& pool) : pool_(pool) {
      const std::lock_guard lock(pool_.mutex_);
      if (pool_.idle_.empty()) pool_.idle_.emplace_front(pool_.options_);
      lent_.splice(lent_.begin(), pool_.idle_, pool_.idle_.begin());
    }
    ~Loan() {
      // An exception may have interrupted a write, whose sequence number must not be used again.
      if (std::uncaught_exceptions() > exceptions_) return;
      const std::lock_guard lock(pool_.mutex_);
      pool_.idle_.splice(pool_.idle_.begin(), lent_);
    }
    Loan(const Loan&) = delete;
    Loan& operator=(const Loan&) = delete;

    cli::Client& operator*() { return lent_.front(); }
    cli::Client* operator->() { return &lent_.front(); }

   private:
    Pool& pool_;
    std::list<cli::Client> lent_;  // one element
    const int exceptions_ = std::uncaught_exceptions();
  };

  explicit Pool(cli::ClientOptions options) : options_(std::move(options)) {}

  const cli::ClientOptions& options() const { return options_; }
  Loan borrow() { return Loan(*this); }

 private:
  const cli::ClientOptions options_;
  std::mutex mutex_;
  std::list<cli::Client> idle_;  // the most recently used one first
};

}  // namespace anchor::client
