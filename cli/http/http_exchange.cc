#include "cli/http/http_exchange.h"

#include <curl/curl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <memory>
#include <system_error>
#include <utility>

#include "cli/http/authority_file.h"
#include "cli/http/host_names.h"
#include "core/base/assert.h"

namespace anchor::cli {
namespace {

// Far more than a server of anchor sends, but not enough to exhaust memory.
constexpr std::size_t kMaxBodyBytes = 64 << 20;

// In a stream, servers send a heartbeat about every ten seconds.
constexpr Duration kLongestSilence = 30s;

using Clock = std::chrono::steady_clock;

// Initialises libcurl; call before any other use of it. May be called repeatedly. Thread-safe.
void initialise_curl() {
  // Runs once, before any thread uses curl: the initialisation of a static variable is thread-safe.
  static const CURLcode result = curl_global_init(CURL_GLOBAL_DEFAULT);
  ANCHOR_ASSERT(result == CURLE_OK);
}

}  // namespace

// How long a body has been travelling.
class BodyProgress {
 public:
  void note(curl_off_t bytes) {
    if (bytes <= bytes_) return;
    last_ = Clock::now();
    if (std::exchange(bytes_, bytes) == 0) first_ = last_;
  }
  Duration time() const { return std::chrono::duration_cast<Duration>(last_ - first_); }

 private:
  curl_off_t bytes_ = 0;
  Clock::time_point first_;
  Clock::time_point last_;
};

// One request on a libcurl handle, from its preparation to its result. Collects the reply while it
// arrives.
struct HttpTransfer {
  struct ListDeleter {
    void operator()(curl_slist* list) const { curl_slist_free_all(list); }
  };
  using HeaderList = std::unique_ptr<curl_slist, ListDeleter>;

  // `handle` must be new or reset. It, `security` and the request must outlive the transfer.
  // `addresses` is empty if the endpoint needs no lookup.
  HttpTransfer(CURL* handle, const Security& security, const std::string& endpoint,
               const io::IpAddresses& addresses, const HttpRequestOut& to_send,
               HttpTimeouts limits);
  ~HttpTransfer() { curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, nullptr); }
  HttpTransfer(const HttpTransfer&) = delete;
  HttpTransfer& operator=(const HttpTransfer&) = delete;

  // Returns the reply, or why there is none. `result` is the result of libcurl's transfer.
  std::expected<HttpReplyIn, NoReply> finish(CURLcode result);

  CURL* const curl;
  const HttpRequestOut& request;
  const HttpTimeouts timeouts;
  HttpReplyIn reply{};
  int sends = 0;               // how often libcurl was connected and about to send the request
  bool not_connected = false;  // see HttpRequestOut::needs_open_connection
  bool begun = false;          // whether take_body was called
  bool enough = false;         // whether take_body has stopped the stream
  Clock::time_point heard = Clock::now();
  std::array<char, CURL_ERROR_SIZE> detail{};
  HeaderList headers{};
  HeaderList resolved{};
  std::optional<std::string> host_name{};
  BodyProgress upload{};
  BodyProgress download{};
};

namespace {

using HeaderList = HttpTransfer::HeaderList;

void append_header(HeaderList& list, const std::string& line) {
  curl_slist* const longer = curl_slist_append(list.get(), line.c_str());
  ANCHOR_ASSERT(longer != nullptr);  // out of memory
  static_cast<void>(list.release());
  list.reset(longer);
}

int status_of(CURL* curl) {
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  return static_cast<int>(status);
}

// Returns whether a successful reply has begun whose body goes to take_body.
bool streams(const HttpTransfer& transfer) {
  return transfer.request.take_body && status_of(transfer.curl) / 100 == 2;
}

void report_size(const HttpTransfer& transfer) {
  curl_off_t size = -1;
  curl_easy_getinfo(transfer.curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &size);
  if (size >= 0 && transfer.request.expect_bytes) {
    transfer.request.expect_bytes(static_cast<std::uint64_t>(size));
  }
}

std::size_t take_body(char* data, std::size_t, std::size_t size, void* target) {
  auto& transfer = *static_cast<HttpTransfer*>(target);
  if (streams(transfer)) {
    if (!std::exchange(transfer.begun, true)) report_size(transfer);
    transfer.enough = !transfer.request.take_body({data, size});
    transfer.heard = Clock::now();
    return transfer.enough ? 0 : size;  // with 0, curl aborts the transfer
  }
  std::string& body = transfer.reply.body;
  if (size > kMaxBodyBytes - body.size()) return 0;
  body.append(data, size);
  return size;
}

std::size_t take_header(char* data, std::size_t, std::size_t size, void* target) {
  auto& transfer = *static_cast<HttpTransfer*>(target);
  // The time before a stream begins is no silence of that stream.
  transfer.heard = Clock::now();
  std::vector<std::string>& lines = transfer.reply.header_lines;
  std::string_view line(data, size);
  while (line.ends_with('\n') || line.ends_with('\r')) line.remove_suffix(1);
  // Another status line: the lines before it belong to an interim reply.
  if (line.starts_with("HTTP/")) {
    lines.clear();
  } else if (!line.empty()) {
    lines.emplace_back(line);
  }
  return size;
}

long milliseconds(Duration duration) {
  // Zero would mean curl's default.
  return std::max<long>(1, std::chrono::ceil<std::chrono::milliseconds>(duration).count());
}

// curl calls this function or the next at least once a second, and aborts the transfer unless it
// returns zero.
int note_progress(void* target, curl_off_t, curl_off_t received, curl_off_t, curl_off_t sent) {
  auto& transfer = *static_cast<HttpTransfer*>(target);
  transfer.upload.note(sent);
  transfer.download.note(received);
  return transfer.request.stop.stop_requested() ? 1 : 0;
}

int check_silence(void* target, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  const auto& transfer = *static_cast<const HttpTransfer*>(target);
  if (transfer.request.stop.stop_requested()) return 1;
  const Duration most = streams(transfer) ? kLongestSilence : transfer.timeouts.whole;
  return Clock::now() - transfer.heard > most ? 1 : 0;
}

void set_timeouts(CURL* curl, HttpTransfer& transfer) {
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, milliseconds(transfer.timeouts.connect));
  const bool streamed = static_cast<bool>(transfer.request.take_body);
  if (!streamed) curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, milliseconds(transfer.timeouts.whole));
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, streamed ? check_silence : note_progress);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &transfer);
}

// Opens sockets that child processes do not inherit.
curl_socket_t open_socket(void* target, curlsocktype, curl_sockaddr* address) {
  auto& transfer = *static_cast<HttpTransfer*>(target);
  transfer.not_connected = transfer.request.needs_open_connection;
  if (transfer.not_connected) return CURL_SOCKET_BAD;
  return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

int count_send(void* target, char*, char*, int, int) {
  ++static_cast<HttpTransfer*>(target)->sends;
  return CURL_PREREQFUNC_OK;
}

// Keeps a connection from being reused once the certificate's file has changed.
void follow_renewals(CURL* curl, const std::string& certificate_file) {
  // A resumed session would keep the old certificate.
  curl_easy_setopt(curl, CURLOPT_SSL_SESSIONID_CACHE, 0L);
  if (struct stat file{};
      ::stat(certificate_file.c_str(), &file) == 0 && file.st_ctime <= std::time(nullptr)) {
    curl_easy_setopt(curl, CURLOPT_MAXLIFETIME_CONN,
                     std::max<long>(1, std::time(nullptr) - file.st_ctime - 2));
  }
}

// The files are read for each connection, so that a long command uses renewed certificates.
void set_tls(CURL* curl, const Security& security) {
  curl_easy_setopt(curl, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  if (!security.ca_file.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, security.ca_file.c_str());
    if (std::string text = without_expired_intermediates(security.ca_file); !text.empty()) {
      curl_blob blob{text.data(), text.size(), CURL_BLOB_COPY};
      curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB, &blob);
    }
    curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);  // the system's CAs
    curl_easy_setopt(curl, CURLOPT_CA_CACHE_TIMEOUT, 0L);
  } else if (const std::string file = authority_file_or_system({}); !file.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, file.c_str());
  }
  if (!security.certificate_file.empty()) {
    curl_easy_setopt(curl, CURLOPT_SSLCERT, security.certificate_file.c_str());
    curl_easy_setopt(curl, CURLOPT_SSLKEY, security.key_file.c_str());
    curl_easy_setopt(curl, CURLOPT_KEYPASSWD, "");  // OpenSSL would ask on the terminal
    follow_renewals(curl, security.certificate_file);
  }
}

void set_up(CURL* curl, const std::string& url, HttpTransfer& transfer) {
  curl_easy_setopt(curl, CURLOPT_URL, url.c_str());
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, count_send);
  curl_easy_setopt(curl, CURLOPT_PREREQDATA, &transfer);
  curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);  // "/kv/../a" is the key "../a"
  curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, open_socket);
  curl_easy_setopt(curl, CURLOPT_OPENSOCKETDATA, &transfer);
  curl_easy_setopt(
      curl, CURLOPT_FRESH_CONNECT,
      transfer.request.repeatable() || transfer.request.needs_open_connection ? 0L : 1L);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_body);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &transfer);
  curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, take_header);
  curl_easy_setopt(curl, CURLOPT_HEADERDATA, &transfer);
}

HeaderList set_request(CURL* curl, const HttpRequestOut& request,
                       const std::string& authorization) {
  HeaderList headers;
  if (!authorization.empty()) append_header(headers, authorization);
  for (const std::string& line : request.headers) append_header(headers, line);
  if (request.method == io::HttpMethod::kPut || request.method == io::HttpMethod::kPost) {
    const auto names_type = [](const std::string& line) {
      return line.starts_with("Content-Type");
    };
    if (std::ranges::none_of(request.headers, names_type)) {
      append_header(headers, "Content-Type: application/octet-stream");
    }
    append_header(headers, "Expect:");  // waiting for "100 Continue" would cost a round trip
    // With a null pointer, curl would read the body from a callback.
    const char* const body = request.body.empty() ? "" : as_text(request.body).data();
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(request.body.size()));
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body);
  }
  if (request.method != io::HttpMethod::kGet) {
    ANCHOR_ASSERT(request.method != io::HttpMethod::kHead);
    const std::string method(io::method_name(request.method));
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method.c_str());  // curl copies it
  }
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  return headers;
}

bool maybe_sent(CURL* curl) {
  long sent_bytes = 0;
  curl_easy_getinfo(curl, CURLINFO_REQUEST_SIZE, &sent_bytes);
  return sent_bytes > 0;
}

// Returns a more precise cause than curl's, for example "Connection refused"; nullopt if there is
// none.
std::optional<std::string> system_cause(const HttpTransfer& transfer, CURLcode result) {
  if (result == CURLE_ABORTED_BY_CALLBACK || result == CURLE_OPERATION_TIMEDOUT) {
    return "no answer in time";
  }
  if (result == CURLE_GOT_NOTHING) {
    // A port for traffic between servers closes the connection on any HTTP request. Writes do not
    // get this hint, because they follow other requests that were answered.
    return std::string("it closed the connection without an answer") +
           (transfer.request.matters() ? "" : "; is this its HTTP port?");
  }
  long error = 0;
  curl_easy_getinfo(transfer.curl, CURLINFO_OS_ERRNO, &error);
  if (result != CURLE_COULDNT_CONNECT || error == 0) return std::nullopt;
  return std::generic_category().message(static_cast<int>(error));
}

// Returns the problem if the handshake failed, so that no request was read on this connection.
std::optional<NoReply> handshake_problem(CURLcode result, const std::string& detail) {
  if (result == CURLE_PEER_FAILED_VERIFICATION) {
    return NoReply{.cause = "cannot verify the server's certificate: " +
                            detail.substr(detail.contains(": ") ? detail.find(": ") + 2 : 0),
                   .tls_hint = detail.contains("subject name")
                                   ? "use a name or address from the --host list of its certificate"
                                   : "--tls-ca or ANCHOR_TLS_CA must name the CA that signed it, "
                                     "and both must be valid by this machine's clock"};
  }
  if (result != CURLE_SSL_CONNECT_ERROR && result != CURLE_RECV_ERROR) return std::nullopt;
  // In TLS 1.3, this alert arrives only after the request was sent.
  if (const std::size_t at = detail.find(" alert "); at != std::string::npos) {
    const std::string alert = detail.substr(at + 1, detail.find(',', at) - at - 1);
    if (alert.contains("certificate required")) {
      return NoReply{.cause = "this port requires a client certificate",
                     .tls_hint = "is this the peer port instead of the HTTP port?"};
    }
    if (alert.contains("certificate") || alert.contains("unknown ca") ||
        alert.contains("decrypt error")) {
      return NoReply{.cause = "the server refused the client certificate: " + alert,
                     .tls_hint =
                         "--tls-cert must be signed by the server's CA for clients, and must be "
                         "valid by the server's clock"};
    }
  }
  if (result != CURLE_SSL_CONNECT_ERROR) return std::nullopt;
  return NoReply{.cause = detail.contains("wrong version number")
                              ? "this port does not use TLS"
                              : "the TLS handshake failed: " + detail,
                 .tls_hint = "for a server without TLS, write http:// before the endpoint"};
}

// Returns the failure for a name that has no addresses. Requires: it has none.
NoReply unresolved(const std::string& host, const std::optional<Result<io::IpAddresses>>& found) {
  return {.cause = host_names().trouble(host), .awaits_lookup = !found, .unresolved = true};
}

void measure_link(const HttpTransfer& transfer, LinkTimes& times) {
  // A longer handshake has probably lost a packet.
  constexpr Duration kLongestRoundTrip = 500ms;
  long connections = 0;
  curl_off_t connected_us = 0;
  curl_easy_getinfo(transfer.curl, CURLINFO_NUM_CONNECTS, &connections);
  curl_easy_getinfo(transfer.curl, CURLINFO_CONNECT_TIME_T, &connected_us);
  if (connections > 0 && connected_us > 0)
    times.round_trip = std::min(Duration(connected_us), kLongestRoundTrip);
  times.travel = transfer.upload.time() + transfer.download.time();
  times.silence = std::chrono::duration_cast<Duration>(Clock::now() - transfer.heard);
}

// Does what curl_easy_perform() does, which could give up only once a second. Requires: the
// transfer is the only one of `multi`.
CURLcode run_to_end(CURLM* multi, const HttpTransfer& transfer, LinkTimes& times) {
  const HttpTimeouts& timeouts = transfer.timeouts;
  const auto interval_ms = static_cast<int>(milliseconds(timeouts.check_interval));
  // The check may take a while, so there is one more look for the reply after it has failed.
  for (bool waits = true;;) {
    int count = 0;
    if (curl_multi_perform(multi, &count) != CURLM_OK) return CURLE_OUT_OF_MEMORY;
    measure_link(transfer, times);
    if (const CURLMsg* done = curl_multi_info_read(multi, &count)) return done->data.result;
    if (!waits) return CURLE_ABORTED_BY_CALLBACK;
    waits = !timeouts.worth_waiting || timeouts.worth_waiting();
    if (waits) curl_multi_poll(multi, nullptr, 0, interval_ms, nullptr);
  }
}

}  // namespace

std::string in_one_unit(Duration duration) {
  struct Unit {
    const char* name;
    Duration size;
  };
  static constexpr auto kUnits = std::to_array<Unit>({{"h", std::chrono::hours(1)},
                                                      {"m", std::chrono::minutes(1)},
                                                      {"s", 1s},
                                                      {"ms", 1ms},
                                                      {"us", 1us}});
  const auto fits = [&](const Unit& unit) { return duration % unit.size == Duration(0); };
  const Unit& unit = duration == Duration(0) ? kUnits[2] : *std::ranges::find_if(kUnits, fits);
  return std::to_string(duration / unit.size) + unit.name;
}

HttpTimeouts HttpTimeouts::left_since(Clock::time_point began) const {
  const auto spent = std::chrono::duration_cast<Duration>(Clock::now() - began);
  return {connect - spent, whole - spent, worth_waiting, check_interval};
}

std::optional<NoReply> tls_required(int status, std::string_view body) {
  if (status != 400) return std::nullopt;
  if (!body.starts_with("tls_required:") && !body.contains(R"("code":"tls_required")"))
    return std::nullopt;
  return NoReply{.cause = "this port uses TLS: use https://",
                 .tls_hint = "name the server's CA with --tls-ca or ANCHOR_TLS_CA"};
}

std::optional<std::string_view> HttpReplyIn::header(std::string_view name) const {
  for (const std::string_view line : header_lines) {
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos) continue;
    if (!io::equals_ignoring_case(line.substr(0, colon), name)) continue;
    std::string_view value = line.substr(colon + 1);
    value.remove_prefix(std::min(value.find_first_not_of(" \t"), value.size()));
    return io::without_trailing_space(value);
  }
  return std::nullopt;
}

HttpTransfer::HttpTransfer(CURL* handle, const Security& security, const std::string& endpoint,
                           const io::IpAddresses& addresses, const HttpRequestOut& to_send,
                           HttpTimeouts limits)
    : curl(handle), request(to_send), timeouts(std::move(limits)) {
  if (!addresses.empty()) {
    host_name = name_to_look_up(endpoint);
    append_header(resolved, resolved_endpoint(endpoint, addresses));
    curl_easy_setopt(curl, CURLOPT_RESOLVE, resolved.get());
  }
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, detail.data());
  set_up(curl, security.url_of(endpoint) + request.target, *this);
  if (security.https) set_tls(curl, security);
  set_timeouts(curl, *this);
  headers = set_request(curl, request, request.anonymous ? "" : security.authorization_header());
}

std::expected<HttpReplyIn, NoReply> HttpTransfer::finish(CURLcode result) {
  if (not_connected) {
    return std::unexpected(NoReply{
        .cause = "the connection was closed", .maybe_sent = sends > 0, .not_connected = true});
  }
  // If a stream was interrupted, its data has already been passed on, so the reply counts as
  // complete.
  if (result != CURLE_OK && !streams(*this)) {
    const std::string cause = detail[0] != '\0' ? detail.data() : curl_easy_strerror(result);
    if (auto problem = handshake_problem(result, cause)) {
      // An attempt on an earlier connection may have arrived.
      problem->maybe_sent = sends > (result == CURLE_RECV_ERROR ? 1 : 0);
      return std::unexpected(*std::move(problem));
    }
    const std::string dns = host_name && sends == 0 ? host_names().trouble(*host_name) : "";
    return std::unexpected(NoReply{
        .cause = system_cause(*this, result).value_or(cause) + (dns.empty() ? "" : "; " + dns),
        .maybe_sent = maybe_sent(curl),
        .unresolved = !dns.empty()});
  }
  reply.status = status_of(curl);
  reply.resent = sends > 1;
  if (auto problem = tls_required(reply.status, reply.body)) {
    problem->maybe_sent = reply.resent;
    return std::unexpected(*std::move(problem));
  }
  return std::move(reply);
}

HttpSender::HttpSender(Security security) : security_(std::move(security)) {
  initialise_curl();
  curl_ = curl_easy_init();
  multi_ = curl_multi_init();
  ANCHOR_ASSERT(curl_ != nullptr && multi_ != nullptr);  // out of memory
}

HttpSender::~HttpSender() {
  curl_easy_cleanup(curl_);
  curl_multi_cleanup(multi_);
}

std::expected<HttpReplyIn, NoReply> HttpSender::exchange(const std::string& endpoint,
                                                         const HttpRequestOut& request,
                                                         const HttpTimeouts& timeouts) {
  const auto began = Clock::now();
  link_times_.travel = {};
  io::IpAddresses addresses;
  if (const auto host = name_to_look_up(endpoint)) {
    const auto found =
        host_names().wait_for(*host, std::min(timeouts.connect, timeouts.whole), request.stop);
    if (!found || !*found) return std::unexpected(unresolved(*host, found));
    addresses = **found;
  }
  if (addresses.size() < 2)
    return perform(endpoint, addresses, request, timeouts.left_since(began));
  auto& [first, earliest_change] = rotations_[endpoint];
  std::ranges::rotate(addresses, std::next(addresses.begin(),
                                           static_cast<std::ptrdiff_t>(first % addresses.size())));
  auto reply = perform(endpoint, addresses, request, timeouts.left_since(began));
  // libcurl would stay with this server for as long as it accepts connections. The pause spares an
  // overloaded cluster a handshake for each refusal.
  if ((!reply || reply->status == 503) && Clock::now() >= earliest_change) {
    earliest_change = Clock::now() + std::chrono::milliseconds(500);
    ++first;
    close_connections();
  }
  return reply;
}

void HttpSender::close_connections() {
  curl_easy_cleanup(std::exchange(curl_, curl_easy_init()));
  curl_multi_cleanup(std::exchange(multi_, curl_multi_init()));
  ANCHOR_ASSERT(curl_ != nullptr && multi_ != nullptr);  // out of memory
}

std::expected<HttpReplyIn, NoReply> HttpSender::perform(const std::string& endpoint,
                                                        const io::IpAddresses& addresses,
                                                        const HttpRequestOut& request,
                                                        HttpTimeouts timeouts) {
  curl_easy_reset(curl_);
  HttpTransfer transfer(curl_, security_, endpoint, addresses, request, std::move(timeouts));
  const CURLMcode added = curl_multi_add_handle(multi_, curl_);
  ANCHOR_ASSERT(added == CURLM_OK);
  const CURLcode result = run_to_end(multi_, transfer, link_times_);
  curl_multi_remove_handle(multi_, curl_);
  return transfer.finish(result);
}

// Must not move, because libcurl writes into it.
struct HttpExchanges::Exchange {
  struct HandleDeleter {
    void operator()(CURL* curl) const { curl_easy_cleanup(curl); }
  };

  std::string endpoint;
  HttpRequestOut request;
  HttpTimeouts timeouts;
  Answered answered;
  Clock::time_point began = Clock::now();
  std::unique_ptr<CURL, HandleDeleter> handle{curl_easy_init()};
  std::optional<HttpTransfer> transfer{};  // nullopt while the endpoint's name is looked up
};

HttpExchanges::HttpExchanges(Security security) : security_(std::move(security)) {
  initialise_curl();
  multi_ = curl_multi_init();
  ANCHOR_ASSERT(multi_ != nullptr);  // out of memory
}

HttpExchanges::~HttpExchanges() {
  for (const auto& exchange : exchanges_) {
    curl_multi_remove_handle(multi_, exchange->handle.get());
  }
  exchanges_.clear();
  curl_multi_cleanup(multi_);
}

void HttpExchanges::start(const std::string& endpoint, HttpRequestOut request,
                          const HttpTimeouts& timeouts, Answered answered) {
  exchanges_.push_back(
      std::make_unique<Exchange>(endpoint, std::move(request), timeouts, std::move(answered)));
}

bool HttpExchanges::begin_resolved() {
  std::vector<std::pair<Answered, NoReply>> failed;
  for (std::unique_ptr<Exchange>& exchange : exchanges_) {
    if (exchange->transfer) continue;
    const HttpTimeouts left = exchange->timeouts.left_since(exchange->began);
    io::IpAddresses addresses;
    if (const auto host = name_to_look_up(exchange->endpoint)) {
      const auto found =
          host_names().find(*host, left.connect < exchange->timeouts.connect * 3 / 4);
      if (!found && left.connect > Duration::zero()) continue;
      if (!found || !*found) {
        failed.emplace_back(std::move(exchange->answered), unresolved(*host, found));
        exchange.reset();
        continue;
      }
      addresses = **found;
    }
    exchange->transfer.emplace(exchange->handle.get(), security_, exchange->endpoint, addresses,
                               exchange->request, left);
    const CURLMcode added = curl_multi_add_handle(multi_, exchange->handle.get());
    ANCHOR_ASSERT(added == CURLM_OK);
  }
  std::erase(exchanges_, nullptr);
  for (auto& [answered, problem] : failed) answered(std::unexpected(std::move(problem)));
  return !failed.empty();
}

void HttpExchanges::wait(std::span<pollfd> descriptors, Duration longest) {
  std::vector<curl_waitfd> waited;
  for (const pollfd& each : descriptors) waited.push_back({each.fd, CURL_WAIT_POLLIN, 0});
  const bool any_failed = begin_resolved();
  int running = 0;
  curl_multi_perform(multi_, &running);
  if (!deliver_replies() && !any_failed) {
    if (std::ranges::any_of(exchanges_, [](const auto& each) { return !each->transfer; })) {
      longest = std::min<Duration>(longest, 10 * io::NameCache::kPollInterval);
    }
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(std::max(longest, Duration(0)));
    curl_multi_poll(multi_, waited.data(), static_cast<unsigned>(waited.size()),
                    static_cast<int>(ms.count()), nullptr);
    curl_multi_perform(multi_, &running);
    deliver_replies();
  }
  for (std::size_t i = 0; i < waited.size(); ++i) descriptors[i].revents = waited[i].revents;
}

// Calls back for each finished exchange. Returns whether there was one.
bool HttpExchanges::deliver_replies() {
  bool any = false;
  int left = 0;
  while (const CURLMsg* message = curl_multi_info_read(multi_, &left)) {
    if (message->msg != CURLMSG_DONE) continue;
    any = true;
    CURL* const handle = message->easy_handle;
    const CURLcode result = message->data.result;  // invalid after the handle is removed
    const auto found = std::ranges::find_if(
        exchanges_, [&](const auto& each) { return each->handle.get() == handle; });
    ANCHOR_ASSERT(found != exchanges_.end());
    const std::unique_ptr<Exchange> done = std::move(*found);
    exchanges_.erase(found);
    Answer answer = done->transfer->finish(result);
    curl_multi_remove_handle(multi_, handle);
    done->answered(std::move(answer));
  }
  return any;
}

}  // namespace anchor::cli
