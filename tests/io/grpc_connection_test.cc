#include "io/grpc/grpc_connection.h"

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/io/http2_peer.h"

namespace anchor::io::grpc_connection_test {
namespace {

using http2::frame;
using http2::framed;
using Streams = std::vector<std::uint64_t>;
using Texts = std::vector<std::string>;

constexpr std::size_t kMiB = 1 << 20;
constexpr std::size_t kWindow = NGHTTP2_INITIAL_WINDOW_SIZE;

// Answers /echo immediately, streams the input of /stream, and leaves all else to the test.
class GrpcConnectionTest : public testing::Test, public HttpHandler {
 protected:
  struct Handled {
    HttpRequest request{};  // without its views
    std::string target{};
    std::string host{};
    std::string token{};
    Texts messages{};
    bool messages_ended = false;
  };
  // The parts of an answer. It pauses when there is none.
  struct Source {
    std::deque<std::optional<std::string>> parts{};
    std::size_t asked = 0;
    std::function<void()> when_asked = [] {};
  };

  std::size_t kind_of(const HttpRequest& request) override { return request.target.size(); }
  bool streams_input(const HttpRequest& request) override { return request.target == "/stream"; }
  bool admit(const HttpRequest& request, std::uint64_t /*connection*/) override {
    offered_.emplace_back(request.target);
    return admits_;
  }
  void handle(const HttpRequest& request, HttpTicket ticket) override {
    EXPECT_EQ(ticket.connection, 7U);
    handled_[ticket.sequence] = {request, std::string(request.target), std::string(request.host),
                                 std::string(request.header("Token").value_or(""))};
    if (request.target != "/echo") return;
    grpc().respond(ticket.sequence, {.body = framed(request.body.text())});
  }
  bool admit_message(std::uint64_t /*connection*/, std::size_t /*bytes*/) override {
    return --message_room_ >= 0;
  }
  void message(HttpTicket ticket, std::size_t /*kind*/, Bytes message) override {
    handled_.at(ticket.sequence).messages.emplace_back(message.text());
    if (takes_messages_) grpc().messages_taken(ticket.sequence, 1);
  }
  void messages_ended(HttpTicket ticket) override {
    EXPECT_FALSE(std::exchange(handled_.at(ticket.sequence).messages_ended, true));
  }
  void abandoned(HttpTicket ticket) override { abandoned_.push_back(ticket.sequence); }
  HttpResponse refuse(const HttpRefusal& refusal, const HttpRequest* /*partial*/) override {
    refused_.push_back(refusal.status);
    return {};
  }

  GrpcConnection& grpc() {
    if (!grpc_) grpc_ = std::make_unique<GrpcConnection>(7, limits_, *this, now_);
    return *grpc_;
  }

  // Passes the client's bytes to the connection while it reads.
  void send() {
    std::string_view rest = client_.output;
    while (!rest.empty() && grpc().reads()) {
      const std::string_view bytes = rest.substr(0, read_bytes_);
      grpc().receive(now_, bytes);
      rest.remove_prefix(bytes.size());
      most_held_ = std::max(most_held_, grpc().held_bytes());
    }
    client_.output = std::string(rest);
  }
  void write() {
    HttpOutput output;
    std::vector<ByteView> pieces;
    grpc().take_output(now_, output);
    output.collect(0, pieces);
    for (const ByteView piece : pieces) client_.receive(as_text(piece));
    grpc().written(now_);
  }
  // Runs until neither side has anything to do.
  void exchange() {
    do {
      send();
      while (grpc().part_due()) grpc().make_part();
      grpc().take_waiting(now_);
      most_held_ = std::max(most_held_, grpc().held_bytes());
      if (grpc().has_output()) write();
    } while (!client_.output.empty() || grpc().has_output() || grpc().part_due());
  }
  void exchange(const std::string& frames) {
    client_.output += frames;
    exchange();
  }
  // Returns whether the connection must be aborted after this time.
  bool wait(Duration time) {
    now_ += time;
    const bool aborts = grpc().expire(now_);
    if (!aborts) exchange();
    return aborts;
  }
  // Begins a write that does not end.
  void block_socket() {
    client_.output += http2::ping();
    send();
    HttpOutput output;
    grpc().take_output(now_, output);
  }

  std::uint32_t open(const std::string& path) {
    const std::uint32_t stream = client_.open(path);
    exchange();
    return stream;
  }
  std::uint32_t call(const std::string& path, std::string_view message = "m") {
    const std::uint32_t stream = client_.call(path, message);
    exchange();
    return stream;
  }
  // Returns the stream of a call with this body, which need not be well-formed.
  http2::Peer::Stream& call_with(const std::string& path, const std::string& bytes, bool ends) {
    const std::uint32_t stream = client_.open(path);
    client_.send(stream, bytes, ends);
    exchange();
    return at(stream);
  }
  // The connection shares the result until it destroys the parts.
  std::shared_ptr<Source> answer_in_parts(std::uint32_t stream, Source source) {
    auto shared = std::make_shared<Source>(std::move(source));
    grpc().respond(stream, {.body = [shared]() -> std::optional<std::string> {
                     ++shared->asked;
                     std::optional<std::string> part = "";
                     if (!shared->parts.empty()) {
                       part = std::move(shared->parts.front());
                       shared->parts.pop_front();
                     }
                     shared->when_asked();
                     return part;
                   }});
    return shared;
  }
  void answer_without_end(std::uint64_t stream, std::size_t part_bytes = kPartBytes) {
    grpc().respond(stream, {.body = [part_bytes] { return std::string(part_bytes, '#'); }});
  }
  http2::Peer::Stream& at(std::uint64_t stream) {
    return client_.streams[static_cast<std::uint32_t>(stream)];
  }
  bool was_told_to_calm_down() const {
    return !client_.go_aways.empty() && client_.go_aways.back().error == NGHTTP2_ENHANCE_YOUR_CALM;
  }

  HttpLimits limits_;
  Instant now_{};
  std::size_t read_bytes_ = 64 << 10;
  http2::Peer client_;
  bool admits_ = true;
  int message_room_ = INT32_MAX;
  bool takes_messages_ = false;
  Texts offered_;
  std::map<std::uint64_t, Handled> handled_;
  Streams abandoned_;
  std::vector<int> refused_;
  std::size_t most_held_ = 0;
  std::unique_ptr<GrpcConnection> grpc_;
};

std::string repeated(const std::string& text, std::size_t count) {
  std::string all;
  while (count-- > 0) all += text;
  return all;
}

// --- Unary calls --------------------------------------------------------------------------------

TEST_F(GrpcConnectionTest, PassesCallToHandlerAndSendsAnswerWithTrailers) {
  read_bytes_ = 1;
  grpc().set_port(HttpPort::kAsEtcd);
  const std::uint32_t stream = client_.open(http2::call_fields("/a.B/C", {{"token", "secret"}}));
  client_.send(stream, framed("question"), true);
  exchange();
  const Handled& call = handled_.at(stream);
  EXPECT_TRUE(call.request.grpc && call.request.port == HttpPort::kAsEtcd);
  EXPECT_EQ(call.request.method, HttpMethod::kPost);
  EXPECT_EQ(call.request.kind, 6U);
  EXPECT_EQ(call.request.body.text(), "question");
  EXPECT_EQ((Texts{call.target, call.host, call.token}), (Texts{"/a.B/C", "a:1", "secret"}));

  const auto answered =
      grpc().respond(stream, {.status = 404, .header_lines = "A: b\r\n", .body = framed("answer")});
  EXPECT_TRUE(answered->kind == 6 && answered->status == 404 && answered->connection == 7);
  exchange();
  using Block = std::map<std::string, std::string>;
  EXPECT_EQ(at(stream).header_blocks,
            (std::vector{Block{{":status", "200"}, {"content-type", "application/grpc"}},
                         Block{{"grpc-status", "0"}}}));
  EXPECT_EQ(at(stream).data, framed("answer"));
  EXPECT_TRUE(at(stream).ended && !at(stream).reset);
  EXPECT_EQ(grpc().held_bytes(), 0U);
}

TEST_F(GrpcConnectionTest, AcceptsEmptyMessageAndAuthorityThatIsNotAHost) {
  http2::Fields fields = http2::call_fields("/echo");
  fields[3].second = "#initially=[http://a:1]";
  fields[4].second = "application/grpc+proto";
  const std::uint32_t stream = client_.open(fields);
  client_.send(stream, framed(""), true);
  exchange();
  EXPECT_EQ(at(stream).data, framed(""));
  EXPECT_EQ(handled_.at(stream).host, "");
}

TEST_F(GrpcConnectionTest, SendsErrorWithoutBodyAsTrailersOnly) {
  const std::uint32_t stream = call("/x");
  grpc().respond(stream, {.grpc_status = {5, " 100% caf\xc3\xa9\n "}});
  const std::uint32_t wordy = call("/x");
  grpc().respond(wordy, {.grpc_status = {3, std::string(100'000, '\n')}});
  exchange();
  ASSERT_EQ(at(stream).header_blocks.size(), 1U);
  EXPECT_TRUE(at(stream).ended);
  EXPECT_EQ(at(stream).field(":status"), "200");
  EXPECT_EQ(at(stream).status(), "5");
  EXPECT_EQ(at(stream).field("grpc-message"), "%20100%25 caf%C3%A9%0A%20");
  EXPECT_EQ(at(wordy).field("grpc-message"), repeated("%0A", 2048));
}

TEST_F(GrpcConnectionTest, AnswersCallsInAnyOrder) {
  const std::uint32_t first = call("/x");
  EXPECT_EQ(at(call("/echo")).status(), "0");
  EXPECT_TRUE(at(first).header_blocks.empty());
}

TEST_F(GrpcConnectionTest, CarriesManyConcurrentCallsWithLargeMessages) {
  client_.open_windows();
  std::map<std::uint32_t, std::string> sent;
  for (int i = 0; i < 256; ++i) {
    const std::size_t size = i % 16 == 0 ? 3 * kMiB / 2 : kWindow - 128 + i;
    const std::string message(size, static_cast<char>(i));
    sent[client_.call("/echo", message)] = framed(message);
  }
  exchange();
  for (const auto& [stream, message] : sent) EXPECT_TRUE(at(stream).data == message) << stream;
  EXPECT_EQ(grpc().held_bytes(), 0U);
}

TEST_F(GrpcConnectionTest, ReturnsWindowThatPaddingHasUsed) {
  client_.open_windows();
  const std::uint32_t stream = open("/echo");
  const std::string padded = '\xff' + std::string(255, '\0');
  client_.output += repeated(frame(NGHTTP2_DATA, NGHTTP2_FLAG_PADDED, stream, padded), 100);
  at(stream).window -= 100 * padded.size();
  client_.send(stream, framed(std::string(60'000, '#')), true);
  exchange();
  EXPECT_EQ(at(stream).data.size(), 60'005U);
}

TEST_F(GrpcConnectionTest, DropsAnswerOfCancelledCall) {
  const std::uint32_t stream = call("/x");
  exchange(http2::reset(stream));
  EXPECT_EQ(abandoned_, Streams{stream});
  EXPECT_TRUE(grpc().respond(stream, {.body = framed("late")}));
  exchange();
  EXPECT_TRUE(at(stream).header_blocks.empty());
  EXPECT_EQ(grpc().held_bytes(), 0U);

  for (const std::uint64_t gone : {std::uint64_t{stream}, std::uint64_t{0}, UINT64_MAX}) {
    EXPECT_FALSE(grpc().respond(gone, {}));
    grpc().resume(gone);
    grpc().messages_taken(gone, 1);
    grpc().set_status(gone, {1, ""});
  }
  EXPECT_FALSE(grpc().has_waiting() || grpc().part_due());
}

TEST_F(GrpcConnectionTest, AbandonsEachUnansweredCallOnceWhenClientCloses) {
  const std::uint32_t waiting = call("/x");
  const auto source = answer_in_parts(call("/x"), {});
  exchange();
  grpc().end_of_input();
  grpc().abandon();
  exchange();
  EXPECT_EQ(abandoned_, Streams{waiting});
  EXPECT_EQ(source.use_count(), 1);
  EXPECT_TRUE(grpc().finished());
}

// --- Admission ----------------------------------------------------------------------------------

TEST_F(GrpcConnectionTest, LaterCallsWaitForAdmissionOfEarlierOne) {
  admits_ = false;
  const std::uint32_t first = open("/stream");
  client_.send(first, framed("early"), true);
  const std::uint32_t second = call("/echo");
  admits_ = true;
  exchange(http2::ping());
  EXPECT_TRUE(handled_.empty());
  EXPECT_EQ(client_.ping_answers, 1U);

  grpc().proceed(now_);
  exchange();
  EXPECT_EQ(offered_, (Texts{"/stream", "/stream", "/echo"}));
  EXPECT_EQ(handled_.at(first).messages, Texts{"early"});
  EXPECT_TRUE(handled_.at(first).messages_ended);
  EXPECT_EQ(at(second).status(), "0");
}

TEST_F(GrpcConnectionTest, AdmissionOfCancelledCallDoesNotPassToNextCall) {
  admits_ = false;
  const std::uint32_t first = call("/first");
  const std::uint32_t second = call("/second");
  call("/third");
  exchange(http2::reset(first) + http2::reset(second));
  admits_ = true;
  grpc().proceed(now_);
  EXPECT_EQ(offered_, (Texts{"/first", "/first", "/third"}));
  EXPECT_EQ(handled_.at(first).request.body.text(), "m");
  EXPECT_EQ(abandoned_, Streams{first});
}

// --- Streams of messages ------------------------------------------------------------------------

TEST_F(GrpcConnectionTest, DeliversMessagesInOrderAndAnswersAfterHalfClose) {
  read_bytes_ = 3;
  const std::uint32_t stream = open("/stream");
  EXPECT_TRUE(handled_.at(stream).request.body.empty());
  client_.send(stream, framed("a") + framed("") + framed("bc"));
  exchange();
  EXPECT_EQ(handled_.at(stream).messages, (Texts{"a", "", "bc"}));
  EXPECT_FALSE(handled_.at(stream).messages_ended);
  client_.send(stream, "", true);
  exchange();
  EXPECT_TRUE(handled_.at(stream).messages_ended);
  answer_in_parts(stream, {{"after", std::nullopt}});
  exchange();
  EXPECT_EQ(at(stream).data, "after");
  EXPECT_TRUE(abandoned_.empty());
}

TEST_F(GrpcConnectionTest, LimitsNumberOfUntakenMessages) {
  const std::uint32_t stream = open("/stream");
  client_.send(stream, repeated(framed("m"), 300), true);
  exchange();
  const Handled& call = handled_.at(stream);
  EXPECT_EQ(call.messages.size(), 256U);
  grpc().messages_taken(stream, 10);
  exchange();
  EXPECT_EQ(call.messages.size(), 266U);
  EXPECT_FALSE(call.messages_ended);
  grpc().messages_taken(stream, 256);
  exchange();
  EXPECT_EQ(call.messages.size(), 300U);
  EXPECT_TRUE(call.messages_ended);
}

TEST_F(GrpcConnectionTest, MessagesWaitUntilHandlerAdmitsThem) {
  const Streams streams{open("/stream"), open("/stream"), open("/stream")};
  message_room_ = 2;
  for (const std::uint64_t stream : streams) {
    client_.send(static_cast<std::uint32_t>(stream), framed("a") + framed("b") + framed("c"), true);
    exchange();
  }
  EXPECT_EQ(message_room_, -1) << "the handler is not asked again";
  EXPECT_FALSE(wait(limits_.request_timeout));
  EXPECT_EQ(handled_.at(streams[0]).messages, (Texts{"a", "b"}));
  EXPECT_FALSE(handled_.at(streams[0]).messages_ended);
  EXPECT_EQ(handled_.at(streams[1]).messages, Texts{});
  EXPECT_EQ(at(call("/echo")).data, framed("m"));
  for (int i = 0; i < 4; ++i) {
    message_room_ = 2;
    grpc().proceed_messages(now_);
  }
  for (const std::uint64_t stream : streams) {
    EXPECT_EQ(handled_.at(stream).messages, (Texts{"a", "b", "c"}));
    EXPECT_TRUE(handled_.at(stream).messages_ended);
  }
}

TEST_F(GrpcConnectionTest, GivesWindowOnlyForTakenMessages) {
  const std::uint32_t stream = open("/stream");
  const std::string message = framed(std::string(9'995, '#'));
  client_.send(stream, repeated(message, 100));
  exchange();
  EXPECT_EQ(handled_.at(stream).messages.size(), 6U);
  EXPECT_EQ(at(stream).unsent.size(), 1'000'000 - kWindow);
  grpc().messages_taken(stream, 2);
  exchange();
  EXPECT_EQ(at(stream).unsent.size(), 980'000 - kWindow);

  takes_messages_ = true;
  grpc().messages_taken(stream, 6);
  exchange();
  EXPECT_EQ(handled_.at(stream).messages.size(), 100U);
}

TEST_F(GrpcConnectionTest, StalledStreamsDoNotStallOtherCalls) {
  client_.open_windows();
  const std::string large(3 * kMiB / 2, '#');
  Streams stalled;
  for (int i = 0; i < 10; ++i) {
    const std::uint32_t stream = open("/stream");
    stalled.push_back(stream);
    client_.send(stream, framed(large) + framed("next"));
  }
  EXPECT_EQ(at(call("/echo", large)).data.size(), large.size() + 5);
  const std::uint32_t other = open("/stream");
  client_.send(other, framed("small"));
  exchange();
  EXPECT_EQ(handled_.at(other).messages, Texts{"small"});
  EXPECT_EQ(handled_.at(stalled.front()).messages.size(), 1U);
  EXPECT_LT(grpc().held_bytes(), 11 * kMiB);

  takes_messages_ = true;
  for (const std::uint64_t stream : stalled) grpc().messages_taken(stream, 1);
  exchange();
  for (const std::uint64_t stream : stalled) EXPECT_EQ(handled_.at(stream).messages.size(), 2U);
}

// --- Answers in parts ---------------------------------------------------------------------------

TEST_F(GrpcConnectionTest, SendsHeadersImmediatelyAndPausesUntilResumed) {
  const std::uint32_t stream = open("/stream");
  const auto source = answer_in_parts(stream, {});
  exchange();
  EXPECT_EQ(at(stream).field(":status"), "200");
  source->parts = {"a", "b", std::nullopt};
  exchange(http2::window_update(stream, 1));
  EXPECT_EQ(source->asked, 1U);

  source->when_asked = [&] { grpc().set_status(stream, {14, "gone"}); };
  grpc().resume(stream);
  exchange();
  EXPECT_EQ(at(stream).data, "ab");
  EXPECT_EQ(at(stream).status(), "14");
  EXPECT_EQ(at(stream).field("grpc-message"), "gone");
  // The client had not closed its side.
  EXPECT_EQ(at(stream).reset, NGHTTP2_NO_ERROR);
  EXPECT_EQ(source.use_count(), 1);
}

TEST_F(GrpcConnectionTest, KeepsResumeFromWithinPartsFunction) {
  const std::uint32_t stream = call("/x");
  const auto source = answer_in_parts(stream, {{"", "after the pause"}});
  source->when_asked = [&, asked = &source->asked] {
    if (*asked == 1) grpc().resume(stream);
  };
  exchange();
  EXPECT_EQ(at(stream).data, "after the pause");
}

TEST_F(GrpcConnectionTest, AsksForPartsOnlyWhileStreamHasWindow) {
  client_.output += http2::initial_window(0);
  const std::uint32_t stream = call("/x");
  const auto source = answer_in_parts(stream, {{"abc", "def", "ghi"}});
  exchange();
  EXPECT_EQ(source->asked, 0U);
  exchange(http2::window_update(stream, 2));
  grpc().resume(stream);
  exchange(http2::window_update(stream, 1));
  EXPECT_EQ(at(stream).data, "abc");
  EXPECT_EQ(source->asked, 1U);
  exchange(http2::initial_window(100));
  EXPECT_EQ(at(stream).data, "abcdefghi");
}

TEST_F(GrpcConnectionTest, SharesConnectionWindowBetweenStreams) {
  client_.output += http2::initial_window(http2::kLargestWindow);
  const Streams streams{call("/x"), call("/x"), call("/x")};
  for (const std::uint64_t stream : streams) answer_without_end(stream, 1000);
  exchange();
  exchange(http2::window_update(0, 300'000 - kWindow));
  for (const std::uint64_t stream : streams) EXPECT_EQ(at(stream).data.size(), 100'000U);
  EXPECT_LT(grpc().held_bytes(), 4'000U);
}

TEST_F(GrpcConnectionTest, WholeAnswerDoesNotKeepWindowFromParts) {
  client_.output += http2::initial_window(http2::kLargestWindow);
  const std::uint32_t whole = call("/echo", std::string(kMiB, '#'));
  const std::uint32_t stream = call("/x");
  answer_in_parts(stream, {{"event"}});
  for (int i = 0; i < 3; ++i) exchange(http2::window_update(0, kWindow));
  EXPECT_EQ(at(stream).data, "event");
  EXPECT_FALSE(at(whole).ended);
}

TEST_F(GrpcConnectionTest, DestroysPartsWhenClientCancels) {
  const std::uint32_t stream = open("/stream");
  const auto source = answer_in_parts(stream, {{std::string(kMiB, '#')}});
  exchange();
  EXPECT_GT(grpc().held_bytes(), kMiB);
  exchange(http2::reset(stream));
  EXPECT_EQ(source.use_count(), 1);
  EXPECT_EQ(grpc().held_bytes(), 0U);
}

// --- Errors of the transport --------------------------------------------------------------------

TEST_F(GrpcConnectionTest, RefusesCompressedMessage) {
  const auto& stream = call_with("/echo", '\1' + http2::big_endian(1) + "z", true);
  EXPECT_EQ(stream.status(), "12");
  EXPECT_EQ(stream.field("grpc-accept-encoding"), "identity");
  EXPECT_EQ(call_with("/echo", '\2' + http2::big_endian(0), true).status(), "13");
  EXPECT_TRUE(handled_.empty());
}

TEST_F(GrpcConnectionTest, RefusesLargeMessageAtItsPrefix) {
  limits_.body_bytes = 100;
  const auto& stream = call_with("/echo", '\0' + http2::big_endian(101), false);
  EXPECT_EQ(stream.status(), "8");
  EXPECT_EQ(stream.field("grpc-message"), "the message has 101 bytes; the limit is 100");
  EXPECT_EQ(refused_, std::vector{413});
  EXPECT_EQ(at(call("/echo", std::string(100, '#'))).status(), "0");
}

TEST_F(GrpcConnectionTest, RefusesUnaryCallWithoutExactlyOneMessage) {
  EXPECT_EQ(call_with("/echo", "", true).status(), "12");
  EXPECT_EQ(call_with("/echo", framed("a") + framed("b"), true).status(), "12");
  EXPECT_EQ(call_with("/echo", framed("abc").substr(0, 3), true).status(), "13");
  EXPECT_EQ(call_with("/echo", framed("abc").substr(0, 7), true).status(), "13");
  EXPECT_TRUE(handled_.empty());
  EXPECT_EQ(grpc().held_bytes(), 0U);
}

TEST_F(GrpcConnectionTest, BadMessageEndsStreamThatHandlerHas) {
  const std::uint32_t unanswered = open("/stream");
  const std::uint32_t answered = open("/stream");
  const auto source = answer_in_parts(answered, {{"event"}});
  exchange();
  client_.send(unanswered, framed("good") + '\0' + http2::big_endian(UINT32_MAX));
  client_.send(answered, framed("cut off").substr(0, 8), true);
  exchange();
  EXPECT_EQ(handled_.at(unanswered).messages, Texts{"good"});
  EXPECT_EQ(at(unanswered).status(), "8");
  EXPECT_EQ(abandoned_, Streams{unanswered});
  EXPECT_EQ(at(answered).status(), "13");
  EXPECT_FALSE(handled_.at(answered).messages_ended);
  EXPECT_EQ(source.use_count(), 1);
}

TEST_F(GrpcConnectionTest, AnswersOtherRequestsWith415) {
  const auto ask = [&](const std::string& method, const std::string& type) {
    const std::uint32_t stream =
        client_.open({{":method", method}, {":path", "/kv/a"}, {"content-type", type}});
    exchange();
    EXPECT_EQ(at(stream).field(":status"), "415");
    EXPECT_TRUE(at(stream).ended);
    return at(stream).data;
  };
  EXPECT_TRUE(ask("GET", "application/grpc").contains("use HTTP/1.1"));
  EXPECT_TRUE(ask("POST", "application/grpc-web").contains("use HTTP/1.1"));
  EXPECT_EQ(ask("HEAD", "text/plain"), "");
  EXPECT_TRUE(offered_.empty());
}

TEST_F(GrpcConnectionTest, RefusesMalformedHeaders) {
  for (const http2::Fields& fields :
       {http2::call_fields("no-slash"), http2::call_fields("/a b"),
        http2::call_fields("/a", {{":path", "/b"}}), http2::call_fields("/a", {{"a", "b\r\nc"}}),
        http2::call_fields("/a", {{"Upper", "b"}}),
        http2::Fields{{":method", "POST"}, {"content-type", "application/grpc"}}}) {
    const std::uint32_t stream = client_.open(fields);
    exchange();
    EXPECT_EQ(at(stream).status(), "13") << stream;
  }
}

TEST_F(GrpcConnectionTest, SurplusConnectionRefusesCallsAndEnds) {
  grpc().set_surplus(true);
  EXPECT_EQ(at(call("/echo")).status(), "14");
  EXPECT_EQ(refused_, std::vector{503});
  wait(1s);
  EXPECT_TRUE(grpc().finished());
}

// --- Time and shutdown --------------------------------------------------------------------------

TEST_F(GrpcConnectionTest, DrainServesCallsThatWereOnTheirWay) {
  const std::uint32_t before = call("/x");
  grpc().drain(now_);
  exchange();
  ASSERT_EQ(client_.go_aways.size(), 1U);
  EXPECT_EQ(client_.go_aways[0].last_stream, INT32_MAX);
  const std::uint32_t crossing = client_.call("/echo", "m");
  client_.answer_ping();
  exchange();
  ASSERT_EQ(client_.go_aways.size(), 2U);
  EXPECT_EQ(client_.go_aways[1].last_stream, crossing);
  EXPECT_EQ(at(crossing).status(), "0");
  EXPECT_FALSE(handled_.contains(call("/echo")));

  EXPECT_FALSE(wait(60s) || grpc().finished());
  grpc().respond(before, {.body = framed("last")});
  exchange();
  EXPECT_EQ(at(before).data, framed("last"));
  EXPECT_TRUE(grpc().finished());
  EXPECT_FALSE(wait(0s));
  EXPECT_TRUE(wait(limits_.linger_timeout));
}

TEST_F(GrpcConnectionTest, DrainEndsCallsThatClientDoesNotSendOrRead) {
  const std::uint32_t unsent = open("/x");
  const std::uint32_t unread = call("/x");
  answer_without_end(unread);
  grpc().drain(now_);
  exchange();
  wait(limits_.drain_timeout - 1ms);
  EXPECT_FALSE(at(unsent).ended || at(unread).ended);
  wait(1ms);
  EXPECT_EQ(at(unsent).status(), "14");
  EXPECT_EQ(at(unread).status(), "14");
  EXPECT_TRUE(grpc().finished());
}

TEST_F(GrpcConnectionTest, EndsOnlyWhenIdleWithoutCalls) {
  const std::uint32_t stream = open("/stream");
  answer_without_end(stream);
  for (int i = 0; i < 1000; ++i) {
    client_.output += http2::ping();
    ASSERT_FALSE(wait(30s));
  }
  EXPECT_EQ(client_.ping_answers, 1000U);
  EXPECT_FALSE(at(stream).ended);
  exchange(http2::reset(stream));
  wait(limits_.idle_timeout - 1s);
  EXPECT_TRUE(client_.go_aways.empty());
  wait(1s);
  wait(1s);
  EXPECT_TRUE(grpc().finished());
}

TEST_F(GrpcConnectionTest, KeepsClientThatDoesNotReadSocketOnlyForItsStream) {
  client_.open_windows();
  const std::uint32_t stream = open("/stream");
  answer_without_end(stream);
  block_socket();
  EXPECT_FALSE(grpc().part_due());
  EXPECT_FALSE(grpc().expire(now_ + 36000s));
  grpc().receive(now_ + 36000s, http2::reset(stream));
  EXPECT_TRUE(grpc().expire(now_ + 36000s));
}

TEST_F(GrpcConnectionTest, AbortsConnectionWhosePrefaceStalls) {
  grpc().receive(now_, client_.output.substr(0, 20));
  EXPECT_FALSE(grpc().expire(now_ + limits_.head_timeout - 1s));
  EXPECT_TRUE(grpc().expire(now_ + limits_.head_timeout));
}

TEST_F(GrpcConnectionTest, AbortsConnectionWhoseHeadersStall) {
  exchange();
  exchange(frame(NGHTTP2_HEADERS, 0, 1, http2::header_block(http2::call_fields("/x"))));
  EXPECT_FALSE(wait(limits_.head_timeout - 1s));
  EXPECT_TRUE(wait(1s));
}

TEST_F(GrpcConnectionTest, EndsCallsWhoseMessageStalls) {
  const auto& unary = call_with("/x", "", false);
  const auto& quiet = call_with("/stream", framed("whole"), false);
  const auto& partial = call_with("/stream", framed("part").substr(0, 6), false);
  wait(limits_.request_timeout - 1s);
  EXPECT_FALSE(unary.ended || partial.ended);
  wait(1s);
  EXPECT_EQ(unary.status(), "4");
  EXPECT_EQ(partial.status(), "4");
  EXPECT_FALSE(quiet.ended);
}

// --- Hostile clients ----------------------------------------------------------------------------

TEST_F(GrpcConnectionTest, CancelledCallsCountUntilTheyAreAnswered) {
  for (int i = 0; i < 2000; ++i) exchange(http2::reset(call("/x")));
  EXPECT_EQ(handled_.size(), 1024U);
  EXPECT_EQ(abandoned_.size(), 1024U);
  const std::uint32_t waiting = call("/echo");
  EXPECT_FALSE(at(waiting).ended);
  EXPECT_LT(most_held_, 2 * kMiB);
  grpc().respond(1, {});
  exchange();
  EXPECT_EQ(at(waiting).status(), "0");
}

TEST_F(GrpcConnectionTest, AllowsManyCancellationsOfAnsweredCalls) {
  for (int i = 0; i < 3000; ++i) {
    const std::uint32_t stream = open("/stream");
    answer_in_parts(stream, {});
    exchange(http2::reset(stream));
  }
  EXPECT_EQ(handled_.size(), 3000U);
  EXPECT_TRUE(client_.go_aways.empty());
}

TEST_F(GrpcConnectionTest, EndsConnectionOnRapidResets) {
  read_bytes_ = 1 << 20;
  for (int i = 0; i < 11'000; ++i) client_.output += http2::reset(client_.call("/x", ""));
  exchange();
  EXPECT_TRUE(was_told_to_calm_down() && grpc().finished());
  EXPECT_LE(handled_.size(), 1U);
}

TEST_F(GrpcConnectionTest, EndsConnectionThatExceedsItsStreams) {
  exchange();
  for (int i = 0; i < 4097; ++i) client_.open("/stream");
  exchange();
  EXPECT_TRUE(grpc().finished());
  EXPECT_LE(handled_.size(), 1024U);
}

TEST_F(GrpcConnectionTest, RefusesTooManyOrTooLargeHeaders) {
  read_bytes_ = 1000;
  const std::uint32_t large =
      client_.open(http2::call_fields("/x", {{"a", std::string(limits_.header_bytes, 'b')}}));
  const std::uint32_t many = client_.open(http2::call_fields("/x", http2::Fields(128, {"a", ""})));
  // Adds a header of 4 kB to the table, and repeats it with one byte each time.
  const std::uint32_t bomb = client_.next_stream();
  exchange(http2::headers(bomb, '\x40' + http2::literal("a") +
                                    http2::literal(std::string(4000, 'b')) +
                                    std::string(100'000, '\xbe')));
  for (const std::uint32_t stream : {large, many, bomb}) EXPECT_EQ(at(stream).status(), "8");
  EXPECT_LT(most_held_, 20'000U);
  EXPECT_EQ(at(call("/echo")).status(), "0");
}

TEST_F(GrpcConnectionTest, AbortsConnectionOnContinuationFlood) {
  exchange(frame(NGHTTP2_HEADERS, 0, 1) + repeated(frame(NGHTTP2_CONTINUATION, 0, 1), 100));
  EXPECT_TRUE(grpc().broken());
}

TEST_F(GrpcConnectionTest, EndsConnectionOnFloodOfEmptyData) {
  const std::uint32_t stream = open("/stream");
  for (int second = 0; second < 3; ++second) {
    now_ += 1s;
    exchange(repeated(frame(NGHTTP2_DATA, 0, stream), 5000));
  }
  EXPECT_FALSE(grpc().finished());
  exchange(repeated(frame(NGHTTP2_DATA, 0, stream), 6000));
  EXPECT_TRUE(was_told_to_calm_down() && grpc().finished());
}

TEST_F(GrpcConnectionTest, EndsConnectionOnFloodOfSettings) {
  exchange(repeated(http2::initial_window(1), 500));
  EXPECT_TRUE(was_told_to_calm_down() && grpc().finished());
}

TEST_F(GrpcConnectionTest, AbortsConnectionOnBurstOfPings) {
  exchange(repeated(http2::ping(), 2000));
  EXPECT_TRUE(grpc().broken());
}

TEST_F(GrpcConnectionTest, StopsReadingPingsFromClientThatDoesNotRead) {
  block_socket();
  read_bytes_ = 4 << 10;
  client_.output = repeated(http2::ping(), 200'000);
  send();
  EXPECT_FALSE(grpc().reads());
  EXPECT_LT(most_held_, 2 * limits_.output_bytes + 2 * read_bytes_);
  EXPECT_TRUE(grpc().expire(now_ + limits_.write_timeout));
}

TEST_F(GrpcConnectionTest, HoldsOnePartPerStreamWithTinyWindow) {
  client_.output += http2::initial_window(1);
  for (int i = 0; i < 100; ++i) answer_without_end(call("/x"));
  for (int i = 0; i < 100; ++i) exchange(http2::window_update(1, 1));
  EXPECT_EQ(at(1).data.size(), 101U);
  EXPECT_GT(grpc().held_bytes(), 100 * kPartBytes);
  EXPECT_LT(most_held_, 102 * kPartBytes);
}

TEST_F(GrpcConnectionTest, BoundsHalfSentLargeMessages) {
  const std::string all_but_one_byte = framed(std::string(kMiB, '#')).substr(0, kMiB + 4);
  for (int i = 0; i < 32; ++i) call_with("/echo", all_but_one_byte, false);
  EXPECT_GT(grpc().held_bytes(), 8 * kMiB);
  EXPECT_EQ(at(call("/echo")).status(), "0");
  for (int i = 0; i < 4; ++i) wait(limits_.request_timeout);
  EXPECT_EQ(refused_, std::vector(32, 408));
  EXPECT_LT(most_held_, 10 * kMiB);
  EXPECT_EQ(grpc().held_bytes(), 0U);
}

TEST_F(GrpcConnectionTest, ResetsStreamThatIgnoresItsWindow) {
  const std::uint32_t stream = open("/stream");
  const std::string data = framed(std::string(http2::kFrameSize - 5, '#'));
  exchange(repeated(frame(NGHTTP2_DATA, 0, stream, data), 200));
  EXPECT_EQ(at(stream).reset, NGHTTP2_FLOW_CONTROL_ERROR);
  EXPECT_LT(most_held_, 2 * kWindow);
}

TEST_F(GrpcConnectionTest, StartsNoCallsWhileUnansweredOnesHoldTooMuch) {
  for (int i = 0; i < 6; ++i) call("/x", std::string(kMiB, '#'));
  EXPECT_EQ(handled_.size(), 4U);
  EXPECT_GT(grpc().held_bytes(), 6 * kMiB);
  grpc().respond(1, {});
  exchange();
  EXPECT_EQ(handled_.size(), 5U);
}

TEST_F(GrpcConnectionTest, StartsNoCallsWhileUnreadAnswersHoldTooMuch) {
  for (int i = 0; i < 40; ++i) {
    const std::uint32_t stream = call("/x");
    if (handled_.contains(stream)) grpc().respond(stream, {.body = std::string(kMiB, '#')});
  }
  EXPECT_EQ(handled_.size(), 16U);
  EXPECT_GT(grpc().held_bytes(), 16 * kMiB);
  client_.open_windows();
  exchange();
  EXPECT_EQ(handled_.size(), 40U);
  EXPECT_LT(most_held_, 18 * kMiB);
}

TEST_F(GrpcConnectionTest, CountsAndCancelsUnreadAnswersUnlessTheyAreEndless) {
  const std::uint32_t whole = call("/x");
  const std::uint32_t in_parts = call("/x");
  const std::uint32_t endless = call("/x");
  grpc().respond(whole, {.body = std::string(kMiB, '#')});
  const auto part = [] { return std::optional(std::string(kPartBytes, '#')); };
  grpc().respond(in_parts, {.body = part, .parts_hold_bytes = kMiB});
  answer_without_end(endless);
  exchange();
  EXPECT_GT(grpc().held_bytes(), 2 * kMiB);
  wait(1ms);
  wait(limits_.write_timeout - 1ms);
  EXPECT_FALSE(at(whole).reset || at(in_parts).reset);
  wait(1ms);
  EXPECT_TRUE(at(whole).reset && at(in_parts).reset);
  EXPECT_FALSE(at(endless).reset);
  EXPECT_LT(grpc().held_bytes(), kMiB);
}

TEST_F(GrpcConnectionTest, FreesAnswerBehindBlockedSocketOfWatcher) {
  client_.open_windows();
  answer_in_parts(call("/x"), {});
  const std::uint32_t stream = call("/x");
  block_socket();
  grpc().respond(stream, {.body = std::string(8 * kMiB, '#')});
  EXPECT_FALSE(grpc().expire(now_));
  EXPECT_GT(grpc().held_bytes(), 8 * kMiB);
  EXPECT_FALSE(grpc().expire(now_ + limits_.write_timeout));
  EXPECT_FALSE(grpc().expire(now_ + 2 * limits_.write_timeout));
  EXPECT_LT(grpc().held_bytes(), 2 * kMiB);
}

}  // namespace
}  // namespace anchor::io::grpc_connection_test
