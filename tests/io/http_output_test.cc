#include "io/http/http_output.h"

#include <gtest/gtest.h>

namespace anchor::io::http_output_test {
namespace {

std::string written(const HttpResponse& response, const HttpFraming& framing = {}) {
  HttpOutput output;
  append_response(response, framing, "", output);
  std::vector<ByteView> pieces;
  output.collect(0, pieces);
  std::string text;
  for (const ByteView piece : pieces) text += as_text(piece);
  return text;
}

TEST(AppendResponse, AddsContentLength) {
  EXPECT_EQ(written({.body = "value"}), "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nvalue");
}

TEST(AppendResponse, KeepsSpaceAfterStatusWithoutReasonPhrase) {
  EXPECT_EQ(written({.status = 599}), "HTTP/1.1 599 \r\nContent-Length: 0\r\n\r\n");
}

TEST(AppendResponse, AnswerToHeadHasContentLengthButNoBody) {
  EXPECT_EQ(written({.body = "value"}, {.head = true}),
            "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n");
}

// RFC 9110, 8.6.
TEST(AppendResponse, NoContentHasNoContentLength) {
  EXPECT_EQ(written({.status = 204}), "HTTP/1.1 204 No Content\r\n\r\n");
}

TEST(AppendResponse, NotModifiedHasNeitherBodyNorContentLength) {
  EXPECT_EQ(written({.status = 304, .body = "value"}), "HTTP/1.1 304 Not Modified\r\n\r\n");
}

TEST(HttpOutput, SendsLargeChunkWithoutCopy) {
  std::string part(1 << 20, 'p');
  const void* const bytes = part.data();
  HttpOutput output;
  append_chunk(std::move(part), output);
  std::vector<ByteView> pieces;
  output.collect(0, pieces);
  ASSERT_EQ(pieces.size(), 3U);
  EXPECT_EQ(as_text(pieces[0]), "100000\r\n");
  EXPECT_EQ(pieces[1].data(), bytes);
  EXPECT_EQ(as_text(pieces[2]), "\r\n");
  EXPECT_EQ(output.size_bytes(), (1U << 20) + 10);
}

}  // namespace
}  // namespace anchor::io::http_output_test
