#include "tests/chaos/clients.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "tests/chaos/etcd_requests.h"

namespace anchor::chaos {
namespace {

using Kind = Operation::Kind;
using Outcome = Operation::Outcome;

// A server that can be reached answers before the longest of these is over. A client that gives up
// earlier leaves a request behind that is carried out later or never, and then asks servers that it
// would not reach otherwise.
constexpr Duration kPatience[] = {200ms, 1s, 8s};
// Pause before the next request if one was not served.
constexpr auto kClientPause = std::chrono::milliseconds(5);

// How many revisions reads of the past go back. The cluster keeps little more.
constexpr Revision kPast = 400;

// How often a session's write is sent before the client gives up the write and the session.
constexpr int kTries = 6;

void count_served(const Request& request, ClientCounts& counts) {
  if (request.form == Request::Form::kTransaction) ++counts.transactions;
  if (request.form == Request::Form::kList) ++counts.lists;
  if (request.form == Request::Form::kRange) ++counts.ranges;
  if (request.at) ++counts.past;
  if (request.in_session) ++counts.session_writes;
  if (request.writes() && request.outcome() == Outcome::kDone) ++counts.writes;
  if (request.parts.front().kind == Kind::kRead) ++counts.reads;
}

}  // namespace

Clients::Clients(const ClientsOptions& options, const relay::Host& host,
                 std::vector<cluster::Endpoint> servers)
    : options_(options), host_(host), endpoints_(std::move(servers)) {
  for (std::uint32_t number = 0; number < options_.clients; ++number) {
    clients_.push_back(make_client(number));
  }
  for (const auto& client : clients_)
    client->thread = std::thread([this, &client] { run(*client); });
}

std::unique_ptr<Clients::Client> Clients::make_client(std::uint32_t number) const {
  auto client = std::make_unique<Client>();
  client->number = number;
  client->random.seed(static_cast<std::uint32_t>(options_.seed + number));
  client->seen.resize(options_.keys);
  for (const auto& endpoint : endpoints_) {
    client->servers.emplace_back(endpoint);
    client->etcd_servers.emplace_back(endpoint);
  }
  return client;
}

void Clients::stop() {
  if (stopping_.exchange(true)) return;
  for (const auto& client : clients_) {
    client->thread.join();
    collect(*client);
  }
}

void Clients::collect(Client& client) {
  history_.insert(history_.end(), client.history.begin(), client.history.end());
  revisions_.insert(revisions_.end(), client.revisions.begin(), client.revisions.end());
  violations_.insert(violations_.end(), client.violations.begin(), client.violations.end());
  client.history.clear();
}

void Clients::run(Client& client) {
  host_.enter();
  while (!stopping_) {
    Request request = choose(client);
    request.in_session = api_of(client.number) == Api::kNative && request.writes() &&
                         client.random() % 3 == 0 && open_session(client);
    const bool served = request.in_session ? carry_out_in_session(client, request)
                                           : carry_out(client, request, any_server(client));
    keep(client, request);
    // A client that was not served returns a little later, as clients do.
    if (!served) std::this_thread::sleep_for(kClientPause);
    const auto most = static_cast<std::uint64_t>(options_.think_most.count());
    std::this_thread::sleep_for(std::chrono::microseconds(client.random() % (most + 1)));
  }
}

Operation Clients::choose_write(Client& client) {
  Operation operation{.kind = client.random() % 9 == 0 ? Kind::kDelete : Kind::kPut,
                      .client = client.number};
  operation.key = static_cast<std::uint32_t>(client.random() % options_.keys);
  if (operation.kind == Kind::kPut) operation.value = ++last_value_;
  return operation;
}

// Chooses writes of different keys, at most one of them with a condition.
Request Clients::choose_transaction(Client& client) {
  Request request{.form = Request::Form::kTransaction};
  std::set<std::uint32_t> keys;
  const std::uint64_t group = ++last_group_;
  for (std::size_t left = 2 + client.random() % 2; left > 0; --left) {
    Operation operation = choose_write(client);
    if (!keys.insert(operation.key).second) continue;
    operation.group = group;
    request.parts.push_back(operation);
  }
  Operation& first = request.parts.front();
  if (client.random() % 2 == 0) first.condition = client.seen[first.key];
  return request;
}

Request Clients::choose_range(Client& client) {
  Request request{.form = Request::Form::kRange};
  const std::uint64_t group = ++last_group_;
  // Begins at k2, since the keys with two digits come between k1 and k2.
  const auto first = static_cast<std::uint32_t>(2 + client.random() % 7);
  const auto last = first + static_cast<std::uint32_t>(client.random() % 2);
  for (std::uint32_t key = first; key <= last; ++key) {
    request.parts.push_back(
        {.kind = Kind::kDelete, .group = group, .client = client.number, .key = key});
  }
  return request;
}

Request Clients::choose(Client& client) {
  Request request{.by_lease = client.random() % 3 == 0};
  const auto kind = client.random() % 20;
  if (kind < 2) return choose_transaction(client);
  if (kind == 2) {
    request.form = Request::Form::kList;
    const Kind reads = client.random() % 4 == 0 ? Kind::kStaleRead : Kind::kRead;
    for (std::uint32_t key = 0; key < options_.keys; ++key) {
      request.parts.push_back({.kind = reads, .client = client.number, .key = key});
    }
    return request;
  }
  if (kind == 3 && client.random() % 2 == 0) return choose_range(client);
  Operation operation = choose_write(client);
  if (kind >= 10) {
    operation.kind = kind < 17 ? Kind::kRead : Kind::kStaleRead;
    operation.value = 0;
    // The past is the same on every server, so it does not matter how old such a read is.
    if (kind == 19 && client.latest != 0) {
      request.at = client.latest - client.random() % std::min(client.latest, kPast);
    }
  } else if (operation.kind == Kind::kPut && kind < 6) {
    operation.condition = client.seen[operation.key];
  }
  request.parts.push_back(operation);
  return request;
}

std::uint32_t Clients::any_server(Client& client) {
  return static_cast<std::uint32_t>(client.random() % client.servers.size());
}

// Returns nullopt if there was no answer.
std::optional<cluster::HttpAnswer> Clients::send(Client& client, const Request& request,
                                                 std::uint32_t server) {
  cluster::HttpClient& connection = client.servers[server];
  connection.set_patience(kPatience[client.random() % std::size(kPatience)]);
  Sent sent = to_http(request);
  cluster::HttpExtra extra{.body = std::move(sent.body)};
  if (sent.method == io::HttpMethod::kPost) {
    extra.header_lines = "Content-Type: application/json\r\n";
  }
  if (request.in_session) {
    extra.header_lines += "Anchor-Session: " + std::to_string(client.session) + "\r\n" +
                          "Anchor-Sequence: " + std::to_string(client.sequence) + "\r\n";
  }
  auto answer = connection.request(sent.method, sent.target, extra);
  if (!answer) return std::nullopt;
  return *std::move(answer);
}

void Clients::call_etcd(Client& client, Request& request, std::uint32_t server) {
  const Duration patience = kPatience[client.random() % std::size(kPatience)];
  const GrpcRequest call = to_grpc(request);
  const GrpcAnswer answer = client.etcd_servers[server].call(call, patience);
  if (take(answer, request)) return;
  client.violations.push_back("unexpected answer to " + call.path + " on n" +
                              std::to_string(server + 1) + ": " +
                              (answer.error ? answer.message : "it does not fit the request"));
}

// Returns whether the request was served.
bool Clients::carry_out(Client& client, Request& request, std::uint32_t server) {
  for (Operation& part : request.parts) part.outcome = Outcome::kUnknown;
  const auto begin = std::chrono::steady_clock::now();
  if (api_of(client.number) == Api::kEtcd) {
    call_etcd(client, request, server);
  } else if (const auto answer = send(client, request, server)) {
    take(*answer, request);
    if (request.in_session) check_session(client, request, *answer);
  }
  const auto end = std::chrono::steady_clock::now();
  for (Operation& part : request.parts) {
    part.server = server;
    if (part.begin == TimePoint()) part.begin = begin;
    part.end = end;
  }
  if (request.present) {
    client.revisions.push_back(
        {"a read of the past", Api::kEtcd, server, begin, end, *request.present});
  }
  return request.served();
}

// --- Sessions -----------------------------------------------------------------------------------

bool Clients::open_session(Client& client) {
  if (client.session != 0) return true;
  auto answer = client.servers[any_server(client)].request(io::HttpMethod::kPost, "/session");
  if (!answer || answer->status != 200) return false;
  client.session = nlohmann::json::parse(answer->body).at("id");
  client.sequence = 1;
  return true;
}

// Sends the request to one server after another until it is answered, and sometimes once more.
bool Clients::carry_out_in_session(Client& client, Request& request) {
  bool served = false;
  for (int tries = 0; !served && tries < kTries; ++tries) {
    if (tries > 0) {
      ++counts_[Api::kNative].retries;
      std::this_thread::sleep_for(kClientPause);
    }
    served = carry_out(client, request, any_server(client));
  }
  if (!served) {
    // A try may still be in transit, and the session's number with it.
    for (Operation& part : request.parts) part.outcome = Outcome::kUnknown;
    client.session = 0;
    return false;
  }
  if (client.random() % 4 == 0) repeat(client, request);
  ++client.sequence;
  return true;
}

// Checks that the session is open and its numbers are in order.
void Clients::check_session(Client& client, const Request& request,
                            const cluster::HttpAnswer& answer) {
  constexpr int kTooManyRequests = 429;
  constexpr int kConditionFailed = 412;
  const bool fault = answer.status >= 400 && answer.status < 500 &&
                     answer.status != kConditionFailed && answer.status != kTooManyRequests;
  if (!fault) return;
  client.violations.push_back("a session's write was answered with " +
                              std::to_string(answer.status) + " (" + answer.body +
                              "): " + describe(request.parts.front()));
}

// Checks that a write that is sent again gets the same answer and has no further effect.
void Clients::repeat(Client& client, const Request& request) {
  const auto again = send(client, request, any_server(client));
  if (!again) return;
  check_session(client, request, *again);
  Request second = request;
  for (Operation& part : second.parts) part.outcome = Outcome::kUnknown;
  take(*again, second);
  if (!second.served()) return;
  ++counts_[Api::kNative].repeated;
  for (std::size_t i = 0; i < request.parts.size(); ++i) {
    const Operation& first = request.parts[i];
    const Operation& other = second.parts[i];
    if (first.outcome == other.outcome && first.revision == other.revision &&
        first.key_revision == other.key_revision && first.effective == other.effective) {
      continue;
    }
    client.violations.push_back("a repeated write in a session got a different answer (" +
                                std::to_string(again->status) + "): " + describe(first) +
                                ", and then " + describe(other));
  }
}

// --- Recording requests -------------------------------------------------------------------------

void Clients::keep(Client& client, const Request& request) {
  const bool served = request.served();
  if (served) count_served(request, counts_[api_of(client.number)]);
  for (const Operation& part : request.parts) {
    if (served && !request.at) client.seen[part.key] = part.key_revision;
    if (served) client.latest = std::max(client.latest, part.revision);
    // A read without an answer tells nothing.
    if (served || request.writes()) client.history.push_back(part);
  }
}

std::vector<std::string> Clients::read_everything() {
  std::vector<std::string> unread;
  std::thread([this, &unread] {
    host_.enter();
    for (std::size_t i = 0; i < kApis.size(); ++i) {
      const auto client = make_client(static_cast<std::uint32_t>(options_.clients + i));
      for (std::uint32_t server = 0; server < endpoints_.size(); ++server) {
        read_all_keys(*client, server, unread);
      }
      collect(*client);
    }
  }).join();
  return unread;
}

void Clients::read_all_keys(Client& client, std::uint32_t server,
                            std::vector<std::string>& unread) {
  for (std::uint32_t key = 0; key < options_.keys; ++key) {
    Request read{.parts = {{.kind = Kind::kRead, .client = client.number, .key = key}}};
    bool served = false;
    for (int tries = 0; !served && tries < kTries; ++tries) {
      served = carry_out(client, read, server);
    }
    keep(client, read);
    if (served) continue;
    unread.push_back("a read failed although all faults are repaired: " +
                     describe(read.parts.front()));
  }
}

}  // namespace anchor::chaos
