#include "io/peer/tcp_dialer.h"

#include <unistd.h>

#include <map>
#include <utility>
#include <vector>

#include "io/net/host_port.h"
#include "io/net/pinned_address.h"
#include "io/net/socket_address.h"
#include "io/net/unix_socket.h"

namespace anchor::io {
namespace {

constexpr Duration kAttemptDelay = 250ms;
// A URL that drops packets must not delay the next attempt at the first for long.
constexpr Duration kOtherUrlsTimeout = 800ms;

kj::Exception failed(const std::string& what) {
  return kj::Exception(kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__,
                       kj::heapString(what.c_str(), what.size()));
}

// Connects to one of several addresses. Exists as long as the promise.
class Dialer {
 public:
  Dialer(kj::PromiseFulfiller<kj::Own<KjStream>>& fulfiller, KjEventPort& port,
         HandleCount& open_handles, const std::string& address,
         const std::vector<sockaddr_storage>& targets, std::function<void()> refused)
      : fulfiller_(fulfiller),
        port_(port),
        open_handles_(open_handles),
        address_(address),
        targets_(targets),
        refused_(std::move(refused)) {
    connect();
  }
  ~Dialer() { cancel_attempts(); }
  Dialer(const Dialer&) = delete;
  Dialer& operator=(const Dialer&) = delete;

 private:
  void connect() {
    try_next(UV_EADDRNOTAVAIL);
    later_attempts_ = try_others_later().eagerlyEvaluate(nullptr);
  }

  // An address that drops packets fails only after minutes, so the next attempt does not wait for
  // it (RFC 8305, section 5).
  kj::Promise<void> try_others_later() {
    if (next_ == targets_.size()) return kj::READY_NOW;
    return port_.timer().afterDelay(to_kj(kAttemptDelay)).then([this] {
      if (next_ < targets_.size()) try_next(UV_ETIMEDOUT);
      return try_others_later();
    });
  }

  // Each attempt has a socket of its own, since a failed one cannot be used again.
  void try_next(int last_error) {
    while (next_ < targets_.size()) {
      const std::size_t attempt = next_++;
      UvSocketPointer socket(new UvSocket(port_.loop(), open_handles_));
      socket->on_connect = [this, attempt](int status) { attempt_ended(attempt, status); };
      last_error = uv_tcp_connect(&socket->connect_request, &socket->tcp,
                                  reinterpret_cast<const sockaddr*>(&targets_[attempt]),
                                  [](uv_connect_t* request, int status) {
                                    auto& ended = *static_cast<UvSocket*>(request->data);
                                    const auto report = std::exchange(ended.on_connect, nullptr);
                                    if (report) report(status);
                                  });
      if (last_error != 0) continue;
      attempts_.emplace(attempt, std::move(socket));
      return;
    }
    if (attempts_.empty()) fail(describe_uv_error("cannot connect to " + address_, last_error));
  }

  void attempt_ended(std::size_t attempt, int status) {
    UvSocketPointer socket = std::move(attempts_.extract(attempt).mapped());
    if (status == UV_ECONNREFUSED && ++refusal_count_ == targets_.size() && refused_) refused_();
    if (status != 0) return try_next(status);
    cancel_attempts();
    fulfiller_.fulfill(kj::heap<KjStream>(port_, std::move(socket)));
  }

  void cancel_attempts() {
    next_ = targets_.size();
    for (const auto& [attempt, socket] : attempts_) socket->on_connect = nullptr;
    attempts_.clear();
  }

  void fail(const std::string& what) { fulfiller_.reject(failed(what)); }

  kj::PromiseFulfiller<kj::Own<KjStream>>& fulfiller_;
  KjEventPort& port_;
  HandleCount& open_handles_;
  const std::string address_;
  std::vector<sockaddr_storage> targets_;
  const std::function<void()> refused_;
  std::size_t next_ = 0;
  std::size_t refusal_count_ = 0;
  std::map<std::size_t, UvSocketPointer> attempts_;  // by position in targets_
  kj::Promise<void> later_attempts_ = nullptr;
};

kj::Promise<kj::Own<KjStream>> dial_url(KjEventPort& port, NameCache& names,
                                        HandleCount& open_handles, const Url& url,
                                        const std::function<void()>& refused) {
  if (url.socket_path.empty()) {
    const std::string address = dialled_address_of({url});
    return resolve_later(port, names, address)
        .then([&port, &open_handles, address,
               refused](const std::vector<sockaddr_storage>& resolved) {
          return dial_tcp(port, open_handles, address, resolved, refused);
        });
  }
  const Result<int> connected = connect_to_path(url.socket_path);
  if (!connected) return failed(connected.error().message);
  UvSocketPointer socket(new UvSocket(port.loop(), open_handles));
  if (const int error = uv_tcp_open(&socket->tcp, *connected); error != 0) {
    ::close(*connected);
    return failed(describe_uv_error("cannot use the socket " + url.socket_path, error));
  }
  return kj::heap<KjStream>(port, std::move(socket));
}

}  // namespace

kj::Promise<std::vector<sockaddr_storage>> resolve_later(KjEventPort& port, NameCache& names,
                                                         const std::string& address) {
  const auto parts = parse_host_port(dialled_address(address));
  if (!parts) return failed(parts.error().message);
  if (const auto numeric = numeric_address(*parts)) return std::vector{*numeric};
  const auto found = names.find(parts->host);
  if (!found) {
    return port.timer().afterDelay(to_kj(NameCache::kPollInterval)).then([&port, &names, address] {
      return resolve_later(port, names, address);
    });
  }
  if (!*found) return failed(names.trouble(parts->host));
  std::vector<sockaddr_storage> targets;
  for (const std::string& ip : **found) {
    if (const auto numeric = numeric_address({ip, parts->port})) targets.push_back(*numeric);
  }
  return targets;
}

kj::Promise<kj::Own<KjStream>> dial_tcp(KjEventPort& port, HandleCount& open_handles,
                                        const std::string& address,
                                        const std::vector<sockaddr_storage>& resolved,
                                        const std::function<void()>& refused) {
  return kj::newAdaptedPromise<kj::Own<KjStream>, Dialer>(port, open_handles, address, resolved,
                                                          refused);
}

kj::Promise<kj::Own<KjStream>> dial_urls(KjEventPort& port, NameCache& names,
                                         HandleCount& open_handles, const std::vector<Url>& urls,
                                         const std::function<void()>& refused) {
  using Dialled = kj::Promise<kj::Own<KjStream>>;
  if (urls.size() == 1) return dial_url(port, names, open_handles, urls.front(), refused);
  // The others begin when the first has failed, or is slow.
  auto failure = kj::newPromiseAndFulfiller<void>();
  auto first_error = failure.promise.fork();
  Dialled first = dial_url(port, names, open_handles, urls.front(), refused)
                      .catch_([failed = kj::mv(failure.fulfiller)](kj::Exception&& error) mutable {
                        failed->reject(kj::mv(error));
                        return Dialled(kj::NEVER_DONE);
                      });
  auto dial_others = [&port, &names, &open_handles,
                      others = std::vector(urls.begin() + 1, urls.end())] {
    return port.timer().timeoutAfter(to_kj(kOtherUrlsTimeout),
                                     dial_urls(port, names, open_handles, others));
  };
  auto begun = first_error.addBranch()
                   .catch_([](kj::Exception&&) {})
                   .exclusiveJoin(port.timer().afterDelay(to_kj(kAttemptDelay)));
  auto fail = [error = first_error.addBranch()](kj::Exception&&) mutable {
    return error.then([] { return Dialled(kj::NEVER_DONE); });
  };
  return first.exclusiveJoin(begun.then(kj::mv(dial_others)).catch_(kj::mv(fail)));
}

}  // namespace anchor::io
