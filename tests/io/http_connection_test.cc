#include "io/http/http_connection.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/io/http_connection_fixture.h"

namespace anchor::io::http_connection_test {
namespace {

TEST_F(HttpConnectionTest, SendsAnswersInOrderOfRequests) {
  receive(get("/1") + get("/2") + get("/3"));
  ASSERT_EQ(asked_.requests.size(), 3U);
  answer(2, "three");
  answer(1, "two");
  EXPECT_EQ(written(), "");
  answer(0, "one");
  EXPECT_EQ(written(), ok("one") + ok("two") + ok("three"));
}

TEST_F(HttpConnectionTest, HandlerMayAnswerImmediately) {
  asked_.answer_immediately = &connection_;
  receive(get("/1") + get("/2"));
  EXPECT_EQ(written(), ok("now") + ok("now"));
  EXPECT_TRUE(connection_.idle());
}

TEST_F(HttpConnectionTest, RefusalFollowsEarlierAnswersAndIsLast) {
  receive(get("/1") + "nonsense" + get("/2"));
  ASSERT_EQ(asked_.requests.size(), 1U);
  EXPECT_EQ(written(), "");
  answer(0, "one");
  EXPECT_EQ(written(), ok("one") +
                           "HTTP/1.1 400 Bad Request\r\nX: y\r\nConnection: close\r\n"
                           "Content-Length: 11\r\n\r\nbad_request");
  EXPECT_TRUE(connection_.finished());
  receive(get("/3"));
  EXPECT_EQ(asked_.requests.size(), 1U);
  EXPECT_EQ(written(), "");
}

TEST_F(HttpConnectionTest, AnswerToHeadHasNoBody) {
  receive("HEAD / HTTP/1.1\r\nHost: a\r\n\r\n" + get("/"));
  answer(0, "four");
  answer(1, "five");
  EXPECT_EQ(written(), ok_with("Content-Length: 4") + ok("five"));
}

TEST_F(HttpConnectionTest, NotModifiedHasNeitherBodyNorLength) {
  receive(get("/"));
  connection_.respond(asked_.requests[0].sequence, {.status = 304, .header_lines = "ETag: e\r\n"});
  EXPECT_EQ(written(),
            "HTTP/1.1 304 Not Modified\r\nX: y\r\nETag: e\r\n" + std::string(kKept) + "\r\n");
}

TEST_F(HttpConnectionTest, AddsHeaderLinesOfHandlerToEveryAnswer) {
  asked_.lines = "Z: 1\r\n";
  receive(get("/1") + "GET /2 HTTP/1.1\r\n\r\n");
  answer(0, "one");
  const std::string all = written();
  EXPECT_TRUE(all.starts_with("HTTP/1.1 200 OK\r\nX: y\r\nZ: 1\r\n")) << all;
  EXPECT_TRUE(all.contains("HTTP/1.1 400 Bad Request\r\nX: y\r\nZ: 1\r\n")) << all;
}

TEST_F(HttpConnectionTest, SurplusConnectionAnswersOneVitalRequest) {
  connection_.set_surplus(true);
  receive(get("/vital") + get("/vital"));
  ASSERT_EQ(asked_.requests.size(), 1U);
  answer(0, "well");
  EXPECT_EQ(written(), last("well"));
  EXPECT_TRUE(connection_.finished());
}

// The refusal does not wait for the body of the request.
TEST_F(HttpConnectionTest, SurplusConnectionRefusesOtherRequests) {
  for (const std::string_view request :
       {"GET /1 HTTP/1.1\r\nHost: a\r\n\r\n",
        "PUT /1 HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n",
        "PUT /1 HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 9\r\n\r\n"}) {
    HttpConnection connection(7, limits_, common_lines_, asked_, now_);
    connection.set_surplus(true);
    connection.receive(now_, request);
    HttpOutput output;
    std::vector<ByteView> pieces;
    connection.take_output(now_, output);
    output.collect(0, pieces);
    EXPECT_TRUE(as_text(pieces.at(0)).starts_with("HTTP/1.1 503 ")) << request;
  }
  EXPECT_TRUE(asked_.requests.empty());
}

TEST_F(HttpConnectionTest, SurplusConnectionCanBecomeRegular) {
  connection_.set_surplus(true);
  connection_.set_surplus(false);
  receive(get("/1"));
  answer(0, "one");
  EXPECT_EQ(written(), ok("one"));
}

TEST_F(HttpConnectionTest, SilentSurplusConnectionExpiresEarly) {
  connection_.set_surplus(true);
  now_ += limits_.head_timeout;
  EXPECT_TRUE(connection_.expire(now_));
}

TEST_F(HttpConnectionTest, SendsContinueAfterEarlierAnswers) {
  receive(get("/1") +
          "PUT /2 HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n");
  EXPECT_EQ(written(), "");
  answer(0, "one");
  EXPECT_EQ(written(), ok("one") + "HTTP/1.1 100 Continue\r\n\r\n");
  receive("v");
  answer(1, "two");
  EXPECT_EQ(written(), ok("two"));
}

TEST_F(HttpConnectionTest, RequestWithRefusedHeadGetsNoContinue) {
  receive("PUT /1 HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 9999999\r\n\r\n");
  EXPECT_TRUE(written().starts_with("HTTP/1.1 413 "));
  EXPECT_TRUE(connection_.finished());
}

TEST_F(HttpConnectionTest, ClosesAfterAnswerIfClientAsksForIt) {
  receive("GET /1 HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n" + get("/2"));
  ASSERT_EQ(asked_.requests.size(), 1U);
  answer(0, "one");
  EXPECT_EQ(written(), last("one"));
  EXPECT_TRUE(connection_.finished());
}

TEST_F(HttpConnectionTest, TellsHttp10ClientWhetherConnectionStaysOpen) {
  receive("GET / HTTP/1.0\r\nHost: a\r\nConnection: keep-alive\r\n\r\n");
  answer(0, "a");
  EXPECT_EQ(written(), ok("a"));
  receive("GET / HTTP/1.0\r\nHost: a\r\n\r\n");
  answer(1, "b");
  EXPECT_EQ(written(),
            "HTTP/1.1 200 OK\r\nX: y\r\nConnection: close\r\nContent-Length: 1\r\n\r\nb");
  EXPECT_TRUE(connection_.finished());
}

TEST_F(HttpConnectionTest, RefusesIncompleteRequestWithoutHandlingIt) {
  const std::string whole = put("/kv/a", "value");
  for (std::size_t size = 1; size < whole.size(); ++size) {
    SCOPED_TRACE(size);
    Asked asked;
    HttpConnection connection(7, limits_, common_lines_, asked, now_);
    connection.receive(now_, std::string_view(whole).substr(0, size));
    EXPECT_FALSE(connection.idle());
    connection.end_of_input();
    EXPECT_TRUE(asked.requests.empty());
    HttpOutput output;
    std::vector<ByteView> pieces;
    connection.take_output(now_, output);
    output.collect(0, pieces);
    EXPECT_TRUE(as_text(pieces.at(0)).starts_with("HTTP/1.1 400 "));
    connection.written(now_);
    EXPECT_TRUE(connection.finished());
  }
}

TEST_F(HttpConnectionTest, AnswersClientThatHasStoppedSending) {
  receive(get("/1"));
  connection_.end_of_input();
  EXPECT_FALSE(connection_.finished());
  answer(0, "one");
  EXPECT_EQ(written(), ok("one"));
  EXPECT_TRUE(connection_.finished());
}

TEST_F(HttpConnectionTest, TellsHandlerWhenClientStopsSendingOrDisconnects) {
  receive(get("/1") + get("/2") + get("/3"));
  answer(1, "two");
  EXPECT_TRUE(asked_.gone.empty());
  connection_.end_of_input();
  EXPECT_EQ(asked_.gone, (std::vector<std::uint64_t>{1, 3}));
  answer(0, "one");
  connection_.abandon();
  EXPECT_EQ(asked_.gone.back(), 3U);
}

TEST_F(HttpConnectionTest, LimitsNumberOfWaitingRequests) {
  limits_.waiting_requests = 2;
  receive(get("/1") + get("/2") + get("/3") + get("/4").substr(0, 9));
  EXPECT_EQ(asked_.requests.size(), 2U);
  EXPECT_FALSE(connection_.reads());
  answer(0, "one");
  EXPECT_EQ(written(), ok("one"));
  EXPECT_EQ(asked_.requests.size(), 3U);
  EXPECT_FALSE(connection_.reads());
  answer(1, "two");
  answer(2, "three");
  EXPECT_EQ(written(), ok("two") + ok("three"));
  EXPECT_TRUE(connection_.reads());
  receive(get("/4").substr(9));
  ASSERT_EQ(asked_.requests.size(), 4U);
  EXPECT_EQ(asked_.requests[3].target, "/4");
}

TEST_F(HttpConnectionTest, LimitsWaitingBytes) {
  limits_.waiting_bytes = 10;
  receive(put("/1", "123456789") + put("/2", "0") + put("/3", ""));
  EXPECT_EQ(asked_.requests.size(), 2U);
  EXPECT_FALSE(connection_.reads());
  // An answer that cannot be sent yet also counts towards the limit.
  answer(1, "0123456789");
  EXPECT_EQ(written(), "");
  EXPECT_FALSE(connection_.reads());
  answer(0, "");
  EXPECT_EQ(written(), ok("") + ok("0123456789"));
  EXPECT_EQ(asked_.requests.size(), 3U);
  EXPECT_TRUE(connection_.reads());
}

// If the key is overwritten meanwhile, the waiting answer alone keeps the old value in memory.
TEST_F(HttpConnectionTest, CountsValuesAsWaitingBytes) {
  limits_.waiting_bytes = 10;
  receive(get("/1") + get("/2"));
  connection_.respond(asked_.requests[1].sequence, {.body = item_with("0123456789")});
  EXPECT_FALSE(connection_.reads());
  connection_.respond(asked_.requests[0].sequence, {.status = 304});
  EXPECT_TRUE(written().ends_with(ok("0123456789")));
  EXPECT_TRUE(connection_.reads());
}

TEST_F(HttpConnectionTest, SerialisesNoMoreThanOneWriteTakes) {
  limits_.output_bytes = 1;
  receive(get("/1") + get("/2"));
  answer(0, "one");
  answer(1, "two");
  HttpOutput output;
  connection_.take_output(now_, output);
  EXPECT_EQ(output.size_bytes(), ok("one").size());
  EXPECT_FALSE(connection_.has_output());
  connection_.written(now_);
  EXPECT_EQ(written(), ok("two"));
}

TEST_F(HttpConnectionTest, DoesNotCopyLargeValues) {
  const auto item = item_with(std::string(100'000, 'v'));
  receive(get("/1"));
  connection_.respond(asked_.requests[0].sequence, {.body = item});
  HttpOutput output;
  std::vector<ByteView> pieces;
  connection_.take_output(now_, output);
  output.collect(0, pieces);
  ASSERT_EQ(pieces.size(), 2U);
  EXPECT_EQ(pieces[1].data(), item->stored_value().data());
  // Continues after a write of the head and three bytes.
  output.collect(pieces[0].size() + 3, pieces);
  ASSERT_EQ(pieces.size(), 1U);
  EXPECT_EQ(pieces[0].data(), item->stored_value().data() + 3);
}

TEST_F(HttpConnectionTest, DrainingAnswersReceivedRequestsThenCloses) {
  receive(get("/1") + get("/2"));
  connection_.drain(now_);
  receive(get("/3"));
  EXPECT_EQ(asked_.requests.size(), 2U);
  answer(0, "one");
  answer(1, "two");
  EXPECT_EQ(written(), ok("one") + last("two"));
  EXPECT_TRUE(connection_.finished());
}

TEST_F(HttpConnectionTest, DrainingAcceptsPartlyReceivedRequestAndNoOther) {
  receive(get("/1") + get("/2").substr(0, 5));
  connection_.drain(now_);
  EXPECT_FALSE(connection_.idle());
  receive(get("/2").substr(5) + get("/3"));
  ASSERT_EQ(asked_.requests.size(), 2U);
  answer(0, "one");
  answer(1, "two");
  EXPECT_EQ(written(), ok("one") + last("two"));
  EXPECT_TRUE(connection_.finished());
}

TEST_F(HttpConnectionTest, DrainingHandlesRequestThatWaitedForRoom) {
  limits_.waiting_requests = 1;
  receive(get("/1") + get("/2") + get("/3"));
  connection_.drain(now_);
  answer(0, "one");
  EXPECT_EQ(written(), ok("one"));
  answer(1, "two");
  EXPECT_EQ(written(), last("two"));
  EXPECT_EQ(asked_.requests.size(), 2U);
}

TEST_F(HttpConnectionTest, DrainingAcceptsOneMoreRequestOnIdleConnection) {
  connection_.drain(now_);
  EXPECT_TRUE(connection_.idle());
  receive(get("/1") + get("/2"));
  ASSERT_EQ(asked_.requests.size(), 1U);
  answer(0, "one");
  EXPECT_EQ(written(), last("one"));
  EXPECT_TRUE(connection_.finished());
}

TEST_F(HttpConnectionTest, LimitOfOneRequestDoesNotShortenTimeouts) {
  connection_.limit_to_one_request();
  now_ += limits_.drain_timeout;
  receive(get("/1").substr(0, 5));
  EXPECT_FALSE(connection_.expire(now_));
  receive(get("/1").substr(5) + get("/2"));
  ASSERT_EQ(asked_.requests.size(), 1U);
  answer(0, "one");
  EXPECT_EQ(written(), last("one"));
  EXPECT_TRUE(connection_.finished());
}

TEST_F(HttpConnectionTest, DrainingLimitsWaitForPartlyReceivedRequest) {
  receive(get("/1").substr(0, 5));
  connection_.drain(now_);
  now_ += limits_.drain_timeout - 1ms;
  EXPECT_FALSE(connection_.expire(now_));
  EXPECT_EQ(written(), "");
  now_ += 1ms;
  EXPECT_FALSE(connection_.expire(now_));
  EXPECT_TRUE(written().starts_with("HTTP/1.1 503 "));
  EXPECT_TRUE(connection_.finished());
  EXPECT_TRUE(asked_.requests.empty());
}

// The client is told a timeout that is one second shorter, so a request that it sends at the last
// moment still arrives in time.
TEST_F(HttpConnectionTest, IdleConnectionExpires) {
  now_ += limits_.idle_timeout + 1s - 1ms;
  EXPECT_FALSE(connection_.expire(now_));
  now_ += 1ms;
  EXPECT_TRUE(connection_.expire(now_));
}

TEST_F(HttpConnectionTest, RefusesSlowHeadEvenIfBytesKeepArriving) {
  const std::string request = get("/1");
  for (int i = 0; i < 9; ++i) {
    receive(request.substr(i, 1));
    now_ += 1s;
    EXPECT_FALSE(connection_.expire(now_));
  }
  EXPECT_EQ(written(), "");
  now_ += 1s;
  EXPECT_FALSE(connection_.expire(now_));
  EXPECT_TRUE(written().starts_with("HTTP/1.1 408 "));
  EXPECT_TRUE(connection_.finished());
}

TEST_F(HttpConnectionTest, RefusesSlowBodyAfterLongerTimeout) {
  receive("PUT /1 HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nab");
  now_ += limits_.request_timeout - 1ms;
  EXPECT_FALSE(connection_.expire(now_));
  EXPECT_EQ(written(), "");
  now_ += 1ms;
  EXPECT_FALSE(connection_.expire(now_));
  EXPECT_TRUE(written().starts_with("HTTP/1.1 408 "));
  EXPECT_TRUE(asked_.requests.empty());
}

TEST_F(HttpConnectionTest, CutsOffClientThatDoesNotRead) {
  receive(get("/1"));
  answer(0, "one");
  HttpOutput output;
  connection_.take_output(now_, output);
  now_ += limits_.write_timeout - 1ms;
  EXPECT_FALSE(connection_.expire(now_));
  now_ += 1ms;
  EXPECT_TRUE(connection_.expire(now_));
}

TEST_F(HttpConnectionTest, DoesNotExpireWhileHandlerIsBusy) {
  receive(get("/1"));
  now_ += 1000s;
  EXPECT_FALSE(connection_.expire(now_));
  answer(0, "one");
  EXPECT_EQ(written(), ok("one"));
  EXPECT_FALSE(connection_.expire(now_));
}

TEST_F(HttpConnectionTest, FinishedConnectionWaitsForClientToClose) {
  receive("nonsense");
  EXPECT_FALSE(written().empty());
  EXPECT_TRUE(connection_.reads());
  EXPECT_FALSE(connection_.expire(now_));
  now_ += limits_.linger_timeout;
  EXPECT_TRUE(connection_.expire(now_));
}

TEST_F(HttpConnectionTest, LaterRequestsWaitBehindOneThatIsNotAdmitted) {
  asked_.held_target = "/b";
  for (const std::string target : {"/a", "/b", "/c"})
    receive("GET " + target + " HTTP/1.1\r\nHost: h\r\n\r\n");
  asked_.held_target.clear();
  answer(0, "a");
  EXPECT_EQ(written(), ok("a"));
  EXPECT_EQ(asked_.requests.size(), 1U);
  EXPECT_FALSE(connection_.reads());

  connection_.proceed(now_);
  ASSERT_EQ(asked_.requests.size(), 3U);
  EXPECT_EQ(asked_.requests[1].target, "/b");
  EXPECT_TRUE(connection_.reads());
}

}  // namespace
}  // namespace anchor::io::http_connection_test
